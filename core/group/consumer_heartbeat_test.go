package group

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
)

func heartbeat(change func(*protocol.ConsumerGroupHeartbeatRequest)) *protocol.ConsumerGroupHeartbeatRequest {
	r := protocoltest.JoinConsumerGroup(groupID, "x", time.Second, "a")
	change(r)
	return r
}

func TestInvalidHeartbeatsAreRejected(t *testing.T) {
	w := newHarness(t)
	for name, c := range map[string]struct {
		want   protocol.Error
		change func(*protocol.ConsumerGroupHeartbeatRequest)
	}{
		"fine":                                {protocol.ErrNone, func(*protocol.ConsumerGroupHeartbeatRequest) {}},
		"no group":                            {protocol.ErrInvalidRequest, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.GroupId = "" }},
		"no member id":                        {protocol.ErrInvalidRequest, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.MemberId = "" }},
		"invalid epoch":                       {protocol.ErrInvalidRequest, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.MemberEpoch = -3 }},
		"temporary leave of a dynamic member": {protocol.ErrInvalidRequest, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.MemberEpoch = -2 }},
		"joins with partitions": {protocol.ErrInvalidRequest, func(r *protocol.ConsumerGroupHeartbeatRequest) {
			r.TopicPartitions = []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{{Partitions: []int32{1}}}
		}},
		"no subscription":  {protocol.ErrInvalidRequest, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.SubscribedTopicNames = nil }},
		"unknown assignor": {protocol.ErrUnsupportedAssignor, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.ServerAssignor = protocol.String("best") }},
		"invalid regex":    {protocol.ErrInvalidRegularExpression, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.SubscribedTopicRegex = protocol.String("a(") }},
	} {
		code, err := protocol.ErrNone, w.groups.CheckConsumerHeartbeat(1, heartbeat(c.change))
		if err != nil {
			code, _ = errorCodeAndMessage(err)
		}
		if code != c.want {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
}

// Covers the errors that end a membership: a stale epoch, an instance ID that is in use, and an
// instance ID that another member has taken over.
func TestFencing(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("a", 2)
	code := func(m *consumerClient, change func(*protocol.ConsumerGroupHeartbeatRequest)) (code protocol.Error) {
		m.send(heartbeat(change), func(response *protocol.ConsumerGroupHeartbeatResponse) { code = response.ErrorCode })
		return code
	}
	nothing := func(*protocol.ConsumerGroupHeartbeatRequest) {}
	one := &consumerClient{h: w, id: "one", instanceID: "s", topics: []string{"a"}}
	one.poll(false)
	one.epoch++
	if got := code(one, nothing); got != protocol.ErrFencedMemberEpoch {
		t.Errorf("heartbeat with a future member epoch: got %s", got)
	}
	one.epoch--
	two := &consumerClient{h: w, id: "two", instanceID: "s", topics: []string{"a"}}
	if got := code(two, nothing); got != protocol.ErrUnreleasedInstanceId {
		t.Errorf("join with an instance ID that is in use: got %s", got)
	}
	epoch := one.epoch
	one.leaveTemporarily()
	two.poll(false)
	if len(two.target) != 2 || two.epoch != epoch {
		t.Errorf("epoch of the returning static member: got %d, want %d; partitions: %v", two.epoch, epoch, two.target)
	}
	one.epoch = epoch
	if got := code(one, nothing); got != protocol.ErrFencedInstanceId {
		t.Errorf("heartbeat of a replaced static member: got %s", got)
	}
}

func TestMemberThatKeepsRevokedPartitionsIsRemoved(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("a", 2)
	one := &consumerClient{h: w, id: "one", topics: []string{"a"}}
	one.poll(false)
	one.poll(false)
	one.slow = true
	two := &consumerClient{h: w, id: "two", topics: []string{"a"}}
	for range 5 { // its rebalance timeout is 5 s
		two.poll(false)
		one.poll(false)
		if len(two.target) > 0 {
			t.Fatal("a partition was reassigned before its owner had revoked it")
		}
		w.advance(time.Second)
	}
	w.advance(time.Second)
	two.poll(false)
	if len(two.target) != 2 {
		t.Errorf("unexpected assignment of the other member: %v", two.target)
	}
	if one.poll(false); one.epoch != 0 {
		t.Error("the member was not fenced")
	}
}

// A member may commit with an earlier epoch for partitions that it has owned since then. Offsets of
// subscribed topics never expire.
func TestOffsetsOfAConsumerGroup(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("a", 2)
	w.setPartitions("b", 1)
	one, two := &consumerClient{h: w, id: "one", topics: []string{"a"}}, &consumerClient{h: w, id: "two", topics: []string{"a"}}
	commit := func(m *consumerClient, epoch int32, topic string, partition int32) (code protocol.Error) {
		row := protocol.OffsetCommitRequestPartition{PartitionIndex: partition, CommittedOffset: 5}
		r := protocoltest.OffsetCommit(groupID, topic, row)
		r.MemberId, r.GenerationIdOrMemberEpoch, r.Topics[0].TopicId = m.id, epoch, w.ID(topic)
		w.runStep(func() {
			w.decide(1000, func() {
				w.groups.CommitOffsets(9, r, func(response *protocol.OffsetCommitResponse, _ error) {
					code = response.Topics[0].Partitions[0].ErrorCode
				})
			})
		})
		return code
	}
	one.poll(false)
	first := one.epoch
	two.poll(false)
	one.poll(false)
	one.poll(false)
	two.poll(false)
	if one.epoch == first || len(one.target) != 1 || len(two.target) != 1 {
		t.Fatalf("unexpected assignments %v and %v", one.target, two.target)
	}
	for _, c := range []struct {
		m         *consumerClient
		epoch     int32
		partition int32
		want      protocol.Error
	}{
		{one, one.epoch, one.target[0].partition, protocol.ErrNone},
		{one, first, one.target[0].partition, protocol.ErrNone},
		{one, first, two.target[0].partition, protocol.ErrStaleMemberEpoch},
		{two, first, two.target[0].partition, protocol.ErrStaleMemberEpoch},
		{one, one.epoch + 1, one.target[0].partition, protocol.ErrStaleMemberEpoch},
		{&consumerClient{id: "three"}, one.epoch, 0, protocol.ErrUnknownMemberId},
	} {
		if got := commit(c.m, c.epoch, "a", c.partition); got != c.want {
			t.Errorf("commit by %s of partition %d in epoch %d: got %s, want %s", c.m.id, c.partition, c.epoch, got, c.want)
		}
	}
	commit(one, one.epoch, "b", 0)
	w.runStep(func() { w.groups.Loaded() })
	for range 7200 { // two hours; offsets expire after one
		w.advance(time.Second)
		one.poll(false)
	}
	g := w.groups.groups.At(groupID)
	if _, kept := g.committedOffset(w, "a", one.target[0].partition); !kept {
		t.Error("an offset of a subscribed topic expired")
	}
	if _, kept := g.committedOffset(w, "b", 0); kept {
		t.Error("an offset of an unsubscribed topic did not expire")
	}
}

// Replay handles a log in which compaction removed the group's first records, and one that has only
// a member's records.
func TestRecordsInAnyOrderMakeTheSameGroup(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("a", 3)
	for _, id := range []string{"one", "two"} {
		m := &consumerClient{h: w, id: id, instanceID: id, topics: []string{"a"}}
		m.poll(false)
		m.poll(false)
	}
	var all []record.Record
	for _, batch := range w.compacted() {
		h, _ := record.Check(batch)
		_ = record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
			all = append(all, *r)
			return nil
		})
	}
	want := dump(w.groups)
	for first := range all {
		b := record.NewBuilder(nil, 0, 0)
		for i := range all {
			r := all[(first+i)%len(all)]
			b.Append(0, r.Key, r.Value)
		}
		if got := dump(w.load([][]byte{b.Finish(0)})); got != want {
			t.Fatalf("replay from record %d: got\n%s\nwant\n%s", first, got, want)
		}
	}
}

// A static member rejoins with the consumer protocol and the same subscription. Partitions that
// were added in the meantime are assigned too.
func TestAGroupThatChangesProtocolReadsNewPartitions(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("a", 1)
	before := &classicClient{h: w, instanceID: "s", topics: []string{"a", "b"}}
	for range 20 {
		before.poll(false)
		w.advance(time.Second)
	}
	if len(before.assigned) != 1 {
		t.Fatalf("unexpected assignment of the classic client: %v", before.assigned)
	}
	w.setPartitions("a", 3)
	after := &consumerClient{h: w, id: "m", instanceID: "s", topics: []string{"a", "b"}}
	for range 3 {
		after.poll(false)
		w.advance(time.Second)
	}
	if len(after.assigned) != 3 {
		t.Errorf("assignment: got %v, want 3 partitions", after.assigned)
	}
}

// Within an epoch, a request does not show whether the member has received the last response.
func TestAssignmentIsRepeatedUntilItIsReported(t *testing.T) {
	for name, afterLoss := range map[string]func(w *harness){
		"same coordinator": func(*harness) {},
		"new group epoch": func(w *harness) {
			(&consumerClient{h: w, id: "third", topics: []string{"b"}}).poll(false)
			w.advance(2 * time.Second)
		},
		"failover": func(w *harness) {
			w.groups = w.load(w.log)
			w.runStep(func() { w.decide(0, w.groups.Loaded) })
		},
	} {
		for _, lost := range []string{"revocation", "grant"} {
			w := newHarness(t)
			w.setPartitions("a", 2)
			owner := &consumerClient{h: w, id: "owner", topics: []string{"a"}, ignoresTimeouts: true}
			joiner := &consumerClient{h: w, id: "joiner", topics: []string{"a"}, ignoresTimeouts: true}
			for _, m := range []*consumerClient{owner, owner, owner, joiner, joiner} {
				m.poll(false)
				w.advance(time.Second)
			}
			owner.poll(lost == "revocation")
			if lost == "grant" {
				owner.poll(false)
				joiner.poll(true)
			}
			afterLoss(w)
			for range 4 {
				owner.poll(false)
				joiner.poll(false)
			}
			if len(owner.assigned) != 1 || len(joiner.assigned) != 1 {
				t.Errorf("%s, lost %s: got %v and %v, want one partition each", name, lost, owner.assigned, joiner.assigned)
			}
			for _, m := range w.groups.groups.At(groupID).asConsumer().members.All {
				if m.mayLackAssignment && m.id != "third" && name != "failover" {
					t.Errorf("%s, lost %s: the assignment of %s is still repeated", name, lost, m.id)
				}
			}
		}
	}
}
