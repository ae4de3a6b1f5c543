package api_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/wire"
	"barnabas/fuzz/sample"
)

// The tests in this file cross the size limits of groups and transactions at their default values.

const largeGroup = 1000 // members, and topics per subscription

// newLargeHarness returns a broker with the default journal configs, and the names of the topics
// that it created.
func newLargeHarness(t *testing.T, topics, nameBytes int, configs ...string) (*harness, []string) {
	r := newGroupHarness(t, append([]string{
		"journal.segment.bytes", "16777216", "message.max.bytes", "1048588", "journal.commit.max.bytes", "1048576",
		"arena.max.bytes", "134217728", "arena.chunk.bytes", "8388608", "offsets.topic.num.partitions", "1",
	}, configs...)...)
	request := &protocol.CreateTopicsRequest{TimeoutMs: 10_000}
	var names []string
	for i := range topics {
		names = append(names, fmt.Sprintf("%0*d", nameBytes, i))
		request.Topics = append(request.Topics, protocoltest.Topic(names[i], 1, 1))
	}
	if code := codeIn(r.request(request, 7)); code != protocol.ErrNone {
		t.Fatalf("create topics: %s", code)
	}
	return r, names
}

// requestAll sends the requests, each over its own connection, and returns the responses.
func (r *harness) requestAll(version int16, requests []protocol.Message) (all []protocol.Message) {
	r.t.Helper()
	var calls []*call
	for _, m := range requests {
		calls = append(calls, r.sendOver(wire.NewPeer(r.client, "n0:9092", "test", 100<<20, nil), version, m)...)
	}
	for _, q := range calls {
		if r.waitUntil("a response", func() bool { return q.done }); q.err != nil {
			r.t.Fatal(q.err)
		}
		all = append(all, q.response)
	}
	return all
}

// restartCoordinator simulates a power loss and waits until the groups are loaded.
func (r *harness) restartCoordinator() {
	r.crash(true)
	r.start()
	r.waitUntil("the groups", func() bool { return codeIn(r.request(&protocol.ListGroupsRequest{}, 4)) == protocol.ErrNone })
}

// largeMember is a member's state: its member epoch and the single-partition topics that it owns.
type largeMember struct {
	epoch  int32
	topics []protocol.UUID
}

// runLargeGroup runs heartbeats until each member has one partition of its own. After a restart
// the members must continue in their epochs with the same partitions.
func runLargeGroup(r *harness, request func(id string, m *largeMember) protocol.Message, apply func(*largeMember, protocol.Message)) {
	members := make([]largeMember, largeGroup)
	round := func() (balanced bool) {
		var requests []protocol.Message
		for i := range members {
			requests = append(requests, request(fmt.Sprintf("member-%015d", i), &members[i]))
		}
		owned := make(map[protocol.UUID]bool)
		for i, response := range r.requestAll(1, requests) {
			if code := codeIn(response); code != protocol.ErrNone {
				r.t.Fatalf("member %d: %s", i, code)
			}
			if apply(&members[i], response); len(members[i].topics) == 1 {
				owned[members[i].topics[0]] = true
			}
		}
		return len(owned) == largeGroup
	}
	for rounds := 0; !round(); rounds++ {
		if r.advance(2 * time.Second); rounds == 10 {
			r.t.Fatal("the group is not balanced after 10 heartbeats of each member")
		}
	}
	before := fmt.Sprint(members)
	r.restartCoordinator()
	if !round() || fmt.Sprint(members) != before {
		r.t.Error("epochs or assignments changed with the restart")
	}
}

func TestLargeConsumerGroup(t *testing.T) {
	sample.Skip(t)
	if 2*largeGroup <= 1000 { // members and partitions
		t.Fatal("the group is too small to be assigned off the loop")
	}
	r, names := newLargeHarness(t, largeGroup, 23)
	runLargeGroup(r, func(id string, m *largeMember) protocol.Message {
		request := protocoltest.ConsumerGroupHeartbeat("billing", id, m.epoch)
		request.TopicPartitions = []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{}
		for _, topic := range m.topics {
			request.TopicPartitions = append(request.TopicPartitions,
				protocol.ConsumerGroupHeartbeatRequestTopicPartitions{TopicId: topic, Partitions: []int32{0}})
		}
		if m.epoch == 0 {
			request.RebalanceTimeoutMs, request.SubscribedTopicNames = 300_000, names
		}
		return request
	}, func(m *largeMember, response protocol.Message) {
		result := response.(*protocol.ConsumerGroupHeartbeatResponse)
		if m.epoch = result.MemberEpoch; result.Assignment != nil {
			m.topics = nil
			for _, topic := range result.Assignment.TopicPartitions {
				m.topics = append(m.topics, topic.TopicId)
			}
		}
	})
}

func TestLargeShareGroup(t *testing.T) {
	if os.Getenv("TEST_FULL") != "1" {
		t.Skip("runs only with TEST_FULL=1")
	}
	r, names := newLargeHarness(t, largeGroup, 23)
	runLargeGroup(r, func(id string, m *largeMember) protocol.Message {
		request := protocoltest.ShareGroupHeartbeat("workers", id, m.epoch)
		if m.epoch == 0 {
			request.SubscribedTopicNames = names
		}
		return request
	}, func(m *largeMember, response protocol.Message) {
		result := response.(*protocol.ShareGroupHeartbeatResponse)
		if m.epoch = result.MemberEpoch; result.Assignment != nil {
			m.topics = nil
			for _, topic := range result.Assignment.TopicPartitions {
				m.topics = append(m.topics, topic.TopicId)
			}
		}
	})
}

// A classic group is one record, of 25 MB here. It also converts to the consumer protocol and back.
func TestLargeClassicGroup(t *testing.T) {
	if os.Getenv("TEST_FULL") != "1" {
		t.Skip("runs only with TEST_FULL=1")
	}
	r, names := newLargeHarness(t, largeGroup, 23, "group.initial.rebalance.delay.ms", "3000")
	join := joinRequest("")
	join.SessionTimeoutMs, join.RebalanceTimeoutMs = 300_000, 300_000
	join.Protocols[0].Metadata, _ = protocol.AppendVersioned(nil, &protocol.ConsumerProtocolSubscription{Topics: names}, 0)
	sync := &protocol.SyncGroupRequest{GroupId: "billing", GenerationId: 1}
	for i, response := range r.requestAll(3, slices.Repeat([]protocol.Message{join}, largeGroup)) {
		response := response.(*protocol.JoinGroupResponse)
		if response.ErrorCode != protocol.ErrNone || response.GenerationId != 1 {
			t.Fatalf("member %d: %s, generation %d", i, response.ErrorCode, response.GenerationId)
		}
		assignment, _ := protocol.AppendVersioned(nil, &protocol.ConsumerProtocolAssignment{
			AssignedPartitions: []protocol.ConsumerProtocolAssignmentTopicPartition{{Topic: names[i], Partitions: []int32{0}}},
		}, 0)
		sync.MemberId = response.Leader
		sync.Assignments = append(sync.Assignments, protocol.SyncGroupRequestAssignment{MemberId: response.MemberId, Assignment: assignment})
	}
	if code := codeIn(r.request(sync, 3)); code != protocol.ErrNone {
		t.Fatalf("sync: %s", code)
	}
	r.restartCoordinator()
	last := sync.Assignments[largeGroup-1]
	response := r.request(&protocol.SyncGroupRequest{GroupId: "billing", GenerationId: 1, MemberId: last.MemberId}, 3).(*protocol.SyncGroupResponse)
	if response.ErrorCode != protocol.ErrNone || !slices.Equal(response.Assignment, last.Assignment) {
		t.Fatalf("assignment after the restart: got %x (%s), want %x", response.Assignment, response.ErrorCode, last.Assignment)
	}
	m := r.newConsumer("new")
	if m.join(); m.code != protocol.ErrNone || r.groupType() != "consumer" {
		t.Fatalf("upgrade: %s, type %s", m.code, r.groupType())
	}
	if m.leave(); m.code != protocol.ErrNone || r.groupType() != "classic" {
		t.Fatalf("downgrade: %s, type %s", m.code, r.groupType())
	}
}

func TestMemberSizeLimit(t *testing.T) {
	r, _ := newLargeHarness(t, 1, 1)
	m := r.newConsumer("one")
	for _, c := range []struct {
		bytes int
		want  protocol.Error
	}{{1<<20 - 1024, protocol.ErrNone}, {1<<20 + 1024, protocol.ErrGroupMaxSizeReached}} {
		var names []string
		for i := range c.bytes / 256 {
			names = append(names, fmt.Sprintf("%0252d", i))
		}
		// The second join comes from an existing member.
		if m.join(func(h *protocol.ConsumerGroupHeartbeatRequest) { h.SubscribedTopicNames = names }); m.code != c.want {
			t.Errorf("consumer subscription of %d bytes: got %s, want %s", c.bytes, m.code, c.want)
		}
		share := protocoltest.ShareGroupHeartbeat("workers", "one", 0, names...)
		if code := codeIn(r.request(share, 1)); code != c.want {
			t.Errorf("share subscription of %d bytes: got %s, want %s", c.bytes, code, c.want)
		}
		join := joinRequest("")
		join.GroupId, join.Protocols[0].Metadata = fmt.Sprint("classic", c.bytes), make([]byte, c.bytes)
		if code := codeIn(r.request(join, 3)); code != c.want {
			t.Errorf("classic metadata of %d bytes: got %s, want %s", c.bytes, code, c.want)
		}
	}
}

func TestOffsetCommitSizeLimit(t *testing.T) {
	r, _ := newLargeHarness(t, 1, 1)
	row := protocol.OffsetCommitRequestPartition{CommittedMetadata: protocol.String(strings.Repeat("x", 4000))}
	const metadataFits = 4 << 20 / 4000 // offsets that fit, ignoring record overhead
	for rows, want := range map[int]protocol.Error{metadataFits - 48: protocol.ErrNone, metadataFits + 2: protocol.ErrInvalidCommitOffsetSize} {
		offsets := slices.Repeat([]protocol.OffsetCommitRequestPartition{row}, rows)
		code := codeIn(r.request(protocoltest.OffsetCommit("billing", "orders", offsets...), 9))
		if code != want {
			t.Errorf("%d offsets with 4,000 bytes of metadata: got %s, want %s", rows, code, want)
		}
	}
}

// initProducer returns the producer ID of the new transactional ID "shop", whose epoch is 0.
func (r *harness) initProducer() int64 {
	r.request(&protocol.FindCoordinatorRequest{KeyType: 1, CoordinatorKeys: []string{"shop"}}, 4)
	request := protocoltest.InitProducerID("shop", time.Minute)
	var response *protocol.InitProducerIdResponse
	r.waitUntil("a producer ID", func() bool {
		response = r.request(request, 4).(*protocol.InitProducerIdResponse)
		return response.ErrorCode == protocol.ErrNone
	})
	return response.ProducerId
}

func TestTransactionSizeLimit(t *testing.T) {
	const fit = 256 << 10 / (249 + 12)
	r, names := newLargeHarness(t, fit+1, 249, "transaction.state.log.num.partitions", "1")
	producer := r.initProducer()
	add := func(names []string) protocol.Error {
		request := &protocol.AddPartitionsToTxnRequest{V3AndBelowTransactionalId: "shop", V3AndBelowProducerId: producer}
		for _, name := range names {
			request.V3AndBelowTopics = append(request.V3AndBelowTopics, protocol.AddPartitionsToTxnTopic{Name: name, Partitions: []int32{0}})
		}
		return r.request(request, 3).(*protocol.AddPartitionsToTxnResponse).ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode
	}
	if code := add(names[:fit]); code != protocol.ErrNone {
		t.Fatalf("%d topics: %s", fit, code)
	}
	if code := add(names[fit:]); code != protocol.ErrInvalidRequest {
		t.Errorf("one more topic: got %s, want INVALID_REQUEST", code)
	}
	end := &protocol.EndTxnRequest{TransactionalId: "shop", ProducerId: producer, Committed: true}
	if code := codeIn(r.request(end, 3)); code != protocol.ErrNone {
		t.Fatalf("commit: %s", code)
	}
	r.waitUntil("the last marker", func() bool { return lastStableOffset(r, names[fit-1]) == 1 })
}

// A group can outgrow a batch without any member joining, here because followers accept only 64
// KiB. The other groups of its coordinator must keep working, including after a restart.
func TestOversizedGroupDoesNotBlockItsCoordinator(t *testing.T) {
	r, _ := newLargeHarness(t, 1, 1, "socket.request.max.bytes", "65536")
	large := r.newConsumer("one")
	large.group = "large"
	large.join(func(h *protocol.ConsumerGroupHeartbeatRequest) { h.SubscribedTopicNames = []string{"wide"} })
	share := protocoltest.ShareGroupHeartbeat("workers", "one", 0, "wide")
	share.MemberEpoch = r.request(share, 1).(*protocol.ShareGroupHeartbeatResponse).MemberEpoch
	if created := r.createTopic("wide", 4000); created.ErrorCode != protocol.ErrNone {
		t.Fatal(created.ErrorCode)
	}
	for round := range 2 {
		large.heartbeat()
		if code := codeIn(r.request(share, 1)); code != protocol.ErrNone || large.code != protocol.ErrNone {
			t.Errorf("heartbeats of the oversized groups: share %s, consumer %s", code, large.code)
		}
		other := r.newConsumer("one")
		other.group = fmt.Sprint("other", round)
		other.join()
		other.wantAssigned(0, 1)
		if code := r.commit(7, -1, ""); code != protocol.ErrNone {
			t.Fatalf("commit of another group: %s", code)
		}
		r.restartCoordinator()
	}
	output := strings.Join(r.logs, "\n")
	if !strings.Contains(output, `"large": not updating the assignment`) || !strings.Contains(output, `"workers": not updating the assignment`) {
		t.Errorf("the log does not name both groups:\n%s", output)
	}
}
