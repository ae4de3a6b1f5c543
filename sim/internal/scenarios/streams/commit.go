package streams

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// commit commits a member's offsets with a random epoch. An earlier epoch is valid for the
// partitions that it has owned since then.
func (g *group) commit(m *member) {
	request := protocol.NewOffsetCommitRequest()
	epoch := max(1, scenario.Pick(g, m.epoch, m.epoch+1, m.epoch-1, m.previousEpoch, m.previousEpoch-1))
	request.GroupId, request.MemberId, request.GenerationIdOrMemberEpoch = applicationID, m.id, epoch
	var got, want []protocol.Error
	only := scenario.Pick(g, g.topology.Subtopologies...).SourceTopics[0]
	for _, topic := range scenario.Pick(g, sourceTopics(), []string{only}, []string{only}) {
		row := protocol.OffsetCommitRequestTopic{TopicId: g.TopicID(topic)}
		count := partitionsOf(g.Run, topic)
		for partition := scenario.Pick(g, 0, count-1); partition < count; partition++ {
			row.Partitions = append(row.Partitions, protocol.OffsetCommitRequestPartition{PartitionIndex: partition})
			want = append(want, g.expectedCommitError(m, epoch, topic, partition))
		}
		request.Topics = append(request.Topics, row)
	}
	if slices.Contains(want, protocol.ErrStaleMemberEpoch) { // one stale partition fails the request
		want = slices.Repeat([]protocol.Error{protocol.ErrStaleMemberEpoch}, len(want))
	}
	g.Step("%s (member epoch %d) commits offsets with member epoch %d; its tasks were assigned in epochs %v",
		m.id, m.epoch, epoch, m.assignmentEpochs)
	for _, t := range sendToCoordinator[*protocol.OffsetCommitResponse](g.Run, applicationID, request).Topics {
		for _, row := range t.Partitions {
			got = append(got, row.ErrorCode)
		}
	}
	scenario.Same(g.Run, "OffsetCommit errors", got, want)
	g.fetchOffsets(m, epoch)
	g.deleteOffset(scenario.Pick(g, sourceTopics()...))
}

func (g *group) expectedCommitError(m *member, epoch int32, topic string, partition int32) protocol.Error {
	if epoch == m.epoch || epoch < m.epoch && slices.ContainsFunc(m.owned().actives(), func(d assignedTask) bool {
		return d.partition == partition && m.assignmentEpochs[d] <= epoch && slices.Contains(g.topicsOf(d), topic)
	}) {
		return protocol.ErrNone
	}
	return protocol.ErrStaleMemberEpoch
}

// fetchOffsets requires that a member can fetch offsets only with its current epoch.
func (g *group) fetchOffsets(m *member, epoch int32) {
	requested, code := protocol.OffsetFetchRequestGroup{GroupId: applicationID, MemberId: protocol.String(m.id), MemberEpoch: epoch}, protocol.ErrNone
	if g.OneIn(4) {
		requested.MemberId, code = protocol.String("nobody"), protocol.ErrUnknownMemberId
	} else if epoch != m.epoch {
		code = protocol.ErrStaleMemberEpoch
	}
	g.Expect(sendToCoordinator[*protocol.OffsetFetchResponse](g.Run, applicationID, &protocol.OffsetFetchRequest{Groups: []protocol.OffsetFetchRequestGroup{requested}}), code)
}

// deleteOffset requires that offsets cannot be deleted while the application consumes their topic.
func (g *group) deleteOffset(topic string) {
	code := protocol.ErrNone
	if slices.ContainsFunc(g.topology.Subtopologies, func(s subtopology) bool { return slices.Contains(s.SourceTopics, topic) }) {
		code = protocol.ErrGroupSubscribedToTopic
	}
	request := protocoltest.OffsetDelete(applicationID, topic, 0)
	g.Expect(sendToCoordinator[*protocol.OffsetDeleteResponse](g.Run, applicationID, request), code)
}
