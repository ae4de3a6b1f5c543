package groups

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf16"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model tracks each committed offset with its leader epoch, metadata and commit time. It also
// predicts which commits and deletions are allowed.

// namedPartition is a partition of the topic that currently has this name.
type namedPartition struct {
	topic     string
	partition int32
}

type committedOffset struct {
	offset      int64
	leaderEpoch int32
	metadata    string
	committedAt timeRange
	retention   time.Duration // the offset's own retention; negative if none
}

// The versions at which OffsetCommit changes. OffsetFetch gets member epochs and topic IDs in the
// same versions.
const (
	lastRetentionVersion = 4
	leaderEpochVersion   = 6
	memberEpochVersion   = 9
	topicIDVersion       = 10
)

func formatResult(n namedPartition, code protocol.Error) string { return fmt.Sprint(n, code) }

// adminCommit returns an admin client's commit of one offset for the first partitions of a topic.
func (g *group) adminCommit(t *topic, partitions int32) *protocol.OffsetCommitRequest {
	g.serial++
	row := protocol.OffsetCommitRequestTopic{Name: t.name, TopicId: t.id}
	for partition := range partitions {
		row.Partitions = append(row.Partitions,
			protocol.OffsetCommitRequestPartition{PartitionIndex: partition, CommittedOffset: int64(g.serial), CommittedLeaderEpoch: -1})
	}
	return &protocol.OffsetCommitRequest{GroupId: g.id, GenerationIdOrMemberEpoch: -1, RetentionTimeMs: -1, Topics: []protocol.OffsetCommitRequestTopic{row}}
}

// randomPartitions returns random partitions of a topic, sometimes including one that does not
// exist.
func (s *harness) randomPartitions(t *topic) []int32 {
	var all []int32
	for partition := range t.partitions {
		all = append(all, partition)
	}
	if !t.exists() || s.OneIn(4) {
		all = append(all, scenario.Pick(s, t.partitions, -1))
	}
	return scenario.Some(s, all)
}

// randomMetadata returns random offset metadata, often at the size limit, which Kafka measures in
// Java characters.
func (s *harness) randomMetadata(mayBeTooLong bool) protocol.NullString {
	limit := s.intConfig("offset.metadata.max.bytes")
	text := scenario.Pick(s, "", s.unique("m"), s.unique("m"), strings.Repeat("x", limit), strings.Repeat("é", limit), strings.Repeat("🧾", limit/2))
	if mayBeTooLong && s.OneIn(4) {
		text += "+"
	}
	return protocol.NullString{Value: text, Valid: text != "" || s.OneIn(2)}
}

// commitSome commits offsets as a member, a non-member or an admin client. A consumer-protocol
// member often uses an earlier epoch.
func (g *group) commitSome() {
	g.step(func() {
		r := &protocol.OffsetCommitRequest{GroupId: g.id, GenerationIdOrMemberEpoch: -1, RetentionTimeMs: -1}
		if (len(g.members) > 0) != g.OneIn(8) {
			w := g.randomSender(hasMemberID)
			r.MemberId, r.GroupInstanceId, r.GenerationIdOrMemberEpoch = w.id, w.instanceID, g.randomGeneration(w)
			if g.consumer != nil && g.OneIn(3) {
				r.GenerationIdOrMemberEpoch -= int32(g.Between(1, 3))
			}
		}
		version := g.randomVersion(r, r.GroupInstanceId, 7)
		if g.consumer != nil && !g.OneIn(5) {
			version = g.Version(r, memberEpochVersion, scenario.Latest)
		}
		// The record of an offset with its own retention has no topic ID, so a new coordinator may
		// apply it to a recreated topic.
		if version <= lastRetentionVersion && g.expiryInterval() > 0 && g.OneIn(2) {
			r.RetentionTimeMs = scenario.Pick[int64](g, 0, 20_000, 45_000, 100_000)
		}
		for _, t := range scenario.Some(g, g.topics) {
			r.Topics = append(r.Topics, g.randomOffsets(t, version))
		}
		g.commit(r, version)
	})
}

func (g *group) randomOffsets(t *topic, version int16) protocol.OffsetCommitRequestTopic {
	row := protocol.OffsetCommitRequestTopic{Name: t.name, TopicId: t.id}
	for _, partition := range g.randomPartitions(t) {
		p := protocol.OffsetCommitRequestPartition{
			PartitionIndex: partition, CommittedOffset: int64(g.Below(20)) << scenario.Pick(g, 0, 8, 40), CommittedLeaderEpoch: -1,
			// it is unspecified whether a commit that fails entirely creates the group
			CommittedMetadata: g.randomMetadata(g.exists()),
		}
		if version >= leaderEpochVersion {
			p.CommittedLeaderEpoch = int32(g.Between(-1, 6))
		}
		row.Partitions = append(row.Partitions, p)
	}
	return row
}

// commit sends an OffsetCommit and updates the model.
func (g *group) commit(r *protocol.OffsetCommitRequest, version int16) {
	g.Step("%s: OffsetCommit v%d of %q in generation %d", g.id, version, r.MemberId, r.GenerationIdOrMemberEpoch)
	response := roundTrip[*protocol.OffsetCommitResponse](g, anyClient, r, version)
	var got, want []string
	for _, row := range response.Topics {
		for _, p := range row.Partitions {
			got = append(got, formatResult(namedPartition{g.resolveTopicName(row.Name, row.TopicId), p.PartitionIndex}, p.ErrorCode))
		}
	}
	m, wantErr := g.validateCommit(r, version)
	if m != nil && g.consumer != nil && g.hasStalePartition(r, m) {
		wantErr = m.staleEpochError()
	}
	for _, row := range r.Topics {
		t := g.topic(row.Name)
		for _, p := range row.Partitions {
			n, code := namedPartition{t.name, p.PartitionIndex}, wantErr
			switch {
			case !t.exists() && version >= topicIDVersion:
				code = protocol.ErrUnknownTopicId
			case !t.has(n.partition):
				code = protocol.ErrUnknownTopicOrPartition
			case wantErr == protocol.ErrNone:
				code = g.commitOne(r, m, n, p)
			}
			want = append(want, formatResult(n, code))
		}
	}
	g.expectSameSet("OffsetCommit response", got, want)
}

// validateCommit returns the committing member, or the error for all partitions. An empty group
// accepts any commit without a generation.
func (g *group) validateCommit(r *protocol.OffsetCommitRequest, version int16) (*member, protocol.Error) {
	generation, m := r.GenerationIdOrMemberEpoch, g.member(r.MemberId)
	switch {
	case generation < 0 && len(g.members) == 0 && g.state == empty:
		return nil, protocol.ErrNone
	case !g.exists() && version >= memberEpochVersion:
		return nil, protocol.ErrGroupIdNotFound
	case !g.exists():
		return nil, protocol.ErrIllegalGeneration
	case g.consumer == nil:
		m, code := g.findClassic(memberIdentity{r.MemberId, r.GroupInstanceId}, generation)
		if m != nil && g.state == completing {
			return nil, protocol.ErrRebalanceInProgress
		}
		return m, code
	case m == nil:
		return nil, protocol.ErrUnknownMemberId
	case !m.isClassic() && version < memberEpochVersion:
		return nil, protocol.ErrUnsupportedVersion
	case generation > m.epoch:
		return nil, m.staleEpochError()
	}
	return m, protocol.ErrNone
}

func (m *member) staleEpochError() protocol.Error {
	if m.isClassic() {
		return protocol.ErrIllegalGeneration
	}
	return protocol.ErrStaleMemberEpoch
}

// hasStalePartition reports whether a partition fails the whole request. An earlier epoch is valid
// for the partitions that the member has owned since then (KIP-1251).
func (g *group) hasStalePartition(r *protocol.OffsetCommitRequest, m *member) bool {
	epoch := r.GenerationIdOrMemberEpoch
	for _, row := range r.Topics {
		t := g.topic(row.Name)
		for _, p := range row.Partitions {
			got, has := m.assigned.union(m.revoking)[topicPartition{t.id, p.PartitionIndex}]
			if epoch != m.epoch && t.has(p.PartitionIndex) && !g.isTooLarge(p) && (!has || epoch < got) {
				return true
			}
		}
	}
	return false
}

func (g *group) isTooLarge(p protocol.OffsetCommitRequestPartition) bool {
	return len(utf16.Encode([]rune(p.CommittedMetadata.Value))) > g.intConfig("offset.metadata.max.bytes")
}

// commitOne applies the commit of one offset. In a classic group a commit also renews the session.
func (g *group) commitOne(r *protocol.OffsetCommitRequest, m *member, n namedPartition, p protocol.OffsetCommitRequestPartition) protocol.Error {
	if m != nil && g.consumer == nil {
		g.resetSessionTimer(m)
	}
	if g.isTooLarge(p) {
		return protocol.ErrOffsetMetadataTooLarge
	}
	g.offsets[n] = committedOffset{p.CommittedOffset, p.CommittedLeaderEpoch, p.CommittedMetadata.Value, g.decidedAt, time.Duration(r.RetentionTimeMs) * time.Millisecond}
	return protocol.ErrNone
}

// deleteOffsets sends an OffsetDelete. Offsets of subscribed topics must remain.
func (g *group) deleteOffsets() {
	g.step(func() {
		r, wantErr := &protocol.OffsetDeleteRequest{GroupId: g.id}, protocol.ErrNone
		if !g.exists() {
			wantErr = protocol.ErrGroupIdNotFound
		} else if g.consumer == nil && len(g.members) > 0 && g.protocolType != consumerProtocolType {
			wantErr = protocol.ErrNonEmptyGroup
		}
		var got, want []string
		for _, t := range scenario.Some(g, g.topics) {
			row := protocol.OffsetDeleteRequestTopic{Name: t.name}
			for _, partition := range g.randomPartitions(t) {
				row.Partitions = append(row.Partitions, protocol.OffsetDeleteRequestPartition{PartitionIndex: partition})
				if n := (namedPartition{t.name, partition}); wantErr == protocol.ErrNone {
					want = append(want, formatResult(n, g.deleteOne(n)))
				}
			}
			r.Topics = append(r.Topics, row)
		}
		g.Step("%s: delete offsets %v", g.id, r.Topics)
		response := roundTrip[*protocol.OffsetDeleteResponse](g, anyClient, r, 0)
		scenario.Same(g.Run, "OffsetDelete error", response.ErrorCode, wantErr)
		for _, row := range response.Topics {
			for _, p := range row.Partitions {
				got = append(got, formatResult(namedPartition{row.Name, p.PartitionIndex}, p.ErrorCode))
			}
		}
		g.expectSameSet("OffsetDelete response", got, want)
		g.checkOwnOffsets()
	})
}

func (g *group) deleteOne(n namedPartition) protocol.Error {
	switch {
	case !g.topic(n.topic).has(n.partition):
		return protocol.ErrUnknownTopicOrPartition
	case g.isSubscribedTo(n.topic):
		return protocol.ErrGroupSubscribedToTopic
	}
	delete(g.offsets, n)
	return protocol.ErrNone
}
