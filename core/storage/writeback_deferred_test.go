package storage

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// deferSyncsFrom makes the next processes defer their syncs from the given number of logs on.
func (r *harness) deferSyncsFrom(logs int) {
	r.limits = make(simhook.Knobs, len(simhook.AllKnobs()))
	r.limits[simhook.KnobSyncAllLogs] = logs
}

// withDeferredSyncs returns a setup after which every small write is deferred.
func withDeferredSyncs(setUp func(*modelHarness, *task.Task) error) func(*modelHarness, *task.Task) error {
	return func(p *modelHarness, t *task.Task) error {
		p.deferSyncsFrom(1)
		if setUp == nil {
			return nil
		}
		return setUp(p, t)
	}
}

// countOperations counts the disk operations on partition directories and on the root by kind.
func (r *harness) countOperations() map[simdisk.Kind]int {
	counts := map[simdisk.Kind]int{}
	r.machine.OnProgress = func(p simdisk.Progress) {
		if p.Stage == simdisk.Submitted && !strings.Contains(p.Path, "journal-") {
			counts[p.Kind]++
		}
	}
	return counts
}

// costOfManyLogs appends one batch to each of n logs, stops cleanly, and counts the syncs and all
// disk operations.
func costOfManyLogs(t *testing.T, n int) (syncs, operations int) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.useDefaultSizes()
	d := r.mustOpen()
	counts := r.countOperations()
	r.step(func() {
		for i := range n {
			mustAppendAsLeader(d.Create(topic, int32(i), fmt.Sprint("orders-", i)), newBatch(0, 1, 0, "v"), 0)
		}
	})
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.PowerLoss)
	if text, _ := r.readFile("meta.properties"); !strings.HasPrefix(text, "version=1\n") {
		t.Fatalf("%d logs were not exported", n)
	}
	for _, l := range d.logs.All {
		if names := r.machine.Names(l.dir.path()); len(names) != 6 {
			t.Fatalf("files of %s: got %q, want 6", l.Name, names)
		}
	}
	for kind, count := range counts {
		if operations += count; simdisk.Kinds(simdisk.Syncs).Has(kind) {
			syncs += count
		}
	}
	return syncs, operations
}

func TestSyncsDoNotGrowWithTheNumberOfLogs(t *testing.T) {
	sample.Skip(t)
	n := simhook.KnobSyncAllLogs.Default()
	few, _ := costOfManyLogs(t, n)
	many, operations := costOfManyLogs(t, 10*n)
	if many > 2*few {
		t.Errorf("syncs: got %d for %d logs, but %d for %d", many, 10*n, few, n)
	}
	if perLog := operations / (10 * n); perLog > 16 {
		t.Errorf("disk operations per log: got %d, want at most 16", perLog)
	}
}

// Writeback continues during a checkpoint. Its writes must not cause further syncs.
func TestACheckpointSyncsTheFileSystemOnce(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.deferSyncsFrom(8)
	r.options.CheckpointBytes = 256 << 10
	d := r.mustOpen()
	r.step(func() {
		for i := range 100 {
			d.Create(topic, int32(i), fmt.Sprint("orders-", i))
		}
	})
	counts, checkpoints := r.countOperations(), 0
	for i, last := 0, d.checkpointer.position; i < 3000; i++ {
		r.step(func() { _ = appendBytes(d.Find(topic, int32(i%100)), 500) }) // backpressure may reject some
		if r.advance(10 * time.Microsecond); d.checkpointer.position != last {
			last, checkpoints = d.checkpointer.position, checkpoints+1
		}
	}
	if got := counts[simdisk.OpSyncAll]; checkpoints < 3 || got == 0 || got > checkpoints+1 {
		t.Errorf("syncs of the file system: got %d in %d checkpoints", got, checkpoints)
	}
}

func TestACrashLeavesFewDirectoriesToRecreate(t *testing.T) {
	for _, n := range []int{50, 500} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.deferSyncsFrom(1)
		r.options.Journal.BytesMax, r.options.CheckpointBytes = 64<<20, 16<<20
		d := r.mustOpen()
		for i := range n {
			r.step(func() { _ = appendBytes(d.Create(topic, int32(i), fmt.Sprint("orders-", i)), 3000) })
			r.advance(5 * time.Millisecond)
		}
		r.crash(simdisk.ProcessDeath)
		created, unrecorded := 0, 0
		for _, l := range r.mustOpen().logs.All {
			if len(r.machine.Names(l.dir.path())) > 0 {
				if created++; !l.dir.durable {
					unrecorded++
				}
			}
		}
		if created < n/2 || unrecorded > 2*awaitingLogsFactor {
			t.Errorf("%d logs: no checkpoint records %d of %d directories", n, unrecorded, created)
		}
	}
}

// heldBlockBytes returns the size of the copies of last blocks.
func heldBlockBytes(d *Directory) (bytes int) {
	for _, l := range d.logs.All {
		bytes += max(len(l.lastBlock.Written()), len(l.lastBlock.Synced()))
	}
	return bytes
}

func TestIdleLogsReleaseTheirLastBlocks(t *testing.T) {
	for _, n := range []int{50, 500} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.deferSyncsFrom(1)
		r.options.Journal.BytesMax = 64 << 20
		d := r.mustOpen()
		for round := range 2 { // the second one restores the blocks, and extends existing files
			for i := range int32(n) {
				r.step(func() {
					if round == 0 {
						d.Create(topic, i, fmt.Sprint("orders-", i))
					}
					mustAppendAsLeader(d.Find(topic, i), newBatch(0, 1, 0, strings.Repeat("v", 3000)), 0)
				})
				r.advance(5 * time.Millisecond)
			}
			if got, limit := heldBlockBytes(d), 3*r.options.CheckpointBytes; got > limit {
				t.Errorf("%d logs, round %d: last blocks take %d bytes, want at most %d", n, round, got, limit)
			}
		}
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		for _, l := range d.logs.All {
			text, _ := r.readFile(l.Name + "/00000000000000000000.log")
			if first := mustParseHeader([]byte(text)); 2*first.Length != len(text) {
				t.Fatalf("%s: got %d bytes, want two batches of %d", l.Name, len(text), first.Length)
			}
			mustParseHeader([]byte(text[len(text)/2:]))
		}
	}
}

// A released block is rewritten only once a checkpoint has it, also after a restart.
func TestAReleasedBlockIsCheckpointedBeforeItIsRewritten(t *testing.T) {
	for _, restart := range []bool{false, true} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.deferSyncsFrom(1)
		d := r.mustOpen()
		checkpoint := func() {
			r.advance(time.Second)
			r.step(func() {
				d.checkpointer.forced = true
				d.checkpointer.wake.Raise()
			})
			r.advance(time.Second)
		}
		for i := range int32(30) {
			r.step(func() { _ = appendBytes(d.Create(topic, i, fmt.Sprint("orders-", i)), 3000) })
			checkpoint()
		}
		if restart {
			r.crash(simdisk.ProcessDeath)
			d = r.mustOpen()
		}
		l := d.Find(topic, 29)
		if len(l.lastBlock.Synced()) > 0 {
			t.Fatal("the block was not released")
		}
		r.step(func() { _ = appendBytes(l, 100) })
		for want := record.Offset(1); want <= 2; want++ {
			if checkpoint(); l.offsets.FileEnd() != want {
				t.Errorf("restart %t: file end after checkpoint %d: got %d, want %d", restart, want, l.offsets.FileEnd(), want)
			}
		}
	}
}

// Kafka gets the same files whether syncs are deferred or not, and whether the indexes were in
// memory or not.
func TestADeferredExportLeavesTheSameFiles(t *testing.T) {
	export := func(deferred bool) map[string]string {
		r := newHarness(3, simdisk.Adversarial)
		defer r.kernel.End()
		if deferred {
			r.deferSyncsFrom(1)
		}
		populateDirectory(r)
		r.step(func() { mustAppendAsLeader(r.directory.Create(topic, 3, "small-0"), newBatch(5, 3, 0, "v"), 0) })
		r.advance(time.Second)
		r.step(func() {
			r.directory.checkpointer.forced = true
			r.directory.checkpointer.wake.Raise()
		})
		if r.advance(time.Second); deferred {
			config := r.directory.Find(topic, 0).config
			r.crash(simdisk.ProcessDeath)
			r.mustOpen().Find(topic, 0).config = config
		}
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		r.crash(simdisk.PowerLoss)
		files := map[string]string{}
		for _, path := range r.machine.Files() {
			if name := strings.TrimPrefix(path, "data/"); strings.Contains(name, "/") {
				files[name], _ = r.readFile(name)
			}
		}
		return files
	}
	if got, want := export(true), export(false); len(want) < 20 || !maps.Equal(got, want) {
		t.Errorf("files: got %.60q, want %.60q", got, want)
	}
}

func TestLargeWritesAreNotDeferred(t *testing.T) {
	for bytes, want := range map[int]simdisk.Kind{1000: simdisk.OpSyncAll, maxDeferredWriteBytes: simdisk.OpSync} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.useDefaultSizes()
		r.deferSyncsFrom(1)
		d := r.mustOpen()
		r.step(func() { _ = appendBytes(d.Create(topic, 0, "orders-0"), bytes) })
		r.advance(time.Second)
		counts := r.countOperations()
		r.step(func() {
			d.checkpointer.forced = true
			d.checkpointer.wake.Raise()
		})
		r.advance(time.Second)
		if d.Find(topic, 0).offsets.SyncedEnd() != 1 || counts[want] != counts[simdisk.OpSync]+counts[simdisk.OpSyncAll] {
			t.Errorf("%d bytes: got operations %v, want no sync but %v", bytes, counts, want)
		}
	}
}

func TestEveryCrashWithDeferredSyncsRecovers(t *testing.T) {
	sample.Skip(t)
	if testing.Short() {
		t.Skip("-short: every crash of the small scenarios")
	}
	for i, w := range crashScenarios {
		w.before = withDeferredSyncs(w.before)
		x := exploreSample(w, simdisk.Strictness(1+i%2), 0, 2, nil)
		if err := errors.Join(x.violations...); err != nil {
			t.Errorf("%s: %v", w.name, err)
		}
		if i == 0 && !x.probesHit[simhook.ProbeSyncedAll] {
			t.Errorf("%s did not sync the file system", w.name)
		}
	}
}

// A deferred write of a few blocks is whole blocks, so that it can bypass the page cache, and still
// needs no sync of its own.
func TestDeferredWritesOfSeveralBlocksAreDirect(t *testing.T) {
	for _, bytes := range []int{minDeferredDirectBytes / 2, minDeferredDirectBytes} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.deferSyncsFrom(1)
		d := r.mustOpen()
		var l *Log
		r.step(func() {
			l = d.Create(topic, 0, "orders-0")
			mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", bytes)), 0)
		})
		counts := r.countOperations()
		r.checkpoint()
		file, _ := r.machine.DurableBytes(l.dir.segmentPath(l.segments[0]))
		if isPadded := len(file)%env.BlockBytes == 0; len(file) < bytes || isPadded != (bytes == minDeferredDirectBytes) {
			t.Errorf("a batch of %d bytes: the file has %d durable bytes", bytes, len(file))
		}
		if counts[simdisk.OpSync] != 0 || counts[simdisk.OpSyncAll] != 1 {
			t.Errorf("a batch of %d bytes: got %d file syncs and %d of the file system, want 0 and 1",
				bytes, counts[simdisk.OpSync], counts[simdisk.OpSyncAll])
		}
	}
}

func TestASyncOfAnEarlierPointLeavesTheSealForTheNext(t *testing.T) {
	r := newHarness(1, simdisk.Ordered)
	defer r.kernel.End()
	d := r.mustOpen()
	var l *Log
	var early *syncPoint
	r.step(func() {
		l = d.Create(topic, 0, "t-0")
		early = l.syncer.point()
		_ = appendBytes(l, 500)
	})
	r.checkpoint()
	r.runTask(func(t *task.Task) {
		l.syncer.needsSeal = true // as a large append leaves it that has begun a segment
		_ = l.syncer.sync(t, early)
	})
	if !l.syncer.needsSeal {
		t.Error("no later checkpoint would seal the segment")
	}
}
