package storage

import (
	"bytes"
	"io"
	"testing"

	"barnabas/core/env"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/producers"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// extendFile extends a file on a stopped machine to the given size, with sparse zeros.
func (r *harness) extendFile(path string, size int64) {
	e := r.startProcess()
	r.runTask(func(t *task.Task) {
		file := mustWait(t, e.Disk.Open(path, env.OpenExisting))
		mustWait(t, file.Truncate(size))
		mustWait(t, file.Sync())
	})
	r.crash(simdisk.ProcessDeath)
}

// zeroPadded is a file followed by endless zeros.
type zeroPadded []byte

func (f zeroPadded) ReadAt(p []byte, at int64) (int, error) {
	clear(p[copy(p, f[min(at, int64(len(f))):]):])
	return len(p), nil
}

// checkInspects fails unless package inspect finds the file intact.
func checkInspects(t *testing.T, name string, file io.ReaderAt, size int64) {
	t.Helper()
	if got := DumpReader(name, file, size, nil); got.Err != nil || got.Corrupt > 0 || got.Text == "" {
		t.Errorf("inspect %s: %d bytes of items, %d corrupt, error %v", name, len(got.Text), got.Corrupt, got.Err)
	}
}

// Checkpoint files grow to twice the state and never shrink. The size is what 1,600 idempotent
// producers on 1,000 partitions left.
func TestLargeCheckpointFilesAreRead(t *testing.T) {
	const size = 343_080_960
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	batches := r.appendUnsynced(t, 5000)
	r.crash(simdisk.ProcessDeath)
	for which := range uint64(2) {
		name := journal.CheckpointName(which)
		p, _ := r.machine.Bytes("data/" + name)
		checkInspects(t, name, zeroPadded(p), size)
		r.extendFile("data/"+name, size)
	}
	if err := r.open(); err != nil {
		t.Fatal(err)
	}
	r.checkLog(t, batches)
}

func TestStateIsReadInSeveralChunks(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.useDefaultSizes()
	d := r.mustOpen()
	const count = 60_000 // 43 bytes each
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		for id := range int64(count) {
			l.producers.AdvanceAnchor(producers.Batch{ProducerID: id, End: 1})
		}
	})
	r.checkpoint()
	r.crash(simdisk.PowerLoss)
	if got := r.mustOpen().Find(topic, 0).producers.Len(); got != count || r.directory.Recovered.Fallback != "" {
		t.Errorf("producers: got %d, want %d; %s", got, count, r.directory.Recovered.Fallback)
	}
}

// A clean shutdown writes producer snapshots of any size, so package inspect must be able to read them.
func TestLargeProducerSnapshotIsInspected(t *testing.T) {
	states := make([]segment.ProducerState, 400_000) // 18 MB
	for i := range states {
		states[i].ID = int64(i)
	}
	p := segment.EncodeProducers(states)
	checkInspects(t, "00000000000000000100.snapshot", bytes.NewReader(p), int64(len(p)))
}

// The size of a producer snapshot does not stop the import. This one is corrupt, so it is skipped.
func TestImportReadsALargeProducerSnapshot(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	populateKafkaDirectory(r, true)
	r.extendFile("data/orders-0/00000000000000000027.snapshot", 65<<20)
	if err := r.open(); err != nil {
		t.Fatal(err)
	}
	if end := r.directory.Find(topic, 0).End(); end != 27 {
		t.Errorf("end: got %d, want 27", end)
	}
}
