package groups

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The first versions of OffsetFetch with all-topics requests, leader epochs, RequireStable, and
// multiple groups.
const fetchAllVersion, fetchLeaderEpochVersion, requireStableVersion, multiGroupVersion = 2, 5, 7, 8

type (
	offsetQuery  = protocol.OffsetFetchRequestGroup
	offsetResult = protocol.OffsetFetchResponseGroup
)

func (g *group) allOffsetsQuery() offsetQuery { return offsetQuery{GroupId: g.id, MemberEpoch: -1} }

func (g *group) fetchSome() { g.step(func() { g.fetch(g.coordinator()) }) }

// fetch fetches random offsets of this group from a broker, and of other groups if the version
// allows.
func (g *group) fetch(broker int32) {
	version, groups := g.randomVersion(&protocol.OffsetFetchRequest{}, protocol.NullString{}, 0), []*group{g}
	if version >= multiGroupVersion {
		groups, _ = g.withRandomOthers()
	}
	var queries []offsetQuery
	for _, o := range groups {
		queries = append(queries, o.randomQuery(version))
	}
	g.Step("OffsetFetch v%d: %+v", version, queries)
	for i, response := range g.sendOffsetFetch(broker, version, queries...) {
		groups[i].checkFetchedOffsets(broker, queries[i], version, response)
	}
}

func (g *group) randomQuery(version int16) offsetQuery {
	q := g.allOffsetsQuery()
	if version >= memberEpochVersion && g.OneIn(2) {
		w := g.randomSender(hasMemberID)
		q.MemberId, q.MemberEpoch = protocol.String(w.id), g.randomGeneration(w)
	}
	if version >= fetchAllVersion && g.OneIn(3) {
		q.Topics = scenario.Pick(g, nil, nil, []protocol.OffsetFetchRequestTopics{})
		return q
	}
	for _, t := range scenario.Some(g, g.topics) {
		q.Topics = append(q.Topics, protocol.OffsetFetchRequestTopics{Name: t.name, TopicId: t.id, PartitionIndexes: g.randomPartitions(t)})
	}
	return q
}

// sendOffsetFetch sends an OffsetFetch, and returns the response in the form of the latest version.
func (s *harness) sendOffsetFetch(broker int32, version int16, queries ...offsetQuery) []offsetResult {
	r := &protocol.OffsetFetchRequest{RequireStable: ifVersion(version, requireStableVersion, s.OneIn(2))}
	if version >= multiGroupVersion {
		r.Groups = queries
		rows := scenario.Call[*protocol.OffsetFetchResponse](s.To(broker), r, version).Groups
		scenario.Same(s.Run, "number of groups in the OffsetFetch response", len(rows), len(queries))
		return rows
	}
	if r.GroupId = queries[0].GroupId; queries[0].Topics != nil {
		r.Topics = []protocol.OffsetFetchRequestTopic{}
	}
	for _, t := range queries[0].Topics {
		r.Topics = append(r.Topics, protocol.OffsetFetchRequestTopic{Name: t.Name, PartitionIndexes: t.PartitionIndexes})
	}
	response := scenario.Call[*protocol.OffsetFetchResponse](s.To(broker), r, version)
	one := offsetResult{GroupId: r.GroupId, ErrorCode: response.ErrorCode}
	if version < fetchAllVersion { // each partition has the group's error
		one.ErrorCode = scenario.Code(response)
	}
	for _, t := range response.Topics {
		row := protocol.OffsetFetchResponseTopics{Name: t.Name}
		for _, p := range t.Partitions {
			row.Partitions = append(row.Partitions, protocol.OffsetFetchResponsePartitions(p))
		}
		one.Topics = append(one.Topics, row)
	}
	return []offsetResult{one}
}

func (g *group) fetchError(broker int32, q offsetQuery) protocol.Error {
	switch m := g.member(q.MemberId.Value); {
	case broker != g.coordinator():
		return protocol.ErrNotCoordinator
	case g.consumer == nil || !q.MemberId.Valid:
		return protocol.ErrNone
	case m == nil:
		return protocol.ErrUnknownMemberId
	case m.epoch != q.MemberEpoch:
		return m.staleEpochError()
	}
	return protocol.ErrNone
}

func offsetRow(n namedPartition, c committedOffset, version int16, code protocol.Error) string {
	return fmt.Sprint(n, c.offset, ifVersion(version, fetchLeaderEpochVersion, c.leaderEpoch), " "+c.metadata+" ", code)
}

func (g *group) checkFetchedOffsets(broker int32, q offsetQuery, version int16, response offsetResult) {
	code := g.fetchError(broker, q)
	if scenario.Same(g.Run, "group ID and error in the OffsetFetch response", []any{response.GroupId, response.ErrorCode}, []any{g.id, code}); code != protocol.ErrNone {
		if version >= multiGroupVersion {
			scenario.Same(g.Run, "number of topics with a group-level error", len(response.Topics), 0)
		}
		return
	}
	var got, want []string
	for _, row := range response.Topics {
		for _, p := range row.Partitions {
			c := committedOffset{offset: p.CommittedOffset, leaderEpoch: p.CommittedLeaderEpoch, metadata: p.Metadata.Value}
			got = append(got, offsetRow(namedPartition{g.resolveTopicName(row.Name, row.TopicId), p.PartitionIndex}, c, version, p.ErrorCode))
		}
	}
	if q.Topics == nil {
		for n, c := range g.offsets {
			want = append(want, offsetRow(n, c, version, protocol.ErrNone))
		}
	}
	for _, row := range q.Topics {
		code := protocol.ErrNone
		if !g.topic(row.Name).exists() {
			code = ifVersion(version, topicIDVersion, protocol.ErrUnknownTopicId)
		}
		for _, partition := range row.PartitionIndexes {
			c, has := g.offsets[namedPartition{row.Name, partition}]
			if !has {
				c = committedOffset{offset: -1, leaderEpoch: -1}
			}
			want = append(want, offsetRow(namedPartition{row.Name, partition}, c, version, code))
		}
	}
	g.expectSameSet("offsets of "+g.id, got, want)
}

func (g *group) checkOwnOffsets() {
	version := g.Version(&protocol.OffsetFetchRequest{}, fetchLeaderEpochVersion, scenario.Latest)
	g.checkFetchedOffsets(g.coordinator(), g.allOffsetsQuery(), version, g.sendOffsetFetch(g.coordinator(), version, g.allOffsetsQuery())[0])
}

func (s *harness) checkOffsets() {
	for _, g := range s.groups {
		if !s.isAmbiguous {
			g.checkOwnOffsets()
		}
	}
}
