package tier

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/simstore"
)

func keepLocal(b *testBroker) { b.config.LocalRetentionBytes = -1 }

func TestUploadsClosedSegmentsAndEvictsThem(t *testing.T) {
	b := newTestBroker(t, 1)
	b.produce(6)
	b.elect(1)
	b.produce(15)
	b.advance(3 * testInterval)
	b.wantObjects(0, 6, 6, 14, 14, 20) // cut at the leader epoch, the size limit and the active segment
	b.wantStarts(0, 20)
	objects, _ := b.stored(0)
	status, _ := b.tier.Status(b.partition(0))
	if want := (Status{TieredEnd: 20, RemoteBytes: objects[0].Size + objects[1].Size + objects[2].Size}); status != want {
		t.Errorf("status: got %+v, want %+v", status, want)
	}
	content, _ := b.Store.Read(TopicsPrefix("cluster") + testTopicID.String())
	if topic, err := DecodeTopic(content); err != nil || topic.Name != "orders" || topic.ReplicationFactor != 2 {
		t.Errorf("topic object: got %+v, %v", topic, err)
	}
	b.wantLines()
}

func TestUploadWaitsForTheOutcomeOfATransaction(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.config.SegmentBytes += 100 })
	b.produce(2)
	b.run(func(t *task.Task) { // the first transactional batch waits for a checkpoint
		batch := newBatch(testBatchBytes, b.wall(), 't', record.TransactionalBatch)
		h, _ := record.Check(batch)
		for b.log().End() == 2 {
			_, _ = b.log().AppendAsLeader(batch, h, 1)
			t.Sleep(t.Loop().Now().Add(10 * time.Millisecond))
		}
	})
	b.produce(6)
	b.advance(3 * testInterval)
	b.wantObjects(0, 2)
	b.wantStarts(0, 0)

	b.restart() // so that the open transaction must come from a trailer
	b.append(0, record.AppendMarker(nil, record.Marker{}, 7, 0, b.wall()))
	b.advance(6 * testInterval)
	b.wantObjects(0, 2, 2, 8)
	objects, _ := b.stored(0)
	trailer := b.trailerOf(objects[1])
	if a := trailer.Aborted; len(a) != 1 || a[0].First != 2 || a[0].Marker != 9 {
		t.Errorf("aborted transactions: got %+v, want one from offset 2 to 9", a)
	}
	snapshot, err := storage.DecodeSnapshot(trailer.Snapshot)
	if err != nil {
		t.Fatal(err)
	}
	if open := slices.Collect(snapshot.OpenTransactions); len(open) != 1 || open[0].First != 2 {
		t.Errorf("open transactions at the object's end: got %+v, want one from offset 2", open)
	}
}

func TestIdleActiveSegmentIsUploaded(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.config.LocalRetentionAge, b.config.LocalRetentionBytes = 5*time.Second, -1 })
	b.produce(2)
	b.advance(4 * time.Second)
	b.wantObjects()
	b.advance(5 * time.Second)
	b.wantObjects(0, 2)
	b.wantStarts(0, 2)
}

// Backfilled records are past local.retention.ms when they arrive.
func TestOldRecordsRollOneSegmentPerInterval(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.config.LocalRetentionAge, b.config.SegmentBytes = time.Second, 1<<20 })
	b.Store.Intercept = func(r *simstore.Request) { r.Effect, r.Delay = simstore.Slow, testInterval/10 }
	began := b.wall()
	for range 200 {
		b.append(0, newBatch(100, began-60_000, 'a', 0))
		b.advance(testInterval / 20)
	}
	objects, _ := b.stored(0)
	if intervals := int(int64(b.wall()-began) / testInterval.Milliseconds()); len(objects) == 0 || len(objects) > intervals {
		t.Errorf("objects: got %d, want 1 to %d", len(objects), intervals)
	}
}

func TestCopyDisabled(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.config.CopyDisabled = true })
	b.produce(9)
	b.advance(time.Minute)
	b.wantObjects()
	b.wantStarts(0, 0)
}

func TestFailedUploadLeavesAGapThatStopsEviction(t *testing.T) {
	b := newTestBroker(t, 1)
	b.Store.Intercept = func(r *simstore.Request) {
		if o, ok := ParseObject(strings.TrimPrefix(r.Name, testPrefix(0)), int64(len(r.Bytes))); ok && o.Base == 8 {
			r.Effect = simstore.Down
		}
	}
	b.produce(25)
	b.advance(time.Minute)
	b.wantObjects(0, 8, 16, 24)
	b.wantStarts(0, 8)
	b.Store.Intercept = nil
	b.advance(maxBackoff + 2*testInterval)
	b.wantObjects(0, 8, 8, 16, 16, 24)
	b.wantStarts(0, 24)
}

func TestOutageIsLoggedOnceAndBacksOff(t *testing.T) {
	const partitions = 20
	b := newTestBroker(t, partitions)
	b.Store.Inject(simstore.Rule{Effect: simstore.Deny})
	for id := range int32(partitions) {
		b.append(id, slices.Repeat([][]byte{newBatch(testBatchBytes, b.wall(), 'a', 0)}, 5)...)
	}
	b.advance(time.Minute)
	before := b.tier.Stats().Errors
	b.advance(5 * time.Minute)
	if got, most := b.tier.Stats().Errors-before, int64(maxBackgroundOther*5*time.Minute/(maxBackoff/2)); got == 0 || got > most {
		t.Errorf("failed requests in 5 minutes: got %d, want 1 to %d", got, most)
	}
	if status, _ := b.tier.Status(b.partition(partitions - 1)); !errors.Is(status.Err, env.ErrStoreDenied) || status.LagBytes != 4*testBatchBytes {
		t.Errorf("status during the outage: got %+v", status)
	}
	b.wantStarts(0, 0)
	b.wantLines("remote.log.storage.url")

	b.Store.EndFaults()
	b.advance(maxBackoff + 3*testInterval)
	for p := range b.replicas.All {
		if status, _ := b.tier.Status(p); status.Err != nil || p.Log.LocalStart() != 4 {
			t.Errorf("%s after the outage: got status %+v and local start %d", p.Log.Name, status, p.Log.LocalStart())
		}
	}
	b.wantLines("remote.log.storage.url", "available again")
}

func TestAFailedUploadIsForgottenWithItsRecords(t *testing.T) {
	b := newTestBroker(t, 1)
	b.Store.Inject(simstore.Rule{Effect: simstore.Deny})
	b.produce(5)
	b.advance(time.Minute)
	if status, _ := b.tier.Status(b.partition(0)); status.Err == nil {
		t.Fatal("the outage is not reported")
	}
	b.deleteRecords(5)
	b.advance(time.Minute)
	b.Store.EndFaults()
	b.advance(10 * time.Minute)
	if status, _ := b.tier.Status(b.partition(0)); status.Err != nil {
		t.Errorf("after the outage, with nothing to upload: got %v", status.Err)
	}
}

func TestPartitionsTakeTurnsWithinTheLimits(t *testing.T) {
	const partitions = 6
	b := newTestBroker(t, partitions, func(b *testBroker) { b.config.CopyDisabled = true })
	for id := range int32(partitions) {
		b.append(id, slices.Repeat([][]byte{newBatch(testBatchBytes, b.wall(), 'a', 0)}, 33)...)
	}
	var held []*simstore.Request
	b.Store.Intercept = func(r *simstore.Request) {
		if r.Op == simstore.OpPut && !strings.HasPrefix(r.Name, TopicsPrefix("cluster")) {
			r.Effect, held = simstore.Hold, append(held, r)
		}
	}
	b.config.CopyDisabled = false
	b.publish()
	b.advance(5 * testInterval)
	uploads := map[string]int{}
	for ; len(held) > 0; b.advance(100 * time.Millisecond) {
		if len(held) > bufferedObjects {
			t.Fatalf("objects of the maximum size in flight: got %d, want at most %d", len(held), bufferedObjects)
		}
		prefix := held[0].Name[:len(testPrefix(0))]
		if uploads[prefix]++; uploads[prefix] > 2 && len(uploads) < partitions {
			t.Fatalf("a partition uploads its third object before another its first: %v", uploads)
		}
		held[0].Release(simstore.None)
		held = held[1:]
	}
	b.wantObjects(0, 8, 8, 16, 16, 24, 24, 32)
}

func TestReadersHaveTheirOwnSlots(t *testing.T) {
	b := newTestBroker(t, 0)
	var sent [simstore.NumOps]int
	b.Store.Intercept = func(r *simstore.Request) { r.Effect, sent[r.Op] = simstore.Hold, sent[r.Op]+1 }
	s := &b.tier.store
	for _, request := range []func(*task.Task) error{
		func(t *task.Task) error { return s.put(t, "a", nil) },
		func(t *task.Task) error { return b.tier.deleteName(t, "a") },
		func(t *task.Task) error { return s.get(t, "a", 0, make([]byte, 1), env.GetCached) },
		func(t *task.Task) error { _, err := s.list(t, "a/", ""); return err },
	} {
		b.run(func(*task.Task) {
			for range 2 * maxGets {
				b.env.Loop.Go("request", func(t *task.Task) { _ = request(t) })
			}
		})
	}
	b.advance(time.Second)
	want := [simstore.NumOps]int{simstore.OpPut: 4, simstore.OpGet: 16, simstore.OpList: 2, simstore.OpDelete: 2}
	if sent != want {
		t.Errorf("concurrent requests: got %v, want %v", sent, want)
	}
}

func TestCopyRate(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.copyRate = 1 })
	b.produce(41)
	b.advance(time.Minute)
	b.wantObjects(0, 8)
	b.copyRate = 100 // the second object is due after about 80 seconds, and the third after 160
	b.advance(time.Minute + 30*time.Second)
	b.wantObjects(0, 8, 8, 16)
	b.copyRate = 1 << 62
	b.advance(2 * time.Second)
	b.wantStarts(0, 40)
}

func TestUnreadableObjectIsUploadedAgain(t *testing.T) {
	b := newTestBroker(t, 1, keepLocal)
	b.produce(13)
	b.advance(2 * testInterval)
	objects, _ := b.stored(0)
	b.Store.Corrupt(testPrefix(0)+objects[1].Name(), int(objects[1].Size-1))
	b.restart()
	b.produce(4)
	b.advance(2 * testInterval)
	b.wantLines(objects[1].Name())
	b.Store.Remove(testPrefix(0) + objects[1].Name())
	b.wantObjects(0, 8, 8, 13, 13, 16)
}

func TestCorruptBatchStallsOnlyItsPartition(t *testing.T) {
	b := newTestBroker(t, 2, func(b *testBroker) { b.config.CopyDisabled = true })
	b.produce(9)
	b.append(1, slices.Repeat([][]byte{newBatch(testBatchBytes, b.wall(), 'a', 0)}, 9)...)
	b.run(func(t *task.Task) {
		b.replicas.Stop()
		b.tier.Stop()
		if err := b.replicas.Directory().Close(t); err != nil {
			panic(err)
		}
		f, _ := b.env.Disk.Open("data/orders-0/00000000000000000004.log", env.OpenExisting).Wait(t)
		_, _ = f.Truncate(2 * testBatchBytes).Wait(t)
	})
	b.config.CopyDisabled = false
	b.restart()
	b.advance(time.Minute)
	b.wantObjects(0, 6)
	b.wantStarts(0, 4)
	b.wantLines("orders-0 is stalled")
	if got := b.partition(1).Log.LocalStart(); got != 8 {
		t.Errorf("local start of the other partition: got %d, want 8", got)
	}
}

func TestQuietPartitionCostsNothing(t *testing.T) {
	b := newTestBroker(t, 1)
	b.produce(9)
	b.advance(lateWriteWindow)
	requests := b.countRequests()
	b.advance(10 * time.Minute)
	if s := b.tier.states.At(b.log().Number); s.catalog != nil || s.pipeline != nil || unsafe.Sizeof(*s) > 176 {
		t.Errorf("state of %d bytes: got %+v, want at most 176 bytes without a catalog", unsafe.Sizeof(*s), s)
	}
	b.elect(1)
	b.advance(10 * time.Minute)
	b.restart()
	b.advance(10 * time.Minute)
	if *requests != [simstore.NumOps]int{} {
		t.Errorf("requests: got %v, want none", *requests)
	}

	b.run(func(*task.Task) { b.tier.LoadStatus(b.partition(0)) })
	b.advance(100 * time.Millisecond)
	if status, _ := b.tier.Status(b.partition(0)); status.RemoteBytes < 8*testBatchBytes {
		t.Errorf("status after LoadStatus: got %+v", status)
	}
}

func TestUntieredPartitionHasNoState(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.config.Tiered = false })
	requests := b.countRequests()
	b.produce(9)
	b.advance(time.Minute)
	if b.tier.states.Len() > 0 || *requests != [simstore.NumOps]int{} {
		t.Errorf("got %d states and the requests %v, want none", b.tier.states.Len(), *requests)
	}
}

func TestNewLeaderUploadsTheBacklogLater(t *testing.T) {
	b := newTestBroker(t, 1, keepLocal)
	b.produce(9)
	b.elect(1)
	requests := b.countRequests()
	b.advance(settleIntervals * testInterval)
	if *requests != [simstore.NumOps]int{} {
		t.Errorf("requests after an election: got %v, want none", *requests)
	}
	b.advance(2 * testInterval)
	b.wantObjects(0, 8)
}

func TestFollowerEvictsOnlyWhatItHasListed(t *testing.T) {
	b := newTestBroker(t, 1, keepLocal)
	b.produce(13)
	b.advance(2 * testInterval)
	b.wantObjects(0, 8, 8, 12)
	objects, _ := b.stored(0)
	last := testPrefix(0) + objects[1].Name()
	content, _ := b.Store.Read(last)
	b.Store.Remove(last)

	b.restart()
	b.advance(10 * time.Millisecond) // the high watermark waits for the stored epoch (rule S27)
	b.elect(2)
	requests := b.countRequests()
	b.advance(time.Minute)
	if requests[simstore.OpList] > 0 {
		t.Errorf("listings while no segment is due: got %d", requests[simstore.OpList])
	}
	b.config.LocalRetentionBytes = 1
	b.publish()
	b.advance(80 * testInterval)
	b.wantStarts(0, 8)
	if got := requests[simstore.OpList]; got > 13 {
		t.Errorf("listings in 80 intervals: got %d, want at most 13", got)
	}
	b.Store.Write(last, content)
	b.advance(9 * testInterval)
	b.wantStarts(0, 12)
	b.wantLines()
}

func TestObjectsOfALostFutureAreNotTrusted(t *testing.T) {
	lost := newTestBroker(t, 1)
	lost.produce(9)
	lost.advance(2 * testInterval)
	objects, _ := lost.stored(0)
	lost.Crash(false)

	b := newTestBrokerIn(t, lost.World, 1) // uses the same leader epoch for other records
	b.append(0, slices.Repeat([][]byte{newBatch(testBatchBytes, b.wall(), 'b', 0)}, 13)...)
	b.advance(time.Minute)
	b.wantStarts(0, 0)
	b.wantObjects(0, 8)
	b.wantLines(objects[0].Name())

	b.Store.Remove(testPrefix(0) + objects[0].Name())
	b.advance(10 * testInterval)
	b.wantStarts(0, 12)
	b.wantObjects(0, 8, 8, 12)
}

func TestTopicObjectFollowsConfigChanges(t *testing.T) {
	b := newTestBroker(t, 1)
	b.produce(5)
	b.advance(2 * testInterval)
	b.apply(&protocol.ConfigRecord{ResourceType: 2, ResourceName: "orders", Name: "retention.ms", Value: protocol.String("5")})
	b.produce(4)
	b.advance(2 * testInterval)
	b.produce(4)
	b.advance(2 * testInterval)
	content, _ := b.Store.Read(TopicsPrefix("cluster") + testTopicID.String())
	topic, _ := DecodeTopic(content)
	if !slices.Equal(topic.Configs, []TopicConfig{{"retention.ms", "5"}}) || b.tier.Stats().Puts != 3+2 {
		t.Errorf("got configs %v after %d PUTs, want retention.ms after 5", topic.Configs, b.tier.Stats().Puts)
	}
}

func TestUploadAtProductionLimits(t *testing.T) {
	const batchBytes, batches = 500_000, 70
	b := newTestBroker(t, 1, func(b *testBroker) { b.limits, b.config.SegmentBytes = nil, batches*(batchBytes+10) })
	b.config.CopyDisabled = true
	b.publish()
	b.append(0, slices.Repeat([][]byte{newBatch(batchBytes, b.wall(), 'a', 0)}, batches+1)...)
	b.config.CopyDisabled = false
	b.publish()
	b.advance(5 * testInterval)
	b.wantObjects(0, 67, 67, 70)
	objects, _ := b.stored(0)
	if got := len(b.trailerOf(objects[0]).Chunks); got != 34 {
		t.Errorf("chunks: got %d, want 34", got)
	}
}

func TestBuilderNormalizesCompactedRanges(t *testing.T) {
	at := func(base record.Offset) []byte {
		batch := newBatch(100, 5, 'a', 0)
		record.Patch(batch, base, 3)
		return batch
	}
	empty := func(from, to record.Offset) []byte { return record.Empty(from, to, 3) }
	for name, c := range map[string]struct{ batches, want [][]byte }{
		"gaps":           {[][]byte{at(12), at(15), at(25)}, [][]byte{empty(10, 12), at(12), empty(13, 15), at(15), empty(16, 20)}},
		"only a gap":     {[][]byte{at(20)}, [][]byte{empty(10, 20)}},
		"merged batches": {[][]byte{record.Empty(5, 14, 2), at(14), empty(15, 30)}, [][]byte{empty(10, 14), at(14), empty(15, 20)}},
	} {
		b := objectBuilder{
			object: Object{Base: 10, End: 10, Epoch: 3}, snapshot: storage.NewSnapshot(10), limit: 20, objectBytes: 1000, chunkBytes: 200,
		}
		for _, batch := range c.batches {
			b.add(batch)
		}
		b.finish(77)
		verifiedTrailer(t, b.object, b.data)
		if o := b.object; o.Base != 10 || o.End != 20 || o.FirstCRC != 0 || o.MaxTimestamp < 0 ||
			!bytes.Equal(b.data[:o.BatchBytes], slices.Concat(c.want...)) {
			t.Errorf("%s: got %+v, %v", name, o, b.err)
		}
	}
}

func TestLatePutStoresTheSameBytes(t *testing.T) {
	b := newTestBroker(t, 1)
	isFirst := true
	b.Store.Intercept = func(r *simstore.Request) {
		if r.Op == simstore.OpPut && strings.HasPrefix(r.Name, testPrefix(0)) && isFirst {
			r.Effect, r.Delay, isFirst = simstore.Late, time.Minute, false
		}
	}
	for range 3 {
		b.produce(4)
		b.advance(5 * testInterval)
	}
	b.advance(time.Minute)
	b.wantObjects(0, 4, 4, 8)
}

func TestUploadsResumeAtTheLogStart(t *testing.T) {
	b := newTestBroker(t, 1)
	b.produce(5)
	b.advance(2 * testInterval)
	b.produce(8)
	b.deleteRecords(9)
	b.advance(2 * testInterval)
	b.wantObjects(0, 4, 9, 12)
}

func TestDeposedLeaderSendsNothing(t *testing.T) {
	b := newTestBroker(t, 1, func(b *testBroker) { b.copyRate = 1 })
	b.produce(17)
	b.advance(2 * testInterval) // the second object is built, and waits for the quota
	b.elect(2)
	b.copyRate = 1 << 62
	b.advance(time.Minute)
	b.wantObjects(0, 8)
}

func TestObjectsOfAnotherHistoryAreLeftAlone(t *testing.T) {
	lost := newTestBroker(t, 1)
	lost.produce(5)
	lost.advance(2 * testInterval)
	lost.Crash(false)

	b := newTestBrokerIn(t, lost.World, 1, func(b *testBroker) { b.epoch = 1 }) // elected with an empty log
	b.produce(9)
	b.advance(3 * testInterval)
	b.wantObjects(0, 4, 0, 8)
	b.wantStarts(0, 8)
	b.wantLines()
}
