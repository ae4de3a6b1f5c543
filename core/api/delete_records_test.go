package api_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

func deleteRecords(name string, offset int64) *protocol.DeleteRecordsRequest {
	return protocoltest.DeleteRecords(name, 0, offset, time.Second)
}

// firstDeleteResult returns the first partition result of a DeleteRecords response.
func firstDeleteResult(m protocol.Message) protocol.DeleteRecordsPartitionResult {
	return m.(*protocol.DeleteRecordsResponse).Topics[0].Partitions[0]
}

// earliest returns the log start offset from ListOffsets.
func (r *harness) earliest(name string) int64 {
	r.t.Helper()
	return r.request(listOffsets(name, -2), 7).(*protocol.ListOffsetsResponse).Topics[0].Partitions[0].Offset
}

func TestDeleteRecordsVerdictsInEveryVersion(t *testing.T) {
	r := newScriptedHarness(t)
	r.publish(topic("compacted", 1, []int32{1}, []int32{1}, "cleanup.policy", "compact")...)
	r.publish(topic("both", 1, []int32{1}, []int32{1}, "cleanup.policy", "compact,delete")...)
	r.publish(topic("neither", 1, []int32{1}, []int32{1}, "cleanup.policy", "")...)
	r.publish(topic("__consumer_offsets", 1, []int32{1}, []int32{1})...)
	for _, name := range []string{"led", "both", "neither"} {
		r.mustProduce(name, keyedBatch("a", "b"))
	}
	r.send(produce("halted", -1, batch("a"), 12), 12) // its follower never fetches
	r.advance(10 * time.Millisecond)
	f := func(name, topic string, offset int64, want protocol.Error, low int64) {
		t.Helper()
		for version := int16(0); version <= 2; version++ {
			row := firstDeleteResult(r.request(deleteRecords(topic, offset), version))
			if row.ErrorCode != want || row.LowWatermark != low {
				t.Errorf("%s, version %d: %q with low watermark %d, want %q with %d", name, version, row.ErrorCode, row.LowWatermark, want, low)
			}
		}
	}
	f("nothing to do", "led", 0, protocol.ErrNone, 0)
	f("the middle of a batch", "led", 1, protocol.ErrNone, 1)
	f("below the start", "led", 0, protocol.ErrNone, 1)
	f("above the high watermark", "led", 3, protocol.ErrOffsetOutOfRange, -1)
	f("what is not committed", "halted", 1, protocol.ErrOffsetOutOfRange, -1)
	f("a negative offset", "led", -2, protocol.ErrOffsetOutOfRange, -1)
	f("the high watermark", "led", -1, protocol.ErrNone, 2)
	f("a follower", "followed", 0, protocol.ErrNotLeaderOrFollower, -1)
	f("no replica", "elsewhere", 0, protocol.ErrNotLeaderOrFollower, -1)
	f("no leader", "leaderless", 0, protocol.ErrNotLeaderOrFollower, -1)
	f("no topic", "nothing", 0, protocol.ErrUnknownTopicOrPartition, -1)
	f("compacted", "compacted", 0, protocol.ErrPolicyViolation, -1)
	f("compacted and deleted", "both", 1, protocol.ErrNone, 1)
	f("never deleted by itself", "neither", 1, protocol.ErrNone, 1)
	f("internal", "__consumer_offsets", 0, protocol.ErrInvalidTopicException, -1)
	m := deleteRecords("led", 0)
	m.Topics[0].Partitions[0].PartitionIndex = 1
	if row := firstDeleteResult(r.request(m, 2)); row.ErrorCode != protocol.ErrUnknownTopicOrPartition {
		t.Errorf("no partition: %q", row.ErrorCode)
	}
}

// Deleted records are gone for Fetch and ListOffsets, including after a power loss.
func TestDeletedRecordsAreGone(t *testing.T) {
	r := newHarness(t)
	r.createTopic("led", 1)
	for _, v := range []string{"a", "b", "c"} {
		r.mustProduce("led", batch(v))
	}
	r.request(deleteRecords("led", 2), 2)
	for range 2 {
		if row := firstFetchResult(r.request(fetch("led", 1, 12), 12)); row.ErrorCode != protocol.ErrOffsetOutOfRange || row.LogStartOffset != 2 {
			t.Errorf("a fetch below the start: %q, start %d", row.ErrorCode, row.LogStartOffset)
		}
		if got := r.earliest("led"); got != 2 {
			t.Errorf("earliest is %d, want 2", got)
		}
		if got := r.values("led", 2); len(got) != 1 || got[0] != "c" {
			t.Errorf("remaining records: %q", got)
		}
		r.crash(true)
		r.start()
	}
	// All records can be deleted, and offsets continue from the old end.
	if row := firstDeleteResult(r.request(deleteRecords("led", -1), 2)); row.LowWatermark != 3 {
		t.Errorf("low watermark %d, want 3", row.LowWatermark)
	}
	if at := r.mustProduce("led", batch("d")); at != 3 {
		t.Errorf("the next record is at %d, want 3", at)
	}
}

// An acknowledged deletion survives a power loss, because the response waits for the journal
// commit.
func TestDeletionIsDurableBeforeItsResponse(t *testing.T) {
	r := newScriptedHarness(t)
	r.mustProduce("led", batch("a", "b"))
	r.machine.Disk.SlowDown(r.machine.Kernel.Now().Add(time.Minute), 100_000)
	m := deleteRecords("led", 1)
	m.TimeoutMs = 60_000
	q := r.send(m, 2)
	r.advance(50 * time.Millisecond)
	if q.done {
		t.Fatal("responded before the journal commit")
	}
	if got := r.earliest("led"); got != 1 {
		t.Errorf("the record is still there: earliest is %d", got)
	}
	r.machine.Disk.SlowDown(0, 1)
	r.waitUntil("the response", func() bool { return q.done })
	if row := firstDeleteResult(q.response); row.ErrorCode != protocol.ErrNone || row.LowWatermark != 1 {
		t.Errorf("%+v", row)
	}
}

// A fetch that is parked at a deleted offset fails immediately.
func TestParkedFetchBelowTheNewStartCompletes(t *testing.T) {
	r := newScriptedHarness(t)
	r.mustProduce("led", batch("a"))
	m := fetch("led", 0, 12)
	m.MinBytes, m.MaxWaitMs = 1<<20, 60_000
	q := r.send(m, 12)
	r.advance(50 * time.Millisecond)
	if q.done {
		t.Fatal("responded too early")
	}
	r.request(deleteRecords("led", 1), 2)
	r.advance(50 * time.Millisecond)
	if !q.done || codeIn(q.response) != protocol.ErrOffsetOutOfRange {
		t.Fatalf("responded: %t", q.done)
	}
}

// registerSecondBroker registers broker 2, fenced or not.
func (r *harness) registerSecondBroker(fenced bool) {
	m := protocol.NewRegisterBrokerRecord()
	m.BrokerId, m.IncarnationId, m.BrokerEpoch, m.Fenced = 2, protocol.UUID{2}, followerBrokerEpoch, fenced
	m.EndPoints = []protocol.BrokerEndpoint{{Name: "PLAINTEXT", Host: "n9", Port: 9092}}
	r.publish(protocol.Record{Message: m, Version: 3})
}

// The response waits for every replica that is live or in sync, until it reports the new log start
// offset, it is both fenced and out of the ISR, or the request times out.
func TestADeletionWaitsForLiveReplicas(t *testing.T) {
	reported := func(r *harness, start int64) protocol.FetchPartitionData {
		m := fetch("halted", 2, 18)
		asFollower(m, 2, 18)
		m.Topics[0].Partitions[0].LogStartOffset = start
		return firstFetchResult(r.request(m, 18))
	}
	moved := func(r *harness) {
		change := protocol.NewPartitionChangeRecord()
		change.PartitionId, change.TopicId, change.Leader = 0, idOf("halted"), 2
		r.publish(protocol.Record{Message: change, Version: 1})
	}
	fence := func(r *harness) {
		r.registerSecondBroker(true)
		change := protocol.NewPartitionChangeRecord()
		change.PartitionId, change.TopicId, change.Isr = 0, idOf("halted"), []int32{1}
		r.publish(protocol.Record{Message: change, Version: 1})
	}
	for _, c := range []struct {
		name   string
		fenced bool
		during func(r *harness)
		want   protocol.Error
		low    int64
		took   time.Duration
	}{
		{"a replica that is down", true, nil, protocol.ErrNone, 1, 0},
		{"it says so", false, func(r *harness) { reported(r, 1) }, protocol.ErrNone, 1, 100 * time.Millisecond},
		{"it says too little", false, func(r *harness) { reported(r, 0) }, protocol.ErrRequestTimedOut, 0, time.Second},
		{"it is fenced", false, fence, protocol.ErrNone, 1, 100 * time.Millisecond},
		{"it is fenced, and stays in sync", false, func(r *harness) { r.registerSecondBroker(true) }, protocol.ErrRequestTimedOut, 0, time.Second},
		{"the leader goes", false, moved, protocol.ErrNotLeaderOrFollower, -1, 100 * time.Millisecond},
		{"the topic goes", false, func(r *harness) {
			r.publish(protocol.Record{Message: &protocol.RemoveTopicRecord{TopicId: idOf("halted")}})
		}, protocol.ErrUnknownTopicOrPartition, -1, 100 * time.Millisecond},
	} {
		r := newScriptedHarness(t)
		r.registerSecondBroker(false)
		q := r.send(produce("halted", -1, batch("a", "b"), 12), 12)
		r.advance(20 * time.Millisecond)
		reported(r, 0)
		r.waitUntil("the produce", func() bool { return q.done })
		if c.fenced {
			fence(r)
		}

		began := r.machine.Kernel.Now()
		q = r.send(deleteRecords("halted", 1), 2)
		r.advance(100 * time.Millisecond)
		if c.during != nil {
			c.during(r)
		}
		r.waitUntil(c.name, func() bool { return q.done })
		row, took := firstDeleteResult(q.response), q.at.Sub(began)
		if row.ErrorCode != c.want || row.LowWatermark != c.low || took < c.took || took > c.took+20*time.Millisecond {
			t.Errorf("%s: %q, low watermark %d after %v; want %q, %d after %v", c.name, row.ErrorCode, row.LowWatermark, took, c.want, c.low, c.took)
		}
	}
}

// A follower's parked fetch completes when records are deleted, so that it learns the new log start
// offset. A follower that already has that offset keeps waiting.
func TestAFollowerLearnsOfDeletionsAtOnce(t *testing.T) {
	for start, soon := range map[int64]bool{0: true, 1: false} {
		r := newScriptedHarness(t)
		q := r.send(produce("halted", -1, batch("a", "b"), 12), 12)
		r.advance(20 * time.Millisecond)
		m := fetch("halted", 2, 18)
		asFollower(m, 2, 18)
		m.MaxWaitMs, m.Topics[0].Partitions[0].LogStartOffset, m.Topics[0].Partitions[0].HighWatermark = 60_000, start, 2
		fetching := r.send(m, 18)
		r.waitUntil("the produce", func() bool { return q.done })
		r.advance(50 * time.Millisecond)
		if fetching.done {
			t.Fatal("responded too early")
		}
		r.request(deleteRecords("halted", 1), 2)
		r.advance(50 * time.Millisecond)
		if fetching.done != soon {
			t.Errorf("a follower whose log starts at %d got a response: %t", start, fetching.done)
		}
		if soon && firstFetchResult(fetching.response).LogStartOffset != 1 {
			t.Errorf("%+v", firstFetchResult(fetching.response))
		}
	}
}

// A stopping broker deletes no records, because the contents of its closing log directory are
// final.
func TestAStoppingBrokerDeletesNothing(t *testing.T) {
	r := newScriptedHarness(t)
	r.mustProduce("led", batch("a", "b"))
	peer := r.peer()
	q := r.sendOver(peer, 2, deleteRecords("led", 0))[0]
	r.waitUntil("a connection", func() bool { return q.done })
	r.onLoop(func() { r.broker.Stop() })
	q = r.sendOver(peer, 2, deleteRecords("led", 1))[0]
	r.waitUntil("the response", func() bool { return q.done })
	if row := firstDeleteResult(q.response); row.ErrorCode != protocol.ErrNotLeaderOrFollower {
		t.Errorf("%q", row.ErrorCode)
	}
}
