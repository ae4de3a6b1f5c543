package transactions

// This file has the consumer actions for groups whose offsets are committed in transactions. A
// group has at most one member.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// groupType is the protocol of a group's member.
type groupType string

const (
	memberless groupType = "memberless"
	classic    groupType = "classic"
	consumer   groupType = "consumer"
)

// member is how a request identifies a member.
type member struct {
	id         string
	instance   protocol.NullString
	generation int32
}

var noMember = member{generation: -1}

func (w *harness) createGroup(k groupType) *group {
	g := &group{name: fmt.Sprint(k, w.Below(2)), groupType: k, member: noMember, committed: make(map[topicPartition]position)}
	w.groups = append(w.groups, g)
	w.Coordinator(scenario.GroupCoordinator, g.name)
	w.Calm()
	w.join(g)
	return g
}

// join joins the member or changes its subscription, which starts a new generation. The member
// subscribes to none of the scenario's topics.
func (w *harness) join(g *group) {
	w.Step("the member of %s joins", g.name)
	w.serial++
	switch subscription := fmt.Sprint("elsewhere", w.serial); g.groupType {
	case classic:
		w.joinClassic(g, subscription)
	case consumer:
		request := protocoltest.JoinConsumerGroup(g.name, "reader", time.Minute, subscription)
		request.MemberEpoch = max(g.member.generation, 0)
		response := sendToCoordinator[*protocol.ConsumerGroupHeartbeatResponse](w, g.coordinatorPartition(), request, scenario.Latest)
		w.Expect(response)
		g.member = member{id: request.MemberId, generation: response.MemberEpoch}
	case memberless:
	}
}

func (w *harness) joinClassic(g *group, subscription string) {
	instanceID := protocol.String("first")
	join := protocoltest.JoinGroup(g.name, g.member.id, 10*time.Minute, time.Minute, "any", []byte(subscription))
	join.GroupInstanceId, join.ProtocolType = instanceID, "workers"
	joined := sendToCoordinator[*protocol.JoinGroupResponse](w, g.coordinatorPartition(), join, scenario.Latest)
	w.Expect(joined)
	g.member = member{joined.MemberId, instanceID, joined.GenerationId}
	w.Expect(sendToCoordinator[*protocol.SyncGroupResponse](w, g.coordinatorPartition(), &protocol.SyncGroupRequest{
		GroupId: g.name, GenerationId: joined.GenerationId, MemberId: joined.MemberId, GroupInstanceId: instanceID,
		Assignments: []protocol.SyncGroupRequestAssignment{{MemberId: joined.MemberId, Assignment: []byte("all")}},
	}, txnCommitMemberVersion))
}

// randomMember returns how a producer identifies the member: correctly, not at all, or with an
// error.
func (w *harness) randomMember(g *group) member {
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
		if g.groupType != memberless {
			m.generation = -2
		}
	}
	if m.generation < 0 && m.id == "" {
		return noMember
	}
	return m
}

// memberErrors returns the errors with which the group may reject offsets for this member, or nil.
func (g *group) memberErrors(m member) []protocol.Error {
	switch {
	case m == noMember:
		return nil
	case g.groupType == memberless: // the group exists only while it has offsets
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

// lastTopicNameVersion is the last version of OffsetCommit and OffsetFetch that identifies topics
// by name.
const lastTopicNameVersion = 9

// commitOffset commits the offset of a random partition, outside any transaction.
func (w *harness) commitOffset(g *group) {
	p, at := scenario.Pick(w, w.partitions...).topicPartition, w.randomPosition()
	w.Step("%s commits %+v for %v", g.name, at, p)
	request := protocoltest.OffsetCommit(g.name, p.topic, protocol.OffsetCommitRequestPartition{
		PartitionIndex: p.index, CommittedOffset: at.offset, CommittedLeaderEpoch: at.epoch, CommittedMetadata: protocol.String(at.metadata),
	})
	request.GenerationIdOrMemberEpoch, request.MemberId = g.member.generation, g.member.id
	w.Expect(sendToCoordinator[*protocol.OffsetCommitResponse](w, g.coordinatorPartition(), request, lastTopicNameVersion))
	g.committed[p] = at
}

// deleteOffset deletes the offset of a random partition, including those in open transactions.
func (w *harness) deleteOffset(g *group) {
	if g.groupType == classic || g.groupType == memberless && len(g.committed) == 0 {
		return // for these groups the request fails as a whole
	}
	p := scenario.Pick(w, w.partitions...).topicPartition
	w.Step("delete the offset of %s for %v", g.name, p)
	request := protocoltest.OffsetDelete(g.name, p.topic, p.index)
	w.Expect(sendToCoordinator[*protocol.OffsetDeleteResponse](w, g.coordinatorPartition(), request, 0))
	delete(g.committed, p)
	g.pending = slices.DeleteFunc(g.pending, func(s pendingOffset) bool { return s.place == p })
}

// fetchedOffset is one partition of an OffsetFetch response.
type fetchedOffset struct {
	position
	code protocol.Error
}

// checkOffsets fetches the group's offsets with and without RequireStable. A fetch without
// partitions returns those that have a committed offset.
func (w *harness) checkOffsets(g *group) {
	for _, stable := range []bool{true, false} {
		want, named := make(map[topicPartition]fetchedOffset), !w.OneIn(3)
		for _, p := range w.partitions {
			at, isCommitted := g.committed[p.topicPartition]
			switch none := (position{-1, -1, ""}); {
			case !isCommitted && !named:
			case stable && g.isPending(p.topicPartition):
				want[p.topicPartition] = fetchedOffset{none, protocol.ErrUnstableOffsetCommit}
			case isCommitted:
				want[p.topicPartition] = fetchedOffset{position: at}
			default:
				want[p.topicPartition] = fetchedOffset{position: none}
			}
		}
		scenario.Same(w.Run, fmt.Sprintf("offsets of %s, RequireStable: %t", g.name, stable), w.fetchOffsets(g, named, stable), want)
	}
}

// fetchOffsets sends an OffsetFetch, in the single-group or the multi-group form.
func (w *harness) fetchOffsets(g *group, named, stable bool) map[topicPartition]fetchedOffset {
	const requireStableVersion = 7
	requested := protocol.OffsetFetchRequestGroup{GroupId: g.name, MemberEpoch: -1}
	request := &protocol.OffsetFetchRequest{GroupId: g.name, RequireStable: stable}
	for _, p := range w.partitions {
		if named {
			request.Topics = append(request.Topics, protocol.OffsetFetchRequestTopic{Name: p.topic, PartitionIndexes: []int32{p.index}})
			requested.Topics = append(requested.Topics, protocol.OffsetFetchRequestTopics{Name: p.topic, PartitionIndexes: []int32{p.index}})
		}
	}
	version := w.Version(request, requireStableVersion, lastTopicNameVersion)
	if version > requireStableVersion {
		request = &protocol.OffsetFetchRequest{Groups: []protocol.OffsetFetchRequestGroup{requested}, RequireStable: stable}
	}
	response, got := sendToCoordinator[*protocol.OffsetFetchResponse](w, g.coordinatorPartition(), request, version), make(map[topicPartition]fetchedOffset)
	for _, topic := range response.Topics {
		for _, row := range topic.Partitions {
			got[topicPartition{topic.Name, row.PartitionIndex}] = fetchedOffset{position{row.CommittedOffset, row.CommittedLeaderEpoch, row.Metadata.Value}, row.ErrorCode}
		}
	}
	for _, one := range response.Groups {
		for _, topic := range one.Topics {
			for _, row := range topic.Partitions {
				got[topicPartition{topic.Name, row.PartitionIndex}] = fetchedOffset{position{row.CommittedOffset, row.CommittedLeaderEpoch, row.Metadata.Value}, row.ErrorCode}
			}
		}
	}
	return got
}
