package api_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/tier"
	"barnabas/sim/simstore"
)

const batchesPerObject = batchesPerChunk * tieredObjectBytes / tieredChunkBytes

// Each request takes 50 ms, and 12.5 ms per chunk, as 1 MiB does at 80 MB/s.
func TestOneRemoteReaderIsReadAheadOf(t *testing.T) {
	const objects = 10
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.fill(objects * batchesPerObject)
	r.store.Latency = time.Microsecond
	r.intercept = func(q *simstore.Request) {
		q.Effect, q.Delay = simstore.Slow, 50*time.Millisecond+12500*time.Microsecond*time.Duration(len(q.Bytes))/tieredChunkBytes
	}
	start := r.machine.Kernel.Now()
	served := r.consume(objects*batchesPerObject, tieredChunkBytes)
	rate := float64(served) / tieredChunkBytes / r.machine.Kernel.Now().Sub(start).Seconds()
	t.Logf("%.0f chunks per second, %d requests", rate, len(r.gets))
	if rate < 120 {
		t.Errorf("chunks per simulated second: got %.0f, want at least 120", rate)
	}
	if want := objects*(8+1) + 8; len(r.gets) > want {
		t.Errorf("requests: got %d, want at most %d", len(r.gets), want)
	}
	for _, q := range r.gets {
		if size := int64(len(q.Bytes)); size == 4*tieredChunkBytes && q.Offset%size != 0 || size > 4*tieredChunkBytes {
			t.Errorf("a request for %d bytes at position %d is not an aligned group", size, q.Offset)
		}
	}

	// A reader that stops wastes one window, rounded up to a group.
	const read, window = 10, 16
	r.restart()
	r.gets = nil
	r.consume(read*batchesPerChunk, tieredChunkBytes)
	r.advance(time.Second)
	if got, _ := r.downloadedBytes(); got < (read+window)*tieredChunkBytes || got > (read+window+4)*tieredChunkBytes {
		t.Errorf("downloaded chunks: got %d, want %d to %d", got/tieredChunkBytes, read+window, read+window+4)
	}
}

func TestRemoteReadsDownloadEachByteOnce(t *testing.T) {
	for name, c := range map[string]struct {
		partitions, partitionBytes int32
		batches, cacheBytes        int
	}{
		"20 partitions":                 {20, tieredChunkBytes, 40, tieredCacheBytes},
		"200 partitions":                {200, tieredChunkBytes, 24, tieredCacheBytes},
		"fetches smaller than a chunk":  {100, tieredChunkBytes / 4, 16, tieredCacheBytes},
		"batches larger than the cache": {3, tieredChunkBytes, 2 * batchesPerObject, 300},
	} {
		t.Run(name, func(t *testing.T) {
			r := newTieredHarness(t, c.partitions, c.cacheBytes)
			r.fill(c.batches)
			start := r.machine.Kernel.Now()
			served := r.consume(int64(c.batches), c.partitionBytes)
			// A cache that is smaller than one trailer loads it again for each chunk.
			if chunks, trailers := r.downloadedBytes(); chunks != served || trailers > served/5 && c.cacheBytes > tieredChunkBytes {
				t.Errorf("downloaded %d bytes of chunks and %d of trailers to serve %d", chunks, trailers, served)
			}
			if took := r.machine.Kernel.Now().Sub(start); took > 4*time.Second {
				t.Errorf("simulated time: got %s, so a load has waited for an abandoned entry", took)
			}
		})
	}
}

// Each load scans the cache, so tiny objects must not fill it with entries.
func TestTheRemoteCacheBoundsItsEntries(t *testing.T) {
	const maxEntries = 1024
	const objects, recent = maxEntries + 50, 100
	r := newTieredHarness(t, 1, 1<<30)
	r.limits[simhook.KnobObjectBytes] = tieredChunkBytes / batchesPerChunk
	r.fill(objects)
	r.consume(objects, tieredChunkBytes)
	r.gets = nil
	if r.wantFetchAt(recent, time.Second, fmt.Sprint(recent)); len(r.gets) != 0 {
		t.Errorf("requests for a recent object: got %d, want 0", len(r.gets))
	}
	if r.wantFetchAt(0, time.Second, "0"); len(r.gets) == 0 {
		t.Error("the oldest object is still cached")
	}
}

// The last chunk of the first object is too large to read ahead, so the second object's trailer
// takes the room of the first one's. The reader then needs that room back.
func TestAReaderDoesNotWaitForItsOwnReadAhead(t *testing.T) {
	const cacheBytes, large, batches = 2 * tieredChunkBytes, 30 * batchesPerChunk, 34 * batchesPerChunk
	r := newTieredHarness(t, 1, cacheBytes)
	r.fillWith(batches, func(n int) []byte {
		if n == large {
			return batchAt(1000+10*large, fmt.Sprintf("%-*d", cacheBytes-200, n))
		}
		return numberedBatch(n)
	})
	start := r.machine.Kernel.Now()
	r.consume(batches, tieredChunkBytes)
	if took := r.machine.Kernel.Now().Sub(start); took > 2*time.Second {
		t.Errorf("simulated time: got %s, want at most 2s", took)
	}
}

func TestAbandonedRemoteChunksFreeTheirRoom(t *testing.T) {
	r := newTieredHarness(t, 1, tieredChunkBytes)
	r.fill(batchesPerObject)
	r.wantFetchAt(1, time.Second, "1")
	if len(r.gets) != 2 {
		t.Errorf("requests for one batch: got %d, want a trailer and a chunk", len(r.gets))
	}
	r.wantFetchAt(21, 3*time.Second, "") // the first reader may return
	r.wantFetchAt(21, time.Minute, "21")

	// A reader that keeps returning to its chunk cannot hold it forever.
	m := fetch("led", 41, 12)
	m.MaxWaitMs = 50_000
	q := r.send(m, 12)
	for range 16 {
		r.advance(2 * time.Second)
		r.fetchAt(21, 0)
	}
	if !q.done || len(firstFetchResult(q.response).Records.Bytes) == 0 {
		t.Error("a queued load has starved")
	}

	r.advance(time.Minute)
	r.gets = nil
	if r.wantFetchAt(21, time.Second, "21"); len(r.gets) != 2 {
		t.Errorf("requests after an idle minute: got %d, want a trailer and a chunk", len(r.gets))
	}
}

// Other readers could evict the records during each wait, and the consumer would never get them.
func TestRemoteRecordsDoNotWaitForMinBytes(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.fill(8)
	m := fetch("led", int64(r.partition(0).Log.End())-1, 12)
	m.MinBytes, m.MaxWaitMs = 1<<20, 5000
	if response, took := r.timedFetch(m); took > time.Second || firstFetchResult(response).Records.Len() == 0 {
		t.Errorf("after %s: got %d bytes, want the last batch at once", took, firstFetchResult(response).Records.Len())
	}
}

func TestASlowStoreDelaysNoOtherPartition(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.fill(8)
	r.intercept = func(q *simstore.Request) { q.Effect, q.Delay = simstore.Slow, 3*time.Second }
	r.mustProduce("local", batch("a"))
	m := sessionFetchRequest(12, 0, -1, "led", "local")
	m.MinBytes, m.MaxWaitMs = 1, 5000
	if response, took := r.timedFetch(m); took > 10*time.Millisecond || response.Responses[1].Partitions[0].Records.Len() == 0 {
		t.Errorf("after %s: %+v", took, response)
	}
	// Loads outlive fetches, and a fetch that would not wait is held.
	fetches := 0
	for ; r.fetchAt(1, 0) == "" && fetches < 100; fetches++ {
	}
	if fetches > 13 || len(r.gets) != 2 {
		t.Errorf("got %d fetches and %d requests, want at most 13 and 2", fetches, len(r.gets))
	}
}

func TestAFailingStoreIsReportedLate(t *testing.T) {
	for name, effect := range map[string]simstore.Effect{"down": simstore.Down, "denied": simstore.Deny, "slow": simstore.Slow} {
		t.Run(name, func(t *testing.T) {
			r := newTieredHarness(t, 1, tieredCacheBytes)
			r.fill(8)
			r.intercept = func(q *simstore.Request) {
				if q.Effect = effect; effect == simstore.Slow {
					q.Delay = 20 * time.Second
				}
			}
			r.wantFetchAt(1, 9*time.Second, "")
			r.wantFetchAt(1, 2*time.Second, "KAFKA_STORAGE_ERROR")
			if len(r.gets) > 12 {
				t.Errorf("requests: got %d, want at most 12", len(r.gets))
			}
			r.intercept = nil
			r.wantFetchAt(1, 50*time.Second, "1")
		})
	}
}

func TestCorruptRemoteBytesAreNeverServed(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.fill(2 * batchesPerObject)
	r.intercept = func(q *simstore.Request) {
		if len(r.gets)%2 == 1 {
			q.Effect = simstore.FlipBit
		}
	}
	if r.wantFetchAt(1, 50*time.Millisecond, "1"); r.broker.Tier().Stats().CorruptReads != 2 {
		t.Errorf("corrupt reads: got %d, want 2", r.broker.Tier().Stats().CorruptReads)
	}
	r.intercept = nil

	// The corrupt chunk is read ahead within a group, whose other chunks remain readable.
	const corrupt = 13 * batchesPerChunk
	names, objects := r.objects()
	intact, _ := r.store.Read(names[0])
	r.store.Corrupt(names[0], 13*tieredChunkBytes+100)
	r.consume(corrupt, tieredChunkBytes)
	r.wantFetchAt(corrupt, 15*time.Second, "KAFKA_STORAGE_ERROR")
	r.wantFetchAt(corrupt+batchesPerChunk, time.Second, fmt.Sprint(corrupt+batchesPerChunk))
	r.wantLogged(fmt.Sprintf("%s, offsets %d to %d", names[0], corrupt, corrupt+batchesPerChunk-1), 1)

	// Another leader has uploaded the same records under another name.
	objects[0].MaxTimestamp++
	r.store.Write(tier.PartitionPrefix("cluster", idOf("led"), 0)+objects[0].Name(), intact)
	r.restart()
	r.wantFetchAt(corrupt, time.Second, fmt.Sprint(corrupt))
	r.store.Write(names[0], intact)
	r.store.Corrupt(tier.PartitionPrefix("cluster", idOf("led"), 0)+objects[0].Name(), 20*tieredChunkBytes)
	r.wantFetchAt(20*batchesPerChunk, time.Second, fmt.Sprint(20*batchesPerChunk))
}

func TestAMissingObjectIsNotOutOfRange(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.fill(3 * batchesPerObject)
	names, _ := r.objects()
	content, _ := r.store.Read(names[1])
	r.store.Remove(names[1])
	r.wantFetchAt(batchesPerObject+1, 15*time.Second, "KAFKA_STORAGE_ERROR")
	r.wantLogged(names[1], 1)

	r.restart()
	r.logs = nil
	r.wantFetchAt(batchesPerObject+1, 15*time.Second, "KAFKA_STORAGE_ERROR")
	r.wantLogged(fmt.Sprintf("offsets %d to %d", batchesPerObject+1, 2*batchesPerObject-1), 1)
	r.wantFetchAt(2*batchesPerObject, time.Second, fmt.Sprint(2*batchesPerObject))
	r.store.Write(names[1], content)
	r.wantFetchAt(batchesPerObject+1, 5*time.Second, fmt.Sprint(batchesPerObject+1))
}

func TestRemoteRecordsWithoutAStoreAreAnError(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.fill(8)
	r.mustProduce("led", numberedBatch(8))
	r.store = nil
	r.restart()
	r.wantFetchAt(0, time.Second, "KAFKA_STORAGE_ERROR")
	r.wantFetchAt(8, time.Second, "8")
	r.wantLogged("this broker has no object store", 1)
}

func TestCachedChunksAreNotServedBelowTheLogStart(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.fill(8)
	r.wantFetchAt(1, time.Second, "1")
	r.request(deleteRecords("led", 2), 2)
	r.wantFetchAt(1, time.Second, "OFFSET_OUT_OF_RANGE")
	r.wantFetchAt(2, time.Second, "2")
}

func TestRemoteReadsAreThrottled(t *testing.T) {
	const chunks, unlimitedRate = 40, 1 << 40
	for _, rate := range []int64{4 * tieredChunkBytes, unlimitedRate - 1, unlimitedRate} {
		r := newTieredHarness(t, 1, tieredCacheBytes, "remote.log.manager.fetch.max.bytes.per.second", fmt.Sprint(rate))
		r.fill(chunks * batchesPerChunk)
		start := r.machine.Kernel.Now()
		r.consume(chunks*batchesPerChunk, tieredChunkBytes)
		want := chunks * tieredChunkBytes * time.Second / time.Duration(rate)
		if took := r.machine.Kernel.Now().Sub(start); took < want-2*time.Second || took > want+2*time.Second {
			t.Errorf("simulated time at %d bytes per second: got %s, want about %s", rate, took, want)
		}
	}
}

func TestAFollowerIsSentToTheObjectStore(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.fill(8)
	r.request(deleteRecords("led", 2), 2)
	change := protocol.NewPartitionChangeRecord()
	change.TopicId, change.PartitionId, change.Replicas = idOf("led"), 0, []int32{1, 2}
	r.publish(protocol.Record{Message: change})
	follow := func(offset int64, lastEpoch int32) string {
		m := fetch("led", offset, 12)
		m.ReplicaId, m.Topics[0].Partitions[0].LastFetchedEpoch, m.Topics[0].Partitions[0].LogStartOffset = 2, lastEpoch, 2
		row := firstFetchResult(r.request(m, 12))
		return fmt.Sprint(row.ErrorCode.Name(), " ", row.LogStartOffset, row.HighWatermark, row.DivergingEpoch.EndOffset)
	}
	got := []string{follow(1, -1), follow(2, -1), follow(7, 3), follow(7, 2), follow(8, 3)}
	want := []string{
		"OFFSET_OUT_OF_RANGE 2 8 -1", "OFFSET_MOVED_TO_TIERED_STORAGE 2 8 -1", "OFFSET_MOVED_TO_TIERED_STORAGE 2 8 -1",
		"NONE -1 -1 2", "NONE 2 8 -1",
	}
	if !slices.Equal(got, want) || len(r.gets) > 0 {
		t.Errorf("got %q and %d requests, want %q and none", got, len(r.gets), want)
	}
}

// appendTransactions writes offsets 0 to 5: producer 7 aborts offset 0 and commits offset 4, and
// producer 8 commits offset 1.
func (r *tieredHarness) appendTransactions() {
	write := func(producer int64, sequence int32, value string) {
		b := record.NewBuilder(nil, record.TransactionalBatch, 0)
		b.SetProducer(producer, 0, sequence)
		b.Append(1000, nil, []byte(value))
		r.appendTxnBatch("led", b.Finish(0))
	}
	end := func(producer int64, committed bool) {
		r.appendTxnBatch("led", record.AppendMarker(nil, record.Marker{Committed: committed}, producer, 0, 1000))
	}
	write(7, 0, "0")
	write(8, 0, "1")
	end(7, false)
	end(8, true)
	write(7, 1, "4")
	end(7, true)
	r.evictAll()
}

func TestRemoteBatchesComeWithTheirAbortedTransactions(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.appendTransactions()
	for offset, want := range []string{0: "[0 1 4] [{7 0}] stable 6 of 6", 3: "[4] [] stable 6 of 6"} {
		if got := r.fetchSummary("led", int64(offset), true); want != "" && got != want {
			t.Errorf("offset %d: got %q, want %q", offset, got, want)
		}
	}
}

func TestAShareGroupReadsRemoteRecords(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes, "share.dead.letter.prefix", "dead-")
	r.appendTransactions()
	r.publish(configRecord(metadata.ResourceGroup, "workers", "share.isolation.level", "read_committed"),
		configRecord(metadata.ResourceGroup, "workers", "share.record.lock.duration.ms", "60000"),
		configRecord(metadata.ResourceGroup, "workers", "share.auto.offset.reset", "by_duration:P36500D"))
	r.enableShareGroup(-1)
	r.intercept = func(q *simstore.Request) { q.Effect, q.Delay = simstore.Slow, time.Second }
	a := r.newShareConsumer("a")
	q := a.send(time.Minute)
	if r.advance(5 * time.Second); shareFetchSummary(q) != "1-1×1 4-4×1" {
		t.Fatalf("got %q, want offsets 1 and 4", shareFetchSummary(q))
	}
	r.crash(false) // empties the cache
	r.start()
	b := r.newShareConsumer("b")
	q = b.send(time.Minute)
	if r.advance(20 * time.Second); shareFetchSummary(q)[:3] != "1-1" {
		t.Fatalf("after a restart: got %q, want offset 1", shareFetchSummary(q))
	}
	r.advance(20 * time.Second) // the chunk has been idle for long enough to be dropped
	r.gets = nil
	b.poll("reject 1")
	r.advance(10 * time.Second)
	if got := r.deadLetters(1000); len(got) != 1 || len(r.gets) == 0 {
		t.Errorf("dead letters: got %q after %d requests, want one from the store", got, len(r.gets))
	}
}

// The store has offsets 0 to 11 from epoch 3, but an unclean election has replaced them from 8 on.
func TestOnlyTheReplicasOwnHistoryIsServed(t *testing.T) {
	former := newTieredHarness(t, 1, tieredCacheBytes)
	former.fill(12)
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.fill(8)
	r.changeLeader(1)
	r.mustProduce("led", numberedBatch(80))
	r.evictAll()
	own, _ := r.objects()
	diverged, _ := former.objects()
	content, _ := former.store.Read(diverged[0])
	r.store.Remove(own[0])
	r.store.Write(diverged[0], content)
	r.restart()
	if got := valuesOf(firstFetchResult(r.request(fetch("led", 0, 12), 12)).Records.Bytes); len(got) == 0 {
		t.Fatal("the valid part of the object was not served")
	}
	r.advance(time.Second) // the following chunks are cached
	if got := valuesOf(firstFetchResult(r.request(fetch("led", 4, 12), 12)).Records.Bytes); len(got) != 4 {
		t.Errorf("records from offset 4: got %d, want 4", len(got))
	}
	r.wantFetchAt(8, time.Second, "80")
	r.wantOffset(listOffsets("led", 1080), "8 1800 4")
}

func TestAFollowerServesRemoteRecordsToConsumers(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes, "replica.selector.class", config.RackAwareSelector)
	r.fill(8)
	r.registerSecondBroker(false)
	r.changeLeader(2)
	if r.partition(0).IsLeader() {
		t.Fatal("the broker is still the leader")
	}
	r.wantFetchAt(3, time.Second, "3")
}

func TestARecreatedTopicSharesNoCachedChunks(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.fill(1)
	r.wantFetchAt(0, time.Second, "0")
	r.publish(protocol.Record{Message: &protocol.RemoveTopicRecord{TopicId: idOf("led")}})
	me := []int32{1}
	again := topic("led", 1, me, me, "remote.storage.enable", "true", "retention.ms", "-1", "local.retention.ms", "1")
	id := idOf("other")
	again[0].Message.(*protocol.TopicRecord).TopicId, again[1].Message.(*protocol.PartitionRecord).TopicId = id, id
	r.publish(again...)
	r.mustProduce("led", numberedBatch(7))
	r.waitUntil("the eviction", func() bool { return r.broker.Replicas().Find(id, 0).Log.LocalStart() == 1 })
	r.wantFetchAt(0, time.Second, "7")
}
