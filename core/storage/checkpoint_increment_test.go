package storage

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/storage/internal/journal"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// newHarnessWithIdleState creates a directory with idle logs that each have a partial last block,
// and a log with idle producers, which it returns. Both checkpoint files have that state.
func newHarnessWithIdleState(logs, producers int) (*harness, *Log) {
	r := newHarness(1, simdisk.PosixMin)
	r.options.Journal = JournalOptions{
		SegmentBytes: 256 << 10, BytesMax: 16 << 20, CommitBytesMax: 64 << 10, ArenaBytesMax: 4 << 20, ChunkBytes: 256 << 10,
	}
	d := r.mustOpen()
	var busy *Log
	r.step(func() {
		busy = d.Create(topic, 0, "orders-0")
		for id := range int64(producers) {
			mustAppendAsLeader(busy, newIdempotentBatch(id, 0, 0, 1), 0)
		}
		busy.AdvanceHighWatermark(busy.End())
		for i := range int32(logs) {
			l := d.Create(topic, i+1, fmt.Sprint("orders-", i+1))
			_ = appendBytes(l, 1000)
			l.AdvanceHighWatermark(l.End())
		}
	})
	for i := range 8 { // until the journal is recycled and the tails are trimmed
		r.appendAndCheckpoint(busy, 100<<10, int64(producers+i))
	}
	return r, busy
}

// appendAndCheckpoint appends about the given number of bytes and a batch of a new producer, and
// checkpoints them.
func (r *harness) appendAndCheckpoint(l *Log, bytes int, producer int64) {
	r.step(func() {
		for ; bytes > 0; bytes -= 10 << 10 {
			_ = appendBytes(l, 10<<10)
		}
		mustAppendAsLeader(l, newIdempotentBatch(producer, 0, 0, 1), 0)
		l.AdvanceHighWatermark(l.End())
	})
	r.checkpoint()
}

// checkRecovers checks the directory's invariants, and that it has the same state after a power
// loss. harm, if not nil, is called while the directory is closed.
func (r *harness) checkRecovers(t *testing.T, harm func()) {
	t.Helper()
	var audit assert.Audit
	if r.directory.Audit(&audit); len(audit.Found) > 0 {
		t.Errorf("audit: %v", audit.Found)
	}
	want := stateHash(r.directory)
	if r.crash(simdisk.PowerLoss); harm != nil {
		harm()
	}
	if got := stateHash(r.mustOpen()); !slices.Equal(got, want) {
		t.Errorf("the recovered state differs: %d values, want %d", len(got), len(want))
	}
}

// stateVersionOf returns the version at the start of a checkpoint file's state, and the length of
// the file's contents.
func (r *harness) stateVersionOf(which uint64) (version uint16, length int64) {
	p, _ := r.machine.Bytes("data/" + journal.CheckpointName(which))
	c, _, err := journal.InspectCheckpoint(p)
	if err != nil {
		panic(err)
	}
	return binary.BigEndian.Uint16(c.State), journal.CheckpointLength(p)
}

// The bytes that a checkpoint writes and the logs that it visits do not depend on the idle state.
func TestCheckpointCostIsIndependentOfIdleState(t *testing.T) {
	sample.Skip(t)
	cost := func(logs, producers int) (bytes int64, listed int) {
		r, busy := newHarnessWithIdleState(logs, producers)
		defer r.kernel.End()
		d := r.directory
		before := d.JournalCounts().CheckpointBytes
		for i := range int64(4) {
			r.appendAndCheckpoint(busy, 10<<10, 1<<20+i)
			listed = max(listed, len(d.changes.logs))
		}
		bytes = d.JournalCounts().CheckpointBytes - before
		r.checkRecovers(t, nil)
		return bytes, listed
	}
	// The busy log's last block and its unsaved placement checksums (rule J44), and little else.
	const limit = 4 * (env.BlockBytes + 3584 + 1024)
	for _, c := range [][2]int{{50, 0}, {500, 0}, {0, 5000}, {0, 50_000}} {
		if bytes, listed := cost(c[0], c[1]); bytes > limit || listed != 1 {
			t.Errorf("%d idle logs and %d idle producers: checkpoints write %d bytes and visit %d logs, want at most %d and 1",
				c[0], c[1], bytes, listed, limit)
		}
	}
}

// Either file is enough, after a log was changed once, truncated, deleted or created again.
func TestEitherExtendedCheckpointRecovers(t *testing.T) {
	for which := range uint64(2) {
		r, busy := newHarnessWithIdleState(100, 100)
		defer r.kernel.End()
		d := r.directory
		r.step(func() {
			_ = appendBytes(d.Find(topic, 1), 10)
			d.Find(topic, 2).Reset(7)
			d.Drop(d.Find(topic, 3))
			_ = appendBytes(d.Create([16]byte{1}, 3, "orders-3"), 10)
			d.Drop(d.Find(topic, 4))
			busy.ExpireProducers(1, 1<<40, time.Millisecond)
		})
		for i := range int64(4) {
			r.appendAndCheckpoint(busy, 1, 1000+i)
		}
		if _, increments := d.journal.Extensible(); increments < 2 {
			t.Fatalf("the older file has %d increments", increments)
		}
		r.checkRecovers(t, func() { r.replaceFile("data/"+journal.CheckpointName(which), nil) })
	}
}

// Increments do not accumulate beyond a fraction of the state, and a state that becomes small
// returns to the format that older versions read.
func TestCheckpointFilesAreRewritten(t *testing.T) {
	r, busy := newHarnessWithIdleState(30, 0)
	defer r.kernel.End()
	d := r.directory
	d.knobs.indexPrefixBytes = 1 << 20 // the busy log's placement checksums leave the state
	for i := range int64(40) {
		r.appendAndCheckpoint(busy, 1, 100+i)
		if version, length := r.stateVersionOf(0); version != stateVersionIncremental || length > 2*int64(d.changes.size.packed) {
			t.Fatalf("version %d with %d bytes, for a state of %d bytes", version, length, d.changes.size.packed)
		}
	}
	r.step(func() {
		for i := range int32(30) {
			d.Drop(d.Find(topic, i+1))
		}
	})
	r.checkpoint()
	r.checkpoint()
	for which := range uint64(2) {
		if version, _ := r.stateVersionOf(which); version != stateVersionBase {
			t.Errorf("file %d: got version %d, want %d", which, version, stateVersionBase)
		}
	}
	r.checkRecovers(t, nil)
}

// A file that was removed while the broker ran is not extended, which would leave it invalid.
func TestRemovedCheckpointFilesAreRewritten(t *testing.T) {
	r, busy := newHarnessWithIdleState(50, 0)
	defer r.kernel.End()
	for which := range uint64(2) {
		r.step(func() { r.directory.env.Disk.Remove("data/" + journal.CheckpointName(which)) })
	}
	r.appendAndCheckpoint(busy, 1, 100)
	r.checkRecovers(t, nil)
}

// A failed checkpoint has consumed the record of what changed, so its retry must not be an
// increment.
func TestFailedIncrementLosesNoChange(t *testing.T) {
	r, busy := newHarnessWithIdleState(50, 100)
	defer r.kernel.End()
	r.step(func() { r.directory.Find(topic, 1).BeginEpoch(9) })
	failed := r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpOpen), Files: "journal-*.checkpoint", Times: 3, Error: env.ErrNoSpace,
	})
	for i := range int64(3) {
		r.appendAndCheckpoint(busy, 1, 1000+i)
	}
	if failed.Fired != 3 {
		t.Errorf("%d checkpoints failed, want 3", failed.Fired)
	}
	r.checkRecovers(t, nil)
}

func TestPackedSnapshotSharesLargeValues(t *testing.T) {
	for size, wantShared := range map[int]bool{minSharedBytes - 1: false, minSharedBytes: true} {
		value := slices.Repeat([]byte{7}, size)
		s := &stateSnapshot{chunks: [][]byte{nil}}
		s.packed = true
		rest := append(s.share([]byte{1}, value), 2)
		s.chunks[len(s.chunks)-1] = rest
		if got, want := slices.Concat(s.chunks...), slices.Concat([]byte{1}, value, []byte{2}); !slices.Equal(got, want) {
			t.Errorf("%d bytes: got %v, want %v", size, got, want)
		}
		isValue := func(chunk []byte) bool { return len(chunk) > 0 && &chunk[0] == &value[0] }
		if got := slices.ContainsFunc(s.chunks, isValue); got != wantShared {
			t.Errorf("%d bytes: shared is %t, want %t", size, got, wantShared)
		}
	}
}

// A small state is otherwise checkpointed in a format without the ages of its producers.
func TestProducerAgesSurviveRestarts(t *testing.T) {
	r, busy := newHarnessWithIdleState(0, 0)
	defer r.kernel.End()
	const day = 86_400_000
	want := 0
	r.step(func() {
		busy.ExpireProducers(day, day, 24*time.Hour)
		want = busy.producers.Len()
	})
	for range 2 {
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		r.crash(simdisk.PowerLoss)
		busy = r.mustOpen().Find(topic, 0)
		r.step(func() { _ = appendBytes(busy, 10) })
	}
	r.step(func() {
		if got := busy.ExpireProducers(2*day+1, 2*day+1, 24*time.Hour); got == 0 || got < want-1 { // the last may follow the anchor
			t.Errorf("expired producers: got %d, want %d", got, want)
		}
	})
}
