package groups

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf16"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model knows each committed offset with its leader epoch, its metadata and its time. It also knows who may commit or delete which offsets.

// named is a partition of the topic that has this name now.
type named struct {
	topic     string
	partition int32
}

type committed struct {
	offset    int64
	epoch     int32
	metadata  string
	at        span
	retention time.Duration // of its own; below 0: none
}

// The versions of OffsetCommit at which it changes. OffsetFetch has member epochs and topic ids from the same ones on.
const (
	retentionUntil   = 4
	leaderEpochSince = 6
	memberEpochSince = 9
	topicIDSince     = 10
)

func verdict(n named, code protocol.Error) string { return fmt.Sprint(n, code) }

// plainCommit returns an operator's commit of one offset for the first partitions of a topic.
func (g *group) plainCommit(t *topic, partitions int32) *protocol.OffsetCommitRequest {
	g.serial++
	row := protocol.OffsetCommitRequestTopic{Name: t.name, TopicId: t.id}
	for partition := range partitions {
		row.Partitions = append(row.Partitions,
			protocol.OffsetCommitRequestPartition{PartitionIndex: partition, CommittedOffset: int64(g.serial), CommittedLeaderEpoch: -1})
	}
	return &protocol.OffsetCommitRequest{GroupId: g.id, GenerationIdOrMemberEpoch: -1, RetentionTimeMs: -1, Topics: []protocol.OffsetCommitRequestTopic{row}}
}

// drawPartitions draws some partitions of a topic, and at times one that it does not have.
func (s *stage) drawPartitions(t *topic) []int32 {
	var all []int32
	for partition := range t.partitions {
		all = append(all, partition)
	}
	if !t.exists() || s.OneIn(4) {
		all = append(all, scenario.Pick(s, t.partitions, -1))
	}
	return scenario.Some(s, all)
}

// drawMetadata draws an offset's metadata, often at the limit. Kafka counts its characters as Java does.
func (s *stage) drawMetadata(mayBeTooLong bool) protocol.NullString {
	most := s.number("offset.metadata.max.bytes")
	text := scenario.Pick(s, "", s.unique("m"), s.unique("m"), strings.Repeat("x", most), strings.Repeat("é", most), strings.Repeat("🧾", most/2))
	if mayBeTooLong && s.OneIn(4) {
		text += "+"
	}
	return protocol.NullString{Value: text, Valid: text != "" || s.OneIn(2)}
}

// commitSome has a member, a stranger or an operator commit offsets. A member of the new protocol often does so in an earlier epoch.
func (g *group) commitSome() {
	g.step(func() {
		r := &protocol.OffsetCommitRequest{GroupId: g.id, GenerationIdOrMemberEpoch: -1, RetentionTimeMs: -1}
		if (len(g.members) > 0) != g.OneIn(8) {
			w := g.speaker(knowsItsID)
			r.MemberId, r.GroupInstanceId, r.GenerationIdOrMemberEpoch = w.id, w.instance, g.drawGeneration(w)
			if g.consumer != nil && g.OneIn(3) {
				r.GenerationIdOrMemberEpoch -= int32(g.Between(1, 3))
			}
		}
		version := g.versionFor(r, r.GroupInstanceId, 7)
		if g.consumer != nil && !g.OneIn(5) {
			version = g.Version(r, memberEpochSince, scenario.Latest)
		}
		// The record of an offset with a retention of its own has no topic id, so another coordinator may take it for one of a topic made anew.
		if version <= retentionUntil && g.sweepInterval() > 0 && g.OneIn(2) {
			r.RetentionTimeMs = scenario.Pick[int64](g, 0, 20_000, 45_000, 100_000)
		}
		for _, t := range scenario.Some(g, g.topics) {
			r.Topics = append(r.Topics, g.drawOffsets(t, version))
		}
		g.commit(r, version)
	})
}

func (g *group) drawOffsets(t *topic, version int16) protocol.OffsetCommitRequestTopic {
	row := protocol.OffsetCommitRequestTopic{Name: t.name, TopicId: t.id}
	for _, partition := range g.drawPartitions(t) {
		p := protocol.OffsetCommitRequestPartition{
			PartitionIndex: partition, CommittedOffset: int64(g.Below(20)) << scenario.Pick(g, 0, 8, 40), CommittedLeaderEpoch: -1,
			CommittedMetadata: g.drawMetadata(g.exists()), // whether a commit that fails in all rows makes a group is free
		}
		if version >= leaderEpochSince {
			p.CommittedLeaderEpoch = int32(g.Between(-1, 6))
		}
		row.Partitions = append(row.Partitions, p)
	}
	return row
}

// commit sends an OffsetCommit and has the model follow.
func (g *group) commit(r *protocol.OffsetCommitRequest, version int16) {
	g.Step("%s: OffsetCommit v%d of %q in generation %d", g.id, version, r.MemberId, r.GenerationIdOrMemberEpoch)
	answer := ask[*protocol.OffsetCommitResponse](g, anyClient, r, version)
	var got, want []string
	for _, row := range answer.Topics {
		for _, p := range row.Partitions {
			got = append(got, verdict(named{g.nameIn(row.Name, row.TopicId), p.PartitionIndex}, p.ErrorCode))
		}
	}
	m, refusal := g.committer(r, version)
	if m != nil && g.consumer != nil && g.hasStalePartition(r, m) {
		refusal = m.staleError()
	}
	for _, row := range r.Topics {
		t := g.topic(row.Name)
		for _, p := range row.Partitions {
			n, code := named{t.name, p.PartitionIndex}, refusal
			switch {
			case !t.exists() && version >= topicIDSince:
				code = protocol.ErrUnknownTopicId
			case !t.has(n.partition):
				code = protocol.ErrUnknownTopicOrPartition
			case refusal == protocol.ErrNone:
				code = g.commitOne(r, m, n, p)
			}
			want = append(want, verdict(n, code))
		}
	}
	g.sameSet("the answer to OffsetCommit", got, want)
}

// committer returns the member that commits, or the error of all partitions. A group without members takes offsets from anybody who claims no
// generation.
func (g *group) committer(r *protocol.OffsetCommitRequest, version int16) (*member, protocol.Error) {
	generation, m := r.GenerationIdOrMemberEpoch, g.member(r.MemberId)
	switch {
	case generation < 0 && len(g.members) == 0 && g.state == empty:
		return nil, protocol.ErrNone
	case !g.exists() && version >= memberEpochSince:
		return nil, protocol.ErrGroupIdNotFound
	case !g.exists():
		return nil, protocol.ErrIllegalGeneration
	case g.consumer == nil:
		m, code := g.findClassic(who{r.MemberId, r.GroupInstanceId}, generation)
		if m != nil && g.state == completing {
			return nil, protocol.ErrRebalanceInProgress
		}
		return m, code
	case m == nil:
		return nil, protocol.ErrUnknownMemberId
	case !m.isClassic() && version < memberEpochSince:
		return nil, protocol.ErrUnsupportedVersion
	case generation > m.epoch:
		return nil, m.staleError()
	}
	return m, protocol.ErrNone
}

func (m *member) staleError() protocol.Error {
	if m.isClassic() {
		return protocol.ErrIllegalGeneration
	}
	return protocol.ErrStaleMemberEpoch
}

// hasStalePartition reports whether a partition fails the whole request. An earlier epoch is good
// for the partitions that the member has had ever since (KIP-1251).
func (g *group) hasStalePartition(r *protocol.OffsetCommitRequest, m *member) bool {
	epoch := r.GenerationIdOrMemberEpoch
	for _, row := range r.Topics {
		t := g.topic(row.Name)
		for _, p := range row.Partitions {
			got, has := m.assigned.with(m.revoking)[place{t.id, p.PartitionIndex}]
			if epoch != m.epoch && t.has(p.PartitionIndex) && !g.isTooLarge(p) && (!has || epoch < got) {
				return true
			}
		}
	}
	return false
}

func (g *group) isTooLarge(p protocol.OffsetCommitRequestPartition) bool {
	return len(utf16.Encode([]rune(p.CommittedMetadata.Value))) > g.number("offset.metadata.max.bytes")
}

// commitOne takes one offset of a committer. In a classic group a commit counts as a sign of life.
func (g *group) commitOne(r *protocol.OffsetCommitRequest, m *member, n named, p protocol.OffsetCommitRequestPartition) protocol.Error {
	if m != nil && g.consumer == nil {
		g.watch(m)
	}
	if g.isTooLarge(p) {
		return protocol.ErrOffsetMetadataTooLarge
	}
	g.offsets[n] = committed{p.CommittedOffset, p.CommittedLeaderEpoch, p.CommittedMetadata.Value, g.at, time.Duration(r.RetentionTimeMs) * time.Millisecond}
	return protocol.ErrNone
}

// deleteOffsets has an operator delete offsets. Those of topics that members read must stay.
func (g *group) deleteOffsets() {
	g.step(func() {
		r, refusal := &protocol.OffsetDeleteRequest{GroupId: g.id}, protocol.ErrNone
		if !g.exists() {
			refusal = protocol.ErrGroupIdNotFound
		} else if g.consumer == nil && len(g.members) > 0 && g.protocolType != consumerType {
			refusal = protocol.ErrNonEmptyGroup
		}
		var got, want []string
		for _, t := range scenario.Some(g, g.topics) {
			row := protocol.OffsetDeleteRequestTopic{Name: t.name}
			for _, partition := range g.drawPartitions(t) {
				row.Partitions = append(row.Partitions, protocol.OffsetDeleteRequestPartition{PartitionIndex: partition})
				if n := (named{t.name, partition}); refusal == protocol.ErrNone {
					want = append(want, verdict(n, g.deleteOne(n)))
				}
			}
			r.Topics = append(r.Topics, row)
		}
		g.Step("%s: delete the offsets %v", g.id, r.Topics)
		answer := ask[*protocol.OffsetDeleteResponse](g, anyClient, r, 0)
		scenario.Same(g.Run, "the error of OffsetDelete", answer.ErrorCode, refusal)
		for _, row := range answer.Topics {
			for _, p := range row.Partitions {
				got = append(got, verdict(named{row.Name, p.PartitionIndex}, p.ErrorCode))
			}
		}
		g.sameSet("the answer to OffsetDelete", got, want)
		g.checkOwnOffsets()
	})
}

func (g *group) deleteOne(n named) protocol.Error {
	switch {
	case !g.topic(n.topic).has(n.partition):
		return protocol.ErrUnknownTopicOrPartition
	case g.reads(n.topic):
		return protocol.ErrGroupSubscribedToTopic
	}
	delete(g.offsets, n)
	return protocol.ErrNone
}
