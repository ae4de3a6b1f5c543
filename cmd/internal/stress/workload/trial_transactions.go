package workload

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The anomalies of the transactions' trials.
const (
	fencedWrite          = "fenced-write"
	fencedInit           = "fenced-init"
	fencedAdd            = "fenced-add"
	fencedCommit         = "fenced-commit"
	fencedAbort          = "fenced-abort"
	fencedOffsets        = "fenced-offsets"
	lateWrite            = "late-write"
	abandonedTransaction = "abandoned-transaction"
	uncommittedOffset    = "uncommitted-offset"
	unstableOffset       = "unstable-offset"
	unstableEnd          = "unstable-end"
)

const (
	roundTransactionTimeout = 20 * time.Second
	abandonedTimeout        = 2 * time.Second
	// maxAbortDelay is how long a healthy cluster may keep the last stable offset at an abandoned
	// record. A failed round may have left a transaction before it, and Kafka looks for expired
	// transactions every ten seconds.
	maxAbortDelay = roundTransactionTimeout + 10*time.Second
)

// transactionTrials returns the trials of both transaction protocols.
func (r *Recorder) transactionTrials() []trial {
	var withoutKIP890 error
	if r.LegacyTransactions {
		withoutKIP890 = errors.New("the run does not use KIP-890")
	}
	obstacle, offsetsObstacle := r.requireWorkload(Transactions), r.requireWorkload(ExactlyOnce)
	trials := []trial{
		{scope: Transactions, name: "late", anomalies: []string{lateWrite}, run: (*round).writeLate, obstacle: obstacle},
		{scope: legacyTransactions, name: "add", anomalies: []string{fencedAdd}, run: (*round).addWhenFenced, obstacle: obstacle},
	}
	for _, scope := range []string{Transactions, legacyTransactions} {
		trials = append(trials, trial{
			scope: scope, name: "takeover", anomalies: []string{fencedWrite, fencedWrite + later, fencedCommit},
			run: (*round).writeWhenFenced, obstacle: obstacle,
		}, trial{
			scope: scope, name: "abort", anomalies: []string{fencedAbort}, run: (*round).abortWhenFenced, obstacle: obstacle,
		}, trial{
			scope: scope, name: "init", anomalies: []string{fencedInit, fencedInit + later},
			run: (*round).initWhenFenced, obstacle: cmp.Or(obstacle, r.requireVersion(kmsg.InitProducerID, 3)),
		}, trial{
			scope: scope, name: "end", anomalies: []string{unstableEnd},
			run: (*round).listEndWhenOpen, obstacle: cmp.Or(obstacle, r.requireVersion(kmsg.ListOffsets, monotonicEndVersion)),
		}, trial{
			scope: scope, name: "abandoned", anomalies: []string{abandonedTransaction}, run: (*round).abandon, obstacle: obstacle,
		}, trial{
			scope: scope, name: "offsets", anomalies: []string{fencedOffsets, uncommittedOffset, unstableOffset},
			run: (*round).commitOffsetsWhenFenced, obstacle: offsetsObstacle, usesGroup: true,
		})
	}
	for i := range trials {
		if t := &trials[i]; t.scope == Transactions {
			t.obstacle = cmp.Or(t.obstacle, withoutKIP890)
		}
	}
	return trials
}

const afterTakeover = "%s of %v, after epoch %d had taken over its transactional ID"

// takeOver returns a producer that was fenced during a transaction, and its successor. A coordinator
// responds to the successor only once the partition has the abort marker, and so the new epoch.
func (d *round) takeOver() (old, successor rawProducer) {
	old = d.initProducer(roundTransactionTimeout)
	d.write(&old, d.partition.newRecord(endID))
	successor = d.initProducer(roundTransactionTimeout)
	d.require(successor.id == old.id, "the producer ID has changed")
	return old, successor
}

// writeWhenFenced tries before and during the successor's transaction. Without an open transaction,
// even a broker that ignores epochs may reject the requests.
func (d *round) writeWhenFenced() {
	old, successor := d.takeOver()
	tryWrite := func(anomaly string) {
		d.expectRejection(anomaly, d.tryWrite(old, anomaly), producerRejections,
			afterTakeover, "a Produce request", old, successor.epoch)
	}
	d.testLater(func() { tryWrite(fencedWrite + later) })
	tryWrite(fencedWrite)
	d.forbidAtCoordinator(fencedCommit, "a commit", d.commitRequest(old), old, successor)
	d.write(&successor, d.partition.newRecord(endID))
	tryWrite(fencedWrite)
	d.forbidAtCoordinator(fencedCommit, "a commit", d.commitRequest(old), old, successor)
}

// abortWhenFenced has its own transaction, so that it is not blamed for the effect of a commit.
func (d *round) abortWhenFenced() {
	old, successor := d.takeOver()
	d.write(&successor, d.partition.newRecord(endID))
	abort := &kmsg.EndTxnRequest{TransactionalID: d.id, ProducerID: old.id, ProducerEpoch: old.epoch}
	d.forbidAtCoordinator(fencedAbort, "an abort", abort, old, successor)
}

// initWhenFenced asks for the next epoch, as a producer does to recover from an error (KIP-360). No
// transaction is open meanwhile, because Kafka aborts one before it compares the epochs.
func (d *round) initWhenFenced() {
	const what = "an InitProducerId request"
	old, successor := d.takeOver()
	request := d.initRequest(roundTransactionTimeout)
	request.ProducerID, request.ProducerEpoch = old.id, old.epoch
	d.testLater(func() { // the successor has been fenced too, so there is no state to protect
		d.expectRejection(fencedInit+later, d.try(request), producerRejections, afterTakeover, what, old, successor.epoch)
	})
	d.forbidAtCoordinator(fencedInit, what, request, old, successor)
}

// addWhenFenced sends the requests that only the legacy protocol has.
func (d *round) addWhenFenced() {
	old, successor := d.takeOver()
	d.forbidAtCoordinator(fencedAdd, "an AddPartitionsToTxn request", d.addPartitionRequest(old), old, successor)
	if d.runs(ExactlyOnce) { // otherwise, the cluster may deny the group
		d.forbidAtCoordinator(fencedAdd, "an AddOffsetsToTxn request", d.addOffsetsRequest(old), old, successor)
	}
}

// forbidAtCoordinator sends a request of the fenced producer, which must neither fence the successor
// nor begin or end its transaction.
func (d *round) forbidAtCoordinator(anomaly, name string, request kmsg.Request, old, successor rawProducer) {
	what := fmt.Sprintf(afterTakeover, name, old, successor.epoch)
	d.forbid(anomaly, request, producerRejections, what, func() {
		if err := d.requireVersion(kmsg.DescribeTransactions, 0); err != nil {
			d.outcomes[anomaly] = fmt.Errorf("the effect of the request is unknown: %w", err)
			return
		}
		response, err := d.send(&kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{d.id}})
		d.must(err)
		if err != nil {
			return
		}
		got := response.(*kmsg.DescribeTransactionsResponse).TransactionStates[0]
		isCurrent := got.ProducerID == successor.id && got.ProducerEpoch >= successor.epoch
		wasOpen, isOpen := successor.sequence > 0, got.State == "Ongoing"
		isBegun, isCommitted := !wasOpen && isOpen, wasOpen && strings.HasSuffix(got.State, "Commit")
		isAbortedOrFenced := got.ProducerEpoch > successor.epoch || wasOpen && strings.HasSuffix(got.State, "Abort")
		// Half of the timeout is left as a margin for the clock of a new coordinator.
		hasOtherCause := d.hasLostInit || time.Since(d.began) > roundTransactionTimeout/2
		switch {
		case !isCurrent: // a deposed coordinator
			d.must(errors.New("DescribeTransactions has not returned the successor"))
		case isBegun || isCommitted || isAbortedOrFenced && !hasOtherCause:
			d.report(anomaly, "the cluster has applied %s: the state is %s, with epoch %d", what, got.State, got.ProducerEpoch)
		case isAbortedOrFenced:
			err := errors.New("the successor was fenced, possibly by a timeout or a late InitProducerId request")
			d.unexpected, d.outcomes[anomaly] = cmp.Or(d.unexpected, err), err
		}
	})
}

// listEndWhenOpen asks for the end offset of a read_committed consumer during a transaction.
func (d *round) listEndWhenOpen() {
	p := d.initProducer(roundTransactionTimeout)
	offset := d.write(&p, d.partition.newRecord(endID))
	if d.failure != nil {
		return
	}
	end, err := d.queryEnd(d.ctx, d.partition, d.stateOf(d.partition), committedLevel)
	d.must(err)
	// Only the commit proves that the transaction had not expired before the read.
	d.must(d.try(d.commitRequest(p)))
	switch {
	case d.failure != nil:
	case end > offset:
		d.report(unstableEnd, "ListOffsets with read_committed has returned %d for %s, while %v had an open transaction at %d",
			end, d.partition.name, p, offset)
	default:
		d.noteChecked(unstableEnd)
	}
}

// writeLate sends a record of a committed transaction during the next one. With KIP-890, each
// transaction has its own epoch.
func (d *round) writeLate() {
	first := d.initProducer(roundTransactionTimeout)
	d.write(&first, d.partition.newRecord(endID))
	response, err := d.send(d.commitRequest(first))
	d.must(err)
	ended := response.(*kmsg.EndTxnResponse)
	d.require(ended.ProducerID == first.id && ended.ProducerEpoch > first.epoch, "the commit has not bumped the epoch")
	next := rawProducer{id: first.id, epoch: ended.ProducerEpoch, isTransactional: true}
	d.write(&next, d.partition.newRecord(endID))
	d.expectRejection(lateWrite, d.tryWrite(first, lateWrite), producerRejections,
		"a record of %v, whose transaction had ended, during that of epoch %d", first, next.epoch)
}

// commitOffsetsWhenFenced lets the successor add an offset to its transaction. Consumers read the
// offset while it is pending, and the fenced producer tries to overwrite it.
func (d *round) commitOffsetsWhenFenced() {
	old, successor := d.takeOver()
	pending, noMember := rand.Text(), rawMember{membership: membership{generation: -1}}
	d.addOffsets(successor)
	d.must(d.try(d.txnOffsetCommitRequest(successor, noMember, pending)))

	metadata, err := d.readOffset(false)
	d.must(err)
	if metadata == pending {
		d.report(uncommittedOffset, "OffsetFetch has returned the offset of an open transaction of %v", successor)
	} else if err == nil {
		d.noteChecked(uncommittedOffset)
	}
	_, stableErr := d.readOffset(true)

	what := fmt.Sprintf(afterTakeover, "a TxnOffsetCommit request", old, successor.epoch)
	isCommitted := d.forbidInTransaction(fencedOffsets, producerRejections, what, old, noMember, successor)
	// Only the commit proves that the transaction had not expired before the read.
	d.require(isCommitted, "the successor's commit was rejected")
	d.expectRejection(unstableOffset, stableErr, []error{kerr.UnstableOffsetCommit},
		"an OffsetFetch request with RequireStable, while %v had a pending offset that it then committed", successor)
}

// forbidInTransaction sends a stale TxnOffsetCommit request. Its offset would be pending, so the
// current producer commits before the read. That commit may fail, as when its transaction is empty.
func (d *round) forbidInTransaction(
	anomaly string, rejections []error, what string, sender rawProducer, m rawMember, current rawProducer,
) (isCommitted bool) {
	marker := newStaleMetadata()
	d.forbid(anomaly, d.txnOffsetCommitRequest(sender, m, marker), rejections, what, func() {
		err := d.try(d.commitRequest(current))
		isCommitted = err == nil
		if !isAnyOf(err, producerRejections) {
			d.must(err)
		}
		d.expectOtherOffset(anomaly, marker, what)
	})
	return isCommitted
}

// abandon leaves a transaction open until the cluster aborts it, and then tries to commit it.
func (d *round) abandon() {
	p := d.initProducer(abandonedTimeout)
	offset := d.write(&p, d.partition.newKeyedRecord(abandonedID, checkName(d.trial.scope, abandonedTransaction)))
	if d.failure != nil {
		return
	}
	d.must(d.awaitAbort(p, offset))
	clear(d.brokers) // a deposed coordinator cannot accept the commit, which needs replication
	what := fmt.Sprintf("the commit of %v, after the last stable offset of %s had passed its record at %d",
		p, d.partition.name, offset)
	d.forbid(abandonedTransaction, d.commitRequest(p), producerRejections, what, func() {
		d.must(d.readAbandoned(&cursor{partition: d.partition, offset: offset}))
	})
}

// readAbandoned fetches once, and reports the abandoned records that it receives.
func (d *round) readAbandoned(c *cursor) error {
	records, err := d.fetch(d.ctx, c)
	d.reportRecords(d.partition, records, abandonedID, "has served an abandoned transaction's record to a read_committed consumer")
	return err
}

// awaitAbort waits until the last stable offset passes the abandoned record. A fault can delay that
// for any time, so it is a stall only after the last one.
func (d *round) awaitAbort(p rawProducer, offset int64) error {
	due := d.now() + int64(d.abortDelay)
	for Sleep(d.ctx, metadataInterval) {
		c := cursor{partition: d.partition, offset: offset}
		err := d.readAbandoned(&c)
		switch {
		case err == nil && c.lastStable > offset:
			return nil
		case errors.Is(err, kerr.OffsetOutOfRange):
			return err
		case d.ctx.Err() == nil && d.hasTimedOut(due):
			err = fmt.Errorf("%v has abandoned a transaction with a timeout of %v, which has not been aborted at offset %d of %s: %w",
				p, abandonedTimeout, offset, d.partition.name, cmp.Or(err, c.explainEmptyFetch()))
			d.addStall(d.ctx, Transactions, err)
			d.hasStalled = true // each further round would wait as long
			return err
		}
	}
	return d.ctx.Err()
}

// initProducer fences the earlier producers of the round's transactional ID. Another such request
// ends the round, and aborts what it has left open.
func (d *round) initProducer(timeout time.Duration) rawProducer {
	if _, isUsed := d.brokers[transactionCoordinator]; !isUsed && d.failure == nil {
		d.cleanups = append(d.cleanups, d.initRequest(timeout))
	}
	response, err := d.send(d.initRequest(timeout))
	d.must(err)
	granted := response.(*kmsg.InitProducerIDResponse)
	return rawProducer{id: granted.ProducerID, epoch: granted.ProducerEpoch, isTransactional: true}
}

func (d *round) initRequest(timeout time.Duration) *kmsg.InitProducerIDRequest {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = &d.id, int32(timeout/time.Millisecond)
	return request
}

func (d *round) addPartitionRequest(p rawProducer) kmsg.Request {
	return &kmsg.AddPartitionsToTxnRequest{
		TransactionalID: d.id, ProducerID: p.id, ProducerEpoch: p.epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: d.partition.topic, Partitions: []int32{d.partition.index}}},
	}
}

// addOffsets adds the round's group to a legacy transaction.
func (d *round) addOffsets(p rawProducer) {
	if d.isLegacy(d.trial) {
		d.must(d.try(d.addOffsetsRequest(p)))
	}
}

func (d *round) addOffsetsRequest(p rawProducer) kmsg.Request {
	return &kmsg.AddOffsetsToTxnRequest{TransactionalID: d.id, ProducerID: p.id, ProducerEpoch: p.epoch, Group: d.id}
}

func (d *round) txnOffsetCommitRequest(p rawProducer, m rawMember, metadata string) kmsg.Request {
	offset := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	offset.Partition, offset.Metadata = d.partition.index, &metadata
	return &kmsg.TxnOffsetCommitRequest{
		TransactionalID: d.id, ProducerID: p.id, ProducerEpoch: p.epoch,
		Group: d.id, MemberID: m.memberID, Generation: m.generation, InstanceID: m.instanceID,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{
			{Topic: d.partition.topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{offset}},
		},
	}
}

func (d *round) commitRequest(p rawProducer) kmsg.Request {
	return &kmsg.EndTxnRequest{TransactionalID: d.id, ProducerID: p.id, ProducerEpoch: p.epoch, Commit: true}
}
