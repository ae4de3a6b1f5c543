package storage

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// newQuarantineHarness returns a log of 20 equally large batches of two records, and its bytes.
func newQuarantineHarness(seed uint64, highWatermark record.Offset) (r *harness, l *Log, all []byte) {
	r = newHarness(seed, simdisk.PosixMin)
	d := r.mustOpen()
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		for range 20 {
			mustAppendAsLeader(l, newBatch(0, 2, 0, strings.Repeat("v", 300)), 0)
		}
		l.AdvanceHighWatermark(highWatermark)
	})
	r.advance(2 * time.Second)
	return r, l, readLogBytes(r, l)
}

func (r *harness) reopenLog() *Log {
	r.crash(simdisk.PowerLoss)
	return r.mustOpen().Find(topic, 0)
}

func truncateGuarded(t *task.Task, l *Log, end record.Offset) error {
	for copying := l.TryTruncate(end); copying != nil; copying = l.TryTruncate(end) {
		if _, err := copying.Wait(t); err != nil {
			return err
		}
	}
	return nil
}

func (r *harness) truncateGuarded(l *Log, end record.Offset) (err error) {
	r.runTask(func(t *task.Task) { err = truncateGuarded(t, l, end) })
	return err
}

// quarantinedBytes returns the contents of all files with records of this kind.
func (r *harness) quarantinedBytes(kind string) (all []byte) {
	for _, path := range r.machine.Files() {
		name, file, _ := strings.Cut(strings.TrimPrefix(path, "data/"), "/")
		if q, ok := ParseQuarantineName(name); ok && q.Kind == kind && (file == "" || HoldsRecords(file)) {
			p, _ := r.machine.Bytes(path)
			all = append(all, p...)
		}
	}
	return all
}

func TestTruncationIsExactAndLosesNothingInACrash(t *testing.T) {
	for _, isInFiles := range []bool{false, true} {
		for i, isTruncated := 0, false; !isTruncated; i++ {
			r, l, all := newQuarantineHarness(uint64(i), 40)
			defer r.kernel.End()
			if isInFiles {
				r.checkpoint()
				l = r.reopenLog()
			}
			r.step(func() { r.loop.Go("truncate", func(s *task.Task) { _ = truncateGuarded(s, l, 21) }) })
			r.advance(time.Duration(i*i) * 2 * time.Microsecond)
			l = r.reopenLog()
			if isTruncated = l.End() < 40; r.truncateGuarded(l, 21) != nil || l.End() != 20 {
				t.Fatalf("crash %d: log end: got %d, want 20", i, l.End())
			}
			if !bytes.Equal(slices.Concat(readLogBytes(r, l), r.quarantinedBytes(QuarantineCommitted)), all) {
				t.Fatalf("crash %d: the log and %+v do not add up to the records", i, r.directory.Quarantined())
			}
			r.step(func() { mustAppendAsFollower(l, all[len(all)/2:]) })
			r.checkpoint()
			if r.checkpoint(); !bytes.Equal(readLogBytes(r, r.reopenLog()), all) {
				t.Fatalf("crash %d: the log differs after appends", i)
			}
		}
	}
}

func TestAFullDiskGivesUpOnlyTails(t *testing.T) {
	r, l, _ := newQuarantineHarness(1, 20)
	defer r.kernel.End()
	r.machine.Fill(r.kernel.Now().Add(time.Minute), 0)
	if err := r.truncateGuarded(l, 20); err != nil || l.End() != 20 {
		t.Errorf("tail: got end %d and error %v, want 20", l.End(), err)
	}
	if err := r.truncateGuarded(l, 10); err == nil || l.End() != 20 {
		t.Errorf("committed records: got end %d and error %v, want 20 and an error", l.End(), err)
	}
	r.advance(2 * time.Minute)
	if err := r.truncateGuarded(l, 10); err != nil || len(r.quarantinedBytes(QuarantineCommitted)) == 0 {
		t.Errorf("with space: got error %v and %+v", err, r.directory.Quarantined())
	}
}

func TestCommittedRecordsWaitAtTheQuarantineLimit(t *testing.T) {
	r, l, all := newQuarantineHarness(1, 40)
	defer r.kernel.End()
	r.directory.options.QuarantineBytes = int64(len(all) / 4)
	if err := r.truncateGuarded(l, 30); err != nil {
		t.Fatal(err)
	}
	if err := r.truncateGuarded(l, 20); err == nil || l.End() != 30 {
		t.Fatalf("at the limit: got end %d and error %v, want 30 and an error", l.End(), err)
	}
	r.step(func() { r.directory.env.Disk.Remove("data/" + r.directory.Quarantined()[0].Name) })
	r.advance(3 * quarantineCheckInterval)
	if err := r.truncateGuarded(l, 20); err != nil || l.End() != 20 {
		t.Errorf("after a discard: got end %d and error %v, want 20", l.End(), err)
	}
}

func TestQuarantinedRecordsAreReleased(t *testing.T) {
	for name, c := range map[string]struct {
		event func(*Directory, *Log)
		left  int
	}{
		"nothing":         {func(*Directory, *Log) {}, 3},
		"reassignment":    {func(d *Directory, l *Log) { d.Drop(l) }, 3},
		"too many tails":  {func(d *Directory, _ *Log) { d.quarantine.items[2].Bytes = 1 << 20 }, 2},
		"full disk":       {func(d *Directory, _ *Log) { d.expireTails() }, 1},
		"deleted records": {func(_ *Directory, l *Log) { l.Reset(35) }, 1},
		"deleted topic":   {func(d *Directory, _ *Log) { d.DiscardQuarantined(topic) }, 0},
		"operator":        {func(d *Directory, _ *Log) { d.env.Disk.Remove("data/" + d.Quarantined()[0].Name) }, 2},
		"a day": {func(d *Directory, _ *Log) {
			for _, q := range d.quarantine.items {
				q.since = q.since.Add(-simhook.KnobTailRetention.DefaultDuration())
			}
		}, 1},
	} {
		r, l, _ := newQuarantineHarness(1, 20)
		defer r.kernel.End()
		for _, end := range []record.Offset{30, 20, 10} {
			if err := r.truncateGuarded(l, end); err != nil {
				t.Fatal(err)
			}
		}
		l = r.reopenLog()
		r.step(func() { c.event(r.directory, l) })
		r.advance(2 * quarantineCheckInterval)
		files := strings.Count(strings.Join(r.machine.Files(), " "), "quarantine-")
		if got := len(r.directory.Quarantined()); got != c.left || files != c.left {
			t.Errorf("%s: got %d items and %d files, want %d", name, got, files, c.left)
		}
	}
}

func TestTruncationDoesNotRelyOnAnExpiredCopy(t *testing.T) {
	r, l, all := newQuarantineHarness(1, 20)
	defer r.kernel.End()
	r.runTask(func(t *task.Task) { mustWait(t, l.SetAside(20)) })
	r.step(r.directory.expireTails)
	r.advance(time.Second)
	if err := r.truncateGuarded(l, 20); err != nil {
		t.Fatal(err)
	}
	if got := r.quarantinedBytes(QuarantineTail); !bytes.Equal(got, all[len(all)/2:]) {
		t.Errorf("bytes set aside: got %d, want %d", len(got), len(all)/2)
	}
}

// The stray's records are only in the journal, and a new topic takes its name at once.
func TestAStrayKeepsItsRecordsInACrash(t *testing.T) {
	for i := range 60 {
		r, l, all := newQuarantineHarness(uint64(i), 40)
		defer r.kernel.End()
		successor, batch := [16]byte{0: 9}, newBatch(0, 1, 0, "new")
		r.step(func() {
			r.directory.MarkStray(l)
			mustAppendAsFollower(r.directory.Create(successor, 0, l.Name), batch)
		})
		r.advance(time.Duration(i/15)*retryDelay + time.Duration(2+i%15)*300*time.Microsecond)
		if l = r.reopenLog(); l != nil {
			r.checkpoint()
			r.step(func() { r.directory.MarkStray(l) })
		}
		r.checkpoint()
		if err := r.stop(); err != nil || r.reopenLog() != nil || !bytes.Equal(r.quarantinedBytes(QuarantineStray), all) {
			t.Fatalf("crash %d: got error %v and %+v, want the stray's records", i, err, r.directory.Quarantined())
		}
		if got := readLogBytes(r, r.directory.Find(successor, 0)); !bytes.Equal(got, batch) {
			t.Fatalf("crash %d: the new log has %d bytes, want %d", i, len(got), len(batch))
		}
	}
}

func TestALeftoverDirectoryWithoutATopicIDIsSetAside(t *testing.T) {
	r, _, all := newQuarantineHarness(1, 0)
	defer r.kernel.End()
	leftover := slices.Concat([]byte("damage"), all)
	r.runTask(func(s *task.Task) {
		mustWait(s, r.directory.env.Disk.MkdirAll("data/orders-1"))
		if err := r.directory.overwriteFile(s, removal.Unreferenced, "data/orders-1/00000000000000000000.log", leftover); err != nil {
			t.Error(err)
		}
		mustAppendAsLeader(r.directory.Create(topic, 1, "orders-1"), newBatch(0, 1, 0, "new"), 0)
	})
	r.checkpoint()
	if r.reopenLog(); !bytes.Equal(r.quarantinedBytes(QuarantineCommitted), leftover) {
		t.Errorf("got %+v, want the leftover file", r.directory.Quarantined())
	}
}

// A large append creates a segment file, and the power fails before its journal entry is written.
func TestASegmentFileThatNoLogHasIsSetAside(t *testing.T) {
	const path = "data/orders-0/00000000000000000040.log"
	r, _, all := newQuarantineHarness(1, 40)
	defer r.kernel.End()
	r.checkpoint()
	leftover := newBatch(40, 1, 0, "unacknowledged")
	r.runTask(func(s *task.Task) {
		d := r.directory
		if err := cmp.Or(d.overwriteFile(s, removal.Unreferenced, path, leftover), d.syncDir(s, "data/orders-0")); err != nil {
			t.Error(err)
		}
	})
	r.reopenLog()
	r.advance(2 * quarantineCheckInterval)
	if slices.Contains(r.machine.Files(), path) || !bytes.Equal(r.quarantinedBytes(QuarantineTail), leftover) {
		t.Errorf("got the files %s, want %s to be set aside", r.machine.Files(), path)
	}
	if !bytes.Equal(readLogBytes(r, r.reopenLog()), all) {
		t.Error("the log's records have changed")
	}
}

func TestTheGuardRejectsRecordsWithoutACopy(t *testing.T) {
	_, l, _ := newQuarantineHarness(1, 0)
	defer func() {
		if recover() == nil || l.End() != 40 {
			t.Error("the records were truncated")
		}
	}()
	l.applyTruncation(bySetAside, l.planner().planTruncation(10))
}

// A power loss can leave a copy with both its temporary and its final name, and a start tolerates a
// failed removal of the former. A later copy that reused that name would truncate the earlier one.
func TestCopyDoesNotReuseTheNameOfAnEarlierProcess(t *testing.T) {
	r, l, all := newQuarantineHarness(1, 40)
	defer r.kernel.End()
	var temporary string
	r.machine.OnProgress = func(p simdisk.Progress) {
		if strings.Contains(p.Path, QuarantinePartialPrefix) {
			temporary = p.Path
		}
	}
	if err := r.truncateGuarded(l, 30); err != nil {
		t.Fatal(err)
	}
	r.runTask(func(t *task.Task) {
		mustWait(t, r.directory.env.Disk.Link("data/"+r.directory.Quarantined()[0].Name, temporary))
		mustWait(t, r.directory.env.Disk.SyncDir("data"))
	})
	r.advance(2 * time.Second)
	r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpRemove), Files: QuarantinePartialPrefix + "*"})
	if err := r.truncateGuarded(r.reopenLog(), 20); err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(r.quarantinedBytes(QuarantineCommitted), all[len(all)*3/4:]) {
		t.Errorf("the first copy is gone: %+v", r.directory.Quarantined())
	}
}

func TestLeftoverThatCannotBeSetAsideIsKept(t *testing.T) {
	const path = "data/orders-0/00000000000000000040.log"
	r, l, _ := newQuarantineHarness(1, 40)
	defer r.kernel.End()
	r.checkpoint()
	if err := r.machine.Create(path, newBatch(40, 1, 0, "only copy")); err != nil {
		t.Fatal(err)
	}
	r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpRename), Error: env.ErrNoSpace})
	r.runTask(func(s *task.Task) {
		if err := l.dir.sweep(s); !errors.Is(err, env.ErrNoSpace) {
			t.Errorf("sweep: got %v, want a full disk", err)
		}
	})
	if !slices.Contains(r.machine.Files(), path) {
		t.Errorf("%s was deleted", path)
	}
}

// Kafka deduplicates with the exported producer snapshot, whose offset is that of no segment.
func TestProducerSnapshotIsNotALeftover(t *testing.T) {
	_, l, _ := newQuarantineHarness(1, 40)
	for extension, want := range map[string]bool{".snapshot": false, ".index": true} {
		if got := l.dir.isLeftover("00000000000000000040" + extension); got != want {
			t.Errorf("isLeftover for %s: got %t, want %t", extension, got, want)
		}
	}
}

// The files are what a power loss restores if a failed directory sync has dropped their removal.
func TestDeletedFilesThatReturnAreRemovedAgain(t *testing.T) {
	r, _, all := newQuarantineHarness(1, 40)
	defer r.kernel.End()
	r.checkpoint()
	isKept := map[string]bool{
		"00000000000000000000.log.deleted": false, "00000000000000000000.checksums.1.deleted": false, "notes.deleted": true,
	}
	for name := range isKept {
		if err := r.machine.Create("data/orders-0/"+name, []byte("old")); err != nil {
			t.Fatal(err)
		}
	}
	r.reopenLog()
	r.advance(2 * quarantineCheckInterval)
	for name, want := range isKept {
		if got := slices.Contains(r.machine.Files(), "data/orders-0/"+name); got != want {
			t.Errorf("%s exists: got %t, want %t", name, got, want)
		}
	}
	if !bytes.Equal(readLogBytes(r, r.reopenLog()), all) {
		t.Error("the log's records have changed")
	}
}
