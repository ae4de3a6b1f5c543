package costs

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

// sharedTopic is the topic that all rounds use.
const sharedTopic = "lasting"

// round uses each client feature once, with its own topic and groups.
type round struct {
	run     *scenario.Run
	name    string
	topicID protocol.UUID
}

func playRound(r *scenario.Run, number int) {
	w := &round{run: r, name: fmt.Sprint("round-", number)}
	w.topicID = r.MakeTopic(w.name, 2, "retention.ms", "100000")
	r.Write(w.name, 0, batchOfSize(r, 100))
	r.Read(w.name, 0, 0, false)
	w.fetchInSession()
	w.disconnectMidRequest()
	w.transact()
	w.useClassicGroup()
	w.useConsumerGroup()
	w.useShareGroup()
	r.DeleteTopic(w.name)
	for _, group := range []string{"classic", "consumer", "share"} {
		request := &protocol.DeleteGroupsRequest{GroupsNames: []string{w.name + group}}
		r.Expect(scenario.CallCoordinator[*protocol.DeleteGroupsResponse](r, scenario.GroupCoordinator, w.name+group, request, scenario.Latest),
			protocol.ErrNone, protocol.ErrGroupIdNotFound)
	}
}

// fetchInSession lets a fetch time out in a fetch session, and then closes the session.
func (w *round) fetchInSession() {
	c := w.run.Connect(w.run.Leader(sharedTopic, 0), scenario.Identity{ClientID: w.name})
	defer c.Close()
	request := w.run.FetchRequest(sharedTopic, 0, 0)
	request.MinBytes, request.MaxWaitMs, request.SessionEpoch = 1, 5, 0
	response := scenario.Call[*protocol.FetchResponse](c, request, scenario.Latest)
	request.SessionId, request.SessionEpoch = response.SessionId, 1
	w.run.Expect(scenario.Call[*protocol.FetchResponse](c, request, scenario.Latest))
	request.SessionEpoch = -1
	w.run.Expect(scenario.Call[*protocol.FetchResponse](c, request, scenario.Latest))
}

// disconnectMidRequest closes a connection while one request is waiting and others are queued
// behind it.
func (w *round) disconnectMidRequest() {
	c := w.run.Connect(w.run.Leader(sharedTopic, 0), scenario.Identity{})
	request := w.run.FetchRequest(sharedTopic, 0, 0)
	request.MinBytes, request.MaxWaitMs = 1, 600_000
	for range 3 {
		c.Send(request, scenario.Latest)
	}
	w.run.Sleep(5 * time.Millisecond)
	c.Close()
}

// transact commits one transaction and aborts another. All rounds share a transactional ID, because
// brokers expire IDs only once an hour.
func (w *round) transact() {
	producer := ops.InitTransactions(w.run, sharedTopic, time.Minute)
	for _, commits := range []bool{true, false} {
		b := batchOfSize(w.run, 100)
		b.Transactional, b.Producer = true, &producer
		write := w.run.ProduceRequest(w.name, 1, b.Bytes())
		write.TransactionalId = protocol.String(sharedTopic)
		w.run.Expect(scenario.CallWithRetry[*protocol.ProduceResponse](func() *scenario.Conn { return w.run.To(w.run.Leader(w.name, 1)) }, write, scenario.Latest,
			protocol.ErrConcurrentTransactions))
		producer.Epoch = ops.EndTransaction(w.run, sharedTopic, producer, commits, scenario.Latest).ProducerEpoch
	}
}

// sendToGroupCoordinator sends a request to a group's coordinator and expects success.
func sendToGroupCoordinator[T protocol.Message](w *round, group string, request protocol.Message, version int16) T {
	response := scenario.CallCoordinator[T](w.run, scenario.GroupCoordinator, group, request, version)
	w.run.Expect(response)
	return response
}

// useClassicGroup joins a classic group, commits an offset and leaves.
func (w *round) useClassicGroup() {
	group := w.name + "classic"
	join := protocoltest.JoinGroup(group, "", 5*time.Minute, 5*time.Minute, "any", nil)
	join.GroupInstanceId, join.ProtocolType = protocol.String(w.name), "any"
	member := sendToGroupCoordinator[*protocol.JoinGroupResponse](w, group, join, scenario.Latest)
	sync := &protocol.SyncGroupRequest{GroupId: group, GenerationId: member.GenerationId, MemberId: member.MemberId}
	sendToGroupCoordinator[*protocol.SyncGroupResponse](w, group, sync, 2)
	commit := protocoltest.OffsetCommit(group, sharedTopic, protocol.OffsetCommitRequestPartition{})
	commit.GenerationIdOrMemberEpoch, commit.MemberId = member.GenerationId, member.MemberId
	sendToGroupCoordinator[*protocol.OffsetCommitResponse](w, group, commit, 8)
	sendToGroupCoordinator[*protocol.LeaveGroupResponse](w, group, &protocol.LeaveGroupRequest{GroupId: group, MemberId: member.MemberId}, 2)
}

// leaveEpoch is the member epoch with which a member leaves its group.
const leaveEpoch = -1

func (w *round) useConsumerGroup() {
	beat := protocoltest.JoinConsumerGroup(w.name+"consumer", "member", 5*time.Minute, w.name, sharedTopic)
	sendToGroupCoordinator[*protocol.ConsumerGroupHeartbeatResponse](w, beat.GroupId, beat, scenario.Latest)
	beat.MemberEpoch = leaveEpoch
	sendToGroupCoordinator[*protocol.ConsumerGroupHeartbeatResponse](w, beat.GroupId, beat, scenario.Latest)
}

// useShareGroup joins a share group, fetches in a session and leaves.
func (w *round) useShareGroup() {
	beat := protocoltest.ShareGroupHeartbeat(w.name+"share", "member", 0, w.name)
	sendToGroupCoordinator[*protocol.ShareGroupHeartbeatResponse](w, beat.GroupId, beat, scenario.Latest)
	fetch := protocoltest.ShareFetch(beat.GroupId, beat.MemberId, w.topicID, 0, 10, 200*time.Millisecond)
	fetch.BatchSize = 10
	c := w.run.Connect(w.run.Leader(w.name, 0), scenario.Identity{})
	// may fail while the group's state is initializing
	scenario.Call[*protocol.ShareFetchResponse](c, fetch, scenario.Latest)
	c.Close()
	beat.MemberEpoch = leaveEpoch
	sendToGroupCoordinator[*protocol.ShareGroupHeartbeatResponse](w, beat.GroupId, beat, scenario.Latest)
}
