package precondition

import (
	"slices"
	"strconv"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file checks which producers a leader admits, rejects and forgets (rule A6), and that those of an
// earlier history get no transaction (rule S50).

const producerLimitConfig = "producer.state.max.entries"

// producerEntries tracks the producers of the partitions that a process leads, except internal ones.
type producerEntries struct {
	leaders             map[*replica.Partition]*leaderProducers
	count               int   // the directory's entries after the last step
	hasAdmitted         bool  // since then
	lastWall, setBackMs int64 // see steadyWall
}

// leaderProducers are the producers of a partition, from the first append of a leader epoch on.
type leaderProducers struct {
	epoch record.LeaderEpoch
	byID  map[int64]producerEntry
}

type producerEntry struct {
	knownSince task.Instant
	activeAt   int64 // the steadyWall of its last batch or marker, or earlier
}

// steadyWall returns the broker's wall clock as if it had never been set back.
func (p *Process) steadyWall() int64 {
	e, wall := &p.producers, int64(p.host.Wall())
	e.lastWall, e.setBackMs = wall, e.setBackMs+max(0, e.lastWall-wall)
	return wall + e.setBackMs
}

// producersOf returns nil unless the replica still leads in the epoch in which it was tracked.
func (p *Process) producersOf(r *replica.Partition) *leaderProducers {
	if l := p.producers.leaders[r]; l != nil && r.IsLeader() && l.epoch == epochOf(r) {
		return l
	}
	return nil
}

// checkAdmission checks that a leader's append does not add a producer beyond the limit.
func (p *Process) checkAdmission(r *replica.Partition, h *record.Header) {
	if h.ProducerID == record.NoProducer || protocol.IsInternal(r.Topic) {
		return
	}
	l := p.producersOf(r)
	if l == nil {
		l = &leaderProducers{epochOf(r), map[int64]producerEntry{}}
		for known := range r.Log.ActiveProducers {
			entry := producerEntry{knownSince: p.now()}
			if known.LastTimestamp <= int64(p.host.Wall()) {
				entry.activeAt = known.LastTimestamp
			}
			l.byID[known.ID] = entry
		}
		p.producers.leaders[r] = l
		return
	}
	entry, isKnown := l.byID[h.ProducerID]
	if !isKnown {
		entry.knownSince, p.producers.hasAdmitted = p.now(), true
	}
	entry.activeAt = p.steadyWall()
	l.byID[h.ProducerID] = entry
	if isKnown || h.Attributes.IsControl() {
		return
	}
	entries, limit := int64(p.broker.Process.Directory().ProducerEntries()), p.host.Config().Long(producerLimitConfig)
	if !p.require(unjustifiedReplicaStep, entries <= limit) {
		p.reportf(unjustifiedReplicaStep, "admits producer %d to %s as entry %d, but %s is %d (rule A6)",
			h.ProducerID, violation.Partition(r.Log.Name), entries, producerLimitConfig, limit)
	}
}

// checkEvictions checks that the producers which the last step has removed from a leader were expired.
// An admission may hide a removal from the count.
func (p *Process) checkEvictions() {
	count, now := p.broker.Process.Directory().ProducerEntries(), p.steadyWall()
	mayHaveEvicted := count < p.producers.count || p.producers.hasAdmitted
	p.producers.count, p.producers.hasAdmitted = count, false
	if !mayHaveEvicted {
		return
	}
	for r := range p.broker.Replicas {
		l := p.producersOf(r)
		if l == nil {
			continue
		}
		var evicted []int64
		for id := range l.byID {
			if !r.Log.HasProducer(id) {
				evicted = append(evicted, id)
			}
		}
		slices.Sort(evicted)
		for _, id := range evicted {
			p.checkEviction(r, id, now-l.byID[id].activeAt)
			delete(l.byID, id)
		}
	}
}

func (p *Process) checkEviction(r *replica.Partition, id, age int64) {
	expiration := p.host.Config().Duration("producer.id.expiration.ms").Milliseconds()
	if !p.require(unjustifiedReplicaStep, age >= expiration) {
		p.reportf(unjustifiedReplicaStep, "forgets producer %d of %s after %d ms, but producer.id.expiration.ms is %d (rule A6)",
			id, violation.Partition(r.Log.Name), age, expiration)
	}
}

// checkLimitRejections checks that the limit rejects only producers that are new to their partition.
func (p *Process) checkLimitRejections(r *wire.Request, response *protocol.ProduceResponse) {
	m, batches := r.Message.(*protocol.ProduceRequest), r.Facts.Records
	for i := range min(len(response.Responses), len(m.TopicData)) {
		topic, rows := &m.TopicData[i], response.Responses[i].PartitionResponses
		for k := range min(len(rows), len(batches)) {
			if rows[k].ErrorCode != protocol.ErrPolicyViolation || !strings.Contains(rows[k].ErrorMessage.Value, producerLimitConfig) {
				continue
			}
			local, id := p.replicaOf(topic.Name, topic.TopicId, rows[k].Index), batches[k].ProducerID
			l := p.producersOf(local)
			if l == nil {
				continue
			}
			entry, isKnown := l.byID[id]
			wasKnown := isKnown && entry.knownSince < r.Arrived && local.Log.HasProducer(id)
			if !p.require(unjustifiedResponse, !wasKnown) {
				p.reportf(unjustifiedResponse, "rejects producer %d because of %s, but %s has its entry (rule A6)",
					id, producerLimitConfig, violation.Partition(local.Log.Name))
			}
		}
		batches = batches[min(len(topic.PartitionData), len(batches)):]
	}
}

// checkCurrentHistory checks that a step of a transaction is not for a producer ID from before a
// recovery. The action continues "broker N ".
func (p *Process) checkCurrentHistory(producer int64, action string) {
	value, hasRecovered := p.image().BrokerSetting(view.FactsBroker, "recovery.first.producer.id")
	if !hasRecovered {
		return
	}
	first, _ := strconv.ParseInt(value, 10, 64)
	if !p.require(unjustifiedTransactionStep, producer >= first) {
		p.reportf(unjustifiedTransactionStep, "%s producer %d, but the current history begins at producer ID %d (rule S50)",
			action, producer, first)
	}
}

// checkCoordinatorHistory is checkCurrentHistory for a successful response of a coordinator.
func (p *Process) checkCoordinatorHistory(r *wire.Request) {
	switch response := r.InterceptedResponse().(type) {
	case *protocol.InitProducerIdResponse:
		if response.ErrorCode == protocol.ErrNone && r.Message.(*protocol.InitProducerIdRequest).TransactionalId.Valid {
			p.checkCurrentHistory(response.ProducerId, "initializes a transactional ID as")
		}
	case *protocol.AddOffsetsToTxnResponse:
		if response.ErrorCode == protocol.ErrNone {
			p.checkCurrentHistory(r.Message.(*protocol.AddOffsetsToTxnRequest).ProducerId, "adds offsets to a transaction of")
		}
	case *protocol.EndTxnResponse:
		// With an epoch per transaction, a retry may learn the recorded outcome. checkEndTxn verifies that.
		const bumpsEpochSince = 5
		if response.ErrorCode == protocol.ErrNone && r.Header.RequestApiVersion < bumpsEpochSince {
			p.checkCurrentHistory(r.Message.(*protocol.EndTxnRequest).ProducerId, "ends a transaction at the request of")
		}
	}
}
