package simdisk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// A is a small crash-safe program that maintains a sum. Additions are appended to a log. A
// checkpoint writes the sum to a new file and renames it over the old one. Recovery replays the log
// records that the checkpoint does not cover.
type sumStore struct {
	disk  *Disk
	bugs  sumStoreBugs
	log   env.File
	sum   uint64 // sum of all acknowledged additions
	added uint64 // number of acknowledged additions
	next  int64  // log offset of the next record
	acked *uint64
}

// sumStoreBugs selects the deliberate bugs that the exploration must find.
type sumStoreBugs struct {
	replaysTwice    bool // recovery replays records that the checkpoint covers
	renamesUnsynced bool // the checkpoint is renamed before it is synced
	truncatesEarly  bool // the log is truncated before the rename is durable
	acksEarly       bool // an addition is acknowledged before it is durable
}

// encodePair encodes a one-block log record (sequence number, amount) or checkpoint (sequence
// number, sum).
func encodePair(a, b uint64) []byte {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, a), b)
}

func (y *sumStore) write(s *task.Task, f env.File, a, b uint64, at int64) error {
	p := y.disk.Buffer(1)
	defer y.disk.FreeBuffer(p)
	clear(p)
	copy(p, encodePair(a, b))
	_, err := f.WriteSync(p, at).Wait(s)
	return err
}

func (y *sumStore) open(s *task.Task) error {
	_, err := y.disk.MkdirAll("d").Wait(s)
	if err != nil {
		return err
	}
	if y.log, err = y.disk.Open("d/log", env.OpenCreate).Wait(s); err != nil {
		return err
	}
	p := make([]byte, 16)
	if f, err := y.disk.Open("d/sum", env.OpenExisting).Wait(s); err == nil {
		n, err := f.ReadAt(p, 0).Wait(s)
		if err != nil || n != 16 {
			return fmt.Errorf("the checkpoint has %d bytes: %w", n, err)
		}
		f.Close()
		y.added, y.sum = binary.LittleEndian.Uint64(p), binary.LittleEndian.Uint64(p[8:])
	} else if !errors.Is(err, env.ErrNotExist) {
		return err
	}
	for ; ; y.next += env.BlockBytes {
		n, err := y.log.ReadAt(p, y.next).Wait(s)
		if err != nil {
			return err
		}
		number := binary.LittleEndian.Uint64(p)
		if n < 16 || number == 0 {
			break
		}
		if number == y.added+1 || y.bugs.replaysTwice {
			y.added, y.sum = max(y.added, number), y.sum+binary.LittleEndian.Uint64(p[8:])
		}
	}
	if _, err = y.disk.SyncDir("d").Wait(s); err != nil {
		return err
	}
	if _, err = y.disk.SyncDir("").Wait(s); err != nil {
		return err
	}
	return y.checkpoint(s)
}

func (y *sumStore) add(s *task.Task, amount uint64) error {
	y.added, y.sum = y.added+1, y.sum+amount
	if y.bugs.acksEarly {
		*y.acked = y.added
	}
	if err := y.write(s, y.log, y.added, amount, y.next); err != nil {
		return err
	}
	y.next += env.BlockBytes
	*y.acked = y.added
	return nil
}

func (y *sumStore) checkpoint(s *task.Task) error {
	f, err := y.disk.Open("d/sum.new", env.OpenCreate).Wait(s)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.WriteAt(encodePair(y.added, y.sum), 0).Wait(s); err != nil {
		return err
	}
	if !y.bugs.renamesUnsynced {
		if _, err := f.Sync().Wait(s); err != nil {
			return err
		}
	}
	if _, err := y.disk.Rename("d/sum.new", "d/sum").Wait(s); err != nil {
		return err
	}
	if !y.bugs.truncatesEarly {
		if _, err := y.disk.SyncDir("d").Wait(s); err != nil {
			return err
		}
	}
	y.next = 0
	if _, err := y.log.Truncate(0).Wait(s); err != nil {
		return err
	}
	_, err = y.log.Sync().Wait(s)
	return err
}

// amount returns the value of the nth addition.
func amount(n uint64) uint64 { return 1 << n }

// sumStoreRun is a simulation that runs a sumStore.
type sumStoreRun struct {
	*testMachine
	store *sumStore
	acked uint64
	err   error
	done  bool
}

func newSumStoreRun(machine *Machine, seed uint64, s Strictness, bugs sumStoreBugs) *sumStoreRun {
	k := kernel.New(env.NewRandom(seed, 11))
	w := &sumStoreRun{testMachine: &testMachine{kernel: k, node: k.Add(), machine: machine}}
	if machine == nil {
		w.machine = New(k, w.node, Plain(s))
	} else {
		machine.Attach(k, w.node)
	}
	w.start()
	w.store = &sumStore{disk: w.disk, bugs: bugs, acked: &w.acked}
	return w
}

// runStore opens the store and performs the given number of additions.
func (w *sumStoreRun) runStore(additions uint64) {
	w.loop.Go("tally", func(s *task.Task) {
		w.err = w.store.open(s)
		for i := uint64(0); i < additions && w.err == nil; i++ {
			w.err = w.store.add(s, amount(w.store.added+1))
			if i == 1 && w.err == nil {
				w.err = w.store.checkpoint(s)
			}
		}
		w.done = true
	})
	w.node.Poke()
	for !w.done && w.node.Alive() && w.kernel.Run(w.kernel.Now().Add(time.Second)) {
	}
}

// check verifies the recovered sum.
func (y *sumStore) check(acked, issued uint64) error {
	if y.added < acked || y.added > issued {
		return fmt.Errorf("%d additions survived, but %d were acknowledged and %d issued", y.added, acked, issued)
	}
	want := uint64(0)
	for n := range y.added {
		want += amount(n + 1)
	}
	if y.sum != want {
		return fmt.Errorf("the sum of %d additions is %b, want %b", y.added, y.sum, want)
	}
	return nil
}

// exploreSumStore crashes a sumStore at every point, and crashes each recovery again.
func exploreSumStore(s Strictness, bugs sumStoreBugs) (done, again ExplorationResult) {
	w := newSumStoreRun(nil, 1, s, bugs)
	defer w.kernel.End()
	seen := map[uint64]bool{}
	recovered := func(left *Machine, acked uint64, deeper func(*sumStoreRun)) error {
		r := newSumStoreRun(left, 2, s, bugs)
		defer r.kernel.End()
		if deeper != nil {
			deeper(r)
		} else {
			r.runStore(0)
		}
		if r.err != nil {
			return r.err
		}
		return r.store.check(acked, w.store.added)
	}
	done = w.machine.Explore(Exploration{
		Guaranteed: func() uint64 { return w.acked },
		Check: func(left *Machine, _ Crash) error {
			acked := w.acked
			var bad []error
			err := recovered(left, acked, func(r *sumStoreRun) {
				inner := r.machine.Explore(Exploration{
					Guaranteed: func() uint64 { return acked<<32 | w.store.added },
					Check:      func(left *Machine, _ Crash) error { return recovered(left, acked, nil) },
					Seen:       seen,
				}, func() { r.runStore(0) })
				again.States += inner.States
				again.Combinations += inner.Combinations
				again.Incomplete += inner.Incomplete
				bad = inner.Wrong
			})
			return errors.Join(append(bad, err)...)
		},
	}, func() { w.runStore(4) })
	return done, again
}

func TestExploringFindsWhatIsWrongWithARecovery(t *testing.T) {
	// These counts are deterministic. If a change to the disk model alters them, find out why
	// before updating them.
	want := map[Strictness][2]int{Ordered: {47, 196}, PosixMin: {56, 313}, Adversarial: {204, 2777}}
	for _, s := range []Strictness{Ordered, PosixMin, Adversarial} {
		began := time.Now()
		done, again := exploreSumStore(s, sumStoreBugs{})
		took := time.Since(began)
		if len(done.Wrong) > 0 || done.Incomplete+again.Incomplete > 0 {
			t.Fatalf("%v: %+v, %+v", s, done, again)
		}
		if got := [2]int{done.States, again.States}; got != want[s] {
			t.Errorf("%v: got %d states and %d recovery states, want %v", s, got[0], got[1], want[s])
		}
		t.Logf("%v: %+v, then %+v: %.0f combinations a second", s, done, again,
			float64(done.Combinations+again.Combinations)/took.Seconds())
		for name, bugs := range map[string]sumStoreBugs{
			"twice": {replaysTwice: true}, "unsynced": {renamesUnsynced: true}, "early": {truncatesEarly: true}, "promised": {acksEarly: true},
		} {
			if done, _ := exploreSumStore(s, bugs); len(done.Wrong) == 0 {
				t.Errorf("%v: the bug %q was not found: %+v", s, name, done)
			}
		}
	}
}

// TestEveryStateIsVisited uses programs that are small enough to count their crash states by hand.
func TestEveryStateIsVisited(t *testing.T) {
	sectorsOf := func(n int) int { return 1 << n }
	for _, c := range []struct {
		name       string
		strictness Strictness
		kind       Crash
		states     int // distinct visible states
		judged     int // distinct states, including unsynced versions
		run        func(s *task.Task, d *Disk, f env.File)
	}{
		{"the sectors of a direct write", PosixMin, PowerLoss, sectorsOf(8), sectorsOf(8), func(_ *task.Task, d *Disk, f env.File) {
			f.WriteSync(filledBlocks(d, 1, 'b'), 0)
		}},
		{"the blocks of a direct write", Ordered, PowerLoss, sectorsOf(3), sectorsOf(3), func(_ *task.Task, d *Disk, f env.File) {
			f.WriteSync(filledBlocks(d, 3, 'b'), 0)
		}},
		{"blocks in the page cache", PosixMin, PowerLoss, 3 * 3 * 2, 18, func(s *task.Task, d *Disk, f env.File) {
			f.WriteAt(filledBlocks(d, 2, 'b'), 0).Wait(s)
			f.WriteAt(filledBlocks(d, 3, 'c'), 0).Wait(s)
		}},
		{"versions of a block", PosixMin, PowerLoss, 8, 8, func(s *task.Task, d *Disk, f env.File) {
			for i := range byte(7) {
				f.WriteAt([]byte{'b' + i}, 0).Wait(s)
			}
		}},
		{"names", PosixMin, PowerLoss, 2 * 2 * 2, 8, func(s *task.Task, d *Disk, _ env.File) {
			d.Open("x", env.OpenNew).Wait(s)
			d.Open("y", env.OpenNew).Wait(s)
			d.Remove("f").Wait(s)
		}},
		{"names in order", Ordered, PowerLoss, 4, 4, func(s *task.Task, d *Disk, _ env.File) {
			d.Open("x", env.OpenNew).Wait(s)
			d.Open("y", env.OpenNew).Wait(s)
			d.Remove("f").Wait(s)
		}},
		{"orders", PosixMin, ProcessDeath, 4, 5, func(_ *task.Task, d *Disk, f env.File) {
			f.WriteAt([]byte("bc"), 0) // neither write, either one, or both in either order
			f.WriteAt([]byte("d"), 0)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newTestMachine(1, Plain(c.strictness))
			var f env.File
			r.run(func(s *task.Task) {
				f = mustWait(t, s, r.disk.Open("f", env.OpenNew))
				mustWait(t, s, f.WriteSync(filledBlocks(r.disk, 3, 'a'), 0))
				mustWait(t, s, r.disk.SyncDir(""))
			})
			seen := map[string]bool{}
			explore := func(run func()) ExplorationResult {
				clear(seen)
				return r.machine.Explore(Exploration{
					Kinds: []Crash{c.kind},
					Check: func(left *Machine, _ Crash) error { seen[render(left)] = true; return nil },
				}, run)
			}
			explore(func() { r.run(func(s *task.Task) { c.run(s, r.disk, f) }) })
			done := explore(func() {})
			if len(seen) != c.states || done.States != c.judged || done.Incomplete != 0 || done.Moments != 1 {
				t.Errorf("got %d states, want %d visible and %d checked: %+v", len(seen), c.states, c.judged, done)
			}
		})
	}
}

func TestAnExplorationThatIsTooLargeSamples(t *testing.T) {
	explore := func(limit int) (ExplorationResult, map[string]bool) {
		r, f := newMachineWithFile(t, 1, PosixMin, 4)
		r.run(func(s *task.Task) { mustWait(t, s, f.WriteAt(filledBlocks(r.disk, 4, 'x'), 0)) })
		seen := map[string]bool{}
		return r.machine.Explore(Exploration{
			Kinds: []Crash{PowerLoss}, CombinationsMax: limit,
			Check: func(left *Machine, _ Crash) error { seen[render(left)] = true; return nil },
		}, func() {}), seen
	}
	if done, seen := explore(16); done.Incomplete != 0 || len(seen) != 16 {
		t.Errorf("%d states: %+v", len(seen), done)
	}
	done, seen := explore(12)
	if done.Incomplete != 1 || done.Combinations != 24 || len(seen) < 12 || !seen["f=x*16384"] {
		t.Errorf("%d states: %+v", len(seen), done)
	}
	again, _ := explore(12)
	if done.States != again.States {
		t.Errorf("%+v, then %+v", done, again)
	}
}

// TestEveryCompletionIsAMoment checks that every completion is a crash point, even if the process
// takes no step in between.
func TestEveryCompletionIsAMoment(t *testing.T) {
	r, f := newMachineWithFile(t, 1, PosixMin, 3)
	done := r.machine.Explore(Exploration{
		Kinds: []Crash{ProcessDeath}, Check: func(*Machine, Crash) error { return nil },
	}, func() {
		r.run(func(*task.Task) {
			for i := range int64(3) {
				f.WriteSync(filledBlocks(r.disk, 1, 'x'), i*env.BlockBytes)
			}
		})
		r.node.Pause()
		r.kernel.Run(r.kernel.Now() + 1e9)
	})
	if done.Moments != 1+1+3 {
		t.Errorf("want one crash point before, one with all in flight, and one per completion; got %+v", done)
	}
}
