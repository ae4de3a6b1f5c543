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

// expectation is the required outcome of a fault.
type expectation uint8

const (
	expectCrash           expectation = iota // the fault kills the process
	expectRecovery                           // a temporary shortage: the directory keeps working
	expectOffline                            // a failed sync: the directory goes offline permanently
	expectOnlineOrOffline                    // the directory keeps working, or goes offline and reports the cause
)

// faultRun is one run of a program with one injected fault.
type faultRun struct {
	*modelHarness
	expect       expectation
	failure      error // the directory's failure
	openRejected bool  // an Open failed
	killed       bool
}

// mixedProgram returns a program that runs two processes on an existing directory and exercises
// every operation.
func mixedProgram(seed uint64, s simdisk.Strictness, expect expectation) sweep.Run {
	return multiProcessProgram(seed, s, expect, setUpSegments, (*faultRun).mixedWorkload, (*faultRun).restartWorkload)
}

// largeProgram returns a program whose appends bypass the journal.
func largeProgram(seed uint64, s simdisk.Strictness, expect expectation) sweep.Run {
	return multiProcessProgram(seed, s, expect, withJournaledBatches(withLargeAppends(setUpTwoLogs)), (*faultRun).largeAppendWorkload, (*faultRun).restartWorkload)
}

// multiProcessProgram returns a program that runs a setup and then one script per process.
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

// firstStartProgram returns a program that creates the directory.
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

// runProcess runs one process's script, retrying once if Open fails. It returns any error that the
// fault does not explain.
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
		if p.directory == nil { // Open failed
			if p.openRejected {
				return fmt.Errorf("the second Open failed too: %w", err)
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

// stop closes a failed directory. Close must return the cause and must not hang.
func (p *faultRun) stop() error {
	err := p.run(func(t *task.Task) error { return p.directory.Close(t) })
	if !errors.Is(err, p.failure) {
		return fmt.Errorf("Close returned %w, but the failure is %w", err, p.failure)
	}
	for _, known := range []error{env.ErrIO, env.ErrNoSpace, env.ErrReadOnly, env.ErrTooManyFiles} {
		if errors.Is(err, known) {
			return nil
		}
	}
	return fmt.Errorf("the failure does not name its cause: %w", err)
}

// check validates the outcome and then uses the directory without faults.
func (p *faultRun) check(err error) error {
	if err != nil {
		return err
	}
	if p.expect == expectOffline && p.failure == nil && !p.openRejected && len(p.logLines) == 0 && p.machine.FaultCount("D5")+p.machine.FaultCount("D7") > 0 {
		return errors.New("a sync failed, but the directory is still online")
	}
	if p.expect == expectRecovery && p.failure != nil {
		return fmt.Errorf("the directory did not recover: %w", p.failure)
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

// mixedWorkload exercises every operation.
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

// largeAppendWorkload exercises every operation on a log with large appends.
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

// change truncates, appends, deletes records, drops a log and recreates it.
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

// verifyWithRetry verifies the directory, and retries after an I/O error.
func (p *faultRun) verifyWithRetry(t *task.Task) error {
	err := p.verify(t)
	if err != nil && !errors.Is(err, errViolation) && p.directory.Failure() == nil {
		err = p.verify(t)
	}
	return err
}

// restartWorkload recovers, reads from the segment files, and shuts down.
func (p *faultRun) restartWorkload(t *task.Task) error {
	if err := p.verifyWithRetry(t); err != nil {
		return err
	}
	if err := p.append(t, p.log(1), 1, 700, 7); err != nil {
		return err
	}
	return p.directory.Close(t)
}

// faultClass is a class of faults.
type faultClass struct {
	name   string
	expect expectation
	small  bool // only on small files, which are always rewritten in full
}

// outcomes returns the class's fault outcomes. A sync that fails with ENOSPC may be retried only if
// all the data it covers is rewritten.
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

// keep selects the fault sites that the class applies to.
func (s *faultClass) keep(site simdisk.Site) bool {
	if site.Kind == simdisk.OpSyncDir && site.Class == "/" && s.expect == expectOffline {
		// The data directory's own name cannot be recreated without destroying what an operator may
		// have set up.
		return false
	}
	appended := site.Class == "#.log" || site.Class == "journal-#.segment"
	return site.Kind != simdisk.OpSync || s.expect != expectOffline && !s.small || s.small != appended
}

const largeLife = "life of large appends"

// faultClasses together cover all legal faults.
var faultClasses = []faultClass{
	{"crash", expectCrash, false},
	{"want", expectRecovery, false},
	{"want in a sync", expectRecovery, true},
	{"sync", expectOffline, false},
	{"small sync", expectOffline, true},
	{"other", expectOnlineOrOffline, false},
}

// TestEveryOperationFails injects every kind of fault into each disk operation of the programs, one
// at a time.
func TestEveryOperationFails(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: every fault of every disk operation")
	}
	for _, s := range faultClasses {
		for kind, made := range map[string]func(uint64, simdisk.Strictness, expectation) sweep.Run{
			"birth": firstStartProgram, "life": mixedProgram, largeLife: largeProgram,
		} {
			sites := 0
			keep := func(site simdisk.Site) bool {
				// the other operations are the same in every program
				if kind == largeLife && *sweepPerClass > 0 && site.Class != "#.log" && site.Class != "journal-#.segment" {
					return false
				}
				if !s.keep(site) || len(s.outcomes(site.Kind)) == 0 {
					return false
				}
				sites++
				return (sites-1)%samplingInterval(9) == 0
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
