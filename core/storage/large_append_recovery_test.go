package storage

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// openPageCacheLog returns a directory with a log whose large appends go to the page cache.
func (r *harness) openPageCacheLog() *Log {
	r.options.Durability, r.options.LargeAppendBytes = Replicated, 1000
	d := r.mustOpen()
	var l *Log
	r.step(func() {
		d.SetBrokerEpoch(7)
		l = d.Create(topic, 0, "orders-0")
		// the next checkpoint enables large appends
		mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", 2000)), 0)
	})
	r.advance(100 * time.Millisecond)
	return l
}

// Data acknowledged from the page cache survives a process crash. A power loss may take the
// unsynced part. The log then ends before it, has no corrupt ranges, and the broker reports
// possible data loss (rules J13, S10).
func TestLargeAppendsInTheSystemsMemorySurviveTheProcessAlone(t *testing.T) {
	cut, whole := 0, 0
	for seed := range uint64(24) {
		r := newHarness(seed, simdisk.Strictness(seed%3))
		defer r.kernel.End()
		l := r.openPageCacheLog()
		batches := [][]byte{newBatch(0, 1, 0, strings.Repeat("v", 2000))}
		for i := range 5 {
			p := newBatch(l.End(), 2, 0, strings.Repeat(string(rune('a'+i)), 700+500*i))
			r.step(func() { mustAppendAsLeader(l, slices.Clone(p), 0) })
			r.advance(10 * time.Millisecond)
			batches = append(batches, p)
			if i == 1 {
				r.runTask(func(t *task.Task) {
					if err := l.large.sync(t); err != nil {
						panic(err)
					}
				})
			}
		}
		end, saved := l.End(), l.offsets.SyncedEnd()
		if l.DurableEnd() != end || saved != 5 || l.offsets.FileEnd() != end {
			t.Fatalf("seed %d: durable end %d, file end %d, synced end %d, log end %d", seed, l.DurableEnd(), l.offsets.FileEnd(), saved, end)
		}
		r.runTask(func(t *task.Task) { mustWait(t, r.directory.journal.AwaitDurable(r.directory.journal.LastSequence())) })
		for _, kind := range []simdisk.Crash{simdisk.ProcessDeath, simdisk.PowerLoss, simdisk.PowerLoss} {
			r.crash(kind)
			d := r.mustOpen()
			l = d.Find(topic, 0)
			if kind == simdisk.ProcessDeath && l.End() != end || l.End() < saved || l.DurableEnd() != l.End() {
				t.Fatalf("seed %d, %v: log end %d, durable end %d; before the crash: log end %d, synced end %d", seed, kind, l.End(), l.DurableEnd(), end, saved)
			}
			if kept := d.NoLossDetected(); kept != (kind == simdisk.ProcessDeath) {
				t.Errorf("seed %d, %v: NoLossDetected: %t", seed, kind, kept)
			}
			var got []byte
			r.runTask(func(t *task.Task) { got = readAllBatches(t, l) })
			if want := slices.Concat(batches...); !bytes.HasPrefix(want, got) || l.End() == 11 && len(got) < len(want) || len(l.CorruptRanges()) > 0 {
				t.Fatalf("seed %d, %v: recovered %d of %d bytes, corrupt ranges %v", seed, kind, len(got), len(want), l.CorruptRanges())
			}
			if kind == simdisk.PowerLoss { // the recovered data is durable now
				end, saved = l.End(), l.End()
				r.runTask(func(t *task.Task) { mustWait(t, d.journal.AwaitDurable(d.journal.LastSequence())) })
			}
		}
		if end < 11 {
			cut++
		} else {
			whole++
		}
	}
	if cut == 0 || whole == 0 {
		t.Errorf("%d logs were truncated, and %d were complete", cut, whole)
	}
}

// The page cache has survived the process, so a read that returns another block must cost nothing.
func TestMisdirectedReadInRecoveryTruncatesNothing(t *testing.T) {
	r := newHarness(1, simdisk.Adversarial)
	defer r.kernel.End()
	l := r.openPageCacheLog()
	r.step(func() { mustAppendAsLeader(l, newBatch(l.End(), 1, 0, strings.Repeat("v", 1500)), 0) })
	r.advance(10 * time.Millisecond)
	end := l.End()
	r.crash(simdisk.ProcessDeath)
	misdirected := r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpReadAt), Files: "*.log", Onto: "*.checkpoint", Effect: simdisk.Misdirect, Times: 1,
	})
	l = r.mustOpen().Find(topic, 0)
	if misdirected.Fired == 0 || l.End() != end || len(l.CorruptRanges()) > 0 {
		t.Errorf("after %d misdirected reads: log end %d, want %d; corrupt ranges %v",
			misdirected.Fired, l.End(), end, l.CorruptRanges())
	}
}

// The files are synced soon afterward and the journal records that, so recovery trusts them.
func TestLargeAppendsInTheSystemsMemoryAreSyncedSoon(t *testing.T) {
	r := newHarness(1, simdisk.Adversarial)
	defer r.kernel.End()
	l := r.openPageCacheLog()
	r.step(func() { mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", 5000)), 0) })
	r.advance(10 * time.Millisecond)
	if l.DurableEnd() != 2 || l.offsets.SyncedEnd() == 2 || !r.directory.journal.Allows(journal.Written) {
		t.Fatalf("durable end %d, synced end %d", l.DurableEnd(), l.offsets.SyncedEnd())
	}
	r.advance(3 * time.Second)
	if l.offsets.SyncedEnd() != 2 {
		t.Fatalf("synced end after three seconds: %d", l.offsets.SyncedEnd())
	}
	r.crash(simdisk.PowerLoss)
	if l := r.mustOpen().Find(topic, 0); l.End() != 2 || l.offsets.SyncedEnd() != 2 {
		t.Errorf("after a power loss: log end %d, synced end %d", l.End(), l.offsets.SyncedEnd())
	}
}

// A sync fails, and the process dies before it notices. The page cache keeps or drops the pages
// that were never written. Recovery truncates the log at the first missing batch and rewrites the
// others, so a power loss after the next sync loses nothing.
func TestAFailedSyncAndAKillHideNothing(t *testing.T) {
	whole, missed := 0, 0
	for seed := range uint64(40) {
		r := newHarness(seed, simdisk.Adversarial)
		defer r.kernel.End()
		l := r.openPageCacheLog()
		batches := [][]byte{newBatch(0, 1, 0, strings.Repeat("v", 2000))}
		for i := range 4 {
			p := newBatch(l.End(), 2, 0, strings.Repeat(string(rune('a'+i)), 3000))
			r.step(func() { mustAppendAsLeader(l, slices.Clone(p), 0) })
			r.advance(10 * time.Millisecond)
			batches = append(batches, p)
		}
		end := l.End()
		r.runTask(func(t *task.Task) { mustWait(t, r.directory.journal.AwaitDurable(r.directory.journal.LastSequence())) })
		failed := r.machine.Inject(simdisk.Rule{
			Kinds: simdisk.Of(simdisk.OpSync), Files: "*.log", Effect: simdisk.FailPartly, Times: 1, Variant: seed,
		})
		r.step(func() { r.loop.Go("sync", func(t *task.Task) { _ = l.large.sync(t) }) })
		for failed.Fired == 0 {
			r.advance(10 * time.Microsecond)
		}
		r.crash(simdisk.ProcessDeath)
		for _, when := range []string{"after the kill", "after a power loss"} {
			d := r.mustOpen()
			l = d.Find(topic, 0)
			if l.End() != end && when != "after the kill" || len(l.CorruptRanges()) > 0 {
				t.Fatalf("seed %d, %s: log end: got %d, want %d; corrupt ranges: %v", seed, when, l.End(), end, l.CorruptRanges())
			}
			end = l.End()
			in := 0 // number of truncated batches
			r.runTask(func(s *task.Task) {
				for _, p := range batches {
					h := mustParseHeader(p)
					if h.BaseOffset >= end {
						in++
						continue
					}
					var got []byte
					for got == nil {
						x := &Slice{}
						err := l.Read(x, h.BaseOffset, h.EndOffset(), 1<<20, true)
						if err == ErrNotInMemory { //nolint:errorlint // never wrapped
							_, err = l.Load(h.BaseOffset).Wait(s)
						} else if err == nil {
							got = slices.Concat(x.Parts...)
							x.Release()
						}
						if err != nil {
							t.Fatalf("seed %d, %s: offset %d: %v", seed, when, h.BaseOffset, err)
						}
					}
					if !bytes.Equal(got, p) {
						t.Fatalf("seed %d, %s: offset %d has the wrong bytes", seed, when, h.BaseOffset)
					}
				}
			})
			if in > 0 && d.NoLossDetected() {
				t.Errorf("seed %d, %s: %d batches were truncated, but no loss was detected", seed, when, in)
			}
			if in == 0 {
				whole++
			} else {
				missed++
			}
			r.advance(3 * time.Second) // the files are synced
			if l.offsets.SyncedEnd() != end {
				t.Fatalf("seed %d, %s: durable up to %d of %d", seed, when, l.offsets.SyncedEnd(), end)
			}
			r.runTask(func(t *task.Task) { mustWait(t, d.journal.AwaitDurable(d.journal.LastSequence())) })
			r.crash(simdisk.PowerLoss)
		}
	}
	if whole == 0 || missed == 0 {
		t.Errorf("%d recoveries found everything, and %d did not", whole, missed)
	}
}

// A process that detects data loss and shuts down before it registers leaves a clean shutdown
// behind. The next process must not take that as proof that nothing is missing (rule S10).
func TestACleanStopHidesNoLoss(t *testing.T) {
	r := newHarness(3, simdisk.Adversarial)
	defer r.kernel.End()
	l := r.openPageCacheLog()
	r.step(func() { mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", 5000)), 0) })
	r.advance(10 * time.Millisecond)
	r.crash(simdisk.PowerLoss)
	if d := r.mustOpen(); d.NoLossDetected() || d.BrokerEpoch() != 7 {
		t.Fatalf("after the power loss: NoLossDetected %t, broker epoch %d", d.NoLossDetected(), d.BrokerEpoch())
	}
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.ProcessDeath)
	if d := r.mustOpen(); d.NoLossDetected() && d.BrokerEpoch() >= 0 {
		t.Errorf("after a clean shutdown: broker epoch %d", d.BrokerEpoch())
	}
}

// A process that shuts down before it registers does not make a crashed directory clean (rule S10).
func TestACleanStopHidesNoCrash(t *testing.T) {
	r := newHarness(3, simdisk.Adversarial)
	defer r.kernel.End()
	r.openPageCacheLog()
	r.crash(simdisk.ProcessDeath)
	if r.mustOpen().ClosedCleanly() {
		t.Fatal("a crashed directory reports a clean shutdown")
	}
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.ProcessDeath)
	if d := r.mustOpen(); d.BrokerEpoch() >= 0 {
		t.Errorf("broker epoch after a crash and a clean stop: got %d, want -1", d.BrokerEpoch())
	}
}

// A checkpoint taken before a file is synced does not declare the file durable, but the later
// Synced entry does. The next process must keep that file instead of recreating it.
func TestFilesThatWereSyncedAfterACheckpointAreKept(t *testing.T) {
	r := newHarness(1, simdisk.Adversarial)
	defer r.kernel.End()
	l := r.openPageCacheLog()
	p := newBatch(1, 1, 0, strings.Repeat("v", 5000))
	r.step(func() { mustAppendAsLeader(l, slices.Clone(p), 0) })
	r.advance(10 * time.Millisecond)
	r.crash(simdisk.ProcessDeath)
	if l = r.mustOpen().Find(topic, 0); l.offsets.SyncedEnd() != 0 { // recovery has written a checkpoint
		t.Fatalf("synced end right after recovery: %d", l.offsets.SyncedEnd())
	}
	r.advance(3 * time.Second)
	if l.offsets.SyncedEnd() != 2 {
		t.Fatalf("synced end after three seconds: %d", l.offsets.SyncedEnd())
	}
	r.runTask(func(t *task.Task) { mustWait(t, r.directory.journal.AwaitDurable(r.directory.journal.LastSequence())) })
	r.crash(simdisk.ProcessDeath)
	l = r.mustOpen().Find(topic, 0)
	r.step(func() { mustAppendAsLeader(l, newBatch(2, 1, 0, strings.Repeat("w", 5000)), 0) })
	r.advance(3 * time.Second)
	r.crash(simdisk.ProcessDeath)
	l = r.mustOpen().Find(topic, 0)
	var got []byte
	r.runTask(func(t *task.Task) { got = readAllBatches(t, l) })
	if !bytes.Contains(got, p) || l.End() != 3 {
		t.Errorf("log end %d, %d bytes, corrupt ranges %v", l.End(), len(got), l.CorruptRanges())
	}
}

// On a full disk, the last checkpoint fails at the first segment that needs index files. A clean
// shutdown must still sync the large appends in all other segments (rule S10).
func TestCleanShutdownOnAFullDiskSyncsLargeAppends(t *testing.T) {
	for seed := range uint64(6) {
		r := newHarness(seed, simdisk.Adversarial)
		defer r.kernel.End()
		r.options.CheckpointBytes = 512 << 10
		l := r.openPageCacheLog()
		r.step(func() { l.config.SegmentBytes = 3000 })
		for range maxUnsealedSegments - 4 {
			r.step(func() { mustAppendAsLeader(l, newBatch(l.End(), 1, 0, strings.Repeat("v", 2000)), 0) })
			r.advance(10 * time.Millisecond)
		}
		end := l.DurableEnd()
		if unsynced := end - l.offsets.SyncedEnd(); unsynced <= 2*maxConcurrentSegmentSyncs {
			t.Fatalf("seed %d: only %d segments are unsynced", seed, unsynced)
		}
		r.machine.Fill(r.kernel.Now().Add(time.Minute), 0)
		if err := r.stop(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		r.crash(simdisk.PowerLoss)
		r.advance(time.Minute)
		if got := r.mustOpen().Find(topic, 0).End(); got != end {
			t.Errorf("seed %d: log end after a power loss: got %d, want %d", seed, got, end)
		}
	}
}

// Recovery zeroes a corrupt batch. The next recovery must not take those zeros for a write that
// never reached the device, because truncating there would reuse offsets that consumers have read.
func TestCorruptLargeAppendStaysOfflineAfterRepeatedRecovery(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := r.openPageCacheLog()
	for range 2 {
		r.step(func() { mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", 5000)), 0) })
		r.advance(10 * time.Millisecond)
	}
	path := l.dir.segmentPath(l.segments[0])
	r.crash(simdisk.ProcessDeath)
	r.machine.Rewrite(path, func(p []byte) []byte { p[5000] ^= 1; return p })
	for start := range 2 {
		l = r.mustOpen().Find(topic, 0)
		if got := l.CorruptRanges(); l.End() != 3 || !slices.Equal(got, [][2]record.Offset{{1, 2}}) {
			t.Fatalf("start %d: got log end %d and corrupt ranges %v, want 3 and [[1 2]]", start, l.End(), got)
		}
		r.advance(10 * time.Millisecond)
		r.crash(simdisk.ProcessDeath)
	}
}

func TestShutdownThatCannotSyncLargeAppendsIsUnclean(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.appendUnsynced(t, 5000)
	r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpSync), Files: "*.log", Times: 1})
	if err := r.stop(); !errors.Is(err, errSync) {
		t.Errorf("Close: got %v, want a failed sync", err)
	}
	r.reopen()
	if r.directory.NoLossDetected() {
		t.Error("NoLossDetected after a power loss: got true, want false")
	}
}

// Writeback would copy a corrupt payload over the intact last block of the segment file.
func TestCorruptPayloadOfAFiledEntryIsIgnored(t *testing.T) {
	batch := newBatch(0, 1, 0, "intact")
	h := mustParseHeader(batch)
	for _, c := range []struct{ payload, want []byte }{{batch, batch}, {make([]byte, len(batch)), nil}} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		r.step(func() {
			l := newLog(d, 1, topic, 0, "orders-0")
			batches := []batchInfo{{end: h.EndOffset(), bytes: uint32(h.Length)}}
			e := encodeLargeAppendEntry(nil, &logSegment{}, true, batches, batch)
			if err := l.replayer().replayFiled(&e, c.payload); err != nil || !bytes.Equal(l.lastBlock.Synced(), c.want) {
				t.Errorf("last block: got %x and error %v, want %x", l.lastBlock.Synced(), err, c.want)
			}
		})
	}
}

// A rewrite that lacks space says nothing about the later batches, which may be intact.
func TestRewriteWithoutSpaceSetsLaterBatchesAside(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := r.openPageCacheLog()
	r.step(func() { mustAppendAsLeader(l, newBatch(0, 1, 0, "journaled"), 0) })
	r.advance(10 * time.Millisecond)
	large := newBatch(l.End(), 1, 0, strings.Repeat("v", 1500))
	r.step(func() { mustAppendAsLeader(l, slices.Clone(large), 0) })
	r.advance(10 * time.Millisecond)
	r.runTask(func(t *task.Task) { mustWait(t, r.directory.journal.AwaitDurable(r.directory.journal.LastSequence())) })
	written, _ := r.machine.Bytes(firstFile)
	written = slices.Clone(written)
	r.crash(simdisk.PowerLoss)
	r.replaceFile(firstFile, written)
	full := r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpWriteAt), Files: "*.log", Times: 1, Error: env.ErrNoSpace})

	l = r.mustOpen().Find(topic, 0)
	if full.Fired == 0 || l.End() != 2 {
		t.Fatalf("after %d failed writes: got log end %d, want 2", full.Fired, l.End())
	}
	if got := r.quarantinedBytes(QuarantineTail); !bytes.Equal(got, large) {
		t.Errorf("bytes set aside: got %d, want %d", len(got), len(large))
	}
}
