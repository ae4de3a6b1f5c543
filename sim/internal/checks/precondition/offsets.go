package precondition

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/violation"
)

// This file checks the commits and fetches of a group's offsets.

// committedOffset is the value of an offset record.
type committedOffset struct {
	*protocol.OffsetCommitValue
	recordOffset record.Offset
}

// offsetTable holds the offsets of one partition of __consumer_offsets.
type offsetTable struct {
	committed map[protocol.OffsetCommitKey]*version[*committedOffset]
	open      map[protocol.OffsetCommitKey]*version[int] // the open transactions that have an offset
	pending   map[int64]map[protocol.OffsetCommitKey]*committedOffset
}

func newOffsetTable() offsetTable {
	return offsetTable{
		map[protocol.OffsetCommitKey]*version[*committedOffset]{},
		map[protocol.OffsetCommitKey]*version[int]{},
		map[int64]map[protocol.OffsetCommitKey]*committedOffset{},
	}
}

func (t *offsetTable) apply(b *batch, key protocol.OffsetCommitKey, e entry) {
	value, _ := e.value.(*protocol.OffsetCommitValue)
	switch {
	case value == nil: // a tombstone also deletes the offsets of open transactions
		t.committed[key] = t.committed[key].then(nil, b)
		if t.open[key].latest() > 0 {
			t.open[key] = t.open[key].then(0, b)
			for _, offsets := range t.pending {
				delete(offsets, key)
			}
		}
	case b.producer < 0:
		t.committed[key] = t.committed[key].then(&committedOffset{value, e.offset}, b)
	default:
		if t.pending[b.producer] == nil {
			t.pending[b.producer] = map[protocol.OffsetCommitKey]*committedOffset{}
		}
		open := t.open[key].latest()
		if t.pending[b.producer][key] == nil {
			open++
		}
		t.open[key], t.pending[b.producer][key] = t.open[key].then(open, b), &committedOffset{value, e.offset}
	}
}

// endTransaction applies a marker. Of two offsets, the later record wins.
func (t *offsetTable) endTransaction(b *batch) {
	for key, offset := range t.pending[b.producer] {
		t.open[key] = t.open[key].then(t.open[key].latest()-1, b)
		current := t.committed[key].latest()
		if b.marker.Committed && (current == nil || current.recordOffset < offset.recordOffset) {
			t.committed[key] = t.committed[key].then(offset, b)
		}
	}
	delete(t.pending, b.producer)
}

// faultOfOffsetDeletion describes why the coordinator may not delete an offset, or returns "".
func (p *Process) faultOfOffsetDeletion(t *term, key protocol.OffsetCommitKey, b *batch) string {
	offset, topic := t.offsets.committed[key].latest(), p.image().Topics.At(key.Topic)
	if offset == nil || topic == nil || topic.ID != offset.TopicId {
		return ""
	}
	isRequested := anyRequest(p, func(_ *wire.Request, m *protocol.OffsetDeleteRequest) bool { return m.GroupId == key.Group }) ||
		anyRequest(p, func(_ *wire.Request, m *protocol.DeleteGroupsRequest) bool {
			return slices.Contains(m.GroupsNames, key.Group)
		})
	// The retention of a classic group that has had members starts when it becomes empty.
	since := offset.CommitTimestamp
	if classic := t.group(key.Group).classic.latest(); classic != nil && len(classic.Members) == 0 &&
		classic.CurrentStateTimestamp > 0 {
		since = min(since, classic.CurrentStateTimestamp)
	}
	age := time.Duration(b.wall-since) * time.Millisecond
	if isRequested || age >= time.Duration(p.broker.RunningConfig.Int("offsets.retention.minutes"))*time.Minute {
		return ""
	}
	return fmt.Sprintf("deletes its offset for %s-%d after %v, without a request", key.Topic, key.Partition, age)
}

// committer is the sender of an offset commit.
type committer struct {
	member     string
	generation int32
}

// mayCommit reports whether the committer was not fenced for the partition at some time in the window.
// A classic group records a generation only once it has its assignment, so a later one is accepted.
func (g *group) mayCommit(w window, by committer, topic protocol.UUID, partition int32) bool {
	isMember := g.members[by.member].wasCurrent(w, func(a *assignment) bool {
		if a == nil || a.epoch <= by.generation {
			return a != nil && a.epoch == by.generation
		}
		since, isOwned := a.owned[unit{string(topic[:]), partition}]
		return a.isStreams || isOwned && since <= by.generation
	})
	return isMember || g.size.wasCurrent(w, func(members int) bool { return members == 0 }) &&
		g.classic.wasCurrent(w, func(v *protocol.GroupMetadataValue) bool {
			return v == nil || v.Generation <= by.generation || by.generation < 0 && len(v.Members) == 0
		})
}

// checkCommit checks the acknowledgement of one partition's offset.
func (p *Process) checkCommit(t *term, w window, key protocol.OffsetCommitKey, by *committer, isWritten bool) {
	if !p.require(unjustifiedResponse, isWritten) {
		p.reportf(unjustifiedResponse, "confirms an offset of group %.100q for %s-%d whose record is not committed",
			violation.Group(key.Group), violation.Topic(key.Topic), violation.Index(key.Partition))
	}
	topic := p.image().Topics.At(key.Topic)
	if by != nil && topic != nil && !t.group(key.Group).mayCommit(w, *by, topic.ID, key.Partition) {
		p.reportf(unjustifiedResponse,
			"confirms an offset of group %.100q for %s-%d from member %q in generation %d, which its records fence",
			violation.Group(key.Group), violation.Topic(key.Topic), violation.Index(key.Partition), by.member, by.generation)
	}
}

func (p *Process) checkOffsetCommit(m *protocol.OffsetCommitRequest, response *protocol.OffsetCommitResponse, since uint64) {
	t, w := p.coordinatorOf(protocol.ConsumerOffsets, m.GroupId, since)
	for _, topic := range response.Topics {
		for _, row := range topic.Partitions {
			if t == nil || row.ErrorCode != protocol.ErrNone {
				continue
			}
			key := protocol.OffsetCommitKey{Group: m.GroupId, Topic: topic.Name, Partition: row.PartitionIndex}
			isWritten := t.offsets.committed[key].wasWritten(w, func(o *committedOffset) bool { return o != nil })
			p.checkCommit(t, w, key, &committer{m.MemberId, m.GenerationIdOrMemberEpoch}, isWritten)
		}
	}
}

func (p *Process) checkTxnOffsetCommit(
	m *protocol.TxnOffsetCommitRequest, response *protocol.TxnOffsetCommitResponse, since uint64,
) {
	t, w := p.coordinatorOf(protocol.ConsumerOffsets, m.GroupId, since)
	var by *committer
	if m.GenerationId >= 0 { // older clients name no member, and are never fenced
		by = &committer{m.MemberId, m.GenerationId}
	}
	for _, topic := range response.Topics {
		for _, row := range topic.Partitions {
			if t == nil || row.ErrorCode != protocol.ErrNone {
				continue
			}
			key := protocol.OffsetCommitKey{Group: m.GroupId, Topic: topic.Name, Partition: row.PartitionIndex}
			p.checkCommit(t, w, key, by, t.offsets.open[key].wasWritten(w, func(open int) bool { return open > 0 }))
		}
	}
}

// checkOffsetFetch checks that each returned offset was the committed one during the request.
func (p *Process) checkOffsetFetch(m *protocol.OffsetFetchRequest, response *protocol.OffsetFetchResponse, since uint64) {
	check := func(group, topic string, row protocol.OffsetFetchResponsePartitions) {
		t, w := p.coordinatorOf(protocol.ConsumerOffsets, group, since)
		if t != nil && row.ErrorCode == protocol.ErrNone && topic != "" {
			key := protocol.OffsetCommitKey{Group: group, Topic: topic, Partition: row.PartitionIndex}
			p.checkFetchedOffset(t, w, key, row.CommittedOffset, m.RequireStable)
		}
	}
	for _, g := range response.Groups {
		for _, topic := range g.Topics {
			for _, row := range topic.Partitions {
				row.ErrorCode = cmp.Or(g.ErrorCode, row.ErrorCode)
				check(g.GroupId, topic.Name, row)
			}
		}
	}
	for _, topic := range response.Topics { // before version 8
		for _, row := range topic.Partitions {
			row.ErrorCode = cmp.Or(response.ErrorCode, row.ErrorCode)
			check(m.GroupId, topic.Name, protocol.OffsetFetchResponsePartitions(row))
		}
	}
}

func (p *Process) checkFetchedOffset(t *term, w window, key protocol.OffsetCommitKey, offset int64, mustBeStable bool) {
	topic := p.image().Topics.At(key.Topic)
	isCommitted := t.offsets.committed[key].wasCurrent(w, func(o *committedOffset) bool {
		if o == nil {
			return offset == -1
		}
		mayBeOfDeletedTopic := topic == nil || topic.ID != o.TopicId
		return offset == o.Offset || offset == -1 && mayBeOfDeletedTopic
	})
	if !p.require(unjustifiedResponse, isCommitted) {
		p.reportf(unjustifiedResponse,
			"returns offset %d of group %.100q for %s-%d, which was not its committed one during the request",
			offset, violation.Group(key.Group), violation.Topic(key.Topic), violation.Index(key.Partition))
	}
	if mustBeStable && !t.offsets.open[key].wasCurrent(w, func(open int) bool { return open == 0 }) {
		p.reportf(unjustifiedResponse,
			"returns an offset of group %.100q for %s-%d as stable, although an open transaction has another",
			violation.Group(key.Group), violation.Topic(key.Topic), violation.Index(key.Partition))
	}
}

// isDeleted reports whether the key had no offset, committed or pending, at some time in the window.
func (t *offsetTable) isDeleted(w window, key protocol.OffsetCommitKey) bool {
	return t.committed[key].wasCurrent(w, func(o *committedOffset) bool { return o == nil }) &&
		t.open[key].wasCurrent(w, func(open int) bool { return open == 0 })
}

func (p *Process) checkOffsetDelete(m *protocol.OffsetDeleteRequest, response *protocol.OffsetDeleteResponse, since uint64) {
	t, w := p.coordinatorOf(protocol.ConsumerOffsets, m.GroupId, since)
	if t == nil || response.ErrorCode != protocol.ErrNone {
		return
	}
	for _, topic := range response.Topics {
		for _, row := range topic.Partitions {
			key := protocol.OffsetCommitKey{Group: m.GroupId, Topic: topic.Name, Partition: row.PartitionIndex}
			if row.ErrorCode == protocol.ErrNone && !p.require(unjustifiedResponse, t.offsets.isDeleted(w, key)) {
				p.reportf(unjustifiedResponse,
					"confirms the deletion of the offset of group %.100q for %s-%d without a committed tombstone",
					violation.Group(key.Group), violation.Topic(key.Topic), violation.Index(key.Partition))
			}
		}
	}
}

func (p *Process) checkDeleteGroups(response *protocol.DeleteGroupsResponse, since uint64) {
	for _, result := range response.Results {
		t, w := p.coordinatorOf(protocol.ConsumerOffsets, result.GroupId, since)
		if t == nil || result.ErrorCode != protocol.ErrNone {
			continue
		}
		g := t.group(result.GroupId)
		isDeleted := g.epoch.wasCurrent(w, func(epoch int32) bool { return epoch == 0 }) &&
			g.classic.wasCurrent(w, func(v *protocol.GroupMetadataValue) bool { return v == nil })
		for _, key := range slices.AppendSeq(slices.Collect(maps.Keys(t.offsets.committed)), maps.Keys(t.offsets.open)) {
			isDeleted = isDeleted && (key.Group != result.GroupId || t.offsets.isDeleted(w, key))
		}
		if !p.require(unjustifiedResponse, isDeleted) {
			p.reportf(unjustifiedResponse,
				"confirms the deletion of group %.100q, but one of its records has no committed tombstone",
				violation.Group(result.GroupId))
		}
	}
}
