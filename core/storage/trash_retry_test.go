package storage

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/sim/simdisk"
)

// errBusy has no class in package env, like EBUSY.
var errBusy = errors.New("device or resource busy")

func refuse(r *harness, kind simdisk.Kind, files string, err error) *simdisk.Injection {
	return r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(kind), Files: files, Effect: simdisk.FailBefore, Error: err})
}

func auditTrash(t *testing.T, r *harness) {
	t.Helper()
	var a assert.Audit
	if r.directory.trash.audit(&a); len(a.Found) > 0 {
		t.Error(a.Found)
	}
}

// appendBeyondJournal appends more than the journal holds, which needs writeback.
func appendBeyondJournal(t *testing.T, r *harness, l *Log) {
	t.Helper()
	for i := range 500 {
		var err error
		if r.step(func() { err = appendBytes(l, 3000) }); err != nil {
			t.Fatalf("append %d: %v", i, err)
		}
		r.advance(20 * time.Millisecond)
	}
}

func TestRejectedRemovalBacksOff(t *testing.T) {
	for _, cause := range []error{env.ErrPermission, env.ErrExist, errBusy} {
		for _, dropsLog := range []bool{false, true} {
			r := newHarness(1, simdisk.PosixMin)
			defer r.kernel.End()
			l := openWithSegments(r)
			rule := refuse(r, simdisk.OpRemove, "00000000000000000000.log*", cause)
			r.step(func() {
				if dropsLog {
					r.directory.Drop(l)
				} else {
					l.AdvanceStart(2)
				}
			})
			r.advance(10 * maxRemovalBackoff)
			mustBeOnline(t, r)
			if left := trashFiles(r); len(left) != 1 || rule.Fired < 10 || rule.Fired > 32 {
				t.Errorf("%v, log dropped %t: %d attempts, and %q remain", cause, dropsLog, rule.Fired, left)
			}
			rule.End()
			r.advance(maxRemovalBackoff + 2*time.Second)
			if left := trashFiles(r); len(left) > 0 || len(r.directory.trash.items) > 0 {
				t.Errorf("%v, log dropped %t: deleted files remain: %q", cause, dropsLog, left)
			}
		}
	}
}

func TestUnwritableFileIsRemoved(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := openWithSegments(r)
	rule := refuse(r, simdisk.OpOpen, "*.deleted", env.ErrPermission)
	r.step(func() { l.AdvanceStart(2) })
	r.advance(2 * time.Second)
	mustBeOnline(t, r)
	if left := trashFiles(r); len(left) > 0 || rule.Fired == 0 {
		t.Errorf("%d opens were denied, and %q remain", rule.Fired, left)
	}
}

func TestDiskErrorOfRemovalFailsTheDirectory(t *testing.T) {
	for _, cause := range []error{env.ErrIO, env.ErrReadOnly} {
		for _, kind := range []simdisk.Kind{simdisk.OpRename, simdisk.OpOpen, simdisk.OpRemove} {
			r := newHarness(1, simdisk.PosixMin)
			defer r.kernel.End()
			l := openWithSegments(r)
			refuse(r, kind, "00000000000000000000.log*", cause)
			r.step(func() { l.AdvanceStart(2) })
			r.advance(2 * time.Second)
			if err := r.directory.Failure(); !errors.Is(err, cause) {
				t.Errorf("failure after %v: got %v, want %v", kind, err, cause)
			}
		}
	}
}

func TestRemovalWarningsAreRateLimited(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	log := recordLog(r)
	refuse(r, simdisk.OpRename, "t-*", errBusy)
	r.step(func() {
		for i := range int32(2 * maxRemovalWarnings) {
			d.Drop(d.Create(topic, i, fmt.Sprint("t-", i)))
		}
	})
	for period := 1; period <= 2; period++ {
		r.advance(removalWarningPeriod - time.Minute)
		if got, want := len(log.lines), period*maxRemovalWarnings; got != want {
			t.Errorf("warnings in %d periods: got %d, want %d", period, got, want)
		}
	}
}

// An immutable segment cannot even be renamed. Its log must continue, also after restarts.
func TestStuckFileDoesNotBlockItsLog(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := openWithSegments(r)
	rule := refuse(r, simdisk.OpRename, firstSegmentOfT0, env.ErrPermission)
	r.step(func() { l.AdvanceStart(2) })
	appendBeyondJournal(t, r, l)
	auditTrash(t, r)
	r.crash(simdisk.PowerLoss)
	appendBeyondJournal(t, r, r.mustOpen().Find(topic, 0))
	stopAndCheckExport(t, r, false) // Kafka would find a log with a gap
	r.mustOpen()
	r.advance(time.Minute)
	if rule.Fired == 0 || !slices.Contains(r.machine.Files(), firstSegmentOfT0) {
		t.Fatal("the rename was not refused")
	}
	r.machine.EndFaults()
	r.advance(2 * maxRemovalBackoff)
	auditTrash(t, r)
	if files := r.machine.Files(); slices.Contains(files, firstSegmentOfT0) || len(trashFiles(r)) > 0 {
		t.Errorf("the segment remains: %q", files)
	}
	stopAndCheckExport(t, r, true)
}

// The retry must not take a new segment of the same name.
func TestNewSegmentWithStuckNameSurvives(t *testing.T) {
	for name, restart := range map[string]func(*Log) *Log{
		"reset": func(l *Log) *Log {
			l.Reset(0)
			return l
		},
		"successor": func(l *Log) *Log {
			l.directory.Drop(l)
			return l.directory.Create(topic, 0, "t-0")
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newHarness(1, simdisk.PosixMin)
			defer r.kernel.End()
			l := openWithSegments(r)
			rule := refuse(r, simdisk.OpRename, firstSegmentOfT0, env.ErrPermission)
			r.step(func() { l.AdvanceStart(2) })
			r.advance(5 * time.Minute)
			r.step(func() {
				l = restart(l)
				mustAppendAsLeader(l, newBatch(0, 1, 0, "new record"), 0)
			})
			r.checkpoint()
			if name == "successor" && l.offsets.SyncedEnd() != 1 {
				t.Error("the successor waits for a file that has left its directory")
			}
			rule.End()
			r.advance(2 * maxRemovalBackoff)
			r.checkpoint()
			mustBeOnline(t, r)
			auditTrash(t, r)
			if got, _ := r.machine.Bytes(firstSegmentOfT0); !bytes.Contains(got, []byte("new record")) {
				t.Errorf("the new segment lacks its record: %q", r.machine.Files())
			}
		})
	}
}

// A mount point cannot be renamed. The deletions of a successor must not reach a stray's records.
func TestStuckDirectoryKeepsItsRecords(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := openWithSegments(r)
	d := r.directory
	want, _ := r.machine.Bytes(firstSegmentOfT0)
	rule := refuse(r, simdisk.OpRename, "data/t-0", errBusy)
	r.step(func() { d.MarkStray(l) })
	r.advance(5 * time.Minute)
	var other *Log
	r.step(func() {
		successor := d.Create(topic, 0, "t-0")
		mustAppendAsLeader(successor, newBatch(0, 1, 0, "successor"), 0)
		successor.Reset(10)
		d.Drop(successor)
		other = d.Create(topic, 1, "t-1")
	})
	appendBeyondJournal(t, r, other)
	auditTrash(t, r)
	rule.End()
	r.advance(3 * maxRemovalBackoff)
	mustBeOnline(t, r)
	got, _ := r.machine.Bytes("data/" + l.dir.strayName() + strings.TrimPrefix(firstSegmentOfT0, "data/t-0"))
	if rule.Fired == 0 || !bytes.Equal(got, want) || len(d.trash.items) > 0 {
		t.Errorf("bytes of the stray's segment: got %d, want %d; files: %q", len(got), len(want), r.machine.Files())
	}
}

// A clean stop gives compacted segments Kafka's names, and the next start removes second names.
func TestStuckReplacedSegmentAllowsRestart(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	enableFastCompaction(&r.options)
	d := r.mustOpen()
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "t-0")
		l.Configure(compactedConfig())
		for i := range 40 {
			mustAppendAsLeader(l, keyedBatch(int64(i), keyValue{fmt.Sprint(i % 30), strings.Repeat("v", 100)}), 0)
		}
	})
	r.checkpoint()
	rule := refuse(r, simdisk.OpRename, firstSegmentOfT0, env.ErrPermission)
	refuse(r, simdisk.OpRemove, firstSegmentOfT0, env.ErrPermission)
	r.step(func() { l.AdvanceHighWatermark(l.End()) })
	r.checkpoint()
	if rule.Fired == 0 {
		t.Fatal("the first segment was not replaced")
	}
	want := readLogBytes(r, l)
	stopAndCheckExport(t, r, false)
	r.options.Compaction.Enabled = false
	if err := r.open(); err != nil {
		t.Fatal(err)
	}
	if got := readLogBytes(r, r.directory.Find(topic, 0)); !bytes.Equal(got, want) {
		t.Errorf("bytes of the log: got %d, want %d", len(got), len(want))
	}
}
