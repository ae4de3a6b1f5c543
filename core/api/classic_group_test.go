package api_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// newGroupHarness returns a broker with one topic and a short initial rebalance delay.
func newGroupHarness(t *testing.T, configs ...string) *harness {
	r := newHarness(t, append([]string{"group.initial.rebalance.delay.ms", "100", "offsets.topic.num.partitions", "3"}, configs...)...)
	r.request(protocoltest.CreateTopics(time.Second, protocoltest.Topic("orders", 2, 1)), 7)
	found := r.request(&protocol.FindCoordinatorRequest{CoordinatorKeys: []string{"billing"}}, 4).(*protocol.FindCoordinatorResponse)
	if row := found.Coordinators[0]; row.ErrorCode != protocol.ErrNone || row.NodeId != 1 {
		t.Fatalf("the coordinator is %+v", row)
	}
	return r
}

// joinRequest returns a JoinGroup request that subscribes to the topic "orders".
func joinRequest(id string) *protocol.JoinGroupRequest {
	subscription := &protocol.ConsumerProtocolSubscription{Topics: []string{"orders"}}
	metadata, _ := protocol.AppendVersioned(nil, subscription, 0)
	return protocoltest.JoinGroup("billing", id, 10*time.Second, 20*time.Second, "range", metadata)
}

// newMember returns a member ID assigned by the coordinator.
func (r *harness) newMember() string {
	response := r.request(joinRequest(""), 9).(*protocol.JoinGroupResponse)
	if response.ErrorCode != protocol.ErrMemberIdRequired {
		r.t.Fatalf("JoinGroup without a member ID got %s", response.ErrorCode)
	}
	return response.MemberId
}

func (r *harness) commit(offset int64, generation int32, member string) protocol.Error {
	row := protocol.OffsetCommitRequestPartition{PartitionIndex: 1, CommittedOffset: offset, CommittedLeaderEpoch: -1}
	m := protocoltest.OffsetCommit("billing", "orders", row)
	m.GenerationIdOrMemberEpoch, m.MemberId = generation, member
	return r.request(m, 9).(*protocol.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode
}

func (r *harness) committed() int64 {
	response := r.request(&protocol.OffsetFetchRequest{Groups: []protocol.OffsetFetchRequestGroup{{
		GroupId: "billing", MemberEpoch: -1, Topics: []protocol.OffsetFetchRequestTopics{{Name: "orders", PartitionIndexes: []int32{1}}},
	}}}, 8).(*protocol.OffsetFetchResponse)
	return response.Groups[0].Topics[0].Partitions[0].CommittedOffset
}

func TestTwoMembersShareATopicAndResumeAfterACrash(t *testing.T) {
	r := newGroupHarness(t)
	first, second := r.newMember(), r.newMember()
	a, b := r.send(joinRequest(first), 9), r.send(joinRequest(second), 9)
	r.waitUntil("the generation", func() bool { return a.done && b.done })
	one, two := a.response.(*protocol.JoinGroupResponse), b.response.(*protocol.JoinGroupResponse)
	if one.GenerationId != 1 || two.GenerationId != 1 || one.Leader != two.Leader || len(one.Members)+len(two.Members) != 2 {
		t.Fatalf("the members joined as %+v and %+v", one, two)
	}
	leader, follower := first, second
	if one.Leader == second {
		leader, follower = second, first
	}
	waiting := r.send(&protocol.SyncGroupRequest{GroupId: "billing", GenerationId: 1, MemberId: follower}, 5)
	r.advance(time.Second)
	if waiting.done {
		t.Fatal("a member received its assignment before the leader sent it")
	}
	r.request(&protocol.SyncGroupRequest{GroupId: "billing", GenerationId: 1, MemberId: leader, Assignments: []protocol.SyncGroupRequestAssignment{
		{MemberId: leader, Assignment: []byte("partition 0")}, {MemberId: follower, Assignment: []byte("partition 1")},
	}}, 5)
	r.waitUntil("the member's assignment", func() bool { return waiting.done })
	if part := waiting.response.(*protocol.SyncGroupResponse); string(part.Assignment) != "partition 1" {
		t.Fatalf("the member's assignment is %+v", part)
	}
	if code := r.commit(7, 1, follower); code != protocol.ErrNone {
		t.Fatalf("the commit got %s", code)
	}

	r.crash(true)
	r.start()
	if at := r.committed(); at != 7 {
		t.Errorf("committed offset after a power loss: got %d, want 7", at)
	}
	if code := r.commit(8, 1, follower); code != protocol.ErrNone {
		t.Errorf("after a power loss a member's commit got %s", code)
	}
	if code := r.commit(9, 0, follower); code != protocol.ErrIllegalGeneration {
		t.Errorf("a commit of an earlier generation got %s", code)
	}
	described := r.request(&protocol.DescribeGroupsRequest{Groups: []string{"billing"}}, 6).(*protocol.DescribeGroupsResponse)
	if g := described.Groups[0]; g.GroupId != "billing" || g.GroupState != "Stable" || len(g.Members) != 2 {
		t.Errorf("after a power loss the group is %+v", g)
	}

	// Only one member keeps sending heartbeats. The other's session expires, which triggers a
	// rebalance.
	heartbeat := func() protocol.Error {
		return r.request(&protocol.HeartbeatRequest{GroupId: "billing", GenerationId: 1, MemberId: leader}, 4).(*protocol.HeartbeatResponse).ErrorCode
	}
	for range 3 {
		if code := heartbeat(); code != protocol.ErrNone {
			t.Fatalf("a heartbeat got %s before the other member's session expired", code)
		}
		r.advance(3 * time.Second)
	}
	r.advance(2 * time.Second)
	if code := heartbeat(); code != protocol.ErrRebalanceInProgress {
		t.Errorf("a heartbeat got %s after the other member's session expired", code)
	}
	alone := r.request(joinRequest(leader), 9).(*protocol.JoinGroupResponse)
	if alone.GenerationId != 2 || len(alone.Members) != 1 {
		t.Errorf("the next generation is %+v", alone)
	}
}

// Deleting a topic deletes its offsets, and a group without other state is no longer listed.
func TestOffsetsAreDeletedWithTheirTopic(t *testing.T) {
	r := newGroupHarness(t)
	if code := r.commit(7, -1, ""); code != protocol.ErrNone {
		t.Fatal(code)
	}
	r.request(protocoltest.DeleteTopic("orders", time.Second), 6)
	r.advance(time.Second)
	all := r.request(&protocol.OffsetFetchRequest{Groups: []protocol.OffsetFetchRequestGroup{{GroupId: "billing", MemberEpoch: -1}}}, 8)
	if topics := all.(*protocol.OffsetFetchResponse).Groups[0].Topics; len(topics) > 0 {
		t.Errorf("after its topic was deleted the group has %+v", topics)
	}
	listed := r.request(protocol.NewListGroupsRequest(), 5).(*protocol.ListGroupsResponse)
	if len(listed.Groups) > 0 {
		t.Errorf("a group without members and offsets is still there: %+v", listed.Groups)
	}
}

// Oversized requests are rejected immediately, with the error codes that clients expect.
func TestGroupsRejectWhatIsTooLarge(t *testing.T) {
	r := newGroupHarness(t)
	large := joinRequest("")
	large.Protocols[0].Metadata = make([]byte, 1<<20)
	if code := r.request(large, 9).(*protocol.JoinGroupResponse).ErrorCode; code != protocol.ErrGroupMaxSizeReached {
		t.Errorf("a member with 1 MiB of metadata got %s", code)
	}
	commit := func(name, text string, rows int) protocol.Error {
		offsets := slices.Repeat([]protocol.OffsetCommitRequestPartition{{CommittedMetadata: protocol.String(text)}}, rows)
		response := r.request(protocoltest.OffsetCommit(name, "orders", offsets...), 9).(*protocol.OffsetCommitResponse)
		return response.Topics[0].Partitions[0].ErrorCode
	}
	if code := commit("billing", strings.Repeat("x", 5000), 1); code != protocol.ErrOffsetMetadataTooLarge {
		t.Errorf("an offset with 5,000 bytes of metadata got %s", code)
	}
	if code := commit(strings.Repeat("x", 32_000), "", 200); code != protocol.ErrInvalidCommitOffsetSize {
		t.Errorf("200 offsets of a group whose name has 32,000 bytes got %s", code)
	}
	if code := commit("", "", 1); code != protocol.ErrNone {
		t.Errorf("an offset of the group without a name, which old clients have, got %s", code)
	}
}

func TestOnlyBrokersWriteInternalTopics(t *testing.T) {
	r := newGroupHarness(t)
	response := r.request(produce("__consumer_offsets", -1, batch("x"), 12), 12).(*protocol.ProduceResponse)
	if code := response.Responses[0].PartitionResponses[0].ErrorCode; code != protocol.ErrInvalidTopicException {
		t.Errorf("a producer got %s", code)
	}
}

// A pending JoinGroup fails with NOT_COORDINATOR when the coordinator moves. Otherwise the client
// would wait minutes for its own timeout.
func TestMemberAwaitingAGenerationIsRedirected(t *testing.T) {
	r := newScriptedHarness(t, "group.initial.rebalance.delay.ms", "60000")
	me := []int32{1}
	r.publish(topic("__consumer_offsets", 1, me, me)...)
	waiting := r.send(joinRequest(""), 3)
	r.advance(time.Second)
	if waiting.done {
		t.Fatalf("the generation began immediately: %+v", waiting.response)
	}
	change := protocol.NewPartitionChangeRecord()
	change.TopicId, change.PartitionId, change.Leader = idOf("__consumer_offsets"), 0, 2
	r.publish(protocol.Record{Message: change})
	r.advance(time.Second)
	if !waiting.done {
		t.Fatal("the JoinGroup request is still pending")
	}
	if code := waiting.response.(*protocol.JoinGroupResponse).ErrorCode; code != protocol.ErrNotCoordinator {
		t.Errorf("the client got %s", code)
	}
}

// A broker that is not a group's coordinator returns NOT_COORDINATOR in every version.
func TestDescribeAtAnotherCoordinatorIsRedirected(t *testing.T) {
	r := newHarness(t)
	for version := range int16(7) {
		row := r.request(&protocol.DescribeGroupsRequest{Groups: []string{"billing"}}, version).(*protocol.DescribeGroupsResponse).Groups[0]
		if row.ErrorCode != protocol.ErrNotCoordinator || row.ErrorMessage.Valid != (version >= 6) {
			t.Errorf("version %d: %+v", version, row)
		}
	}
}
