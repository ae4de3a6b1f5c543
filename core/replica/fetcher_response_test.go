package replica

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/internal/logmatch"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// newFollower returns a replica that follows broker 2 in epoch 4, and has one record of epoch 0.
func newFollower(t *testing.T) (*simworld.Machine, *Partition) {
	machine := simworld.New(env.NewRandom(3, 4)).Add(simdisk.Plain(simdisk.Ordered))
	return machine, openFollower(t, machine)
}

// openFollower starts that replica on a machine, which may already have its log.
func openFollower(t *testing.T, machine *simworld.Machine) *Partition {
	e, topic := machine.Start(), protocol.UUID{1}
	var image metadata.Image
	partition := protocol.NewPartitionRecord()
	partition.TopicId, partition.PartitionId, partition.Leader, partition.LeaderEpoch = topic, 0, 2, 4
	partition.Replicas, partition.Isr = []int32{1, 2}, []int32{2}
	for _, m := range []protocol.Message{&protocol.TopicRecord{Name: "t", TopicId: topic}, partition} {
		if err := image.Apply(protocol.Record{Message: m}, 0); err != nil {
			t.Fatal(err)
		}
	}
	var p *Partition
	e.Loop.Go("open", func(task *task.Task) {
		directory, err := storage.Open(task, e, storage.Options{
			Dir: "data", NodeID: 1, ClusterID: "cluster", CheckpointBytes: 1 << 20,
			Journal: storage.JournalOptions{SegmentBytes: 64 << 10, BytesMax: 8 << 20, CommitBytesMax: 16 << 10, ArenaBytesMax: 256 << 10, ChunkBytes: 16 << 10},
		})
		if err != nil {
			t.Error(err)
			return
		}
		m := NewManager(e, directory, Options{
			Self: 1, LagMax: time.Hour, RetentionInterval: time.Hour, RetentionDelay: time.Hour, ProducerInterval: time.Hour, FetchBackoff: time.Hour,
			MinISROf:        func(string, int) int { return 1 },
			LogConfigOf:     func(string) storage.LogConfig { return storage.LogConfig{SegmentBytes: 1 << 20} },
			ProduceConfigOf: func(string) ProduceConfig { return ProduceConfig{} },
			AddressOf:       func(int32) (string, bool) { return "", false },
		})
		m.Apply(&image, []protocol.UUID{topic})
		if p = m.Find(topic, 0); p.Log.End() > 0 {
			return
		}
		b := record.NewBuilder(nil, 0, 0)
		b.Append(0, nil, []byte("value"))
		if _, err := p.Log.AppendAsFollower(b.Finish(0)); err != nil {
			t.Error(err)
		}
	})
	machine.Node.Poke()
	machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	return p
}

// respond sends a fetch for the partition and applies the response the given number of times.
func respond(p *Partition, row protocol.FetchPartitionData, times int) {
	if row.LastChecksum == protocol.NewFetchPartitionData().LastChecksum { // the leader has the same last batch
		row.LastChecksum = storage.MatcherOf(p.Log).Checksum(p.Log.End())
	}
	topic := protocol.FetchableTopicResponse{TopicId: p.Log.TopicID, Partitions: []protocol.FetchPartitionData{row}}
	f := p.fetchState.fetcher
	f.addPartition(f.newRequest(), p)
	for range times {
		f.handleResponse(&protocol.FetchResponse{Responses: []protocol.FetchableTopicResponse{topic}})
	}
}

// A follower can learn of an election before the new leader does. It retries soon, and then less and
// less often.
func TestBackoffGrowsWhileLeaderIsBehind(t *testing.T) {
	machine, p := newFollower(t)
	f, row := p.fetchState.fetcher, protocol.NewFetchPartitionData()
	row.ErrorCode = protocol.ErrUnknownLeaderEpoch
	machine.Do(func() { p.startFollowing(f) })
	for _, want := range []time.Duration{20 * time.Millisecond, 25 * time.Millisecond, 55 * time.Millisecond} {
		var got time.Duration
		machine.Do(func() {
			f.resumeDelayed()
			respond(p, row, 1)
			got = f.nextResume().Sub(f.manager.env.Loop.Now())
		})
		machine.Kernel.Run(machine.Kernel.Now().Add(want + 5*time.Millisecond))
		if got.Round(time.Millisecond) != want {
			t.Fatalf("backoff: got %v, want %v", got, want)
		}
	}
}

// The follower led epoch 2 without writing, and never saw epoch 1. The leader's response removes
// only that empty epoch. If the next request has no room for the partition, the response repeats.
func TestRepeatedDivergenceTruncatesNothing(t *testing.T) {
	machine, p := newFollower(t)
	machine.Do(func() { p.Log.BeginEpoch(2) })
	machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	row := protocol.NewFetchPartitionData()
	row.DivergingEpoch = protocol.FetchEpochEndOffset{Epoch: 1, EndOffset: 2}
	machine.Do(func() { respond(p, row, 2) })
	if end, epoch := p.Log.End(), p.Log.Epochs().Latest(); end != 1 || epoch != 0 {
		t.Errorf("log end and last epoch: got %d and %d, want 1 and 0", end, epoch)
	}
}

// An unclean election replaced the follower's record with a batch of two, and the first of those
// was deleted. The leader copied its log from that log start, so it cannot detect the divergence.
func TestFollowerThatEndsInsideLeadersFirstBatchRestarts(t *testing.T) {
	machine, p := newFollower(t)
	b := record.NewBuilder(nil, 0, 0)
	b.Append(0, nil, []byte("deleted"))
	b.Append(0, nil, []byte("retained"))
	row := protocol.NewFetchPartitionData()
	row.LogStartOffset, row.HighWatermark, row.Records.Bytes = 1, 2, b.Finish(0)
	record.Patch(row.Records.Bytes, 0, 3)
	for range 2 {
		machine.Do(func() { respond(p, row, 1) })
		machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	}
	if start, end := p.Log.Start(), p.Log.End(); start != 1 || end != 2 {
		t.Errorf("log: got offsets %d to %d, want 1 to 2", start, end)
	}
}

// The leader has deleted the offsets of all the follower's records, which may be divergent.
func TestFollowerDropsProducerStateThatNoLeaderHasCompared(t *testing.T) {
	for _, isInSync := range []bool{false, true} {
		machine, p := newFollower(t)
		b := record.NewBuilder(nil, 0, 0)
		b.SetProducer(7, 0, 0)
		b.Append(0, nil, []byte("value"))
		batch := b.Finish(0)
		record.Patch(batch, 1, 0)
		machine.Do(func() {
			if isInSync {
				p.isr = []int32{1, 2}
			}
			if _, err := p.Log.AppendAsFollower(batch); err != nil {
				t.Error(err)
			}
		})
		row := protocol.NewFetchPartitionData()
		row.LogStartOffset, row.HighWatermark = 2, 2
		for range 2 {
			machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
			machine.Do(func() { respond(p, row, 1) })
		}
		hasProducer := len(slices.Collect(p.Log.ActiveProducers)) > 0
		if start, end := p.Log.Start(), p.Log.End(); start != 2 || end != 2 || hasProducer != isInSync {
			t.Errorf("in sync %t: got offsets %d to %d and producer state %t, want 2 to 2 and %[1]t", isInSync, start, end, hasProducer)
		}
	}
}

// The follower restarted its log at 15, and an unclean election then chose a log of offsets 6 to 8.
// An empty log has no epoch with which the leader could report the divergence.
func TestEmptyFollowerAboveLeadersEndRestarts(t *testing.T) {
	machine, p := newFollower(t)
	row := protocol.NewFetchPartitionData()
	row.ErrorCode, row.LogStartOffset, row.HighWatermark = protocol.ErrOffsetOutOfRange, 6, 9
	machine.Do(func() { p.restartLog(startingAt(15)) })
	machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	machine.Do(func() { respond(p, row, 1) })
	if start, end, hw := p.Log.Start(), p.Log.End(), p.HighWatermark(); start != 6 || end != 6 || hw != 6 {
		t.Errorf("log start, log end and high watermark: got %d, %d and %d, want 6", start, end, hw)
	}
	if got := p.manager.DataLosses(); got != 1 {
		t.Errorf("reported data losses: got %d, want 1", got)
	}
}

// A leader also responds with OFFSET_OUT_OF_RANGE if the follower's last epoch is newer than its own.
func TestOutOfRangeDiscardsNoRecordsAboveLeadersStart(t *testing.T) {
	machine, p := newFollower(t)
	row := protocol.NewFetchPartitionData()
	row.ErrorCode, row.LogStartOffset, row.HighWatermark = protocol.ErrOffsetOutOfRange, 0, 0
	machine.Do(func() { respond(p, row, 1) })
	if end := p.Log.End(); end != 1 {
		t.Errorf("log end: got %d, want 1", end)
	}
}

// An empty member keeps its end offset if its leader has only missed a deletion, but not if that
// leader has written below it.
func TestEmptyMemberRestartsBelowLeadersOwnRecords(t *testing.T) {
	for epochStart, want := range map[int64]record.Offset{-1: 15, 14: 6, 15: 15} {
		machine, p := newFollower(t)
		row := protocol.NewFetchPartitionData()
		row.LogStartOffset, row.HighWatermark, row.EpochStartOffset = 6, 6, epochStart
		p.isr = []int32{1, 2}
		machine.Do(func() { p.restartLog(startingAt(15)) })
		machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
		machine.Do(func() { respond(p, row, 1) })
		if got := p.Log.End(); got != want {
			t.Errorf("epoch start %d: log end: got %d, want %d", epochStart, got, want)
		}
	}
}

// startingAt returns the response of a leader with that log start offset.
func startingAt(start record.Offset) *protocol.FetchPartitionData {
	row := protocol.NewFetchPartitionData()
	row.LogStartOffset = int64(start)
	return &row
}

// The record is above the follower's high watermark, but its own history may have acknowledged it.
func TestOtherHistoryIsSetAsideAsCommitted(t *testing.T) {
	for _, c := range []struct {
		name          string
		result        logmatch.Result
		epoch         record.LeaderEpoch
		highWatermark int64
		isSetAside    bool
	}{
		{"different", logmatch.Result{Differs: true}, 4, 0, true},
		{"compacted", logmatch.Result{IsCompactedAway: true}, 4, 9, false},
		{"compacted after a rebuild", logmatch.Result{IsCompactedAway: true}, 2_000_000, 9, true},
		{"compacted after a rebuild, but complete", logmatch.Result{IsCompactedAway: true}, 2_000_000, 1, false},
	} {
		machine, p := newFollower(t)
		row := protocol.NewFetchPartitionData()
		row.LastChecksum, row.HighWatermark = logmatch.UnknownChecksum, c.highWatermark
		p.epoch, p.fetchState.comparison = c.epoch, &comparison{Result: c.result, end: 1, isDone: true}
		machine.Do(func() { respond(p, row, 1) })
		machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
		items := p.manager.directory.Quarantined()
		if got := p.Log.End() == 0 && len(items) == 1 && items[0].Kind == storage.QuarantineCommitted; got != c.isSetAside {
			t.Errorf("%s: got log end %d and set aside %+v", c.name, p.Log.End(), items)
		}
	}
}

func TestDivergenceAfterARebuildIsSetAsideAsCommitted(t *testing.T) {
	machine, p := newFollower(t)
	row := protocol.NewFetchPartitionData()
	p.epoch, row.DivergingEpoch = 2_000_000, protocol.FetchEpochEndOffset{Epoch: 0, EndOffset: 0}
	machine.Do(func() { respond(p, row, 1) })
	machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
	if items := p.manager.directory.Quarantined(); len(items) != 1 || items[0].Kind != storage.QuarantineCommitted {
		t.Errorf("set aside: got %+v, want committed records", items)
	}
}

// The logs were compared only for the epoch of the fetch (rule S8).
func TestFollowerAppendsNoBatchOfALaterEpoch(t *testing.T) {
	machine, p := newFollower(t)
	row := protocol.NewFetchPartitionData()
	row.Records.Bytes = slices.Concat(record.Empty(1, 2, p.epoch), record.Empty(2, 3, p.epoch+1))
	machine.Do(func() { respond(p, row, 1) })
	if got := p.Log.End(); got != 2 {
		t.Errorf("log end offset: got %d, want 2", got)
	}
}

func TestRestartedLogKeepsOnlyAValidLastDeletedEpoch(t *testing.T) {
	for sent, want := range map[int32]record.LeaderEpoch{-2: -1, -1: -1, 0: 0, 4: 4, 5: -1} {
		machine, p := newFollower(t)
		row := protocol.NewFetchPartitionData()
		row.ErrorCode, row.LogStartOffset, row.LastDeletedEpoch = protocol.ErrOffsetOutOfRange, 9, sent
		machine.Do(func() { respond(p, row, 1) })
		if got := p.Log.Epochs().Before(); got != want {
			t.Errorf("last deleted epoch after the leader sent %d: got %d, want %d", sent, got, want)
		}
	}
}
