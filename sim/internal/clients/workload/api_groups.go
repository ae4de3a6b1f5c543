package workload

import (
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// The requests in this file name a group that does not exist. The broker must respond that it is
// not the coordinator, or that it does not know the group or the member.

// expectUnknownGroup reports a violation unless code is a coordinator error or says that the group
// or member is unknown.
func (a *apiChecker) expectUnknownGroup(code protocol.Error) {
	a.expect(code, protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress,
		protocol.ErrGroupIdNotFound, protocol.ErrUnknownMemberId)
}

func (a *apiChecker) streamsGroupHeartbeat() {
	request := protocol.NewStreamsGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = unknownID, unknownID, 7
	a.send(request, 0, func(response protocol.Message, _ int16) {
		a.expectUnknownGroup(response.(*protocol.StreamsGroupHeartbeatResponse).ErrorCode)
	})
}

// describeStreamsGroup requests a group's description, or submits that of its topology.
func (a *apiChecker) describeStreamsGroup() {
	if a.random(3, 3) == 0 {
		a.send(&protocol.StreamsGroupTopologyDescriptionUpdateRequest{GroupId: unknownID}, 0, func(response protocol.Message, _ int16) {
			a.expect(response.(*protocol.StreamsGroupTopologyDescriptionUpdateResponse).ErrorCode, protocol.ErrUnsupportedVersion)
		})
		return
	}
	a.send(&protocol.StreamsGroupDescribeRequest{GroupIds: []string{unknownID}}, 0, func(response protocol.Message, _ int16) {
		a.expectUnknownGroup(response.(*protocol.StreamsGroupDescribeResponse).Groups[0].ErrorCode)
	})
}

func (a *apiChecker) shareGroupHeartbeat() {
	a.send(protocoltest.ShareGroupHeartbeat(unknownID, unknownID, 7), 0, func(response protocol.Message, _ int16) {
		a.expectUnknownGroup(response.(*protocol.ShareGroupHeartbeatResponse).ErrorCode)
	})
}

func (a *apiChecker) describeShareGroup() {
	a.send(&protocol.ShareGroupDescribeRequest{GroupIds: []string{unknownID}}, 0, func(response protocol.Message, _ int16) {
		a.expectUnknownGroup(response.(*protocol.ShareGroupDescribeResponse).Groups[0].ErrorCode)
	})
}

func (a *apiChecker) describeShareOffsets() {
	request := &protocol.DescribeShareGroupOffsetsRequest{Groups: []protocol.DescribeShareGroupOffsetsRequestGroup{{GroupId: unknownID}}}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		if row := response.(*protocol.DescribeShareGroupOffsetsResponse).Groups[0]; row.ErrorCode != protocol.ErrNone {
			a.expect(row.ErrorCode, protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable,
				protocol.ErrCoordinatorLoadInProgress)
		}
	})
}

// alterShareOffsets sends an empty group ID, because a valid one would create the group.
func (a *apiChecker) alterShareOffsets() {
	request := protocoltest.AlterShareGroupOffset("", a.plan.Partition.Topic, a.plan.Partition.Index, 0)
	a.send(request, 0, func(response protocol.Message, _ int16) {
		a.expect(response.(*protocol.AlterShareGroupOffsetsResponse).ErrorCode, protocol.ErrInvalidGroupId)
	})
}

func (a *apiChecker) deleteShareOffsets() {
	request := &protocol.DeleteShareGroupOffsetsRequest{GroupId: unknownID, Topics: []protocol.DeleteShareGroupOffsetsRequestTopic{
		{TopicName: a.plan.Partition.Topic},
	}}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		a.expectUnknownGroup(response.(*protocol.DeleteShareGroupOffsetsResponse).ErrorCode)
	})
}
