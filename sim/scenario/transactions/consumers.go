package transactions

// This file has what consumers do with the groups whose offsets are committed in transactions. A group has one member at most.

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// kind is the protocol of a group's member.
type kind string

const (
	memberless kind = "memberless"
	classic    kind = "classic"
	consumer   kind = "consumer"
)

// member is how a request names a member.
type member struct {
	id         string
	instance   protocol.NullString
	generation int32
}

var noMember = member{generation: -1}

func (w *world) makeGroup(k kind) *group {
	g := &group{name: fmt.Sprint(k, w.Below(2)), kind: k, member: noMember, committed: make(map[place]position)}
	w.groups = append(w.groups, g)
	w.Coordinator(scenario.OfGroup, g.name)
	w.Calm()
	w.join(g)
	return g
}

// join has the member join, or change its subscription. That brings a new generation. The member reads none of the scenario's topics.
func (w *world) join(g *group) {
	w.Step("the member of %s joins", g.name)
	w.written++
	switch subscription := fmt.Sprint("elsewhere", w.written); g.kind {
	case classic:
		w.joinClassic(g, subscription)
	case consumer:
		request := protocol.NewConsumerGroupHeartbeatRequest()
		request.GroupId, request.MemberId, request.MemberEpoch = g.name, "reader", max(g.member.generation, 0)
		request.RebalanceTimeoutMs, request.SubscribedTopicNames = 60_000, []string{subscription}
		request.TopicPartitions = []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{}
		answer := ask[*protocol.ConsumerGroupHeartbeatResponse](w, g.home(), request, scenario.Latest)
		w.Expect(answer)
		g.member = member{id: request.MemberId, generation: answer.MemberEpoch}
	case memberless:
	}
}

func (w *world) joinClassic(g *group, subscription string) {
	instance := protocol.String("first")
	joined := ask[*protocol.JoinGroupResponse](w, g.home(), &protocol.JoinGroupRequest{
		GroupId: g.name, SessionTimeoutMs: 600_000, RebalanceTimeoutMs: 60_000, MemberId: g.member.id, GroupInstanceId: instance, ProtocolType: "workers",
		Protocols: []protocol.JoinGroupRequestProtocol{{Name: "any", Metadata: []byte(subscription)}},
	}, scenario.Latest)
	w.Expect(joined)
	g.member = member{joined.MemberId, instance, joined.GenerationId}
	w.Expect(ask[*protocol.SyncGroupResponse](w, g.home(), &protocol.SyncGroupRequest{
		GroupId: g.name, GenerationId: joined.GenerationId, MemberId: joined.MemberId, GroupInstanceId: instance,
		Assignments: []protocol.SyncGroupRequestAssignment{{MemberId: joined.MemberId, Assignment: []byte("all")}},
	}, stageMembersSince))
}

// drawMember draws how a producer names the member: rightly, not at all, or with a mistake.
func (w *world) drawMember(g *group) member {
	m := g.member
	switch w.Below(10) {
	case 0:
		return noMember
	case 1:
		m.generation += scenario.Pick[int32](w, -1, 1)
	case 2:
		m.id = "stranger"
	case 3:
		m.id, m.instance, m.generation = "stranger", protocol.NullString{}, scenario.Pick(w, -1, m.generation)
	case 4:
		m.instance = protocol.NullString{}
	case 5:
		if g.kind != memberless {
			m.generation = -2
		}
	}
	if m.generation < 0 && m.id == "" {
		return noMember
	}
	return m
}

// refuses returns the codes with which the group may refuse offsets in the name of a member, or nil.
func (g *group) refuses(m member) []protocol.Error {
	switch {
	case m == noMember:
		return nil
	case g.kind == memberless: // the group exists only while it has offsets
		return []protocol.Error{protocol.ErrIllegalGeneration, protocol.ErrUnknownMemberId}
	case m.id != g.member.id && m.instance.Valid:
		return []protocol.Error{protocol.ErrFencedInstanceId}
	case m.id != g.member.id:
		return []protocol.Error{protocol.ErrUnknownMemberId}
	case m.generation != g.member.generation:
		return []protocol.Error{protocol.ErrIllegalGeneration}
	}
	return nil
}

// offsetsByNameMax is the last version of OffsetCommit and OffsetFetch that names topics.
const offsetsByNameMax = 9

// commitOffset commits the offset of a drawn partition, outside of any transaction.
func (w *world) commitOffset(g *group) {
	p, at := scenario.Pick(w, w.partitions...).place, w.drawPosition()
	w.Step("%s commits %+v for %v", g.name, at, p)
	request := protocol.NewOffsetCommitRequest()
	request.GroupId, request.GenerationIdOrMemberEpoch, request.MemberId = g.name, g.member.generation, g.member.id
	request.Topics = []protocol.OffsetCommitRequestTopic{{Name: p.topic, Partitions: []protocol.OffsetCommitRequestPartition{
		{PartitionIndex: p.index, CommittedOffset: at.offset, CommittedLeaderEpoch: at.epoch, CommittedMetadata: protocol.String(at.metadata)},
	}}}
	w.Expect(ask[*protocol.OffsetCommitResponse](w, g.home(), request, offsetsByNameMax))
	g.committed[p] = at
}

// deleteOffset deletes the offset of a drawn partition. The offsets that open transactions have for it go too.
func (w *world) deleteOffset(g *group) {
	if g.kind == classic || g.kind == memberless && len(g.committed) == 0 {
		return // such a group is refused as a whole
	}
	p := scenario.Pick(w, w.partitions...).place
	w.Step("the offset of %s for %v is deleted", g.name, p)
	request := &protocol.OffsetDeleteRequest{GroupId: g.name, Topics: []protocol.OffsetDeleteRequestTopic{
		{Name: p.topic, Partitions: []protocol.OffsetDeleteRequestPartition{{PartitionIndex: p.index}}},
	}}
	w.Expect(ask[*protocol.OffsetDeleteResponse](w, g.home(), request, 0))
	delete(g.committed, p)
	g.pending = slices.DeleteFunc(g.pending, func(s staged) bool { return s.place == p })
}

// fetched is one row of an answer to OffsetFetch.
type fetched struct {
	position
	code protocol.Error
}

// checkOffsets fetches the group's offsets with RequireStable and without. A fetch that names no partitions brings those with a committed offset.
func (w *world) checkOffsets(g *group) {
	for _, stable := range []bool{true, false} {
		right, named := make(map[place]fetched), !w.OneIn(3)
		for _, p := range w.partitions {
			at, isCommitted := g.committed[p.place]
			switch none := (position{-1, -1, ""}); {
			case !isCommitted && !named:
			case stable && g.isPending(p.place):
				right[p.place] = fetched{none, protocol.ErrUnstableOffsetCommit}
			case isCommitted:
				right[p.place] = fetched{position: at}
			default:
				right[p.place] = fetched{position: none}
			}
		}
		scenario.Same(w.Run, fmt.Sprintf("the offsets of %s, RequireStable: %t", g.name, stable), w.fetchOffsets(g, named, stable), right)
	}
}

// fetchOffsets sends OffsetFetch, in the form for one group or in that for several.
func (w *world) fetchOffsets(g *group, named, stable bool) map[place]fetched {
	const stableSince = 7
	asked := protocol.OffsetFetchRequestGroup{GroupId: g.name, MemberEpoch: -1}
	request := &protocol.OffsetFetchRequest{GroupId: g.name, RequireStable: stable}
	for _, p := range w.partitions {
		if named {
			request.Topics = append(request.Topics, protocol.OffsetFetchRequestTopic{Name: p.topic, PartitionIndexes: []int32{p.index}})
			asked.Topics = append(asked.Topics, protocol.OffsetFetchRequestTopics{Name: p.topic, PartitionIndexes: []int32{p.index}})
		}
	}
	version := w.Version(request, stableSince, offsetsByNameMax)
	if version > stableSince {
		request = &protocol.OffsetFetchRequest{Groups: []protocol.OffsetFetchRequestGroup{asked}, RequireStable: stable}
	}
	answer, got := ask[*protocol.OffsetFetchResponse](w, g.home(), request, version), make(map[place]fetched)
	for _, topic := range answer.Topics {
		for _, row := range topic.Partitions {
			got[place{topic.Name, row.PartitionIndex}] = fetched{position{row.CommittedOffset, row.CommittedLeaderEpoch, row.Metadata.Value}, row.ErrorCode}
		}
	}
	for _, one := range answer.Groups {
		for _, topic := range one.Topics {
			for _, row := range topic.Partitions {
				got[place{topic.Name, row.PartitionIndex}] = fetched{position{row.CommittedOffset, row.CommittedLeaderEpoch, row.Metadata.Value}, row.ErrorCode}
			}
		}
	}
	return got
}
