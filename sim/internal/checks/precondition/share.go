package precondition

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file checks the share coordinator's records, and that partition leaders deliver records and
// confirm acknowledgements only as those records allow (rule S25, and the comment of package share).

// The values of a state batch's DeliveryState for complete records, and that of an acknowledgement
// that accepts them.
const (
	acknowledged = 2
	archived     = 4
	accept       = 1
)

// offsetRange has the offsets from first to last.
type offsetRange struct{ first, last int64 }

// shareState is the stored state of a share partition.
type shareState struct {
	stateEpoch, leaderEpoch int32
	start                   int64
	complete                []offsetRange // ascending, not adjacent, and not below start
}

// addComplete adds a range to a state that is being built, and normalize ends that.
func (s *shareState) addComplete(first, last int64, state int8) {
	if state == acknowledged || state == archived {
		s.complete = append(s.complete, offsetRange{first, last})
	}
}

func (s *shareState) normalize() {
	slices.SortFunc(s.complete, func(a, b offsetRange) int { return cmp.Compare(a.first, b.first) })
	merged := s.complete[:0]
	for _, r := range s.complete {
		switch n := len(merged); {
		case r.last < s.start:
		case n > 0 && r.first <= merged[n-1].last+1:
			merged[n-1].last = max(merged[n-1].last, r.last)
		default:
			merged = append(merged, offsetRange{max(r.first, s.start), r.last})
		}
	}
	s.complete = merged
}

func (s *shareState) isComplete(r offsetRange) bool {
	return r.last < s.start || slices.ContainsFunc(s.complete, func(c offsetRange) bool {
		return c.first <= max(r.first, s.start) && r.last <= c.last
	})
}

// end returns the offset after the last complete record.
func (s *shareState) end() int64 {
	if n := len(s.complete); n > 0 {
		return s.complete[n-1].last + 1
	}
	return s.start
}

func (t *term) applyShare(b *batch, e entry, p *Process) {
	var key protocol.ShareSnapshotKey
	switch k := e.key.(type) {
	case *protocol.ShareSnapshotKey:
		key = *k
	case *protocol.ShareUpdateKey:
		key = protocol.ShareSnapshotKey(*k)
	}
	before, fault := t.shares[key].latest(), ""
	var next *shareState
	switch v := e.value.(type) {
	case *protocol.ShareSnapshotValue:
		next = &shareState{stateEpoch: v.StateEpoch, leaderEpoch: v.LeaderEpoch, start: v.StartOffset}
		for _, s := range v.StateBatches {
			next.addComplete(s.FirstOffset, s.LastOffset, s.DeliveryState)
		}
	case *protocol.ShareUpdateValue:
		if before == nil {
			return
		}
		next = &shareState{
			stateEpoch: before.stateEpoch, leaderEpoch: max(before.leaderEpoch, v.LeaderEpoch),
			start: max(before.start, v.StartOffset), complete: slices.Clone(before.complete),
		}
		for _, s := range v.StateBatches {
			next.addComplete(s.FirstOffset, s.LastOffset, s.DeliveryState)
		}
		if v.LeaderEpoch >= 0 && v.LeaderEpoch < before.leaderEpoch {
			fault = fmt.Sprintf("comes from the fenced leader of epoch %d", v.LeaderEpoch)
		}
	}
	if next != nil {
		next.normalize()
	}
	t.shares[key] = t.shares[key].then(next, b)
	if p == nil || before == nil || next == nil {
		return
	}
	if fault = cmp.Or(fault, p.faultOfShareState(key, before, next)); !p.require(unjustifiedGroupChange, fault == "") {
		p.reportf(unjustifiedGroupChange, "writes a state of share group %.100q for partition %d of topic %s that %s",
			violation.Group(key.GroupId), key.Partition, key.TopicId, fault)
	}
}

// faultOfShareState describes why a state may not follow the one before it, or returns "".
func (p *Process) faultOfShareState(key protocol.ShareSnapshotKey, before, next *shareState) string {
	switch {
	case next.stateEpoch < before.stateEpoch || next.leaderEpoch < before.leaderEpoch:
		return "lowers an epoch"
	case next.stateEpoch > before.stateEpoch: // a reset
	case p.run.hasForeignShareLeader:
	case next.leaderEpoch > before.leaderEpoch:
		if end := p.run.epochEnd(key, before.leaderEpoch, next.leaderEpoch); end >= 0 && next.end() > int64(end) {
			return fmt.Sprintf("keeps the offsets up to %d for a new leader, in whose log epoch %d ends at %d (rule S25)",
				next.end(), before.leaderEpoch, end)
		}
	case next.start < before.start || slices.ContainsFunc(before.complete, func(r offsetRange) bool { return !next.isComplete(r) }):
		return "makes complete records available again"
	}
	return ""
}

// epochEnd returns where a leader epoch ends in the log of a later leader, or -1 if that does not run.
func (c *Checker) epochEnd(key protocol.ShareSnapshotKey, epoch, leaderEpoch int32) record.Offset {
	log := view.LogKey{Topic: key.TopicId, Partition: key.Partition}
	for _, b := range c.env.Brokers {
		if r := c.leaderIn(b.ID, log, record.LeaderEpoch(leaderEpoch)); r != nil {
			_, end := r.Log.Epochs().EndOf(record.LeaderEpoch(epoch), r.Log.End())
			return end
		}
	}
	return -1
}

// wasStored reports whether any committed state of a share partition matches. An earlier one suffices,
// because a leader may not know yet that the group was reset.
func (c *Checker) wasStored(key protocol.ShareSnapshotKey, matches func(*shareState) bool) bool {
	return c.anyLog(protocol.ShareGroupState, func(l *coordinatorLog) bool {
		ever := window{committed: l.committed()}
		return l.newest().shares[key].wasWritten(ever, func(s *shareState) bool { return s != nil && matches(s) })
	})
}

// checkAccepted checks that the records that a confirmed acknowledgement accepts are stored as complete.
func (p *Process) checkAccepted(key protocol.ShareSnapshotKey, first, last int64, types []int8) {
	r := p.replicaOf("", key.TopicId, key.Partition)
	for i, kind := range types {
		accepted := offsetRange{first + int64(i), first + int64(i)}
		if len(types) == 1 {
			accepted.last = last
		}
		if r == nil || kind != accept || accepted.last < int64(r.Log.Start()) {
			continue
		}
		accepted.first = max(accepted.first, int64(r.Log.Start()))
		if !p.require(unjustifiedResponse, p.run.wasStored(key, func(s *shareState) bool { return s.isComplete(accepted) })) {
			p.reportf(unjustifiedResponse,
				"confirms that share group %.100q has accepted offset %d of %s, but no committed state has that",
				violation.Group(key.GroupId), violation.Offset(accepted.last), violation.Partition(r.Log.Name))
			return
		}
	}
}

func (p *Process) checkShareAcknowledge(m *protocol.ShareAcknowledgeRequest, response *protocol.ShareAcknowledgeResponse) {
	for i := range min(len(m.Topics), len(response.Responses)) {
		topic, rows := &m.Topics[i], response.Responses[i].Partitions
		for k := range min(len(topic.Partitions), len(rows)) {
			key := protocol.ShareSnapshotKey{GroupId: m.GroupId.Value, TopicId: topic.TopicId, Partition: rows[k].PartitionIndex}
			for _, b := range topic.Partitions[k].AcknowledgementBatches {
				if rows[k].ErrorCode == protocol.ErrNone {
					p.checkAccepted(key, b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
				}
			}
		}
	}
}

func (p *Process) checkShareFetch(m *protocol.ShareFetchRequest, response *protocol.ShareFetchResponse) {
	for _, topic := range response.Responses {
		for i := range topic.Partitions {
			row := &topic.Partitions[i]
			key := protocol.ShareSnapshotKey{GroupId: m.GroupId.Value, TopicId: topic.TopicId, Partition: row.PartitionIndex}
			if len(row.AcquiredRecords) > 0 {
				p.checkDelivery(key)
			}
			if row.AcknowledgeErrorCode != protocol.ErrNone {
				continue
			}
			for _, b := range acknowledgementsOf(m, key) {
				p.checkAccepted(key, b.FirstOffset, b.LastOffset, b.AcknowledgeTypes)
			}
		}
	}
}

func acknowledgementsOf(m *protocol.ShareFetchRequest, key protocol.ShareSnapshotKey) []protocol.ShareFetchAcknowledgementBatch {
	for _, topic := range m.Topics {
		for _, row := range topic.Partitions {
			if topic.TopicId == key.TopicId && row.PartitionIndex == key.Partition {
				return row.AcknowledgementBatches
			}
		}
	}
	return nil
}

// checkDelivery checks that a leader delivers records only once the start offset is stored. Another
// leader could otherwise choose a later one.
func (p *Process) checkDelivery(key protocol.ShareSnapshotKey) {
	if !p.require(unjustifiedResponse, p.run.wasStored(key, func(s *shareState) bool { return s.start >= 0 })) {
		p.reportf(unjustifiedResponse,
			"delivers records of partition %d of topic %s to share group %.100q before its start offset is committed",
			key.Partition, key.TopicId, violation.Group(key.GroupId))
	}
}
