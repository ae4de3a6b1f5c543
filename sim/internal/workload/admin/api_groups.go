package admin

import "barnabas/core/protocol"

// Nobody is in the group that is asked about here, so whoever speaks for a member of it is told so: by a broker that does not coordinate it, or
// that does not know it.

// expectUnknownGroup says whether the code tells a client that there is no such group, and reports any other.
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

func (a *apiChecker) describeStreamsGroup() {
	a.send(&protocol.StreamsGroupDescribeRequest{GroupIds: []string{unknownID}}, 0, func(response protocol.Message, _ int16) {
		a.expectUnknownGroup(response.(*protocol.StreamsGroupDescribeResponse).Groups[0].ErrorCode)
	})
}

func (a *apiChecker) shareGroupHeartbeat() {
	request := protocol.NewShareGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = unknownID, unknownID, 7
	a.send(request, 0, func(response protocol.Message, _ int16) {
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

// alterShareOffsets names no group, because the request would create it.
func (a *apiChecker) alterShareOffsets() {
	request := &protocol.AlterShareGroupOffsetsRequest{Topics: []protocol.AlterShareGroupOffsetsRequestTopic{{
		TopicName: a.plan.Partition.Topic, Partitions: []protocol.AlterShareGroupOffsetsRequestPartition{{PartitionIndex: a.plan.Partition.Index}},
	}}}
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
