package costs

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// sharedTopic is the topic that all rounds use.
const sharedTopic = "lasting"

// round uses each client feature once, with its own topic and groups.
type round struct {
	*scenario.Run
	name    string
	topicID protocol.UUID
}

func playRound(r *scenario.Run, number int) {
	w := &round{Run: r, name: fmt.Sprint("round-", number)}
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
		r.Expect(scenario.AskCoordinator[*protocol.DeleteGroupsResponse](r, scenario.OfGroup, w.name+group, request, scenario.Latest),
			protocol.ErrNone, protocol.ErrGroupIdNotFound)
	}
}

// fetchInSession lets a fetch time out in a fetch session, and then closes the session.
func (w *round) fetchInSession() {
	c := w.Connect(w.Leader(sharedTopic, 0), scenario.Who{ClientID: w.name})
	defer c.Close()
	request := w.FetchRequest(sharedTopic, 0, 0)
	request.MinBytes, request.MaxWaitMs, request.SessionEpoch = 1, 5, 0
	response := scenario.Ask[*protocol.FetchResponse](c, request, scenario.Latest)
	request.SessionId, request.SessionEpoch = response.SessionId, 1
	w.Expect(scenario.Ask[*protocol.FetchResponse](c, request, scenario.Latest))
	request.SessionEpoch = -1
	w.Expect(scenario.Ask[*protocol.FetchResponse](c, request, scenario.Latest))
}

// disconnectMidRequest closes a connection while one request is waiting and others are queued
// behind it.
func (w *round) disconnectMidRequest() {
	c := w.Connect(w.Leader(sharedTopic, 0), scenario.Who{})
	request := w.FetchRequest(sharedTopic, 0, 0)
	request.MinBytes, request.MaxWaitMs = 1, 600_000
	for range 3 {
		c.Send(request, scenario.Latest)
	}
	w.Sleep(5 * time.Millisecond)
	c.Close()
}

// transact commits one transaction and aborts another. All rounds share a transactional ID, because
// brokers expire IDs only once an hour.
func (w *round) transact() {
	begin := protocol.NewInitProducerIdRequest()
	begin.TransactionalId, begin.TransactionTimeoutMs = protocol.String(sharedTopic), 60_000
	producer := scenario.AskCoordinator[*protocol.InitProducerIdResponse](w.Run, scenario.OfTransaction, sharedTopic, begin, scenario.Latest)
	w.Expect(producer)
	epoch := producer.ProducerEpoch
	for _, commits := range []bool{true, false} {
		b := batchOfSize(w.Run, 100)
		b.Transactional, b.Producer = true, &scenario.Producer{ID: producer.ProducerId, Epoch: epoch}
		write := w.ProduceRequest(w.name, 1, b.Bytes())
		write.TransactionalId = protocol.String(sharedTopic)
		w.Expect(scenario.AskAgain[*protocol.ProduceResponse](func() *scenario.Conn { return w.To(w.Leader(w.name, 1)) }, write, scenario.Latest,
			protocol.ErrConcurrentTransactions))
		end := &protocol.EndTxnRequest{TransactionalId: sharedTopic, ProducerId: producer.ProducerId, ProducerEpoch: epoch, Committed: commits}
		ended := scenario.AskCoordinator[*protocol.EndTxnResponse](w.Run, scenario.OfTransaction, sharedTopic, end, scenario.Latest)
		w.Expect(ended)
		epoch = ended.ProducerEpoch
	}
}

// sendToGroupCoordinator sends a request to a group's coordinator and expects success.
func sendToGroupCoordinator[T protocol.Message](w *round, group string, request protocol.Message, version int16) T {
	response := scenario.AskCoordinator[T](w.Run, scenario.OfGroup, group, request, version)
	w.Expect(response)
	return response
}

// useClassicGroup joins a classic group, commits an offset and leaves.
func (w *round) useClassicGroup() {
	group := w.name + "classic"
	join := protocol.NewJoinGroupRequest()
	join.GroupId, join.SessionTimeoutMs, join.RebalanceTimeoutMs, join.ProtocolType = group, 300_000, 300_000, "any"
	join.GroupInstanceId, join.Protocols = protocol.String(w.name), []protocol.JoinGroupRequestProtocol{{Name: "any"}}
	member := sendToGroupCoordinator[*protocol.JoinGroupResponse](w, group, join, scenario.Latest)
	sync := protocol.NewSyncGroupRequest()
	sync.GroupId, sync.GenerationId, sync.MemberId = group, member.GenerationId, member.MemberId
	sendToGroupCoordinator[*protocol.SyncGroupResponse](w, group, sync, 2)
	commit := protocol.NewOffsetCommitRequest()
	commit.GroupId, commit.GenerationIdOrMemberEpoch, commit.MemberId = group, member.GenerationId, member.MemberId
	commit.Topics = []protocol.OffsetCommitRequestTopic{{Name: sharedTopic, Partitions: []protocol.OffsetCommitRequestPartition{{}}}}
	sendToGroupCoordinator[*protocol.OffsetCommitResponse](w, group, commit, 8)
	sendToGroupCoordinator[*protocol.LeaveGroupResponse](w, group, &protocol.LeaveGroupRequest{GroupId: group, MemberId: member.MemberId}, 2)
}

// leaveEpoch is the member epoch with which a member leaves its group.
const leaveEpoch = -1

func (w *round) useConsumerGroup() {
	beat := protocol.NewConsumerGroupHeartbeatRequest()
	beat.GroupId, beat.MemberId, beat.RebalanceTimeoutMs = w.name+"consumer", "member", 300_000
	beat.SubscribedTopicNames, beat.TopicPartitions = []string{w.name, sharedTopic}, []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{}
	sendToGroupCoordinator[*protocol.ConsumerGroupHeartbeatResponse](w, beat.GroupId, beat, scenario.Latest)
	beat.MemberEpoch = leaveEpoch
	sendToGroupCoordinator[*protocol.ConsumerGroupHeartbeatResponse](w, beat.GroupId, beat, scenario.Latest)
}

// useShareGroup joins a share group, fetches in a session and leaves.
func (w *round) useShareGroup() {
	beat := protocol.NewShareGroupHeartbeatRequest()
	beat.GroupId, beat.MemberId, beat.SubscribedTopicNames = w.name+"share", "member", []string{w.name}
	sendToGroupCoordinator[*protocol.ShareGroupHeartbeatResponse](w, beat.GroupId, beat, scenario.Latest)
	fetch := protocol.NewShareFetchRequest()
	fetch.GroupId, fetch.MemberId = protocol.String(beat.GroupId), protocol.String(beat.MemberId)
	fetch.MaxWaitMs, fetch.MinBytes, fetch.MaxBytes, fetch.MaxRecords, fetch.BatchSize = 200, 1, 1<<20, 10, 10
	fetch.Topics = []protocol.ShareFetchFetchTopic{{TopicId: w.topicID, Partitions: []protocol.ShareFetchFetchPartition{{}}}}
	c := w.Connect(w.Leader(w.name, 0), scenario.Who{})
	// may fail while the group's state is initializing
	scenario.Ask[*protocol.ShareFetchResponse](c, fetch, scenario.Latest)
	c.Close()
	beat.MemberEpoch = leaveEpoch
	sendToGroupCoordinator[*protocol.ShareGroupHeartbeatResponse](w, beat.GroupId, beat, scenario.Latest)
}
