package groups

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// The group types, as ListGroups names them.
const (
	classicType  = "classic"
	consumerType = "consumer"
	shareType    = "share"
	streamsType  = "streams"
)

func groupTypes() []string { return []string{classicType, consumerType, shareType, streamsType} }

const (
	typedTopic = "input" // the topic to which each typedMember subscribes
	// classicVersion is a version of JoinGroup, SyncGroup, Heartbeat and LeaveGroup that needs no member ID
	// to join, and no list of members to leave.
	classicVersion = 2
)

// typedMember is the only member of a group of any type, for scripted scenarios. A classic member has the
// protocol type connect, so its group is never converted while it has members.
type typedMember struct {
	r               *scenario.Run
	kind, group, id string
	epoch           int32 // or the generation
}

func newTypedMember(r *scenario.Run, kind, group string) *typedMember {
	return &typedMember{r: r, kind: kind, group: group, id: kind + "-member"}
}

func (m *typedMember) send(request protocol.Message, version int16) protocol.Message {
	return scenario.CallCoordinator[protocol.Message](m.r, scenario.GroupCoordinator, m.group, request, version)
}

// request returns the heartbeat for an epoch, which joins if that is 0, and leaves if it is -1.
func (m *typedMember) request(epoch int32) protocol.Message {
	switch {
	case m.kind == shareType:
		return protocoltest.ShareGroupHeartbeat(m.group, m.id, epoch, typedTopic)
	case m.kind == streamsType:
		return m.streamsRequest(epoch)
	case m.kind == consumerType && epoch == 0:
		return protocoltest.JoinConsumerGroup(m.group, m.id, time.Minute, typedTopic)
	case m.kind == consumerType:
		return protocoltest.ConsumerGroupHeartbeat(m.group, m.id, epoch)
	case epoch == 0:
		request := protocoltest.JoinGroup(m.group, "", time.Minute, time.Minute, "default", []byte{})
		request.ProtocolType = "connect"
		return request
	case epoch < 0:
		return &protocol.LeaveGroupRequest{GroupId: m.group, MemberId: m.id}
	}
	return &protocol.HeartbeatRequest{GroupId: m.group, MemberId: m.id, GenerationId: epoch}
}

func (m *typedMember) streamsRequest(epoch int32) *protocol.StreamsGroupHeartbeatRequest {
	request := protocol.NewStreamsGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = m.group, m.id, epoch
	if epoch == 0 {
		none := []protocol.StreamsGroupHeartbeatRequestTaskIds{}
		request.ActiveTasks, request.StandbyTasks, request.WarmupTasks = none, none, none
		request.RebalanceTimeoutMs, request.ProcessId = 60_000, protocol.String(m.id)
		request.Topology = &protocol.StreamsGroupHeartbeatTopology{
			Subtopologies: []protocol.StreamsGroupHeartbeatSubtopology{{SubtopologyId: "0", SourceTopics: []string{typedTopic}}},
		}
	}
	return request
}

// call sends the request for an epoch, requires the error code, and adopts the epoch of a successful response.
func (m *typedMember) call(epoch int32, want ...protocol.Error) {
	m.r.Step("the %s member of %s sends its request for epoch %d", m.kind, m.group, epoch)
	version := int16(scenario.Latest)
	if m.kind == classicType {
		version = classicVersion
	}
	response := m.send(m.request(epoch), version)
	if m.r.Expect(response, want...); scenario.Code(response) != protocol.ErrNone {
		return
	}
	switch response := response.(type) {
	case *protocol.JoinGroupResponse:
		m.id, m.epoch = response.MemberId, response.GenerationId
		m.r.Expect(m.send(&protocol.SyncGroupRequest{GroupId: m.group, MemberId: m.id, GenerationId: m.epoch}, version))
	case *protocol.ConsumerGroupHeartbeatResponse:
		m.epoch = response.MemberEpoch
	case *protocol.ShareGroupHeartbeatResponse:
		m.epoch = response.MemberEpoch
	case *protocol.StreamsGroupHeartbeatResponse:
		m.epoch = response.MemberEpoch
	}
}

func (m *typedMember) join(want ...protocol.Error)      { m.call(0, want...) }
func (m *typedMember) heartbeat(want ...protocol.Error) { m.call(m.epoch, want...) }
func (m *typedMember) leave()                           { m.call(-1) }

// namedTopicsVersion is the last version of OffsetCommit with topic names.
const namedTopicsVersion = 9

func (m *typedMember) commitRequest(offset int64) *protocol.OffsetCommitRequest {
	request := protocoltest.OffsetCommit(m.group, typedTopic, protocol.OffsetCommitRequestPartition{CommittedOffset: offset, CommittedLeaderEpoch: -1})
	if m.epoch > 0 {
		request.MemberId, request.GenerationIdOrMemberEpoch = m.id, m.epoch
	}
	return request
}

// commit commits an offset as the member or, if that has no epoch, as an admin client.
func (m *typedMember) commit(offset int64, want ...protocol.Error) {
	m.r.Step("the %s member of %s commits offset %d in epoch %d", m.kind, m.group, offset, m.epoch)
	m.r.Expect(m.send(m.commitRequest(offset), namedTopicsVersion), want...)
}

// expectOffset checks the group's committed offset, which is -1 if it has none.
func (m *typedMember) expectOffset(want int64) {
	const singleGroupVersion = 7
	request := &protocol.OffsetFetchRequest{GroupId: m.group, RequireStable: true, Topics: []protocol.OffsetFetchRequestTopic{
		{Name: typedTopic, PartitionIndexes: []int32{0}},
	}}
	response := scenario.CallWithRetry[*protocol.OffsetFetchResponse](
		func() *scenario.Conn { return m.r.To(m.r.Coordinator(scenario.GroupCoordinator, m.group)) }, request, singleGroupVersion,
		protocol.ErrNotCoordinator, protocol.ErrCoordinatorLoadInProgress, protocol.ErrUnstableOffsetCommit)
	m.r.Expect(response)
	scenario.Same(m.r, "committed offset of "+m.group, response.Topics[0].Partitions[0].CommittedOffset, want)
}

// joinAllTypes creates a group of each type, named after it. All but the share group commit the offset.
func joinAllTypes(r *scenario.Run, offset int64) (all []*typedMember) {
	for _, kind := range scenario.Shuffled(r, groupTypes()) {
		m := newTypedMember(r, kind, kind)
		if m.join(); kind != shareType {
			m.commit(offset)
		}
		all = append(all, m)
	}
	return all
}
