package api_test

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/wire"
)

// consumer is a member of a KIP-848 consumer group. Like a real client, it owns the last assignment
// that it received and revokes partitions immediately.
type consumer struct {
	harness  *harness
	id       string
	group    string
	epoch    int32
	assigned []int32 // partitions of the topic "orders"
	code     protocol.Error
}

func (r *harness) newConsumer(id string) *consumer {
	return &consumer{harness: r, id: id, group: "billing"}
}

// join joins or rejoins the group.
func (m *consumer) join(change ...func(*protocol.ConsumerGroupHeartbeatRequest)) {
	m.epoch, m.assigned = 0, nil
	r := protocoltest.JoinConsumerGroup(m.group, m.id, 20*time.Second, "orders")
	for _, f := range change {
		f(r)
	}
	m.send(r)
}

// heartbeat sends a heartbeat, and a second one to confirm any revocation.
func (m *consumer) heartbeat() {
	before := len(m.assigned)
	m.send(protocol.NewConsumerGroupHeartbeatRequest())
	if len(m.assigned) < before {
		r := protocol.NewConsumerGroupHeartbeatRequest()
		r.TopicPartitions = []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{{TopicId: m.harness.broker.Image().Topics.At("orders").ID, Partitions: m.assigned}}
		m.send(r)
	}
}

func (m *consumer) leave() {
	r := protocol.NewConsumerGroupHeartbeatRequest()
	m.epoch = -1
	m.send(r)
}

func (m *consumer) send(r *protocol.ConsumerGroupHeartbeatRequest) {
	m.harness.t.Helper()
	r.GroupId, r.MemberId, r.MemberEpoch = m.group, m.id, m.epoch
	response := m.harness.request(r, 1).(*protocol.ConsumerGroupHeartbeatResponse)
	if m.code = response.ErrorCode; m.code != protocol.ErrNone {
		return
	}
	m.epoch = response.MemberEpoch
	if response.Assignment != nil {
		m.assigned = nil
		for _, t := range response.Assignment.TopicPartitions {
			m.assigned = append(m.assigned, t.Partitions...)
		}
	}
}

func (m *consumer) wantAssigned(has ...int32) {
	m.harness.t.Helper()
	if m.code != protocol.ErrNone || !slices.Equal(m.assigned, has) {
		m.harness.t.Fatalf("%s has partitions %v in epoch %d (%s), want %v", m.id, m.assigned, m.epoch, m.code, has)
	}
}

func TestConsumerGroupMembersShareATopicAndResumeAfterACrash(t *testing.T) {
	r := newGroupHarness(t)
	a, b := r.newConsumer("a"), r.newConsumer("b")
	a.join()
	a.wantAssigned(0, 1)
	b.join()
	b.wantAssigned() // a has not revoked anything yet
	a.heartbeat()
	a.wantAssigned(0)
	b.heartbeat()
	b.wantAssigned(1)
	if code := r.commit(7, b.epoch, "b"); code != protocol.ErrNone {
		t.Fatalf("the commit got %s", code)
	}
	if code := r.commit(7, b.epoch-1, "b"); code != protocol.ErrStaleMemberEpoch {
		t.Errorf("a commit with an epoch from before the partition's assignment got %s", code)
	}
	if code := r.commit(7, b.epoch, "c"); code != protocol.ErrUnknownMemberId {
		t.Errorf("a commit from an unknown member got %s", code)
	}

	r.crash(true)
	r.start()
	described := r.request(&protocol.ConsumerGroupDescribeRequest{GroupIds: []string{"billing"}}, 1).(*protocol.ConsumerGroupDescribeResponse)
	if g := described.Groups[0]; g.GroupState != "Stable" || len(g.Members) != 2 || g.Members[1].Assignment.TopicPartitions[0].TopicName != "orders" {
		t.Fatalf("after a power loss the group is %+v", g)
	}
	b.heartbeat()
	b.wantAssigned(1)

	// Only b keeps sending heartbeats.
	for range 10 {
		r.advance(5 * time.Second)
		b.heartbeat()
	}
	b.wantAssigned(0, 1)
	a.heartbeat()
	if a.code != protocol.ErrUnknownMemberId {
		t.Errorf("an expired member got %s", a.code)
	}
	if at := r.committed(); at != 7 {
		t.Errorf("committed offset: got %d, want 7", at)
	}
	b.leave()
	if listed := r.request(&protocol.ListGroupsRequest{}, 5).(*protocol.ListGroupsResponse); len(listed.Groups) != 1 ||
		listed.Groups[0].GroupState != "Empty" || listed.Groups[0].GroupType != "consumer" {
		t.Errorf("the groups are %+v", listed.Groups)
	}
	if deleted := r.request(&protocol.DeleteGroupsRequest{GroupsNames: []string{"billing"}}, 2).(*protocol.DeleteGroupsResponse); deleted.Results[0].ErrorCode != protocol.ErrNone {
		t.Errorf("deleting an empty group: %s", deleted.Results[0].ErrorCode)
	}
	if at := r.committed(); at != -1 {
		t.Errorf("committed offset of a deleted group: %d", at)
	}
}

// groupType returns the type of the only group.
func (r *harness) groupType() string {
	r.t.Helper()
	listed := r.request(&protocol.ListGroupsRequest{}, 5).(*protocol.ListGroupsResponse)
	if len(listed.Groups) != 1 {
		r.t.Fatalf("the groups are %+v", listed.Groups)
	}
	return listed.Groups[0].GroupType
}

func TestAGroupChangesItsProtocolWhileItRuns(t *testing.T) {
	r := newGroupHarness(t)
	old := r.newMember()
	joined := r.request(joinRequest(old), 9).(*protocol.JoinGroupResponse)
	assignment := &protocol.ConsumerProtocolAssignment{AssignedPartitions: []protocol.ConsumerProtocolAssignmentTopicPartition{{Topic: "orders", Partitions: []int32{0, 1}}}}
	bytes, err := protocol.AppendVersioned(nil, assignment, 0)
	if err != nil {
		t.Fatal(err)
	}
	sync := &protocol.SyncGroupRequest{GroupId: "billing", GenerationId: joined.GenerationId, MemberId: old}
	sync.Assignments = []protocol.SyncGroupRequestAssignment{{MemberId: old, Assignment: bytes}}
	r.request(sync, 5)

	a := r.newConsumer("a")
	a.join()
	a.wantAssigned() // the classic member owns both partitions until its heartbeat tells it to rejoin
	if kind := r.groupType(); kind != "consumer" {
		t.Errorf("type of a group with a consumer protocol member: %s", kind)
	}
	heartbeat := &protocol.HeartbeatRequest{GroupId: "billing", GenerationId: joined.GenerationId, MemberId: old}
	if code := r.request(heartbeat, 4).(*protocol.HeartbeatResponse).ErrorCode; code != protocol.ErrRebalanceInProgress {
		t.Fatalf("the classic member's heartbeat got %s", code)
	}
	joined = r.request(joinRequest(old), 9).(*protocol.JoinGroupResponse)
	synced := r.request(&protocol.SyncGroupRequest{GroupId: "billing", GenerationId: joined.GenerationId, MemberId: old}, 5).(*protocol.SyncGroupResponse)
	var part protocol.ConsumerProtocolAssignment
	if _, err := protocol.DecodeVersioned(&part, synced.Assignment); err != nil || len(part.AssignedPartitions) != 1 || len(part.AssignedPartitions[0].Partitions) != 1 {
		t.Fatalf("the classic member has %+v (%v)", part, err)
	}
	a.heartbeat()
	a.wantAssigned(1 - part.AssignedPartitions[0].Partitions[0])

	r.crash(true)
	r.start()
	a.heartbeat()
	a.wantAssigned(1 - part.AssignedPartitions[0].Partitions[0])
	a.leave()
	if kind := r.groupType(); kind != "classic" {
		t.Errorf("type of a group after its last consumer protocol member left: %s", kind)
	}
	if again := r.request(joinRequest(old), 9).(*protocol.JoinGroupResponse); again.ErrorCode != protocol.ErrNone || again.Leader != old || again.GenerationId <= joined.GenerationId {
		t.Errorf("the classic member rejoined as %+v", again)
	}
}

// A regular expression matches only the topics that each member may describe. The match changes
// with the member's permissions.
func TestRegexSubscriptionMatchesOnlyAuthorizedTopics(t *testing.T) {
	r := newGroupHarness(t)
	secret := r.createTopic("orders-secret", 1).TopicId
	hidden := map[string]bool{"orders-secret": true}
	r.authorizer = func(request *wire.Request, action api.Action) bool {
		m, isHeartbeat := request.Message.(*protocol.ConsumerGroupHeartbeatRequest)
		return action.Resource != api.ResourceTopic || isHeartbeat && m.MemberId == "trusted" || !hidden[action.Name]
	}
	of := func(m *consumer) (topics []protocol.UUID) {
		r.t.Helper()
		full := protocoltest.JoinConsumerGroup(m.group, m.id, 20*time.Second)
		full.MemberEpoch, full.SubscribedTopicRegex = m.epoch, protocol.String("orders.*")
		response := r.request(full, 1).(*protocol.ConsumerGroupHeartbeatResponse)
		if response.ErrorCode != protocol.ErrNone {
			t.Fatalf("%s: %s", m.id, response.ErrorCode)
		}
		m.epoch = response.MemberEpoch
		if response.Assignment != nil {
			for _, t := range response.Assignment.TopicPartitions {
				topics = append(topics, t.TopicId)
			}
		}
		return topics
	}
	a := r.newConsumer("a")
	if topics := of(a); len(topics) != 1 || slices.Contains(topics, secret) {
		t.Errorf("a member is assigned %v, but may not describe %v", topics, secret)
	}
	b := r.newConsumer("trusted")
	of(b)
	for range 3 {
		a.heartbeat()
		if topics := of(a); slices.Contains(topics, secret) {
			t.Errorf("next to a more privileged member, a member is assigned %v", topics)
		}
	}
	if topics := of(b); !slices.Contains(topics, secret) {
		t.Errorf("the member that may describe both topics is assigned %v", topics)
	}
	if b.leave(); b.code != protocol.ErrNone {
		t.Fatal(b.code)
	}
	hidden["orders-secret"] = false // a's permissions change
	r.broker.Image().Auxiliary.RulesVersion++
	a.heartbeat()
	if topics := of(a); len(topics) != 2 {
		t.Errorf("a member that may now describe both topics is assigned %v", topics)
	}
	hidden["orders-secret"] = true
	r.broker.Image().Auxiliary.RulesVersion++
	a.heartbeat()
	if topics := of(a); slices.Contains(topics, secret) {
		t.Errorf("a member that lost its permission is assigned %v", topics)
	}
}
