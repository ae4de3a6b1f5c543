package client

import "barnabas/core/protocol"

// Nobody is in the group that is asked about here, so whoever speaks for a member of it is told so: by a broker that does not coordinate it, or
// that does not know it.

// isNobodys says whether the code tells a client that there is no such group, and reports any other.
func (a *asking) isNobodys(code protocol.Error) {
	a.expect(code, protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress,
		protocol.ErrGroupIdNotFound, protocol.ErrUnknownMemberId)
}

func (a *asking) beatStreams() {
	request := protocol.NewStreamsGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = nobodysID, nobodysID, 7
	a.send(request, 0, func(answer protocol.Message, _ int16) {
		a.isNobodys(answer.(*protocol.StreamsGroupHeartbeatResponse).ErrorCode)
	})
}

func (a *asking) describeStreams() {
	a.send(&protocol.StreamsGroupDescribeRequest{GroupIds: []string{nobodysID}}, 0, func(answer protocol.Message, _ int16) {
		a.isNobodys(answer.(*protocol.StreamsGroupDescribeResponse).Groups[0].ErrorCode)
	})
}

func (a *asking) beatShare() {
	request := protocol.NewShareGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = nobodysID, nobodysID, 7
	a.send(request, 0, func(answer protocol.Message, _ int16) {
		a.isNobodys(answer.(*protocol.ShareGroupHeartbeatResponse).ErrorCode)
	})
}

func (a *asking) describeShare() {
	a.send(&protocol.ShareGroupDescribeRequest{GroupIds: []string{nobodysID}}, 0, func(answer protocol.Message, _ int16) {
		a.isNobodys(answer.(*protocol.ShareGroupDescribeResponse).Groups[0].ErrorCode)
	})
}

func (a *asking) shareOffsets() {
	request := &protocol.DescribeShareGroupOffsetsRequest{Groups: []protocol.DescribeShareGroupOffsetsRequestGroup{{GroupId: nobodysID}}}
	a.send(request, 0, func(answer protocol.Message, _ int16) {
		if row := answer.(*protocol.DescribeShareGroupOffsetsResponse).Groups[0]; row.ErrorCode != protocol.ErrNone {
			a.expect(row.ErrorCode, protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable,
				protocol.ErrCoordinatorLoadInProgress)
		}
	})
}

// alterShareOffsets names no group, because the request would create it.
func (a *asking) alterShareOffsets() {
	request := &protocol.AlterShareGroupOffsetsRequest{Topics: []protocol.AlterShareGroupOffsetsRequestTopic{{
		TopicName: a.plan.Partition.Topic, Partitions: []protocol.AlterShareGroupOffsetsRequestPartition{{PartitionIndex: a.plan.Partition.Index}},
	}}}
	a.send(request, 0, func(answer protocol.Message, _ int16) {
		a.expect(answer.(*protocol.AlterShareGroupOffsetsResponse).ErrorCode, protocol.ErrInvalidGroupId)
	})
}

func (a *asking) deleteShareOffsets() {
	request := &protocol.DeleteShareGroupOffsetsRequest{GroupId: nobodysID, Topics: []protocol.DeleteShareGroupOffsetsRequestTopic{
		{TopicName: a.plan.Partition.Topic},
	}}
	a.send(request, 0, func(answer protocol.Message, _ int16) {
		a.isNobodys(answer.(*protocol.DeleteShareGroupOffsetsResponse).ErrorCode)
	})
}
