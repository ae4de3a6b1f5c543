package storage

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

var exploreSeeds = flag.Int("explore.seeds", 1, "how often every small world is explored, each time with other latencies")

// maxCombinations is the number of crash states tried at one point. It is small by default, when
// each scenario is explored once.
func maxCombinations() int {
	if *exploreSeeds == 1 {
		return 8
	}
	return 24
}

// exploration crashes one scenario at every possible point.
type exploration struct {
	*modelHarness
	scenario           crashScenario
	violations         []error
	after              func(p *modelHarness, t *task.Task) error // if not nil, runs on each recovered directory
	interval, offered  int                                       // one of every interval states that are offered is checked
	states             int
	repeatedRecoveries int
	done               simdisk.ExplorationResult
}

// explore runs a scenario and crashes it at every point, trying a limited number of crash states at
// each.
func explore(w crashScenario, s simdisk.Strictness, seed uint64, limit int) *exploration {
	return exploreThen(w, s, seed, limit, nil)
}

// exploreThen runs a scenario, crashes it at every point, and calls after following each recovery.
func exploreThen(w crashScenario, s simdisk.Strictness, seed uint64, limit int, after func(*modelHarness, *task.Task) error) *exploration {
	return (&exploration{modelHarness: newModelHarness(seed, s), scenario: w, after: after, interval: 1}).crashEverywhere(limit)
}

// stateInterval is the sampling interval of crash states.
const stateInterval = 5

// exploreSample is exploreThen, but by default checks only a sample of the crash states.
func exploreSample(
	w crashScenario, s simdisk.Strictness, seed uint64, limit int, after func(*modelHarness, *task.Task) error,
) *exploration {
	x := &exploration{modelHarness: newModelHarness(seed, s), scenario: w, after: after, interval: samplingInterval(stateInterval)}
	return x.crashEverywhere(limit)
}

func (x *exploration) crashEverywhere(limit int) *exploration {
	w := x.scenario
	x.options.Durability = w.durability
	defer x.kernel.End()
	if w.before != nil {
		if err := x.startAndRun(func(t *task.Task) error { return w.before(x.modelHarness, t) }); err != nil {
			x.violations = append(x.violations, fmt.Errorf("before: %w", err))
			return x
		}
		x.kill(simdisk.ProcessDeath)
	}
	done := x.machine.Explore(simdisk.Exploration{
		CombinationsMax: limit,
		Guaranteed:      x.promised,
		Check:           x.checkCrashState,
	}, func() {
		if err := x.startAndRun(func(t *task.Task) error { return w.script(x.modelHarness, t) }); err != nil {
			x.violations = append(x.violations, err)
		}
	})
	x.violations = append(x.violations, done.Wrong...)
	x.done = done
	return x
}

// promised changes whenever more data must survive a crash.
func (x *exploration) promised() uint64 {
	return uint64(x.firstSurvivingState(simdisk.PowerLoss))<<32 | uint64(x.firstSurvivingState(simdisk.ProcessDeath))
}

// checkCrashState recovers from a crash and returns any violation. It sometimes crashes the
// recovery too.
func (x *exploration) checkCrashState(left *simdisk.Machine, kind simdisk.Crash) error {
	if x.offered++; x.offered%x.interval != 0 {
		return nil
	}
	x.states++
	n := uint64(x.states)
	moments := x.history[x.firstSurvivingState(kind):]
	err := x.recover(left, n, moments)
	if err != nil {
		return fmt.Errorf("%s, %v, state %d, %v: %w", x.scenario.name, left.Profile().Strictness, n, kind, err)
	}
	return nil
}

func (x *exploration) recover(left *simdisk.Machine, n uint64, moments []directoryState) error {
	p := newModelHarnessOn(left, n, x.options)
	defer p.kernel.End()
	first, err := p.checkRecovery(moments)
	if err != nil {
		return err
	}
	if x.after != nil {
		p.adopt(first)
		return p.run(func(t *task.Task) error { return x.after(p, t) })
	}
	if n%4 != 0 {
		return nil
	}
	before := stateHash(p.directory)
	again := []simdisk.Crash{simdisk.ProcessDeath, simdisk.PowerLoss}[n/4%2]
	if !areSafe(unsyncedStates(p.directory)) {
		again = simdisk.ProcessDeath
	}
	p.crash(again)
	x.repeatedRecoveries++
	if _, err := p.checkRecovery([]directoryState{first}); err != nil {
		return fmt.Errorf("recovered twice: %w", err)
	}
	if after := stateHash(p.directory); !slices.Equal(before, after) {
		return fmt.Errorf("the second recovery changed the state from %x to %x", before, after)
	}
	if n%16 != 0 {
		return nil
	}
	return p.continueAndRestart(first)
}

// unexpectedWarnings filters out the warnings that do not indicate corruption: a checkpoint or a
// commit torn by the crash, unsynced data lost with the power, and remote records that prevent an
// export.
func unexpectedWarnings(said []string) (left []string) {
	for _, line := range said {
		if !strings.Contains(line, "a crash interrupted its write") && !strings.HasPrefix(line, "LOST: ") &&
			!strings.Contains(line, " ends at a torn write;") && !strings.Contains(line, "only in the object store") {
			left = append(left, line)
		}
	}
	return left
}

// checkRecovery opens the directory and returns its contents, which must match a recorded state,
// without unexpected warnings.
func (p *modelHarness) checkRecovery(moments []directoryState) (found directoryState, err error) {
	err = p.startAndRun(func(t *task.Task) error {
		if found, err = p.observe(t); err != nil {
			return err
		}
		return found.checkAmong(moments)
	})
	if alarms := unexpectedWarnings(p.logLines); err == nil && (len(alarms) > 0 || len(p.directory.Recovered.Damaged) > 0) {
		err = fmt.Errorf("a false alarm: %q, %q", alarms, p.directory.Recovered.Damaged)
	}
	for _, l := range found.logs {
		if err == nil && len(l.corrupt) > 0 {
			err = fmt.Errorf("a false alarm: %s has corrupt ranges %v", l.name, l.corrupt)
		}
	}
	return found, err
}

// continueAndRestart uses a recovered directory, shuts it down, and reopens it.
func (p *modelHarness) continueAndRestart(from directoryState) error {
	p.adopt(from)
	// it never registers, so its clean shutdown must not hide the crash (rule S10)
	forgets := !p.directory.ClosedCleanly()
	err := p.run(func(t *task.Task) error {
		for _, l := range p.directory.Logs().All {
			if err := p.append(t, l, 2, 3000, -1); err != nil {
				return err
			}
		}
		if err := p.checkpoint(t); err != nil {
			return err
		}
		if err := p.verify(t); err != nil {
			return err
		}
		return p.directory.Close(t)
	})
	if err != nil {
		return fmt.Errorf("going on: %w", err)
	}
	p.crash(simdisk.PowerLoss)
	left := p.history[len(p.history)-1:]
	if forgets {
		left[0].epoch = -1
	}
	if _, err := p.checkRecovery(left); err != nil {
		return fmt.Errorf("after a clean shutdown: %w", err)
	}
	return nil
}

// minCrashStates is the minimum number of crash states in one round over all scenarios.
const minCrashStates = 12_000

// TestEveryCrashOfASmallModelRecovers tries every crash at every point of every scenario, as far as
// time allows.
func TestEveryCrashOfASmallModelRecovers(t *testing.T) {
	sample.Skip(t)
	if testing.Short() {
		t.Skip("-short: every crash of the small scenarios")
	}
	began := time.Now()
	var states, deeper atomic.Int64
	t.Run("worlds", func(t *testing.T) {
		for _, strictness := range []simdisk.Strictness{simdisk.Ordered, simdisk.PosixMin, simdisk.Adversarial} {
			t.Run(strictness.String(), func(t *testing.T) {
				t.Parallel()
				for seed := range uint64(*exploreSeeds) {
					for i, w := range crashScenarios {
						if (i+int(strictness))%samplingInterval(3) != 0 {
							continue
						}
						x := exploreSample(w, strictness, seed, maxCombinations(), nil)
						if len(x.violations) > 0 {
							t.Errorf("%s, seed %d: %v", w.name, seed, errors.Join(x.violations...))
						}
						t.Logf("%s: %d states at %d moments, %d combinations", w.name, x.states, x.done.Moments, x.done.Combinations)
						states.Add(int64(x.states))
						deeper.Add(int64(x.repeatedRecoveries))
					}
				}
			})
		}
	})
	t.Logf("%d crash states recovered, %d of them twice, in %v", states.Load(), deeper.Load(), time.Since(began).Round(time.Millisecond))
	if want := int64(minCrashStates * *exploreSeeds / samplingInterval(3*stateInterval)); states.Load() < want && !t.Failed() {
		t.Errorf("%d crash states, want %d", states.Load(), want)
	}
}
