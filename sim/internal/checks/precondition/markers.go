package precondition

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file checks that partitions and coordinators agree on each transaction: a partition begins and
// ends it only as its coordinator has committed, and the coordinator completes it only after every
// partition has committed a marker (rule T11, and the comment of package txn).

// producerLog identifies a producer in one partition.
type producerLog struct {
	log      view.LogKey
	producer int64
}

// boundary is the first batch of a transaction in a partition, or a marker.
type boundary struct {
	isMarker bool
	offset   record.Offset
	epoch    record.LeaderEpoch
	leader   *replica.Partition
	sequence uint64
	at       task.Instant
}

// recordMarkerSender exempts the producers whose markers come from an operator or a scenario.
func (p *Process) recordMarkerSender(r *wire.Request, m *protocol.WriteTxnMarkersRequest) {
	if r.Header.ClientId.Value != wire.ClientTransactions {
		for _, marker := range m.Markers {
			p.run.foreignMarkers[marker.ProducerId] = true
		}
	}
}

// checkBoundary checks a transactional batch that a leader has appended. marker may be nil.
func (p *Process) checkBoundary(r *replica.Partition, base record.Offset, h *record.Header, marker *record.Marker) {
	if marker == nil && r.Log.TransactionStart(h.ProducerID) != base {
		return
	}
	key := producerLog{view.KeyOfLog(r.Log), h.ProducerID}
	var previous boundary // in this leader's log
	for _, b := range slices.Backward(p.run.boundaries[key]) {
		if b.offset < base && r.Log.Epochs().At(b.offset) == b.epoch {
			previous = b
			break
		}
	}
	next := boundary{marker != nil, base, epochOf(r), r, p.run.next(), p.run.env.Now()}
	p.run.boundaries[key] = append(p.run.boundaries[key], next)
	switch {
	case p.run.foreignMarkers[h.ProducerID]:
	case marker == nil:
		p.checkFirstBatch(r, base, h, previous)
	case previous.leader != nil && !previous.isMarker:
		p.checkMarker(r, h, marker, previous)
	}
}

// checkFirstBatch checks that the coordinator has added the partition since its previous marker.
func (p *Process) checkFirstBatch(r *replica.Partition, base record.Offset, h *record.Header, previous boundary) {
	const verifies = "transaction.partition.verification.enable"
	isAdded := func(t *transaction) bool {
		return t.is(ongoing) && t.isOf(h.ProducerID, h.ProducerEpoch) && t.has(r.Topic, r.ID)
	}
	isVerified := p.run.anyLog(protocol.TransactionState, func(l *coordinatorLog) bool {
		t := l.newest()
		id, isKnown := t.ids[h.ProducerID]
		// A deposed coordinator may verify from its own state, and the hanging transaction is aborted later.
		isStale := func(old *term) bool { return old != t && isAdded(old.transactions[id].latest()) }
		sinceMarker := window{l.committed(), previous.sequence}
		return isKnown && (t.transactions[id].wasWritten(sinceMarker, isAdded) || slices.ContainsFunc(l.terms, isStale))
	})
	if p.require(unjustifiedTransactionStep, isVerified) || !p.broker.RunningConfig.Bool(verifies) || p.hasDynamicConfig(verifies) {
		return
	}
	p.reportf(unjustifiedTransactionStep,
		"begins a transaction of producer %d in epoch %d in %s at offset %d, but no coordinator has "+
			"committed the partition's addition since its last marker",
		h.ProducerID, h.ProducerEpoch, violation.Partition(r.Log.Name), violation.Offset(base))
}

func (p *Process) hasDynamicConfig(name string) bool {
	for _, c := range p.image().Configs.All {
		if _, isSet := c.Values.Get(name); isSet {
			return true
		}
	}
	return false
}

// checkMarker checks a marker that ends the transaction with the given first batch. Its decision must
// be committed, and must not be that of a transaction that was complete before that batch.
func (p *Process) checkMarker(r *replica.Partition, h *record.Header, marker *record.Marker, first boundary) {
	isDecided := p.run.anyLog(protocol.TransactionState, func(l *coordinatorLog) bool {
		t := l.newest()
		id, isKnown := t.ids[h.ProducerID]
		return isKnown && t.transactions[id].wasCurrent(window{l.committed(), first.sequence}, func(t *transaction) bool {
			return t.is(prepared(marker.Committed)) && t.isOf(h.ProducerID, h.ProducerEpoch) && t.has(r.Topic, r.ID)
		})
	})
	if p.require(unjustifiedTransactionStep, isDecided) {
		return
	}
	// The leader's clock is never behind that of the run.
	isHanging := p.now().Sub(first.at) > p.broker.RunningConfig.Duration("transaction.max.timeout.ms")
	if marker.Committed || !isHanging && !p.isOfOldHistory(h.ProducerID) {
		p.reportf(unjustifiedTransactionStep,
			"ends the transaction of producer %d that began at offset %d of %s with commit=%t in epoch %d, "+
				"but no coordinator has committed that decision for it",
			h.ProducerID, violation.Offset(first.offset), violation.Partition(r.Log.Name), marker.Committed, h.ProducerEpoch)
	}
}

// missingMarker describes a partition of a decided transaction that has not committed a marker since
// the decision, or returns "". A deleted topic needs none. Neither does a partition that has a later
// producer epoch, which it can have only if the coordinator has lost records.
func (p *Process) missingMarker(decided *transaction) string {
	mayHaveLost := p.run.anyLog(protocol.TransactionState, func(*coordinatorLog) bool { return false })
	if mayHaveLost || p.run.foreignMarkers[decided.ProducerId] || p.image().TopicsEnd != decided.entered.topicsEnd {
		return ""
	}
	for _, s := range decided.TransactionPartitions {
		topic := p.image().Topics.At(s.Topic)
		for _, index := range s.PartitionIds {
			if topic == nil || topic.Partitions.At(index) == nil {
				continue
			}
			key := producerLog{view.LogKey{Topic: topic.ID, Partition: index}, decided.ProducerId}
			if !p.run.hasCommittedMarker(key, decided.entered.sequence) {
				return fmt.Sprintf("%s-%d has not committed its marker", s.Topic, index)
			}
		}
	}
	return ""
}

func (c *Checker) hasCommittedMarker(key producerLog, since uint64) bool {
	for _, b := range slices.Backward(c.boundaries[key]) {
		if b.sequence < since {
			break
		}
		if b.isMarker && max(b.leader.HighWatermark(), c.env.Obligations.Committed(key.log)) > b.offset {
			return true
		}
	}
	return c.env.Obligations.HasLostCommitted(key.log)
}
