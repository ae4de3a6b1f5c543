package journal

import (
	"errors"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// faultyDisk wraps a disk and fails selected operations.
type faultyDisk struct {
	env.Disk
	loop *task.Loop
	fail func(operation, path string) error
	log  []string // the operations received, with their paths
	open int
}

type faultyFile struct {
	env.File
	disk *faultyDisk
	path string
}

// injectFaults wraps the harness's disk in a faultyDisk, and returns a pointer through which the
// next process's wrapper can be reached.
func (r *harness) injectFaults(fail func(operation, path string) error) **faultyDisk {
	at := new(*faultyDisk)
	r.wrap = func(r *harness, disk env.Disk) env.Disk {
		*at = &faultyDisk{Disk: disk, loop: r.loop, fail: fail}
		return *at
	}
	return at
}

func (d *faultyDisk) intercept(operation, path string) *task.Pending[task.Done] {
	d.log = append(d.log, operation+" "+path)
	err := d.fail(operation, path)
	if err == nil {
		return nil
	}
	p := task.NewPending[task.Done](d.loop)
	d.loop.At(d.loop.Now().Add(50*time.Microsecond), func() { p.Complete(task.Done{}, err) })
	return p
}

func (d *faultyDisk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	p := task.NewPending[env.File](d.loop)
	d.Disk.Open(path, mode).Then(func(f env.File, err error) {
		if err != nil {
			p.Complete(nil, err)
			return
		}
		d.open++
		p.Complete(&faultyFile{f, d, path}, nil)
	})
	return p
}

func (f *faultyFile) Close() {
	f.disk.open--
	f.File.Close()
}

func (f *faultyFile) WriteAt(p []byte, offset int64) *task.Pending[task.Done] {
	if failed := f.disk.intercept("write", f.path); failed != nil {
		return failed
	}
	return f.File.WriteAt(p, offset)
}

func (f *faultyFile) WriteParts(parts [][]byte, offset int64) *task.Pending[task.Done] {
	if failed := f.disk.intercept("write", f.path); failed != nil {
		return failed
	}
	return f.File.WriteParts(parts, offset)
}

func (f *faultyFile) WriteCached(p []byte, offset int64) *task.Pending[task.Done] {
	if failed := f.disk.intercept("writecached", f.path); failed != nil {
		return failed
	}
	return f.File.WriteCached(p, offset)
}

func (f *faultyFile) WriteSync(p []byte, offset int64) *task.Pending[task.Done] {
	if failed := f.disk.intercept("writesync", f.path); failed != nil {
		return failed
	}
	return f.File.WriteSync(p, offset)
}

func (f *faultyFile) Sync() *task.Pending[task.Done] {
	if failed := f.disk.intercept("sync", f.path); failed != nil {
		return failed
	}
	return f.File.Sync()
}

var errBroken = errors.New("the device is broken")

func TestAFailedWriteTakesTheJournalOffline(t *testing.T) {
	for _, c := range []struct {
		operation string
		synced    bool
		size      int
	}{{"writesync", true, 100}, {"writecached", false, 100}, {"sync", false, -1}, {"sync", false, 100}} {
		t.Run(c.operation, func(t *testing.T) {
			o := smallOptions
			o.Synced = c.synced
			r := newHarness(1, simdisk.PosixMin, o)
			defer r.kernel.End()
			broken := false
			disk := r.injectFaults(func(operation, path string) error {
				if broken && operation == c.operation && strings.Contains(path, "segment") {
					return errBroken
				}
				return nil
			})
			r.mustOpen()
			var s history
			r.step(func() { r.append(&s, 100) })
			r.advance(20 * time.Millisecond)
			before := r.journal.Marks()
			broken = true
			r.step(func() { r.append(&s, c.size) })
			r.advance(1100 * time.Millisecond)
			if len(r.failures) != 1 || !errors.Is(r.failures[0], errBroken) || !errors.Is(r.journal.Failure(), errBroken) {
				t.Fatalf("told %v, failure %v", r.failures, r.journal.Failure())
			}
			if got := r.journal.Marks(); got.Durable > before.Durable && c.operation != "sync" {
				t.Errorf("marks went from %v to %v", before, got)
			}
			if err := r.journal.CheckCapacity(1); !errors.Is(err, ErrOffline) || !errors.Is(err, errBroken) {
				t.Errorf("unexpected capacity result: %v", err)
			}
			// Nothing is retried or acknowledged, even after the device recovers.
			broken = false
			count, marks := len((*disk).log), r.journal.Marks()
			r.advance(3 * time.Second)
			if len((*disk).log) != count || r.journal.Marks() != marks {
				t.Errorf("the journal continued: %v, %v", (*disk).log[count:], r.journal.Marks())
			}
			r.runTask(func(s *task.Task) {
				if err := r.journal.Close(s); !errors.Is(err, errBroken) {
					t.Errorf("closing says %v", err)
				}
			})
		})
	}
}

func TestAFullDeviceIsTriedAgainInPlace(t *testing.T) {
	for _, synced := range []bool{true, false} {
		o := smallOptions
		o.Synced = synced
		r := newHarness(1, simdisk.PosixMin, o)
		defer r.kernel.End()
		full := false
		r.injectFaults(func(operation, path string) error {
			if full && operation != "sync" {
				return env.ErrNoSpace
			}
			return nil
		})
		r.mustOpen()
		var s history
		full = true
		for range 3 {
			r.step(func() { r.append(&s, 1000) })
			r.advance(500 * time.Millisecond)
		}
		if r.journal.Marks() != (Marks{}) || r.journal.Failure() != nil {
			t.Fatalf("marks %v, failure %v", r.journal.Marks(), r.journal.Failure())
		}
		full = false
		r.advance(1500 * time.Millisecond)
		if got := r.journal.Marks(); got.Durable < s.items[2].sequence {
			t.Fatalf("the journal did not resume: %v", got)
		}
		r.crash(simdisk.PowerLoss)
		r.mustOpen()
		if err := s.compare(r.replayed, 3); err != nil {
			t.Error(err)
		}
	}
}

func TestAfterAFailureAFullDeviceIsNotTriedAgain(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin, smallOptions)
	defer r.kernel.End()
	r.probe = earlyCommitProbe{}
	outcomes := []error{env.ErrNoSpace, errBroken}
	opened := false
	disk := r.injectFaults(func(string, string) error {
		if !opened || len(outcomes) == 0 {
			return nil
		}
		err := outcomes[0]
		outcomes = outcomes[1:]
		return err
	})
	r.mustOpen()
	opened = true
	var s history
	r.step(func() { r.append(&s, 10) })
	r.step(func() { r.append(&s, 10) })
	r.advance(time.Millisecond)
	if r.journal.Failure() == nil {
		t.Fatal("the journal is still online")
	}
	count := len((*disk).log)
	r.advance(time.Second)
	if rest := (*disk).log[count:]; len(rest) > 0 {
		t.Errorf("an offline journal writes: %v", rest)
	}
}

// earlyCommitProbe seals commits while others are in flight.
type earlyCommitProbe struct{ env.NoProbe }

func (earlyCommitProbe) Chance(site simhook.BuggifyPoint) bool {
	return site == simhook.BuggifyCommitEarly
}

func TestAFullDiskDelaysTheNextSegment(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin, smallOptions)
	defer r.kernel.End()
	disk := r.injectFaults(func(string, string) error { return nil })
	r.mustOpen()
	r.machine.SetCapacity(r.machine.Used())
	var s history
	for range 8 {
		r.step(func() { r.append(&s, 12000) })
		r.advance(time.Millisecond)
	}
	if err := r.journal.Failure(); err != nil {
		t.Fatal(err)
	}
	held := s.acked(r.journal.Marks().Durable)
	if held == 0 || held == len(s.items) {
		t.Fatalf("%d of %d are durable", held, len(s.items))
	}
	files := (*disk).open
	r.advance(2 * time.Second)
	if now := (*disk).open; now > files+1 {
		t.Errorf("%d files were open, now %d", files, now)
	}
	r.machine.SetCapacity(0)
	r.advance(time.Second)
	if err := s.compare(&s, s.acked(r.journal.Marks().Durable)); err != nil || s.acked(r.journal.Marks().Durable) != len(s.items) {
		t.Fatalf("the journal did not resume: %v", r.journal.Marks())
	}
	r.crash(simdisk.PowerLoss)
	r.mustOpen()
	if err := s.compare(r.replayed, len(s.items)); err != nil {
		t.Error(err)
	}
}

// A full disk does not starve the journal while it has a spare, including one recycled while
// another is being created.
func TestRecycledSegmentEndsTheShortageOfSpace(t *testing.T) {
	for _, c := range []struct {
		name   string
		spares int
		begin  func(j *Journal, next uint32) (made uint32)
	}{
		{"a spare is made", 0, func(j *Journal, _ uint32) uint32 { j.replenish(); return spareNumber }},
		{"the next segment is made", 1, func(j *Journal, next uint32) uint32 { j.prepareSegment(next); return next }},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newHarness(1, simdisk.PosixMin, smallOptions)
			defer r.kernel.End()
			failing := ""
			tries := 0
			r.injectFaults(func(operation, path string) error {
				if operation != "writesync" || failing == "" || !strings.HasSuffix(path, failing) {
					return nil
				}
				if tries++; tries == 1 {
					r.journal.recycle(r.journal.files.first + 2)
				}
				return env.ErrNoSpace
			})
			r.mustOpen()
			var s history
			for range 24 {
				r.step(func() { r.append(&s, 12000) })
				r.advance(time.Millisecond)
			}
			r.step(func() {
				r.journal.files.spares = r.journal.files.spares[:c.spares]
				failing = segmentName(c.begin(r.journal, r.journal.files.segments[len(r.journal.files.segments)-1].number+1))
			})
			r.advance(time.Second)
			if tries == 0 || len(r.journal.files.spares) == 0 {
				t.Fatalf("%d tries, %d spares", tries, len(r.journal.files.spares))
			}
			if err := r.journal.CheckCapacity(1); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestDataIsRejectedWhenFullAndControlEntriesAreNot(t *testing.T) {
	r := newHarness(1, simdisk.Ordered, smallOptions)
	defer r.kernel.End()
	r.mustOpen()
	var s history
	for n := 0; ; n++ {
		var err error
		r.step(func() {
			if err = r.journal.CheckCapacity(8000); err == nil {
				r.append(&s, 7000)
			}
		})
		r.advance(time.Millisecond)
		if errors.Is(err, ErrBusy) {
			if !strings.Contains(err.Error(), "journal.max.bytes") {
				t.Errorf("the error gives no advice: %v", err)
			}
			break
		}
		if n > 100 {
			t.Fatal("the journal is never full")
		}
	}
	for range 3 {
		r.step(func() { r.append(&s, -1) })
		r.advance(time.Millisecond)
	}
	if s.acked(r.journal.Marks().Durable) != len(s.items) {
		t.Errorf("control entries wait: %v", r.journal.Marks())
	}
	if err := r.close(); err != nil {
		t.Fatal(err)
	}
	r.mustOpen()
	if err := s.compare(r.replayed, len(s.items)); err != nil {
		t.Error(err)
	}
}

func TestAnEntryThatMustBeSyncedDoesNotWaitForTheSync(t *testing.T) {
	o := smallOptions
	o.Synced = false
	r := newHarness(1, simdisk.PosixMin, o)
	defer r.kernel.End()
	r.mustOpen()
	var s history
	r.step(func() { r.append(&s, 100) })
	r.advance(5 * time.Millisecond)
	if got := r.journal.Marks(); got.Written != 1 || got.Durable != 0 {
		t.Fatalf("data alone: %v", got)
	}
	r.step(func() { r.append(&s, -1) })
	r.advance(5 * time.Millisecond)
	if got := r.journal.Marks(); got.Durable < s.items[1].sequence {
		t.Fatalf("a vote waits: %v", got)
	}
	r.step(func() { r.append(&s, 100) })
	r.advance(1100 * time.Millisecond)
	if got := r.journal.Marks(); got.Durable < s.items[2].sequence {
		t.Fatalf("the syncs stopped: %v", got)
	}
}
