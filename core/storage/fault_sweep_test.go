package storage

import (
	"errors"
	"flag"
	"fmt"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
	"barnabas/sim/simdisk/sweep"
)

var sweepPerClass = flag.Int("sweep.sites", 2, "how many operations of each kind on each class of files are failed; 0: all")

// expectation is what must become of a directory that meets a fault.
type expectation uint8

const (
	expectCrash           expectation = iota // the fault ends the process
	expectRecovery                           // a want that goes away: everything goes on
	expectOffline                            // a failed sync: for good
	expectOnlineOrOffline                    // either it goes on, or it is offline and says why
)

// faultRun is a program with one fault.
type faultRun struct {
	*modelHarness
	expect       expectation
	failure      error // of the directory
	openRejected bool  // an open said no
	killed       bool
}

// mixedProgram returns a program to sweep: two lives of a directory with a past, in which everything happens that happens to one.
func mixedProgram(seed uint64, s simdisk.Strictness, expect expectation) sweep.Run {
	return multiProcessProgram(seed, s, expect, setUpSegments, (*faultRun).mixedWorkload, (*faultRun).restartWorkload)
}

// largeProgram returns one whose appends go to their file first.
func largeProgram(seed uint64, s simdisk.Strictness, expect expectation) sweep.Run {
	return multiProcessProgram(seed, s, expect, withJournaledBatches(withLargeAppends(setUpTwoLogs)), (*faultRun).largeAppendWorkload, (*faultRun).restartWorkload)
}

// multiProcessProgram returns a program that tells a story in each life, after what came before.
func multiProcessProgram(seed uint64, s simdisk.Strictness, expect expectation, before func(*modelHarness, *task.Task) error, stories ...func(*faultRun, *task.Task) error) sweep.Run {
	return func(arm func(*simdisk.Machine)) error {
		p := &faultRun{modelHarness: newModelHarness(seed, s), expect: expect}
		defer p.kernel.End()
		if err := p.startAndRun(func(t *task.Task) error { return before(p.modelHarness, t) }); err != nil {
			return fmt.Errorf("before: %w", err)
		}
		p.kill(simdisk.ProcessDeath)
		p.machine.OnCrash = p.kill
		arm(p.machine)
		for _, story := range stories {
			if err := p.runProcess(func(t *task.Task) error { return story(p, t) }); err != nil || p.failure != nil || p.killed {
				return p.check(err)
			}
		}
		return p.check(nil)
	}
}

// firstStartProgram returns a program whose directory is made.
func firstStartProgram(seed uint64, s simdisk.Strictness, expect expectation) sweep.Run {
	return func(arm func(*simdisk.Machine)) error {
		p := &faultRun{modelHarness: newModelHarness(seed, s), expect: expect}
		defer p.kernel.End()
		p.machine.OnCrash = p.kill
		arm(p.machine)
		return p.check(p.runProcess(func(t *task.Task) error {
			if err := setUpTwoLogs(p.modelHarness, t); err != nil {
				return err
			}
			if err := p.checkpoint(t); err != nil {
				return err
			}
			return p.directory.Close(t)
		}))
	}
}

// runProcess has a life tell its story. When the open is refused it tries once more. It returns what no fault excuses.
func (p *faultRun) runProcess(fn func(*task.Task) error) error {
	for range 2 {
		err := p.startAndRun(fn)
		if errors.Is(err, errHangs) || errors.Is(err, errViolation) {
			return err
		}
		if errors.Is(err, errKilled) {
			if p.expect != expectCrash {
				return err
			}
			p.killed = true
			return nil
		}
		if p.directory == nil { // the open was refused
			if p.openRejected {
				return fmt.Errorf("the second open is refused, too: %w", err)
			}
			p.openRejected = true
			p.kill(simdisk.ProcessDeath)
			continue
		}
		p.failure = p.directory.Failure()
		if p.failure != nil {
			return p.stop()
		}
		if err != nil {
			return err
		}
		p.kill(simdisk.ProcessDeath)
		return nil
	}
	return nil
}

// stop has a directory that failed close: it says why, and does not wait for what will never be.
func (p *faultRun) stop() error {
	err := p.run(func(t *task.Task) error { return p.directory.Close(t) })
	if !errors.Is(err, p.failure) {
		return fmt.Errorf("closing says %w, the failure is %w", err, p.failure)
	}
	for _, known := range []error{env.ErrIO, env.ErrNoSpace, env.ErrReadOnly, env.ErrTooManyFiles} {
		if errors.Is(err, known) {
			return nil
		}
	}
	return fmt.Errorf("the failure does not say what happened: %w", err)
}

// check says what is wrong with the outcome, and has the directory go on without faults.
func (p *faultRun) check(err error) error {
	if err != nil {
		return err
	}
	if p.expect == expectOffline && p.failure == nil && !p.openRejected && len(p.logLines) == 0 && p.machine.FaultCount("D5")+p.machine.FaultCount("D7") > 0 {
		return errors.New("a sync failed and the directory goes on")
	}
	if p.expect == expectRecovery && p.failure != nil {
		return fmt.Errorf("it does not heal: %w", p.failure)
	}
	p.machine.EndFaults()
	if p.node.Alive() {
		p.kill(simdisk.PowerLoss)
	}
	p.logLines = nil
	found, err := p.checkRecovery(p.history[p.floor:])
	if err != nil {
		return err
	}
	return p.continueAndRestart(found)
}

// mixedWorkload is a life in which everything happens.
func (p *faultRun) mixedWorkload(t *task.Task) error {
	a, b := p.log(1), p.log(2)
	for i := range 6 {
		if err := p.append(t, a, 2, 3000, int64(i%2)); err != nil {
			return err
		}
		if err := p.appendAsFollower(t, b, 1, 5000); err != nil {
			return err
		}
		if err := p.sleep(t, 300*time.Microsecond); err != nil {
			return err
		}
	}
	p.vote("two", 5)
	if err := p.checkpoint(t); err != nil {
		return err
	}
	if err := p.change(t, a, b); err != nil {
		return err
	}
	if err := p.verifyWithRetry(t); err != nil {
		return err
	}
	return p.directory.Close(t)
}

// largeAppendWorkload is a life in which everything happens to a log with large appends.
func (p *faultRun) largeAppendWorkload(t *task.Task) error {
	l := p.log(1)
	for i := range 6 {
		if err := p.append(t, l, 1, 1200+1000*(i%3), int64(i%2)); err != nil {
			return err
		}
		if err := p.sleep(t, time.Duration(i%3)*300*time.Microsecond); err != nil {
			return err
		}
	}
	p.truncate(l, l.End()-2)
	for range 3 {
		if err := p.appendAsFollower(t, l, 1, 2500); err != nil {
			return err
		}
		if err := p.sleep(t, 500*time.Microsecond); err != nil {
			return err
		}
	}
	if err := p.checkpoint(t); err != nil {
		return err
	}
	p.expire(l)
	if err := p.append(t, l, 2, 1500, 7); err != nil {
		return err
	}
	if err := p.verifyWithRetry(t); err != nil {
		return err
	}
	return p.directory.Close(t)
}

// change truncates, refills, deletes, drops and makes again.
func (p *faultRun) change(t *task.Task, a, b *Log) error {
	p.truncate(b, b.End()-2)
	if err := p.appendAsFollower(t, b, 1, 900); err != nil {
		return err
	}
	p.expire(a)
	if err := p.checkpoints(t); err != nil {
		return err
	}
	p.drop(b)
	b = p.create([16]byte{9}, 1, "orders-1")
	c := p.create([16]byte{15: 1}, 0, "__cluster_metadata-0")
	for range 4 {
		for _, l := range []*Log{b, c} {
			if err := p.append(t, l, 1, 4000, -1); err != nil {
				return err
			}
		}
	}
	p.moveStart(a, a.DurableEnd()-1)
	return p.checkpoints(t)
}

// verifyWithRetry looks, and looks again if the disk did not let it.
func (p *faultRun) verifyWithRetry(t *task.Task) error {
	err := p.verify(t)
	if err != nil && !errors.Is(err, errViolation) && p.directory.Failure() == nil {
		err = p.verify(t)
	}
	return err
}

// restartWorkload is another life: it recovers, reads what is in files, and stops.
func (p *faultRun) restartWorkload(t *task.Task) error {
	if err := p.verifyWithRetry(t); err != nil {
		return err
	}
	if err := p.append(t, p.log(1), 1, 700, 7); err != nil {
		return err
	}
	return p.directory.Close(t)
}

// faultClass is a sort of faults.
type faultClass struct {
	name   string
	expect expectation
	small  bool // on small files only, which are written whole each time
}

// outcomes returns the outcomes of the sort. A sync without space is tried again where all that it covers is written again.
func (s *faultClass) outcomes(k simdisk.Kind) (all []sweep.Outcome) {
	for _, o := range sweep.Legal(k) {
		space, lack := o.Error == env.ErrNoSpace, o.Error == env.ErrNoSpace || o.Error == env.ErrTooManyFiles
		is := expectOnlineOrOffline
		switch {
		case o.Effect.Crashes():
			is = expectCrash
		case k == simdisk.OpSync && space && !s.small:
			is = expectOffline
		case lack:
			is = expectRecovery
		case simdisk.Kinds.Has(simdisk.Syncs, k):
			is = expectOffline
		}
		if is == s.expect && (!s.small || k == simdisk.OpSync) {
			all = append(all, o)
		}
	}
	return all
}

// keep says which sites the sort is for.
func (s *faultClass) keep(site simdisk.Site) bool {
	if site.Kind == simdisk.OpSyncDir && site.Class == "/" && s.expect == expectOffline {
		// The name of the data folder itself: it can't be made anew without taking away what an operator may have made.
		return false
	}
	appended := site.Class == "#.log" || site.Class == "journal-#.segment"
	return site.Kind != simdisk.OpSync || s.expect != expectOffline && !s.small || s.small != appended
}

const largeLife = "life of large appends"

// faultClasses of faults: together they are all that are legal.
var faultClasses = []faultClass{
	{"crash", expectCrash, false},
	{"want", expectRecovery, false},
	{"want in a sync", expectRecovery, true},
	{"sync", expectOffline, false},
	{"small sync", expectOffline, true},
	{"other", expectOnlineOrOffline, false},
}

// TestEveryOperationFails fails each disk operation of two programs in every way, one at a time.
func TestEveryOperationFails(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: a failure of every disk operation, in every way")
	}
	for _, s := range faultClasses {
		for kind, made := range map[string]func(uint64, simdisk.Strictness, expectation) sweep.Run{
			"birth": firstStartProgram, "life": mixedProgram, largeLife: largeProgram,
		} {
			keep := s.keep
			if kind == largeLife && *sweepPerClass > 0 { // the others are as in any life
				keep = func(site simdisk.Site) bool {
					return s.keep(site) && (site.Class == "#.log" || site.Class == "journal-#.segment")
				}
			}
			t.Run(s.name+" in a "+kind, func(t *testing.T) {
				t.Parallel()
				report, err := sweep.Over(sweep.Options{
					PerClass: *sweepPerClass, Keep: keep, Outcomes: s.outcomes, Variants: 2,
				}, made(1, simdisk.PosixMin, s.expect))
				if err != nil {
					t.Fatal(err)
				}
				for _, f := range report.Failures {
					t.Errorf("%v: %.700v", f.Try, f.Err)
				}
				if report.Fired != report.Tries || report.Tries == 0 && kind != largeLife {
					t.Errorf("%d of %d faults took effect", report.Fired, report.Tries)
				}
				t.Logf("%d operations, %d sites, %d tries", report.Operations, report.Sites, report.Tries)
			})
		}
	}
}
