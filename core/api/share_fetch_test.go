package api_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

func forgetLed(m *protocol.ShareFetchRequest) {
	m.ForgottenTopicsData = []protocol.ShareFetchForgottenTopic{{TopicId: idOf("led"), Partitions: []int32{0}}}
}

func TestShareLocksOutlastAForgottenPartition(t *testing.T) {
	r := newShareHarness(t, 0)
	a, b := r.newShareConsumer("a"), r.newShareConsumer("b")
	r.mustProduce("led", batch("0", "1", "2"))
	a.wantPoll("0-2×1")
	a.edit = forgetLed
	a.wantPoll("")
	b.wantPoll("")
	r.mustProduce("led", batch("3"))
	a.wantPoll("")
	a.edit = forgetLed
	a.wantPoll("", "accept 0", "release 1")
	b.wantPoll("1-1×2 3-3×1")
	a.epoch = -1
	a.wantPoll("")
	b.wantPoll("2-2×2")
}

func TestShareLocksOutlastAReplacedSession(t *testing.T) {
	r := newShareHarness(t, 0)
	r.mustProduce("led", batch("0", "1"))
	old, a, b := r.newShareConsumer("a"), r.newShareConsumer("a"), r.newShareConsumer("b")
	old.wantPoll("0-1×1")
	a.wantPoll("")
	r.clientMachine.Do(old.peer.Close)
	b.wantPoll("")
	a.wantPoll("1-1×2", "accept 0", "release 1")
}

func TestShareFetchForNoRecordsAcquiresNone(t *testing.T) {
	r := newShareHarness(t, 0)
	a := r.newShareConsumer("a")
	a.wantPoll("")
	r.mustProduce("led", batch("0", "1"))
	a.edit = func(m *protocol.ShareFetchRequest) { m.MaxRecords, m.MaxBytes = 0, 0 }
	a.wantPoll("")
	a.wantPoll("0-1×1")
}

func TestRenewalsAreValidated(t *testing.T) {
	r := newShareHarness(t, 0)
	a := r.newShareConsumer("a")
	r.mustProduce("led", batch("0"))
	a.wantPoll("0-0×1")
	a.wantPoll("INVALID_REQUEST", "renew 0")
	a.edit = func(m *protocol.ShareFetchRequest) {
		m.IsRenewAck, m.MaxRecords, m.MaxBytes, m.MinBytes, m.MaxWaitMs = true, 0, 0, 0, 0
	}
	a.wantPoll("", "renew 0")
	a.edit = func(m *protocol.ShareFetchRequest) { m.IsRenewAck = true }
	a.wantPoll("INVALID_REQUEST", "renew 0")
}

func TestMalformedAcknowledgementInAnUnloadedPartition(t *testing.T) {
	a := newShareHarness(t, 0).newShareConsumer("a")
	a.edit = func(m *protocol.ShareFetchRequest) { m.Topics = nil }
	a.wantPoll("")
	a.wantPoll("INVALID_REQUEST", "accept 1-0")
}

// newWideShareConsumer returns a member whose session has 600 partitions, of which "led" is at the
// given index. The others have no share state, so they never have records.
func newWideShareConsumer(t *testing.T, index int) *shareConsumer {
	r := newShareHarness(t, 0)
	records, wide := topic("wide", 1, []int32{1}, []int32{1}), []protocol.ShareFetchFetchPartition{{}}
	for id := int32(1); id < 599; id++ {
		p := *records[1].Message.(*protocol.PartitionRecord)
		p.PartitionId = id
		records = append(records, protocol.Record{Message: &p})
		wide = append(wide, protocol.ShareFetchFetchPartition{PartitionIndex: id})
	}
	r.publish(records...)
	a := r.newShareConsumer("a")
	a.edit = func(m *protocol.ShareFetchRequest) {
		m.Topics = []protocol.ShareFetchFetchTopic{
			{TopicId: idOf("wide"), Partitions: wide[:index]}, m.Topics[0], {TopicId: idOf("wide"), Partitions: wide[index:]},
		}
	}
	a.wantPoll("")
	return a
}

func TestShareFetchReadsAllPartitionsWithoutWaiting(t *testing.T) {
	a := newWideShareConsumer(t, 599)
	for _, want := range []string{"0-0×1", "1-1×1", "2-2×1"} {
		a.harness.mustProduce("led", batch("x"))
		a.edit = func(m *protocol.ShareFetchRequest) { m.MaxWaitMs = 0 }
		a.wantPoll(want)
	}
}

// One step commits records in two partitions. The first wakes the fetch but has nothing for it. The
// second is committed after the fetch has scanned that partition and before it has scanned all the
// others.
func TestShareFetchIsWokenDuringItsScan(t *testing.T) {
	for _, index := range []int{200, 300, 599} { // one of them is in the window that the scan starts with
		a := newWideShareConsumer(t, index)
		r := a.harness
		waiting := a.send(time.Minute)
		r.advance(50 * time.Millisecond)
		both := produce("wide", -1, batch("x"), 9)
		both.TopicData = append(both.TopicData, produce("led", -1, batch("x"), 9).TopicData...)
		r.request(both, 9)
		r.advance(50 * time.Millisecond)
		if got := shareFetchSummary(waiting); got != "0-0×1" {
			t.Errorf("partition %d of the session: got %q, want 0-0×1", index, got)
		}
	}
}

func TestAlterShareGroupOffsetsCreatesTheGroup(t *testing.T) {
	r := newGroupHarness(t, "group.share.max.size", "1")
	describe := &protocol.DescribeShareGroupOffsetsRequest{
		Groups: []protocol.DescribeShareGroupOffsetsRequestGroup{{GroupId: "new"}},
	}
	offsets := func() protocol.DescribeShareGroupOffsetsResponseGroup {
		return r.request(describe, 1).(*protocol.DescribeShareGroupOffsetsResponse).Groups[0]
	}
	if got := offsets(); got.ErrorCode != protocol.ErrNone || len(got.Topics) > 0 {
		t.Errorf("offsets of an unknown group: got %+v, want none and no error", got)
	}
	alter := protocoltest.AlterShareGroupOffset("new", "orders", 0, 2)
	got := r.request(alter, 0).(*protocol.AlterShareGroupOffsetsResponse)
	if got.ErrorCode != protocol.ErrNone || got.Responses[0].Partitions[0].ErrorCode != protocol.ErrNone {
		t.Fatalf("AlterShareGroupOffsets: %+v", got)
	}
	if start := offsets().Topics[0].Partitions[0].StartOffset; start != 2 {
		t.Errorf("start offset: got %d, want 2", start)
	}
	alter.GroupId = ""
	if code := r.request(alter, 0).(*protocol.AlterShareGroupOffsetsResponse).ErrorCode; code != protocol.ErrInvalidGroupId {
		t.Errorf("empty group id: got %s, want INVALID_GROUP_ID", code.Name())
	}
}
