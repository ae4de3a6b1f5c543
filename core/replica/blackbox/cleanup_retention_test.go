package blackbox

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/internal/retention"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
)

// The leader has six segments of one batch each, and retention.bytes keeps two.
func TestRetentionBySizeFollowsTheSmallestReplica(t *testing.T) {
	for name, c := range map[string]struct {
		report          int64
		committed, want record.Offset
	}{
		"smaller follower":                 {report: 1, committed: 6, want: 1},
		"larger follower":                  {report: 5, committed: 6, want: 4},
		"follower without retention.bytes": {report: retention.AbsentStart, committed: 6, want: 4},
		"uncommitted records do not count": {report: retention.UnknownStart, committed: 4, want: 2},
	} {
		l, b := newLeader(t), record.NewBuilder(nil, 0, 0)
		b.Append(0, nil, []byte("value"))
		batch := b.Finish(0)
		h, _ := record.Check(batch)
		l.inStep(func() {
			l.partition.Log.Configure(storage.LogConfig{SegmentBytes: 1, Delete: true, RetentionAge: -1, RetentionBytes: 2 * int64(len(batch))})
			for range 6 {
				if _, err := l.partition.Append(batch, h, replica.AcksLeader); err != nil {
					t.Error(err)
				}
			}
		})
		l.inStep(func() {
			l.partition.ExchangeCleanup(2, &protocol.FetchPartition{StartBySize: c.report})
			l.partition.FollowerFetched(2, c.committed, 0)
		})
		l.machine.Kernel.Run(l.machine.Kernel.Now().Add(25 * time.Hour))
		if got := l.partition.Log.Start(); got != c.want {
			t.Errorf("%s: log start offset: got %d, want %d", name, got, c.want)
		}
	}
}

// The leader exceeds retention.bytes only by overwritten values, which the absent follower may have
// compacted. Deleting the oldest segments would lose the first key.
func TestFullLeaderKeepsKeysThatAwaitCompaction(t *testing.T) {
	l := newLeader(t)
	log, value := l.partition.Log, make([]byte, 8000)
	write := func(key string) {
		b := record.NewBuilder(nil, 0, 0)
		b.Append(0, []byte(key), value)
		batch := b.Finish(0)
		h, _ := record.Check(batch)
		l.inStep(func() { _, _ = l.partition.Append(batch, h, replica.AcksLeader) }) // the disk fills up
	}
	change := protocol.NewPartitionChangeRecord()
	change.TopicId, change.PartitionId = protocol.UUID{1}, 0
	if err := l.image.Apply(protocol.Record{Message: change}, 1); err != nil {
		t.Fatal(err)
	}
	var resumeCompaction func()
	l.inStep(func() {
		l.partition.ExchangeCleanup(2, &protocol.FetchPartition{})
		l.fenced = true
		l.replicas.Apply(&l.image, []protocol.UUID{{1}})
		resumeCompaction = log.PauseCompaction()
		log.Configure(storage.LogConfig{SegmentBytes: 1, Compact: true, Delete: true, RetentionAge: -1, RetentionBytes: 40_000})
		l.partition.ExchangeCleanup(2, &protocol.FetchPartition{})
	})
	write("first")
	for i := range 20 {
		if i == 10 {
			l.machine.Disk.SetCapacity(l.machine.Disk.Used())
		}
		write("overwritten")
	}
	wait := func() { l.machine.Kernel.Run(l.machine.Kernel.Now().Add(2 * time.Minute)) }
	wait()
	if cause := l.partition.CleanupDisagreement(); log.Start() != 0 || !strings.Contains(cause, "the disk is full") {
		t.Fatalf("got log start offset %d and cause %q, want 0 and a full disk", log.Start(), cause)
	}
	l.machine.Disk.SetCapacity(1 << 30)
	l.inStep(resumeCompaction)
	wait()
	if log.Start() != 0 || log.Bytes() > 40_000 {
		t.Errorf("after compaction: got log start offset %d and %d bytes, want 0 and at most 40000", log.Start(), log.Bytes())
	}
}

// Seven live keys and updates of one other key exceed retention.bytes, which has room for ten records.
func TestSizeLimitDeletesOnlyWhatCompactionCannotMakeRoomFor(t *testing.T) {
	const recordBytes, maxBytes = 1100, 11_000
	for name, c := range map[string]struct {
		keys, updates int
		lag           time.Duration
		deletes       bool
		wantBytes     int64
	}{
		"updates":                   {keys: 7, updates: 40, wantBytes: maxBytes*5/4 + 2*recordBytes},
		"new keys":                  {keys: 40, deletes: true, wantBytes: maxBytes*5/4 + 2*recordBytes},
		"updates within the lag":    {keys: 7, updates: 8, lag: 1000 * time.Hour, wantBytes: 2 * maxBytes},
		"the lag exceeds the limit": {keys: 7, updates: 40, lag: 1000 * time.Hour, deletes: true, wantBytes: 2*maxBytes + recordBytes},
	} {
		l := newLeader(t)
		log := l.partition.Log
		l.inStep(func() {
			log.Configure(storage.LogConfig{
				SegmentBytes: 1, Compact: true, Delete: true, RetentionAge: -1, RetentionBytes: maxBytes,
				DirtyMillionths: 1_000_000, CompactionLag: c.lag,
			})
		})
		for i := range c.keys + c.updates {
			b := record.NewBuilder(nil, 0, 0)
			b.Append(record.NoTimestamp, []byte{byte(min(i, c.keys))}, make([]byte, 1000))
			batch := b.Finish(0)
			h, _ := record.Check(batch)
			l.inStep(func() {
				if _, err := l.partition.Append(batch, h, replica.AcksLeader); err != nil {
					t.Error(err)
				}
			})
			l.inStep(func() {
				l.partition.ExchangeCleanup(2, &protocol.FetchPartition{StartBySize: int64(log.End())})
				l.partition.FollowerFetched(2, log.End(), 0)
			})
			if i%8 == 7 {
				l.machine.Kernel.Run(l.machine.Kernel.Now().Add(time.Minute))
			}
		}
		l.machine.Kernel.Run(l.machine.Kernel.Now().Add(time.Minute))
		if (log.Start() > 0) != c.deletes || log.Bytes() > c.wantBytes {
			t.Errorf("%s: got log start offset %d and %d bytes, want deletion %t and at most %d bytes",
				name, log.Start(), log.Bytes(), c.deletes, c.wantBytes)
		}
	}
}
