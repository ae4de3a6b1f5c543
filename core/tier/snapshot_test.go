package tier

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
	"barnabas/sim/simstore"
	"barnabas/sim/simworld"
)

// snapshotWorld has a history of one-record batches of three producers, with a new leader epoch
// every ten offsets, and a store for its objects.
type snapshotWorld struct {
	*simworld.World
	machine *simworld.Machine
	manager *Manager
	catalog catalog
	lines   []string
}

func newSnapshotWorld() *snapshotWorld {
	w := &snapshotWorld{World: simworld.New(env.NewRandom(1, 1)), catalog: catalog{prefix: "p/"}}
	w.machine = w.Add(simdisk.Plain(simdisk.Ordered))
	e := w.machine.Start()
	e.Store, e.Work = w.Store.Client(w.machine.Node, 1), env.InlineWorkers{Loop: e.Loop}
	e.Log, e.Fail = event.Func(w.logLine), w.Fail
	w.manager = &Manager{env: e}
	w.manager.store = newStoreClient(e, &w.manager.stats)
	return w
}

func (w *snapshotWorld) logLine(line string) { w.lines = append(w.lines, line) }
func (w *snapshotWorld) Fail(err error)      { panic(err) }

func (w *snapshotWorld) run(f func(*task.Task)) {
	w.machine.Do(func() { w.manager.env.Loop.Go("test", f) })
	w.Kernel.Run(w.Kernel.Now().Add(time.Minute))
}

func historyBatch(offset record.Offset, epoch record.LeaderEpoch) []byte {
	b := record.NewBuilder(nil, 0, epoch)
	b.SetProducer(int64(offset%3), 0, int32(offset/3))
	b.Append(1, nil, []byte("v"))
	return b.Finish(offset)
}

// historySnapshot returns the state of the history's offsets in [start, end).
func historySnapshot(start, end record.Offset) *storage.Snapshot {
	s := storage.NewSnapshot(start)
	for offset := start; offset < end; offset++ {
		_ = applyBatchesBelow(s, historyBatch(offset, record.LeaderEpoch(offset/10)), end)
	}
	return s
}

// store adds an object with two batches per chunk, and returns its name. If it reaches beyond the
// epoch of its first offset, the rest belongs to another history.
func (w *snapshotWorld) store(base, end record.Offset) string {
	epoch := record.LeaderEpoch(base / 10)
	b := objectBuilder{
		object: Object{End: base, Epoch: epoch}, snapshot: historySnapshot(0, base), limit: end,
		objectBytes: 1 << 20, chunkBytes: 2 * len(historyBatch(0, 0)),
	}
	for offset := base; offset < end; offset++ {
		b.add(historyBatch(offset, epoch))
	}
	b.finish(0)
	name := w.catalog.prefix + b.object.Name()
	w.Store.Write(name, b.data)
	w.catalog.insert(b.object)
	return name
}

func (w *snapshotWorld) build(start, end record.Offset) (s *storage.Snapshot, err error) {
	b := snapshotBuilder{manager: w.manager, catalog: &w.catalog, start: start}
	w.run(func(t *task.Task) { s, err = b.build(t, end, record.LeaderEpoch((end-1)/10)) })
	return s, err
}

func TestSnapshotIsBuiltAtEveryOffset(t *testing.T) {
	w := newSnapshotWorld()
	for _, bounds := range [][2]record.Offset{{0, 5}, {5, 14}, {10, 23}, {20, 26}, {24, 30}} {
		w.store(bounds[0], bounds[1])
	}
	for end := record.Offset(1); end <= 30; end++ {
		before := w.manager.stats.Gets
		s, err := w.build(0, end)
		if err != nil || !bytes.Equal(s.AppendTo(nil), historySnapshot(0, end).AppendTo(nil)) {
			t.Errorf("the snapshot at offset %d differs from the history's: %v", end, err)
		}
		if gets := w.manager.stats.Gets - before; (end == 5 || end == 26) && gets != 1 {
			t.Errorf("the snapshot at an object's end, %d, took %d requests", end, gets)
		}
	}
}

func TestSnapshotNeedsNoObjectBelowTheLogStart(t *testing.T) {
	w := newSnapshotWorld()
	w.store(5, 14)
	if s, err := w.build(7, 10); err != nil || !bytes.Equal(s.AppendTo(nil), historySnapshot(7, 10).AppendTo(nil)) {
		t.Errorf("the snapshot differs from the history's: %v", err)
	}
	if _, err := w.build(4, 10); !errors.Is(err, env.ErrNotExist) || !strings.Contains(err.Error(), "offset 4 in leader epoch 0") {
		t.Errorf("with a missing object: got %v", err)
	}
}

func TestSnapshotFromCorruptObjects(t *testing.T) {
	w := newSnapshotWorld()
	name := w.store(0, 6)
	w.Store.Intercept = func(r *simstore.Request) {
		if w.manager.stats.Gets%2 == 1 {
			r.Effect = simstore.FlipBit
		}
	}
	want := historySnapshot(0, 5).AppendTo(nil)
	if s, err := w.build(0, 5); err != nil || !bytes.Equal(s.AppendTo(nil), want) {
		t.Errorf("with every other response corrupt: %v", err)
	}
	w.Store.Intercept = nil
	w.Store.Corrupt(name, 7) // a base offset, which no batch checksum covers
	if _, err := w.build(0, 5); err == nil || !strings.Contains(err.Error(), name) {
		t.Errorf("got %v, want an error that names the object", err)
	}
	w.store(0, 8)
	if s, err := w.build(0, 5); err != nil || !bytes.Equal(s.AppendTo(nil), want) {
		t.Errorf("with an intact second object: %v", err)
	}
}

// openEvictedReplica returns a leaderless replica with the history up to 20, evicted up to 10.
func (w *snapshotWorld) openEvictedReplica(t *testing.T) (p *replica.Partition) {
	var image metadata.Image
	partition := protocol.NewPartitionRecord()
	partition.TopicId, partition.PartitionId, partition.Replicas, partition.Leader = protocol.UUID{1}, 0, []int32{1}, metadata.NoLeader
	for _, m := range []protocol.Message{&protocol.TopicRecord{Name: "t", TopicId: partition.TopicId}, partition} {
		if err := image.Apply(protocol.Record{Message: m}, 0); err != nil {
			t.Fatal(err)
		}
	}
	w.run(func(s *task.Task) {
		e := w.manager.env
		d, err := storage.Open(s, e, storage.Options{
			Dir: "data", NodeID: 1, ClusterID: "cluster", CheckpointBytes: 1 << 20,
			Journal: storage.JournalOptions{SegmentBytes: 64 << 10, BytesMax: 8 << 20, CommitBytesMax: 16 << 10, ArenaBytesMax: 256 << 10, ChunkBytes: 16 << 10},
		})
		if err != nil {
			panic(err)
		}
		w.manager.replicas = replica.NewManager(e, d, replica.Options{
			Self: 1, RetentionInterval: time.Hour, RetentionDelay: time.Hour, ProducerInterval: time.Hour,
			MinISROf:        func(string, int) int { return 1 },
			LogConfigOf:     func(string) storage.LogConfig { return storage.LogConfig{SegmentBytes: 1} },
			ProduceConfigOf: func(string) replica.ProduceConfig { return replica.ProduceConfig{} },
		})
		w.manager.replicas.Apply(&image, []protocol.UUID{partition.TopicId})
		p = w.manager.replicas.Find(partition.TopicId, 0)
		for offset := range record.Offset(20) {
			_, _ = p.Log.AppendAsFollower(historyBatch(offset, record.LeaderEpoch(offset/10)))
		}
		for p.Log.LocalStart() < 10 {
			p.Log.Evict(10)
			s.Sleep(e.Loop.Now().Add(time.Second))
		}
	})
	return p
}

func TestLostObjectStopsUploadsOnlyIfItCanBeUploadedAgain(t *testing.T) {
	w := newSnapshotWorld()
	p := w.openEvictedReplica(t)
	w.Store.Remove(w.store(0, 10))
	w.Store.Remove(w.store(10, 15))
	var s *storage.Snapshot
	var errLocal, errEvicted error
	w.run(func(t *task.Task) {
		_, errLocal = w.manager.snapshotAt(t, p, &w.catalog, 15)
		s, errEvicted = w.manager.snapshotAt(t, p, &w.catalog, 10)
	})
	if !errors.Is(errLocal, env.ErrNotExist) || errEvicted != nil || len(w.lines) != 1 {
		t.Fatalf("got errors %v and %v, and log %q", errLocal, errEvicted, w.lines)
	}
	for offset := record.Offset(10); offset < 20; offset++ {
		_ = applyBatchesBelow(s, historyBatch(offset, 1), 20)
	}
	if !bytes.Equal(s.AppendTo(nil), historySnapshot(0, 20).AppendTo(nil)) {
		t.Error("the snapshot at the log end differs from the history's")
	}
}

func TestBootstrapsAreBounded(t *testing.T) {
	w := newSnapshotWorld()
	running, most, done := 0, 0, 0
	q := &bootstrapper{env: w.manager.env, attempt: func(t *task.Task, _ *replica.Bootstrap) error {
		running++
		most = max(most, running)
		t.Sleep(t.Loop().Now().Add(time.Second))
		running, done = running-1, done+1
		return nil
	}}
	for range 2 {
		w.run(func(*task.Task) {
			for range 3 * maxBootstraps {
				q.enqueue(&replica.Bootstrap{})
			}
		})
	}
	if most != maxBootstraps || done != 6*maxBootstraps {
		t.Errorf("got %d bootstraps, %d at once; want %d, %d at once", done, most, 6*maxBootstraps, maxBootstraps)
	}
}
