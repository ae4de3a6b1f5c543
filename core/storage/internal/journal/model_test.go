package journal

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"

	"pgregory.net/rapid"

	"barnabas/core/simhook"
	_ "barnabas/fuzz/seeded"
)

// seededProbe takes buggify paths at random, from a seed.
type seededProbe struct {
	random env.Random
	calls  uint64
	seen   map[simhook.Probe]int
}

func (p *seededProbe) Chance(site simhook.BuggifyPoint) bool {
	p.calls++
	return p.random.OneIn(6, 1, uint64(site), p.calls)
}

func (p *seededProbe) Hit(m simhook.Probe) {
	if p.seen == nil {
		p.seen = map[simhook.Probe]int{}
	}
	p.seen[m]++
}

// model pairs a journal with its expected contents.
type model struct {
	*harness
	t        *rapid.T
	issued   history
	reported Marks // the marks that the current process reported
	crashes  int
	sizes    []int // the entry sizes to append
}

func (m *model) reopen() {
	// Segments created under another configuration keep their size.
	m.options.SegmentBytes = rapid.SampledFrom([]int{smallOptions.SegmentBytes, smallOptions.SegmentBytes, 48 << 10, 80 << 10}).Draw(m.t, "segment bytes")
	if err := m.open(); err != nil {
		m.t.Fatalf("life %d: %v", m.starts, err)
	}
	m.watch()
}

func (m *model) watch() {
	m.reported = m.journal.Marks()
	m.journal.OnMarks(func(now Marks) {
		if now.Written < m.reported.Written || now.Durable < m.reported.Durable || now.Durable > now.Written {
			m.t.Fatalf("marks go from %v to %v", m.reported, now)
		}
		m.reported = now
	})
}

// check compares the recovered entries with the model, and resets the model to them.
func (m *model) check(acked int) {
	if err := m.issued.compare(m.replayed, acked); err != nil {
		m.t.Fatalf("life %d, %v: %v", m.starts, m.machine.Profile().Strictness, err)
	}
	if !m.issued.isCommitBoundary(len(m.replayed.items)) {
		m.t.Fatalf("process %d: part of a commit was recovered", m.starts)
	}
	m.issued.items = m.replayed.items
	for _, it := range m.issued.items {
		it.sequence = 0 // recovery made it durable
	}
}

// survivorCounts holds how many entries must survive a power loss, and a process crash.
type survivorCounts struct{ durable, acked int }

// crashNow kills the process and returns how many entries must survive.
func (m *model) crashNow(kind simdisk.Crash) (e survivorCounts) {
	e.durable = m.issued.acked(m.reported.Durable)
	e.acked = e.durable
	if kind == simdisk.ProcessDeath && !m.options.Synced {
		e.acked = m.issued.acked(m.reported.Written)
	}
	m.crashes++
	m.crash(kind)
	return e
}

func (m *model) act(t *rapid.T) {
	switch rapid.IntRange(0, 11).Draw(t, "action") {
	case 0, 1, 2, 3:
		m.appendSome(t)
	case 4, 5, 6:
		m.advance(time.Duration(rapid.IntRange(0, 400).Draw(t, "µs")) * time.Microsecond)
	case 7:
		m.advance([]time.Duration{12 * time.Millisecond, 1200 * time.Millisecond}[rapid.IntRange(0, 1).Draw(t, "long")])
	case 8, 9:
		m.crashAndReopen(t)
	case 10:
		m.closeAndReopen()
	case 11:
		m.read(t)
	}
}

// closeAndReopen shuts down cleanly and reopens. Close reports an error if even the closing commit
// does not fit.
func (m *model) closeAndReopen() {
	err := m.close()
	must := len(m.issued.items)
	if errors.Is(err, ErrBusy) || errors.Is(err, ErrFull) {
		must = m.issued.acked(m.reported.Durable)
	} else if err != nil {
		m.t.Fatal(err)
	}
	m.reopen()
	m.check(must)
	// Leftovers of an earlier crash may remain after the end and look like a torn tail.
	if !m.recovered.Clean && m.crashes == 0 && err == nil {
		m.t.Fatalf("a clean shutdown was not recognized: %+v", m.recovered)
	}
}

func (m *model) appendSome(t *rapid.T) {
	sizes := rapid.SliceOfN(rapid.SampledFrom(m.sizes), 1, 4).Draw(t, "sizes")
	m.step(func() {
		for _, size := range sizes {
			// Control entries do not wait for their segment, so neither do these.
			if err := m.journal.CheckCapacity(max(size, 0) + 200); err == nil || errors.Is(err, errAllocating) {
				m.append(&m.issued, size)
			}
		}
	})
}

func (m *model) crashAndReopen(t *rapid.T) {
	kinds := rapid.SampledFrom([]simdisk.Crash{simdisk.ProcessDeath, simdisk.PowerLoss})
	must := m.crashNow(kinds.Draw(t, "kind"))
	// rule J17: existing commits are replayed whatever the new setting is
	m.options.Synced = rapid.Bool().Draw(t, "synced")
	for rapid.IntRange(0, 2).Draw(t, "crash while opening") == 0 {
		m.startOpen(func(err error) {
			if err != nil {
				m.t.Fatalf("life %d: %v", m.starts, err)
			}
		})
		m.advance(time.Duration(rapid.IntRange(0, 3000).Draw(t, "µs")) * time.Microsecond)
		kind := kinds.Draw(t, "kind")
		if m.crash(kind); kind == simdisk.PowerLoss {
			must.acked = must.durable
		}
	}
	m.reopen()
	m.check(must.acked)
}

// read reads a random batch, from memory or from the file, and compares its bytes.
func (m *model) read(t *rapid.T) {
	if len(m.issued.items) == 0 {
		return
	}
	it := m.issued.items[rapid.IntRange(0, len(m.issued.items)-1).Draw(t, "item")]
	if len(it.payload) == 0 {
		return
	}
	m.runTask(func(s *task.Task) { readBack(t, s, m.journal, it) })
}

func readBack(t rapid.TB, s *task.Task, j *Journal, it *historyEntry) {
	length := uint32(len(it.payload))
	p, _, pin, err := j.Bytes(it.at, length)
	if pin == nil && err == nil {
		if _, err := j.Load(it.at, length).Wait(s); err != nil {
			t.Fatalf("%v: %v", it, err)
		}
		p, _, pin, err = j.Bytes(it.at, length)
	}
	if err != nil || pin == nil {
		t.Fatalf("%v: in memory %v, %v", it, pin != nil, err)
	}
	if !bytes.Equal(p, it.payload) {
		t.Fatalf("%v reads back different bytes", it)
	}
	pin.Release()
}

func TestEveryCrashKeepsWhatWasAcknowledged(t *testing.T) {
	seen := map[simhook.Probe]int{}
	for _, strictness := range []simdisk.Strictness{simdisk.Ordered, simdisk.PosixMin, simdisk.Adversarial} {
		t.Run(strictness.String(), func(t *testing.T) {
			rapid.Check(t, func(rt *rapid.T) {
				o := smallOptions
				o.Synced = rapid.Bool().Draw(rt, "synced")
				seed := rapid.Uint64().Draw(rt, "seed")
				m := &model{harness: newHarness(seed, strictness, o), t: rt, sizes: []int{-1, 0, 1, 100, 100, 3000, 4000, 9000, 30000}}
				probe := &seededProbe{random: env.NewRandom(seed, 12)}
				m.probe = probe
				m.reopen()
				for range rapid.IntRange(5, 60).Draw(rt, "actions") {
					m.act(rt)
				}
				m.closeAndReopen()
				for mark, n := range probe.seen {
					seen[mark] += n
				}
			})
		})
	}
	for _, mark := range []simhook.Probe{
		simhook.ProbeCommitGrouped, simhook.ProbeJournalRolled, simhook.ProbeRecoveredTornTail, simhook.ProbeRecoveredClean,
		simhook.ProbeColdRead, simhook.ProbeJournalFull,
	} {
		if seen[mark] == 0 {
			t.Errorf("no run reached %v", mark)
		}
	}
}

func TestMain(m *testing.M) {
	flag.Parse()
	if f := flag.Lookup("rapid.checks"); f.Value.String() == f.DefValue {
		_ = f.Value.Set("120")
	}
	os.Exit(m.Run())
}
