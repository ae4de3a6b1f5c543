package groups

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The versions of OffsetFetch from which on it can ask for all offsets, tells leader epochs, can ask for stable offsets, and names several groups.
const allSince, epochToldSince, stableSince, groupsSince = 2, 5, 7, 8

type (
	question = protocol.OffsetFetchRequestGroup
	fetched  = protocol.OffsetFetchResponseGroup
)

func (g *group) askingAll() question { return question{GroupId: g.id, MemberEpoch: -1} }

func (g *group) fetchSome() { g.step(func() { g.fetch(g.coordinator()) }) }

// fetch asks a broker for drawn offsets of this group, and of others if the version allows.
func (g *group) fetch(broker int32) {
	version, groups := g.versionFor(&protocol.OffsetFetchRequest{}, protocol.NullString{}, 0), []*group{g}
	if version >= groupsSince {
		groups, _ = g.withOthers()
	}
	var questions []question
	for _, o := range groups {
		questions = append(questions, o.drawQuestion(version))
	}
	g.Step("OffsetFetch v%d: %+v", version, questions)
	for i, answer := range g.askOffsets(broker, version, questions...) {
		groups[i].judgeOffsets(broker, questions[i], version, answer)
	}
}

func (g *group) drawQuestion(version int16) question {
	q := g.askingAll()
	if version >= memberEpochSince && g.OneIn(2) {
		w := g.speaker(knowsItsID)
		q.MemberId, q.MemberEpoch = protocol.String(w.id), g.drawGeneration(w)
	}
	if version >= allSince && g.OneIn(3) {
		q.Topics = scenario.Pick(g, nil, nil, []protocol.OffsetFetchRequestTopics{})
		return q
	}
	for _, t := range scenario.Some(g, g.topics) {
		q.Topics = append(q.Topics, protocol.OffsetFetchRequestTopics{Name: t.name, TopicId: t.id, PartitionIndexes: g.drawPartitions(t)})
	}
	return q
}

// askOffsets sends an OffsetFetch, and returns the answer in the form of the latest version.
func (s *stage) askOffsets(broker int32, version int16, questions ...question) []fetched {
	r := &protocol.OffsetFetchRequest{RequireStable: since(version, stableSince, s.OneIn(2))}
	if version >= groupsSince {
		r.Groups = questions
		rows := scenario.Ask[*protocol.OffsetFetchResponse](s.To(broker), r, version).Groups
		scenario.Same(s.Run, "the number of groups in the answer to OffsetFetch", len(rows), len(questions))
		return rows
	}
	if r.GroupId = questions[0].GroupId; questions[0].Topics != nil {
		r.Topics = []protocol.OffsetFetchRequestTopic{}
	}
	for _, t := range questions[0].Topics {
		r.Topics = append(r.Topics, protocol.OffsetFetchRequestTopic{Name: t.Name, PartitionIndexes: t.PartitionIndexes})
	}
	answer := scenario.Ask[*protocol.OffsetFetchResponse](s.To(broker), r, version)
	one := fetched{GroupId: r.GroupId, ErrorCode: answer.ErrorCode}
	if version < allSince { // each partition has the group's error
		one.ErrorCode = scenario.Code(answer)
	}
	for _, t := range answer.Topics {
		row := protocol.OffsetFetchResponseTopics{Name: t.Name}
		for _, p := range t.Partitions {
			row.Partitions = append(row.Partitions, protocol.OffsetFetchResponsePartitions(p))
		}
		one.Topics = append(one.Topics, row)
	}
	return []fetched{one}
}

func (g *group) fetchError(broker int32, q question) protocol.Error {
	switch m := g.member(q.MemberId.Value); {
	case broker != g.coordinator():
		return protocol.ErrNotCoordinator
	case g.consumer == nil || !q.MemberId.Valid:
		return protocol.ErrNone
	case m == nil:
		return protocol.ErrUnknownMemberId
	case m.epoch != q.MemberEpoch:
		return m.staleError()
	}
	return protocol.ErrNone
}

func offsetRow(n named, c committed, version int16, code protocol.Error) string {
	return fmt.Sprint(n, c.offset, since(version, epochToldSince, c.epoch), " "+c.metadata+" ", code)
}

func (g *group) judgeOffsets(broker int32, q question, version int16, answer fetched) {
	code := g.fetchError(broker, q)
	if scenario.Same(g.Run, "the group and its error in OffsetFetch", []any{answer.GroupId, answer.ErrorCode}, []any{g.id, code}); code != protocol.ErrNone {
		if version >= groupsSince {
			scenario.Same(g.Run, "the number of topics beside a group error", len(answer.Topics), 0)
		}
		return
	}
	var got, want []string
	for _, row := range answer.Topics {
		for _, p := range row.Partitions {
			c := committed{offset: p.CommittedOffset, epoch: p.CommittedLeaderEpoch, metadata: p.Metadata.Value}
			got = append(got, offsetRow(named{g.nameIn(row.Name, row.TopicId), p.PartitionIndex}, c, version, p.ErrorCode))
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
			code = since(version, topicIDSince, protocol.ErrUnknownTopicId)
		}
		for _, partition := range row.PartitionIndexes {
			c, has := g.offsets[named{row.Name, partition}]
			if !has {
				c = committed{offset: -1, epoch: -1}
			}
			want = append(want, offsetRow(named{row.Name, partition}, c, version, code))
		}
	}
	g.sameSet("the offsets of "+g.id, got, want)
}

func (g *group) checkOwnOffsets() {
	version := g.Version(&protocol.OffsetFetchRequest{}, epochToldSince, scenario.Latest)
	g.judgeOffsets(g.coordinator(), g.askingAll(), version, g.askOffsets(g.coordinator(), version, g.askingAll())[0])
}

func (s *stage) checkOffsets() {
	for _, g := range s.groups {
		if !s.isUnsure {
			g.checkOwnOffsets()
		}
	}
}
