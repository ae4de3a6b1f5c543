package journal

import (
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// A crashScenario is a script of a few commits, small enough to try every possible crash of it.
// Each inner list holds the appends of one step, as arguments of harness.append.
type crashScenario struct {
	name   string
	steps  [][]int
	gap    time.Duration // pause between steps
	synced bool
	early  bool // several commits in flight
	close  bool
}

var crashScenarios = []crashScenario{
	{"one by one", [][]int{{10}, {20}, {30}}, 400 * time.Microsecond, true, false, false},
	{"grouped", [][]int{{10, 20, 30}, {-1, 10}, {40}}, 60 * time.Microsecond, true, false, false},
	{"of several blocks", [][]int{{5000}, {3900, 200}}, 400 * time.Microsecond, true, false, false},
	{"two in flight", [][]int{{10}, {4500}, {20}, {30}}, 10 * time.Microsecond, true, true, false},
	{"over a border of segments", [][]int{{9000}, {9000}, {9000}, {10}}, 200 * time.Microsecond, true, true, false},
	{"closed", [][]int{{10}, {20, -1}}, 100 * time.Microsecond, true, false, true},
	{"replicated", [][]int{{10}, {20}, {30, 40}, {50}}, 50 * time.Microsecond, false, false, false},
	{"replicated, with a vote", [][]int{{10}, {-1}, {20}, {5000}, {-1}, {30}}, 120 * time.Microsecond, false, true, false},
}

const (
	statesPerCrash = 32 // crash states per point; a sample if there are more
)

// crashExplorer crashes one scenario at every event.
type crashExplorer struct {
	*harness
	scenario  crashScenario
	violation []string
	issued    history
	must      [2]int // number of entries that must survive, by kind of crash
	states    int
	points    int
	seen      map[uint64]bool // states already checked, including their required entries
}

var exploreSeeds = flag.Int("explore.seeds", 1, "how often every small world is explored, each time with other latencies")

func TestEveryCrashOfASmallModelRecovers(t *testing.T) {
	sample.Skip(t)
	if testing.Short() {
		t.Skip("-short: every crash of the small scenarios")
	}
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // the test clones thousands of machines
	interval := 3                                     // the sample has each scenario on one kind of disk
	if os.Getenv("TEST_FULL") == "1" {
		interval = 1
	}
	if *exploreSeeds > 1 {
		interval = 1
	}
	began := time.Now()
	var states, points atomic.Int64
	t.Run("worlds", func(t *testing.T) {
		for _, strictness := range []simdisk.Strictness{simdisk.Ordered, simdisk.PosixMin, simdisk.Adversarial} {
			t.Run(strictness.String(), func(t *testing.T) {
				t.Parallel()
				for seed := range uint64(*exploreSeeds) {
					for i, w := range crashScenarios {
						if (i+int(strictness))%interval != 0 {
							continue
						}
						e := newCrashExplorer(w, strictness, seed)
						if e.run(); len(e.violation) > 0 {
							t.Fatalf("%s: %s", w.name, e.violation[0])
						}
						states.Add(int64(e.states))
						points.Add(int64(e.points))
					}
				}
			})
		}
	})
	t.Logf("%d crash states at %d points recovered in %v", states.Load(), points.Load(), time.Since(began).Round(time.Millisecond))
	if want := int64(8_000 * *exploreSeeds / interval); states.Load() < want && !t.Failed() {
		t.Errorf("%d crash states, want %d", states.Load(), want)
	}
}

func newCrashExplorer(w crashScenario, s simdisk.Strictness, seed uint64) *crashExplorer {
	o := Options{
		Dir: "data", SegmentBytes: 32 << 10, BytesMax: 128 << 10, CommitBytesMax: 12 << 10,
		ArenaBytesMax: 96 << 10, ChunkBytes: 12 << 10, Synced: w.synced,
	}
	e := &crashExplorer{scenario: w, seen: map[uint64]bool{}, harness: newHarness(seed, s, o)}
	if w.early {
		e.probe = earlyCommitProbe{}
	}
	return e
}

// run runs the scenario and crashes it at every event, stopping at the first violation.
func (e *crashExplorer) run() {
	defer e.kernel.End()
	ended := false
	e.startOpen(func(err error) {
		if err != nil {
			e.violation = append(e.violation, err.Error())
		}
	})
	e.loop.Go("script", func(s *task.Task) {
		for e.journal == nil {
			s.Sleep(e.loop.Now() + 1000)
		}
		for _, sizes := range e.scenario.steps {
			for _, size := range sizes {
				e.append(&e.issued, size)
			}
			s.Sleep(e.loop.Now().Add(e.scenario.gap))
		}
		if e.scenario.close {
			if err := e.journal.Close(s); err != nil {
				e.violation = append(e.violation, err.Error())
			}
		} else {
			s.Sleep(e.loop.Now().Add(11 * time.Millisecond))
		}
		ended = true
	})
	var last [5]uint64
	for !ended && len(e.violation) == 0 {
		e.kernel.Run(e.kernel.Now() + 20) // the minimum time between two events of one machine
		now := [5]uint64{uint64(e.machine.InFlight()), e.machine.Operations, uint64(len(e.issued.items))}
		if e.journal != nil {
			now[3], now[4] = e.journal.marks.Written, e.journal.marks.Durable
		}
		if now != last {
			last = now
			e.crashHere()
		}
	}
}

// crashHere tries every state that either kind of crash may leave now.
func (e *crashExplorer) crashHere() {
	e.points++
	e.must = [2]int{}
	if e.journal != nil {
		e.must[simdisk.PowerLoss] = e.issued.acked(e.journal.marks.Durable)
		e.must[simdisk.ProcessDeath] = e.issued.acked(e.journal.marks.Written)
	}
	for _, kind := range []simdisk.Crash{simdisk.ProcessDeath, simdisk.PowerLoss} {
		e.machine.CrashStates(kind, statesPerCrash, func(left *simdisk.Machine) {
			h := left.Hash() ^ uint64(e.must[kind]*64+len(e.issued.items))*0x9e3779b97f4a7c15
			if len(e.violation) > 0 || e.seen[h] {
				return
			}
			e.seen[h] = true
			e.states++
			if err := e.recover(left, e.must[kind]); err != nil {
				e.violation = append(e.violation, fmt.Sprintf("%v loss at %d ns with %d in flight: %v",
					kind, e.kernel.Now(), e.machine.InFlight(), err))
			}
		})
	}
}

// recover opens a crash state and checks it. Every eighth state continues with another commit and
// another power loss.
func (e *crashExplorer) recover(left *simdisk.Machine, must int) error {
	r := newHarnessOnDisk(left, uint64(e.states), e.options)
	defer r.kernel.End() // otherwise its tasks keep the whole simulation in memory
	if err := r.open(); err != nil {
		return err
	}
	if err := e.issued.compare(r.replayed, must); err != nil {
		return err
	}
	if !e.issued.isCommitBoundary(len(r.replayed.items)) {
		return fmt.Errorf("%d entries: part of a commit was recovered", len(r.replayed.items))
	}
	if e.states%8 != 0 {
		return nil
	}
	r.options.Synced = true
	r.crash(simdisk.PowerLoss)
	if err := r.open(); err != nil {
		return fmt.Errorf("again: %w", err)
	}
	after := history{items: append([]*historyEntry(nil), r.replayed.items...)}
	r.step(func() { r.append(&after, 4000) })
	r.advance(time.Millisecond)
	durable := len(after.items)
	if r.journal.marks.Durable < after.items[durable-1].sequence {
		durable--
	}
	r.step(func() { r.append(&after, 4000) })
	r.advance(40 * time.Microsecond)
	r.crash(simdisk.PowerLoss)
	if err := r.open(); err != nil {
		return fmt.Errorf("after more: %w", err)
	}
	if err := after.compare(r.replayed, durable); err != nil {
		return fmt.Errorf("after more: %w", err)
	}
	return nil
}
