package group

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

func heartbeat(change func(*protocol.ConsumerGroupHeartbeatRequest)) *protocol.ConsumerGroupHeartbeatRequest {
	r := protocol.NewConsumerGroupHeartbeatRequest()
	r.GroupId, r.MemberId, r.RebalanceTimeoutMs = groupID, "x", 1000
	r.SubscribedTopicNames, r.TopicPartitions = []string{"a"}, []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{}
	change(r)
	return r
}

func TestHeartbeatsThatMakeNoSenseAreRefused(t *testing.T) {
	w := newWorld(t)
	for name, c := range map[string]struct {
		want   protocol.Error
		change func(*protocol.ConsumerGroupHeartbeatRequest)
	}{
		"fine":                   {protocol.ErrNone, func(*protocol.ConsumerGroupHeartbeatRequest) {}},
		"no group":               {protocol.ErrInvalidRequest, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.GroupId = "" }},
		"no member id":           {protocol.ErrInvalidRequest, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.MemberId = "" }},
		"no such epoch":          {protocol.ErrInvalidRequest, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.MemberEpoch = -3 }},
		"dynamic, and back soon": {protocol.ErrInvalidRequest, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.MemberEpoch = -2 }},
		"joins with partitions": {protocol.ErrInvalidRequest, func(r *protocol.ConsumerGroupHeartbeatRequest) {
			r.TopicPartitions = []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{{Partitions: []int32{1}}}
		}},
		"reads nothing":    {protocol.ErrInvalidRequest, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.SubscribedTopicNames = nil }},
		"unknown assignor": {protocol.ErrUnsupportedAssignor, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.ServerAssignor = protocol.String("best") }},
		"no expression":    {protocol.ErrInvalidRegularExpression, func(r *protocol.ConsumerGroupHeartbeatRequest) { r.SubscribedTopicRegex = protocol.String("a(") }},
	} {
		code, err := protocol.ErrNone, w.groups.CheckConsumerHeartbeat(1, heartbeat(c.change))
		if err != nil {
			code, _ = refusal(err)
		}
		if code != c.want {
			t.Errorf("%s: %v, not %s", name, err, c.want)
		}
	}
}

// The errors that end a membership: of an epoch that is over, of an instance id that is in use, and of one that went to somebody else.
func TestFencing(t *testing.T) {
	w := newWorld(t)
	w.make("a", 2)
	code := func(m *modern, change func(*protocol.ConsumerGroupHeartbeatRequest)) (code protocol.Error) {
		m.send(heartbeat(change), func(answer *protocol.ConsumerGroupHeartbeatResponse) { code = answer.ErrorCode })
		return code
	}
	nothing := func(*protocol.ConsumerGroupHeartbeatRequest) {}
	one := &modern{w: w, id: "one", static: "s", topics: []string{"a"}}
	one.act(false)
	one.epoch++
	if got := code(one, nothing); got != protocol.ErrFencedMemberEpoch {
		t.Errorf("a member epoch to come got %s", got)
	}
	one.epoch--
	two := &modern{w: w, id: "two", static: "s", topics: []string{"a"}}
	if got := code(two, nothing); got != protocol.ErrUnreleasedInstanceId {
		t.Errorf("an instance id that is in use got %s", got)
	}
	epoch := one.epoch
	one.pause()
	two.act(false)
	if len(two.told) != 2 || two.epoch != epoch {
		t.Errorf("the static member came back in epoch %d, not %d, with partitions %v", two.epoch, epoch, two.told)
	}
	one.epoch = epoch
	if got := code(one, nothing); got != protocol.ErrFencedInstanceId {
		t.Errorf("a static member that was replaced got %s", got)
	}
}

func TestAMemberThatKeepsWhatItShouldGiveUpIsGivenUp(t *testing.T) {
	w := newWorld(t)
	w.make("a", 2)
	one := &modern{w: w, id: "one", topics: []string{"a"}}
	one.act(false)
	one.act(false)
	one.slow = true
	two := &modern{w: w, id: "two", topics: []string{"a"}}
	for range 5 { // its rebalance timeout is 5 s
		two.act(false)
		one.act(false)
		if len(two.told) > 0 {
			t.Fatal("a partition went on before its owner had given it up")
		}
		w.pass(time.Second)
	}
	w.pass(time.Second)
	two.act(false)
	if len(two.told) != 2 {
		t.Errorf("the other member has %v", two.told)
	}
	if one.act(false); one.epoch != 0 {
		t.Error("the member was not given up")
	}
}

// A member may commit in an earlier epoch what it has had ever since. Offsets of topics that somebody reads never expire.
func TestOffsetsOfAConsumerGroup(t *testing.T) {
	w := newWorld(t)
	w.make("a", 2)
	w.make("b", 1)
	one, two := &modern{w: w, id: "one", topics: []string{"a"}}, &modern{w: w, id: "two", topics: []string{"a"}}
	commit := func(m *modern, epoch int32, topic string, partition int32) (code protocol.Error) {
		r := &protocol.OffsetCommitRequest{GroupId: groupID, MemberId: m.id, GenerationIdOrMemberEpoch: epoch, RetentionTimeMs: -1, Topics: []protocol.OffsetCommitRequestTopic{
			{Name: topic, TopicId: w.ID(topic), Partitions: []protocol.OffsetCommitRequestPartition{{PartitionIndex: partition, CommittedOffset: 5}}},
		}}
		w.in(func() {
			w.decide(1000, func() {
				w.groups.CommitOffsets(9, r, func(answer *protocol.OffsetCommitResponse, _ error) { code = answer.Topics[0].Partitions[0].ErrorCode })
			})
		})
		return code
	}
	one.act(false)
	first := one.epoch
	two.act(false)
	one.act(false)
	one.act(false)
	two.act(false)
	if one.epoch == first || len(one.told) != 1 || len(two.told) != 1 {
		t.Fatalf("the members have %v and %v", one.told, two.told)
	}
	for _, c := range []struct {
		m         *modern
		epoch     int32
		partition int32
		want      protocol.Error
	}{
		{one, one.epoch, one.told[0].partition, protocol.ErrNone},
		{one, first, one.told[0].partition, protocol.ErrNone},
		{one, first, two.told[0].partition, protocol.ErrStaleMemberEpoch},
		{two, first, two.told[0].partition, protocol.ErrStaleMemberEpoch},
		{one, one.epoch + 1, one.told[0].partition, protocol.ErrStaleMemberEpoch},
		{&modern{id: "three"}, one.epoch, 0, protocol.ErrUnknownMemberId},
	} {
		if got := commit(c.m, c.epoch, "a", c.partition); got != c.want {
			t.Errorf("%s committed partition %d in epoch %d and got %s, not %s", c.m.id, c.partition, c.epoch, got, c.want)
		}
	}
	commit(one, one.epoch, "b", 0)
	w.in(func() { w.groups.Loaded() })
	for range 7200 { // two hours; offsets expire after one
		w.pass(time.Second)
		one.act(false)
	}
	g := w.groups.groups.At(groupID)
	if _, kept := g.find(w, "a", one.told[0].partition); !kept {
		t.Error("an offset of a topic that is read expired")
	}
	if _, kept := g.find(w, "b", 0); kept {
		t.Error("an offset of a topic that nobody reads did not expire")
	}
}

// A log from which compaction took the group's first records, and one that has a member's records alone, can be read.
func TestRecordsInAnyOrderMakeTheSameGroup(t *testing.T) {
	w := newWorld(t)
	w.make("a", 3)
	for _, id := range []string{"one", "two"} {
		m := &modern{w: w, id: id, static: id, topics: []string{"a"}}
		m.act(false)
		m.act(false)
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
			t.Fatalf("the records from %d on give\n%s\nnot\n%s", first, got, want)
		}
	}
}

// A static member comes back with the new protocol, and reads the same topics. Partitions that came while it was away are read too.
func TestAGroupThatChangesProtocolReadsNewPartitions(t *testing.T) {
	w := newWorld(t)
	w.make("a", 1)
	before := &older{w: w, static: "s", topics: []string{"a", "b"}}
	for range 20 {
		before.act(false)
		w.pass(time.Second)
	}
	if len(before.has) != 1 {
		t.Fatalf("the classic client reads %v", before.has)
	}
	w.make("a", 3)
	after := &modern{w: w, id: "m", static: "s", topics: []string{"a", "b"}}
	for range 3 {
		after.act(false)
		w.pass(time.Second)
	}
	if len(after.has) != 3 {
		t.Errorf("of 3 partitions the client reads %v", after.has)
	}
}
