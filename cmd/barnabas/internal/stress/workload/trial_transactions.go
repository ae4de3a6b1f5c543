package workload

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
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
	fencedOffsets        = "fenced-offsets"
	lateWrite            = "late-write"
	abandonedTransaction = "abandoned-transaction"
	uncommittedOffset    = "uncommitted-offset"
	unstableOffset       = "unstable-offset"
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
			scope: scope, name: "takeover", anomalies: []string{fencedWrite, fencedCommit},
			run: (*round).writeWhenFenced, obstacle: obstacle,
		}, trial{
			scope: scope, name: "init", anomalies: []string{fencedInit},
			run: (*round).initWhenFenced, obstacle: cmp.Or(obstacle, r.requireVersion(kmsg.InitProducerID, 3)),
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
	try := func() {
		d.expectRejection(fencedWrite, d.tryWrite(old, fencedWrite), producerRejections,
			afterTakeover, "a Produce request", old, successor.epoch)
		d.expectRejection(fencedCommit, d.try(d.commitRequest(old)), producerRejections,
			afterTakeover, "an EndTxn request", old, successor.epoch)
	}
	try()
	d.write(&successor, d.partition.newRecord(endID))
	try()
}

// initWhenFenced asks for the next epoch, as a producer does to recover from an error (KIP-360).
func (d *round) initWhenFenced() {
	old, successor := d.takeOver()
	request := d.initRequest(roundTransactionTimeout)
	request.ProducerID, request.ProducerEpoch = old.id, old.epoch
	d.expectRejection(fencedInit, d.try(request), producerRejections,
		afterTakeover, "an InitProducerId request", old, successor.epoch)
}

// addWhenFenced sends the requests that only the legacy protocol has.
func (d *round) addWhenFenced() {
	old, successor := d.takeOver()
	d.expectRejection(fencedAdd, d.try(d.addPartitionRequest(old)), producerRejections,
		afterTakeover, "an AddPartitionsToTxn request", old, successor.epoch)
	if d.runs(ExactlyOnce) { // otherwise, the cluster may deny the group
		d.expectRejection(fencedAdd, d.try(d.addOffsetsRequest(old)), producerRejections,
			afterTakeover, "an AddOffsetsToTxn request", old, successor.epoch)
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

// commitOffsetsWhenFenced lets the successor add an offset to its transaction. The fenced producer
// tries the same, and consumers read the offset while it is pending.
func (d *round) commitOffsetsWhenFenced() {
	old, successor := d.takeOver()
	pending, noMember := rand.Text(), rawMember{membership: membership{generation: -1}}
	d.addOffsets(successor)
	d.must(d.try(d.txnOffsetCommitRequest(successor, noMember, pending)))
	d.expectRejection(fencedOffsets, d.try(d.txnOffsetCommitRequest(old, noMember, staleMetadata)), producerRejections,
		afterTakeover, "a TxnOffsetCommit request", old, successor.epoch)

	metadata, err := d.readOffset(false)
	d.must(err)
	if metadata == pending {
		d.report(uncommittedOffset, "OffsetFetch has returned the offset of an open transaction of %v", successor)
	} else if err == nil {
		d.reach(checkName(d.trial.scope, uncommittedOffset))
	}

	// Only the commit proves that the transaction had not expired before the read.
	_, err = d.readOffset(true)
	d.must(d.try(d.commitRequest(successor)))
	d.expectRejection(unstableOffset, err, []error{kerr.UnstableOffsetCommit},
		"an OffsetFetch request with RequireStable, while %v had a pending offset that it then committed", successor)
}

// abandon leaves a transaction open until the cluster aborts it, and then tries to commit it.
func (d *round) abandon() {
	check := checkName(d.trial.scope, abandonedTransaction)
	if d.finishing.Err() != nil && d.hasReached(check) { // another round would prolong the run
		return
	}
	p := d.initProducer(abandonedTimeout)
	offset := d.write(&p, d.partition.newKeyedRecord(abandonedID, check))
	if d.failure != nil {
		return
	}
	d.must(d.awaitAbort(p, offset))
	clear(d.brokers) // a deposed coordinator cannot accept the commit, which needs replication
	d.expectRejection(abandonedTransaction, d.try(d.commitRequest(p)), producerRejections,
		"the commit of %v, after the last stable offset of %s had passed its record at %d", p, d.partition.name, offset)
}

// awaitAbort waits until the last stable offset passes the abandoned record. A fault can delay that
// for any time, so it is a stall only after the last one.
func (d *round) awaitAbort(p rawProducer, offset int64) error {
	due := d.now() + int64(d.abortDelay)
	for Sleep(d.ctx, metadataInterval) {
		c := cursor{partition: d.partition, offset: offset}
		records, err := d.fetch(d.ctx, &c)
		d.reportRecords(d.partition, records, abandonedID, "has served an abandoned transaction's record to a read_committed consumer")
		switch {
		case err == nil && c.lastStable > offset:
			return nil
		case errors.Is(err, kerr.OffsetOutOfRange):
			return err
		case d.ctx.Err() == nil && d.hasTimedOut(due):
			err = fmt.Errorf("%v has abandoned a transaction with a timeout of %v, which has not been aborted at offset %d of %s: %w",
				p, abandonedTimeout, offset, d.partition.name, cmp.Or(err, c.explainEmptyFetch()))
			d.addStall(d.ctx, Transactions, err)
			d.reach(checkName(d.trial.scope, abandonedTransaction))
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
