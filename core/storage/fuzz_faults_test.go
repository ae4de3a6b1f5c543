package storage

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
	"barnabas/sim/simdisk/sweep"
)

// faultInjector disrupts the disk operations of rare call stacks more often than those of frequent ones.
type faultInjector struct {
	left  int // the number of faults to come
	calls map[[12]uintptr]int
}

// disrupt schedules a few faults, which may also hit the next recovery.
func (f *fuzzer) disrupt(*task.Task, *fuzzedLog) {
	f.faults.left = 1 + f.random.IntN(6)
	if f.faults.calls == nil {
		f.faults.calls = map[[12]uintptr]int{}
	}
}

func (f *fuzzer) injectFault(kind simdisk.Kind, _ string) (delay time.Duration) {
	if f.faults.left == 0 {
		return 0
	}
	var stack [12]uintptr
	runtime.Callers(2, stack[:])
	f.faults.calls[stack]++
	r, now := f.chance, f.kernel.Now()
	if r.IntN(4*f.faults.calls[stack]) > 0 || f.directory == nil && r.IntN(6) > 0 {
		return 0
	}
	f.faults.left--
	outcomes := sweep.Failing(kind)
	switch choice := r.IntN(8); {
	case choice < 3:
		f.logf("fault: slow %v", kind)
		return time.Duration(r.IntN(100)) * time.Millisecond
	case choice == 3:
		f.logf("fault: full disk")
		f.machine.Fill(now.Add(time.Duration(r.IntN(20))*time.Millisecond), 0)
		return 0
	case choice == 4 || kind == simdisk.OpReadAt && f.process.hasReadError:
		outcomes = sweep.Crashing(kind)
	}
	o := oneOf(r, outcomes...)
	f.logf("fault: %v %v", kind, o)
	f.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(kind), Times: 1, Until: now + 1, Effect: o.Effect, Error: o.Error, Crash: o.Crash,
	})
	return 0
}

// diskErrors is what follows from the errors that a process has received, whatever injected them.
type diskErrors struct {
	errors         int
	hasReadError   bool  // a second one could be a bad block, which is corruption
	mayFail        bool  // an error was not a shortage, which the directory must outlast
	mayLoseCache   bool  // a failed sync may have dropped earlier writes
	unreportedSync error // a failed sync since the last log line

	beingZeroed     []string // the journal segments whose last operation was a write of zeros
	hasRenamedSpare bool     // a handle keeps its path, so the spare's path may now stand for two files
}

func namesDiskError(err error) bool {
	causes := []error{env.ErrIO, env.ErrNoSpace, env.ErrReadOnly, env.ErrTooManyFiles}
	return slices.ContainsFunc(causes, func(cause error) bool { return strings.Contains(err.Error(), cause.Error()) })
}

func (f *fuzzer) observeDisk(p simdisk.Progress) {
	if *tracesDisk && p.Stage == simdisk.Done {
		f.logf("    %v %v %s at %d, %d bytes: %v", time.Duration(f.kernel.Now()), p.Kind, p.Path, p.Offset, len(p.Memory), p.Err)
	}
	f.process.syncs.observe(p)
	f.process.observeSegments(p)
	if p.Err == nil || !namesDiskError(p.Err) {
		return
	}
	f.logf("disk: %v %s: %v", p.Kind, p.Path, p.Err)
	e, class := &f.process.diskErrors, simdisk.Class(p.Path)
	e.errors++
	e.hasReadError = e.hasReadError || p.Kind == simdisk.OpReadAt
	// A sync that fails for lack of space may be retried only if the whole file is written again.
	isAmbiguous := p.Kind == simdisk.OpSync && isSpare(p.Path) && e.hasRenamedSpare
	holdsCommits := class == "journal-#.segment" && !isAmbiguous && !slices.Contains(e.beingZeroed, p.Path)
	holdsRecords := class == "#.log" || holdsCommits || strings.HasPrefix(class, QuarantinePartialPrefix)
	isShortage := errors.Is(p.Err, env.ErrNoSpace) || errors.Is(p.Err, env.ErrTooManyFiles)
	if isShortage && (p.Kind != simdisk.OpSync || !holdsRecords) {
		e.mayFail, e.mayLoseCache = e.mayFail || isAmbiguous, e.mayLoseCache || isAmbiguous
		return
	}
	e.mayFail = true
	if simdisk.Kinds.Has(simdisk.Syncs, p.Kind) {
		e.mayLoseCache, e.unreportedSync = true, fmt.Errorf("%v %s: %w", p.Kind, p.Path, p.Err)
	}
}

// observeSegments follows the journal segments that are being created. Their contents do not tell,
// because a failed sync can bring back those of an earlier file.
func (e *diskErrors) observeSegments(p simdisk.Progress) {
	switch {
	case p.Kind == simdisk.OpRename && isSpare(p.Path):
		e.hasRenamedSpare = true
	case p.Stage == simdisk.Submitted && p.Kind != simdisk.OpSync && simdisk.Class(p.Path) == "journal-#.segment":
		e.beingZeroed = slices.DeleteFunc(e.beingZeroed, func(path string) bool { return path == p.Path })
		if p.Kind == simdisk.OpWriteAt && !slices.ContainsFunc(p.Memory, func(b byte) bool { return b != 0 }) {
			e.beingZeroed = append(e.beingZeroed, p.Path)
		}
	}
}

func isSpare(path string) bool { return strings.HasSuffix(path, "/journal-0000000000.segment") }

// checkFailure checks that the directory is offline only for a reason, and names it.
func (f *fuzzer) checkFailure() {
	if err := f.directory.Failure(); err != nil {
		mustHold(f.process.mayFail, "the directory failed without a permanent error: %v", err)
		mustHold(namesDiskError(err), "the failure does not name its cause: %v", err)
	}
}
