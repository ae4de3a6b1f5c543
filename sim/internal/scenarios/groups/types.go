package groups

import (
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

// shareStateDelay is the time for a new share group to initialize its share state.
const shareStateDelay = time.Second

func typesSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: scenario.Pick(d, 1, 1, 1, 3)}.With("group.streams.initial.rebalance.delay.ms", "0")
}

// mixTypes uses a group ID for each pair of group types, first at the same time and then in turn.
func mixTypes(r *scenario.Run) {
	r.MakeTopic(typedTopic, 1)
	var survivors []*typedMember
	for _, first := range groupTypes() {
		for _, second := range groupTypes() {
			if first != second {
				survivors = append(survivors, changeType(r, first, second))
			}
		}
	}
	checkCommitsByType(r)
	checkInvalidHeartbeats(r)
	r.DiscardState(scenario.Pick(r, r.Brokers()...))
	for _, m := range survivors {
		m.heartbeat()
	}
}

// changeType returns the member that the group has in the end. An empty group changes its type and keeps its
// offsets, except that share groups have no offsets, and others no share state.
func changeType(r *scenario.Run, first, second string) *typedMember {
	const offset = 7
	group := first + "-then-" + second
	old, next := newTypedMember(r, first, group), newTypedMember(r, second, group)
	rejection := protocol.ErrGroupIdNotFound
	if second == classicType {
		rejection = protocol.ErrInconsistentGroupProtocol
	}
	if old.join(); first == shareType {
		r.Sleep(shareStateDelay)
	} else {
		old.commit(offset)
	}
	next.join(rejection)
	old.heartbeat()
	old.leave()
	if first == shareType || second == shareType {
		next.join(rejection)
		r.Expect(old.send(&protocol.DeleteGroupsRequest{GroupsNames: []string{group}}, scenario.Latest))
		next.join()
		next.expectOffset(-1)
		return next
	}
	next.join()
	next.expectOffset(offset)
	return next
}

// checkCommitsByType commits inside and outside of a transaction. A share group takes no offsets, and a
// streams group only those of its members.
func checkCommitsByType(r *scenario.Run) {
	const txnID = "committer"
	p := ops.NewProducer(r, txnID)
	commitInTxn := func(m *typedMember, want protocol.Error) {
		addOffsetsToTxn(r, txnID, p, m.group)
		r.Expect(m.send(txnCommitRequest(m, txnID, p, 9), ops.ExplicitTxnVersion), want)
	}
	share, streams := newTypedMember(r, shareType, "workers"), newTypedMember(r, streamsType, "application")
	share.join()
	share.commit(1, protocol.ErrGroupIdNotFound)
	commitInTxn(share, protocol.ErrIllegalGeneration) // what this version has for GROUP_ID_NOT_FOUND
	r.Expect(share.send(protocoltest.OffsetDelete(share.group, typedTopic, 0), 0), protocol.ErrGroupIdNotFound)

	streams.join()
	r.Expect(streams.send(streams.commitRequest(1), namedTopicsVersion-1), protocol.ErrUnsupportedVersion)
	stranger := *streams
	stranger.id = "stranger"
	stranger.commit(2, protocol.ErrUnknownMemberId)
	commitInTxn(streams, protocol.ErrNone)
	ops.EndTransaction(r, txnID, p, true, ops.ExplicitTxnVersion)
	share.expectOffset(-1)
	streams.expectOffset(9)
	streams.leave()
	streams.commit(3)
	streams.expectOffset(3)
}

func addOffsetsToTxn(r *scenario.Run, txnID string, p scenario.Producer, group string) {
	request := &protocol.AddOffsetsToTxnRequest{TransactionalId: txnID, ProducerId: p.ID, ProducerEpoch: p.Epoch, GroupId: group}
	r.Expect(scenario.CallCoordinator[protocol.Message](r, scenario.TransactionCoordinator, txnID, request, ops.ExplicitTxnVersion))
}

func txnCommitRequest(m *typedMember, txnID string, p scenario.Producer, offset int64) protocol.Message {
	return &protocol.TxnOffsetCommitRequest{
		TransactionalId: txnID, ProducerId: p.ID, ProducerEpoch: p.Epoch, GroupId: m.group, MemberId: m.id, GenerationId: m.epoch,
		Topics: []protocol.TxnOffsetCommitRequestTopic{{Name: typedTopic, Partitions: []protocol.TxnOffsetCommitRequestPartition{
			{CommittedOffset: offset, CommittedLeaderEpoch: -1},
		}}},
	}
}

// checkInvalidHeartbeats sends joins with one defect each. None may create its group.
func checkInvalidHeartbeats(r *scenario.Run) {
	const group = "never"
	const tooMany = 40 // long strings, which exceed the 1 MiB of a member
	type (
		share       = protocol.ShareGroupHeartbeatRequest
		streams     = protocol.StreamsGroupHeartbeatRequest
		subtopology = protocol.StreamsGroupHeartbeatSubtopology
	)
	empty, long := protocol.String(""), strings.Repeat("n", 30_000)
	shares, application := newTypedMember(r, shareType, group), newTypedMember(r, streamsType, group)
	expectInvalid(shares, protocol.ErrInvalidRequest,
		func(m *share) { m.GroupId = "" },
		func(m *share) { m.MemberId = "" },
		func(m *share) { m.RackId = empty },
		func(m *share) { m.SubscribedTopicNames = []string{} })
	expectInvalid(shares, protocol.ErrGroupMaxSizeReached, func(m *share) { m.SubscribedTopicNames = slices.Repeat([]string{long}, tooMany) })
	expectInvalid(application, protocol.ErrInvalidRequest,
		func(m *streams) { m.GroupId = "" },
		func(m *streams) { m.MemberId = "" },
		func(m *streams) { m.InstanceId = empty },
		func(m *streams) { m.RackId = empty },
		func(m *streams) { m.MemberEpoch, m.Topology = -2, nil },
		func(m *streams) { m.MemberEpoch, m.Topology = -3, nil },
		func(m *streams) { m.WarmupTasks = nil },
		func(m *streams) { m.RebalanceTimeoutMs = -1 },
		func(m *streams) {
			m.ActiveTasks = []protocol.StreamsGroupHeartbeatRequestTaskIds{{SubtopologyId: "0", Partitions: []int32{0}}}
		},
		func(m *streams) { m.Topology = nil })
	expectInvalid(application, protocol.ErrGroupIdNotFound, func(m *streams) { m.MemberEpoch, m.Topology = -1, nil })
	expectInvalid(application, protocol.ErrGroupMaxSizeReached, func(m *streams) {
		m.ClientTags = slices.Repeat([]protocol.StreamsGroupHeartbeatKeyValue{{Key: long}}, tooMany)
	})
	only := func(m *streams) *subtopology { return &m.Topology.Subtopologies[0] }
	expectInvalid(application, protocol.ErrStreamsInvalidTopology,
		func(m *streams) { m.Topology.Subtopologies = []subtopology{*only(m), *only(m)} },
		func(m *streams) { only(m).SourceTopics = nil },
		func(m *streams) { only(m).SourceTopics = []string{"a b"} },
		func(m *streams) { only(m).SourceTopics = []string{"__consumer_offsets"} },
		func(m *streams) {
			only(m).StateChangelogTopics = []protocol.StreamsGroupHeartbeatTopicInfo{{Name: "changelog", Partitions: 1}}
		})
	r.Expect(shares.send(&protocol.DeleteGroupsRequest{GroupsNames: []string{group}}, scenario.Latest), protocol.ErrGroupIdNotFound)
}

func expectInvalid[Q protocol.Message](m *typedMember, want protocol.Error, defects ...func(Q)) {
	for i, addDefect := range defects {
		m.r.Step("send case %d of the %s joins that must return %v", i, m.kind, want)
		request := m.request(0).(Q)
		addDefect(request)
		m.r.Expect(m.send(request, scenario.Latest), want)
	}
}
