package precondition

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file checks both sides of the confirmation that precedes the deletion of a reassigned log, if
// its broker was down or fenced when the reassignment completed (rule S16).

// removals tracks the logs that the process may delete only after a confirmation.
type removals struct {
	logs      map[storage.LogNumber]*unconfirmedLog
	wasFenced bool // after the previous step
}

// unconfirmedLog is such a log.
type unconfirmedLog struct {
	log                  *storage.Log
	confirmed, committed record.Offset
}

func (p *Process) requireConfirmation(log *storage.Log) {
	if p.removals.logs[log.Number] == nil {
		p.removals.logs[log.Number] = &unconfirmedLog{log, log.LocalStart(), min(log.KnownHighWatermark(), log.End())}
	}
}

func (p *Process) trackRecoveredLogs() {
	p.removals.logs = map[storage.LogNumber]*unconfirmedLog{}
	for _, log := range p.broker.Process.Directory().Logs().All {
		p.requireConfirmation(log)
	}
}

// trackFencedRemovals forgets the replicas that the last step has dropped. Their logs need a
// confirmation if the broker was fenced throughout that step.
func (p *Process) trackFencedRemovals() {
	if !p.run.env.IsCluster() {
		return
	}
	self := p.image().Brokers.At(p.broker.ID)
	isFenced := self != nil && self.Fenced
	if len(p.replicas) > p.broker.Process.Replicas().Len() {
		for r := range p.replicas {
			current := p.broker.Replica(view.KeyOfLog(r.Log))
			if current != r {
				delete(p.replicas, r)
			}
			if current == nil && isFenced && p.removals.wasFenced {
				p.requireConfirmation(r.Log)
			}
		}
	}
	p.removals.wasFenced = isFenced
}

// checkRemoval checks the journal entry that deletes a log. Batches without records, which compaction
// leaves, and corrupt ones need no confirmation.
func (p *Process) checkRemoval(number storage.LogNumber) {
	l := p.removals.logs[number]
	delete(p.removals.logs, number)
	if l == nil || !p.run.env.IsCluster() || p.broker.MayHaveLostBytes() {
		return
	}
	assigned := p.image().Partition(l.log.TopicID, l.log.Partition)
	if assigned == nil || slices.Contains(p.broker.TopicConfig(p.image(), assigned.Topic).List("cleanup.policy"), "compact") {
		return
	}
	if !p.require(unjustifiedReplicaStep, l.confirmed >= l.committed) {
		p.reportf(unjustifiedReplicaStep,
			"deletes %s, which was reassigned while it was down or fenced, but no replica has confirmed committed offset %d (rule S16)",
			violation.Partition(l.log.Name), violation.Offset(l.confirmed))
	}
}

// recordConfirmation records a response to a request for the spans of a log.
func (p *Process) recordConfirmation(key view.LogKey, response []byte) {
	if key == (view.LogKey{}) {
		return
	}
	end := parseConfirmedEnd(response)
	for _, l := range p.removals.logs {
		if view.KeyOfLog(l.log) != key {
			continue
		}
		l.confirmed = max(l.confirmed, end)
	}
}

// checkConfirmation checks that a broker confirms only records that it has durably.
func (p *Process) checkConfirmation(m *protocol.FetchRequest, response *protocol.FetchResponse) {
	key, wantsSpans := parseSpanRequest(m.Repair)
	if !wantsSpans {
		return
	}
	confirmed := parseConfirmedEnd(response.Repair)
	durable := record.Offset(0)
	if log := p.broker.Log(key); log != nil {
		durable = log.DurableEnd()
	}
	if !p.require(unjustifiedResponse, confirmed <= durable) {
		p.reportf(unjustifiedResponse,
			"confirms partition %d of topic %s up to offset %d, but its durable end is %d (rule S16)",
			key.Partition, key.Topic, confirmed, durable)
	}
}

// parseSpanRequest returns the log of a FetchRequest.Repair that asks for spans.
func parseSpanRequest(request []byte) (key view.LogKey, wantsSpans bool) {
	const wantsSpansAt = 16 + 4 + 8 + 8 + 3
	if len(request) <= wantsSpansAt || request[wantsSpansAt] == 0 {
		return key, false
	}
	r := protocol.NewReader(request, 0)
	return view.LogKey{Topic: r.UUID(""), Partition: r.Int32("")}, true
}

// parseConfirmedEnd returns the end of the last span in a FetchResponse.Repair that its sender has.
func parseConfirmedEnd(response []byte) (end record.Offset) {
	const spanMissing = 0
	r := protocol.NewReader(response, 0)
	r.Raw(int(r.Uvarint("")), "")     // the failure
	r.Raw(4*8, "")                    // the sender's stamp and next offset
	r.Uvarint("")                     // the size of a hole
	r.Raw(3*8*int(r.Uvarint("")), "") // aborted transactions
	r.Raw(int(r.Uvarint("")), "")     // batches
	r.Raw(4*8+1, "")                  // the state of compaction and corruption
	if r.Err() != nil || r.Remaining() == 0 || !r.Bool("") {
		return 0
	}
	for n := r.Uvarint(""); n > 0 && r.Err() == nil; n-- {
		kind, _, spanEnd := r.Int8(""), r.Int64(""), r.Int64("")
		r.Raw(4+4, "") // the leader epoch and the CRC
		if kind != spanMissing {
			end = record.Offset(spanEnd)
		}
	}
	return end
}
