package storage

import (
	"errors"
	"flag"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

var exploreSeeds = flag.Int("explore.seeds", 1, "how often every small world is explored, each time with other latencies")

// exploreMost is how many combinations are tried at one moment: few where a world is explored once, as every run of the tests does.
func exploreMost() int {
	if *exploreSeeds == 1 {
		return 8
	}
	return 24
}

// exploration crashes one world wherever it can.
type exploration struct {
	*play
	world  world
	wrong  []error
	after  func(p *play, t *task.Task) error // goes on with each recovered directory, or nil
	states int
	deeper int
	done   simdisk.Explored
}

// explore tells a world and crashes it everywhere, trying at most so many combinations of choices at one moment.
func explore(w world, s simdisk.Strictness, seed uint64, most int) *exploration {
	return exploreThen(w, s, seed, most, nil)
}

// exploreThen is explore, and has something done after each recovery.
func exploreThen(w world, s simdisk.Strictness, seed uint64, most int, after func(*play, *task.Task) error) *exploration {
	x := &exploration{play: newPlay(seed, s), world: w, after: after}
	x.options.Durability = w.durability
	defer x.kernel.End()
	if w.before != nil {
		if err := x.live(func(t *task.Task) error { return w.before(x.play, t) }); err != nil {
			x.wrong = append(x.wrong, fmt.Errorf("before: %w", err))
			return x
		}
		x.end(simdisk.ProcessDeath)
	}
	done := x.machine.Explore(simdisk.Exploration{
		CombinationsMax: most,
		Promised:        x.promised,
		Judge:           x.judge,
	}, func() {
		if err := x.live(func(t *task.Task) error { return w.script(x.play, t) }); err != nil {
			x.wrong = append(x.wrong, err)
		}
	})
	x.wrong = append(x.wrong, done.Wrong...)
	x.done = done
	return x
}

// promised changes whenever more must survive.
func (x *exploration) promised() uint64 {
	return uint64(x.survives(simdisk.PowerLoss))<<32 | uint64(x.survives(simdisk.ProcessDeath))
}

// judge recovers from a crash and says what is wrong with what was recovered. Now and then it crashes the recovery too.
func (x *exploration) judge(left *simdisk.Machine, kind simdisk.Crash) error {
	x.states++
	n := uint64(x.states)
	moments := x.moments[x.survives(kind):]
	err := x.recover(left, n, moments)
	if err != nil {
		return fmt.Errorf("%s, %v, state %d, %v: %w", x.world.name, left.Profile().Strictness, n, kind, err)
	}
	return nil
}

func (x *exploration) recover(left *simdisk.Machine, n uint64, moments []scene) error {
	p := onto(left, n, x.options)
	defer p.kernel.End()
	first, err := p.recovered(moments)
	if err != nil {
		return err
	}
	if x.after != nil {
		p.adopt(first)
		return p.proceed(func(t *task.Task) error { return x.after(p, t) })
	}
	if n%4 != 0 {
		return nil
	}
	before := hash(p.directory)
	again := []simdisk.Crash{simdisk.ProcessDeath, simdisk.PowerLoss}[n/4%2]
	if !areSafe(looseOf(p.directory)) {
		again = simdisk.ProcessDeath
	}
	p.crash(again)
	x.deeper++
	if _, err := p.recovered([]scene{first}); err != nil {
		return fmt.Errorf("recovered twice: %w", err)
	}
	if after := hash(p.directory); !slices.Equal(before, after) {
		return fmt.Errorf("recovered twice, the state was %x and is %x", before, after)
	}
	if n%16 != 0 {
		return nil
	}
	return p.goOn(first)
}

// alarms leaves out that a crash cut a checkpoint's writing off, and that the power took what was never promised to survive it: neither is
// damage.
func alarms(said []string) (left []string) {
	for _, line := range said {
		if !strings.Contains(line, "a crash cut its writing off") && !strings.HasPrefix(line, "LOST: ") {
			left = append(left, line)
		}
	}
	return left
}

// recovered opens the directory and returns what it holds, which must be one of the moments, found without an alarm.
func (p *play) recovered(moments []scene) (found scene, err error) {
	err = p.live(func(t *task.Task) error {
		if found, err = p.observe(t); err != nil {
			return err
		}
		return found.among(moments)
	})
	if alarms := alarms(p.said); err == nil && (len(alarms) > 0 || len(p.directory.Recovered.Damaged) > 0) {
		err = fmt.Errorf("a false alarm: %q, %q", alarms, p.directory.Recovered.Damaged)
	}
	for _, l := range found.logs {
		if err == nil && len(l.doubts) > 0 {
			err = fmt.Errorf("a false alarm: %s doubts %v", l.name, l.doubts)
		}
	}
	return found, err
}

// goOn uses a recovered directory, stops it, and opens it again.
func (p *play) goOn(from scene) error {
	p.adopt(from)
	forgets := !p.directory.ClosedCleanly() // it never registers, so its clean stop must not hide the crash (rule S10)
	err := p.proceed(func(t *task.Task) error {
		for _, l := range p.directory.Logs().All {
			if err := p.append(t, l, 2, 3000, -1); err != nil {
				return err
			}
		}
		if err := p.checkpoint(t); err != nil {
			return err
		}
		if err := p.look(t); err != nil {
			return err
		}
		return p.directory.Close(t)
	})
	if err != nil {
		return fmt.Errorf("going on: %w", err)
	}
	p.crash(simdisk.PowerLoss)
	left := p.moments[len(p.moments)-1:]
	if forgets {
		left[0].epoch = -1
	}
	if _, err := p.recovered(left); err != nil {
		return fmt.Errorf("after a clean stop: %w", err)
	}
	return nil
}

// exploreLeast is how many crash states a round over all worlds visits at least.
const exploreLeast = 12_000

// TestEveryCrashOfASmallWorldRecovers crashes every world at every moment in every way, or as many as there is time for.
func TestEveryCrashOfASmallWorldRecovers(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: a crash at every moment of small worlds")
	}
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // machines are cloned by the thousand
	began := time.Now()
	var states, deeper atomic.Int64
	t.Run("worlds", func(t *testing.T) {
		for _, strictness := range []simdisk.Strictness{simdisk.Ordered, simdisk.PosixMin, simdisk.Adversarial} {
			t.Run(strictness.String(), func(t *testing.T) {
				t.Parallel()
				for seed := range uint64(*exploreSeeds) {
					for _, w := range worlds {
						x := explore(w, strictness, seed, exploreMost())
						if len(x.wrong) > 0 {
							t.Errorf("%s, seed %d: %v", w.name, seed, errors.Join(x.wrong...))
						}
						t.Logf("%s: %d states at %d moments, %d combinations", w.name, x.states, x.done.Moments, x.done.Combinations)
						states.Add(int64(x.states))
						deeper.Add(int64(x.deeper))
					}
				}
			})
		}
	})
	t.Logf("%d crash states recovered, %d of them twice, in %v", states.Load(), deeper.Load(), time.Since(began).Round(time.Millisecond))
	if want := int64(exploreLeast * *exploreSeeds); states.Load() < want && !t.Failed() {
		t.Errorf("%d crash states, want %d", states.Load(), want)
	}
}
