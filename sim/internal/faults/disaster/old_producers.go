package disaster

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/scenario"
)

// The applications outlive a disaster, and continue with the producer IDs, epochs and sequences that
// they had. If the way out has begun a new history, rules S31 and S50 apply to them.

const transactionalID = "disaster"

// oldTransactionTimeout is how long a transaction of the old history may stay open. It is far below
// the time after which a leader aborts any hanging transaction.
const oldTransactionTimeout = 20 * time.Second

// applications is the state of the clients.
type applications struct {
	idempotent    producer
	transactional *producer // the latest one, or nil
	issuedIDs     map[int64]bool
	// mayCommit is set for the transactions whose producer has requested the commit. All batches of a
	// transaction have the same sequence.
	mayCommit map[scenario.Producer]bool
	// foreign has the batches that a rebuild of the journal has found in another log's segment.
	foreign []placedBatch
}

// placedBatch identifies a transactional batch in a log.
type placedBatch struct {
	log      string
	offset   int64
	producer scenario.Producer
}

// producer is an idempotent producer or, with an id, a transactional one.
type producer struct {
	scenario.Producer
	id            protocol.NullString
	isInitialized bool
	isInDoubt     bool // its last batch or transaction was not acknowledged
	// sharesID means that another producer got the same ID, because the metadata was lost and no new
	// history began. As in Kafka, the batches of one can then pass for retries of the other.
	sharesID bool
}

// initProducer gets a producer ID, which a new history must not have taken from the old one.
func (d *disaster) initProducer(t *task.Task, at *node, id string) (producer, error) {
	request := protocoltest.InitProducerID(id, requestTimeout)
	given, err := ask[*protocol.InitProducerIdResponse](t, at, request, 4)
	switch {
	case err != nil:
		return producer{}, err
	case !d.hasNewHistory:
		d.apps.issuedIDs[given.ProducerId] = true
		if old := &d.apps.idempotent; old.isInitialized && old.ID == given.ProducerId {
			old.sharesID = true
		}
	case d.apps.issuedIDs[given.ProducerId]:
		d.reportOldHistoryf("producer ID %d is issued again after the recovery", given.ProducerId)
	}
	identity := scenario.Producer{ID: given.ProducerId, Epoch: given.ProducerEpoch}
	return producer{Producer: identity, id: request.TransactionalId, isInitialized: true}, nil
}

// produceIdempotently writes a batch. After a failure it continues in a new epoch (KIP-360).
func (d *disaster) produceIdempotently(t *task.Task, p *producer) (err error) {
	if !p.isInitialized {
		if *p, err = d.initProducer(t, d.anyBroker(), ""); err != nil {
			return err
		}
	}
	if p.isInDoubt {
		p.Epoch, p.Sequence = p.Epoch+1, 0
	}
	p.isInDoubt = true // the strike may end this task
	err = d.produce(t, plainTopic, p)
	p.isInDoubt = err != nil
	return err
}

// continueApplications lets the old producers write, and checks the cluster again.
func (d *disaster) continueApplications() {
	d.retry("creating topics", d.createTopics)
	d.retry("a write of the old producer", func(t *task.Task) error { return d.produceIdempotently(t, &d.apps.idempotent) })
	if d.hasNewHistory {
		var added producer
		d.retry("a write of a new producer", func(t *task.Task) error { return d.produceIdempotently(t, &added) })
	}
	checksTransactions := d.hasNewHistory && d.apps.transactional != nil
	if checksTransactions {
		d.origin.Probe("disaster-old-transactions")
		d.retry("fencing the old transactional producer", d.checkFenced)
		d.retry("a transaction", func(t *task.Task) error { return d.transact(t, true) })
		if !d.await(oldTransactionTimeout, func() bool { return d.openTransaction() == "" }) {
			d.reportOldHistoryf("%s", d.openTransaction())
		}
	} else if d.apps.transactional != nil { // a lost marker may change an outcome, but the ID must work again
		d.retry("a transaction", func(t *task.Task) error { return d.transact(t, true) })
	}
	reads := d.recoverCluster()
	d.verify(reads)
	if checksTransactions {
		for _, r := range reads {
			for _, offset := range d.unrequestedCommits(r) {
				d.reportOldHistoryf("%s offset %d is committed, but its producer has not requested that", r.name, offset)
			}
		}
	}
}

// checkFenced requires that the old transactional producer can neither write nor commit.
func (d *disaster) checkFenced(t *task.Task) error {
	p := d.apps.transactional
	coordinator, err := d.findCoordinator(t, scenario.TransactionCoordinator, transactionalID)
	if err != nil {
		return err
	}
	_, addErr := ask[protocol.Message](t, coordinator, protocoltest.AddPartitionToTxn(transactionalID, p.ID, p.Epoch, plainTopic, 0), 3)
	for _, err := range []error{addErr, d.produce(t, plainTopic, p), endTransaction(t, coordinator, p, true)} {
		if err == nil {
			d.reportOldHistoryf("producer %d continues its transactions after the recovery", p.ID)
		}
		if !errors.Is(err, protocol.ErrProducerFenced) && !errors.Is(err, protocol.ErrInvalidProducerEpoch) {
			return err
		}
	}
	return nil
}

// openTransaction describes a transaction that is open in any partition, or returns "".
func (d *disaster) openTransaction() string {
	for _, p := range d.partitions() {
		for _, id := range p.ISR {
			if held := d.nodes[id-1].replica(p); held != nil && held.IsLeader() {
				for producer, first := range held.Log.OpenTransactions {
					return fmt.Sprintf("%s: the transaction of producer %d at offset %d stays open", held.Log.Name, producer, first)
				}
			}
		}
	}
	return ""
}

// noteForeignBatches records the transactional batches that misdirected writes have left in the node's
// segments. A rebuild has no placement checksums, so it may serve them if their offsets fit (rule J44).
func (n *node) noteForeignBatches() {
	const crcPosition = 17 // a batch is not foreign merely because the fields before its CRC are corrupt
	apps := &n.disaster.apps
	for _, c := range n.Disk.Corruptions() {
		if !isSegment(c.Path) {
			continue
		}
		file, _ := n.Disk.Bytes(c.Path)
		original, _ := n.Disk.UncorruptedBytes(c.Path)
		for stored := range ledger.IntactBatches(file) {
			p := file[stored.Position:][:stored.Size]
			if bytes.Contains(original, p[crcPosition:]) {
				continue
			}
			if b, _ := scenario.ParseBatches(p); len(b) == 1 && b[0].Transactional {
				apps.foreign = append(apps.foreign, placedBatch{path.Base(path.Dir(c.Path)), b[0].First, *b[0].Producer})
			}
		}
	}
}

// unrequestedCommits returns the offsets of the log's own batches that are committed although their
// producer has not requested that.
func (d *disaster) unrequestedCommits(r *partitionRead) (offsets []int64) {
	if r.name != logName(plainTopic, 0) && r.name != logName(compactedTopic, 0) {
		return nil
	}
	batches, _ := scenario.ParseBatches(r.logs[0].Batches) // a broker has verified them
	for _, b := range batches {
		if !b.Transactional || b.Control || len(b.Records) == 0 || d.apps.mayCommit[*b.Producer] {
			continue
		}
		isAborted := slices.ContainsFunc(r.logs[0].Aborted, func(a check.AbortedTransaction) bool {
			return a.Producer == b.Producer.ID && a.First <= b.First && b.First < a.Marker
		})
		if !isAborted && !slices.Contains(d.apps.foreign, placedBatch{r.name, b.First, *b.Producer}) {
			offsets = append(offsets, b.First)
		}
	}
	return offsets
}
