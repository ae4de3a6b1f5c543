package simdisk

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
)

func mustWait[T any](t *testing.T, s *task.Task, p *task.Pending[T]) T {
	t.Helper()
	value, err := p.Wait(s)
	if err != nil {
		t.Fatal(err)
	}
	return value
}

// filledBlocks returns a disk buffer of count blocks filled with c.
func filledBlocks(d *Disk, count int, c byte) []byte {
	p := d.Buffer(count * env.BlockBytes)
	copy(p, bytes.Repeat([]byte{c}, len(p)))
	return p
}

// mustPanic expects run to fail an assertion.
func mustPanic(t *testing.T, want string, run func()) {
	t.Helper()
	defer func() {
		switch cause := recover().(type) {
		case nil:
			t.Errorf("no assertion failed, want %q", want)
		case error:
			if !strings.Contains(cause.Error(), want) {
				t.Errorf("assertion: got %v, want %q", cause, want)
			}
		}
	}()
	run()
}

func TestMisuseStopsTheRun(t *testing.T) {
	cases := []struct {
		want string
		do   func(t *testing.T, s *task.Task, d *Disk, f env.File)
	}{
		{"a write owns its bytes", func(t *testing.T, s *task.Task, d *Disk, f env.File) {
			p := filledBlocks(d, 1, 'a')
			w := f.WriteSync(p, 0)
			p[77]++
			mustWait(t, s, w)
		}},
		{"a write owns its bytes", func(t *testing.T, s *task.Task, d *Disk, f env.File) {
			p := d.Buffer(1)
			p[0] = 'a'
			w := f.WriteSync(p, 0)
			p[4000]++ // within the trailing zeros
			mustWait(t, s, w)
		}},
		{"a write owns its bytes", func(t *testing.T, s *task.Task, d *Disk, f env.File) {
			p := []byte("abc")
			w := f.WriteAt(p, 0)
			p[0]++
			mustWait(t, s, w)
		}},
		{"no operation owns a buffer", func(_ *testing.T, _ *task.Task, d *Disk, f env.File) {
			p := filledBlocks(d, 2, 'a')
			f.WriteSync(p[env.BlockBytes:], 0)
			d.FreeBuffer(p)
		}},
		{"freed once", func(_ *testing.T, _ *task.Task, d *Disk, _ env.File) {
			p := d.Buffer(1)
			d.FreeBuffer(p)
			d.FreeBuffer(p)
		}},
		{"a freed buffer is not modified", func(_ *testing.T, _ *task.Task, d *Disk, _ env.File) {
			p := d.Buffer(1)
			d.FreeBuffer(p)
			p[5] = 1
			d.Buffer(1)
		}},
		{"only a whole buffer", func(_ *testing.T, _ *task.Task, d *Disk, _ env.File) {
			d.FreeBuffer(d.Buffer(8192)[4096:])
		}},
		{"come from Buffer", func(_ *testing.T, _ *task.Task, _ *Disk, f env.File) {
			f.WriteSync(make([]byte, 4096), 0)
		}},
		{"whole blocks", func(_ *testing.T, _ *task.Task, d *Disk, f env.File) {
			f.WriteSync(d.Buffer(1), 100)
		}},
		{"closed file", func(_ *testing.T, _ *task.Task, _ *Disk, f env.File) {
			f.Close()
			f.Size()
		}},
	}
	for _, c := range cases {
		t.Run(c.want, func(t *testing.T) {
			r := newTestMachine(1, Plain(PosixMin))
			mustPanic(t, c.want, func() {
				r.run(func(s *task.Task) { c.do(t, s, r.disk, mustWait(t, s, r.disk.Open("f", env.OpenNew))) })
			})
		})
	}
}

// writeJournal writes blocks sequentially and counts the completed writes in acknowledged.
func writeJournal(t *testing.T, s *task.Task, d *Disk, acknowledged *int) {
	f := mustWait(t, s, d.Open("journal", env.OpenCreate))
	mustWait(t, s, f.WriteSync(d.Buffer(64<<10), 0))
	mustWait(t, s, d.SyncDir(""))
	for i := range 16 {
		p := filledBlocks(d, 1, byte('a'+i))
		mustWait(t, s, f.WriteSync(p, int64(i)*env.BlockBytes))
		d.FreeBuffer(p)
		*acknowledged = i + 1
	}
}

// TestAcknowledgedSurvives crashes a writer at 17 µs intervals under every strictness, and again
// after a restart.
func TestAcknowledgedSurvives(t *testing.T) {
	for _, strictness := range []Strictness{Ordered, PosixMin, Adversarial} {
		for at := task.Instant(0); at < 5_000_000; at += 17_001 {
			r := newTestMachine(uint64(at), Plain(strictness))
			acknowledged := 0
			r.loop.Go("journal", func(s *task.Task) { writeJournal(t, s, r.disk, &acknowledged) })
			r.kernel.Run(at)
			if at%2 == 0 {
				r.machine.ProcessDied()
				r.node.Kill()
				r.start()
			}
			r.machine.PowerLost()
			r.node.Kill()
			durable, _ := r.machine.DurableBytes("journal")
			for i := range acknowledged {
				block := durable[i*env.BlockBytes:][:env.BlockBytes]
				if !bytes.Equal(block, bytes.Repeat([]byte{byte('a' + i)}, env.BlockBytes)) {
					t.Fatalf("%v at %d: block %d of %d acknowledged is lost", strictness, at, i, acknowledged)
				}
			}
		}
	}
}

// startMixedOps submits a mix of operations and leaves many in flight.
func startMixedOps(t *testing.T, s *task.Task, d *Disk) {
	f := mustWait(t, s, d.Open("a", env.OpenCreate))
	g := mustWait(t, s, d.Open("b", env.OpenCreate))
	mustWait(t, s, f.WriteAt(bytes.Repeat([]byte{'x'}, 5000), 0))
	mustWait(t, s, d.SyncDir(""))
	f.Sync()
	f.WriteAt(bytes.Repeat([]byte{'y'}, 5000), 4000)
	f.Truncate(300)
	g.WriteSync(filledBlocks(d, 1, 'z'), 0)
	d.Rename("a", "c")
}

// TestCrashesAreAmongTheStates checks that random crashes of one state only yield states that
// CrashStates lists.
func TestCrashesAreAmongTheStates(t *testing.T) {
	bodies := []func(s *task.Task, d *Disk){
		func(s *task.Task, d *Disk) {
			f := mustWait(t, s, d.Open("a", env.OpenCreate))
			mustWait(t, s, f.WriteAt(bytes.Repeat([]byte{'x'}, 5000), 0))
			mustWait(t, s, d.SyncDir(""))
			f.Sync()
			f.WriteAt(bytes.Repeat([]byte{'y'}, 5000), 4000)
			f.Truncate(300)
			d.Rename("a", "c")
		},
		func(s *task.Task, d *Disk) {
			f := mustWait(t, s, d.Open("a", env.OpenCreate))
			mustWait(t, s, f.WriteSync(filledBlocks(d, 1, 'x'), 0))
			f.WriteSync(filledBlocks(d, 2, 'y'), 0)
			d.Rename("a", "c")
		},
	}
	for i, run := range bodies {
		for _, kind := range []Crash{ProcessDeath, PowerLoss} {
			for _, strictness := range []Strictness{Ordered, PosixMin} { // Adversarial has too many states to enumerate
				checkCrashesAreEnumerated(t, i, run, kind, strictness)
			}
		}
	}
}

func checkCrashesAreEnumerated(t *testing.T, number int, run func(s *task.Task, d *Disk), kind Crash, strictness Strictness) {
	hit := map[string]bool{}
	for seed := range uint64(10) {
		r := newTestMachine(seed, Plain(strictness))
		r.run(func(s *task.Task) { run(s, r.disk) })
		// The sectors of a torn subset are chosen at random, so each seed has its own set of
		// states.
		states := map[string]bool{}
		_, complete := r.machine.CrashStates(kind, 1<<12, func(m *Machine) { states[render(m)] = true })
		if !complete {
			t.Fatalf("case %d, %v %v: too many states", number, kind, strictness)
		}
		r.machine.crash(kind, r.machine.newRandomChooser())
		got := render(r.machine)
		if !states[got] {
			t.Fatalf("case %d, %v %v: %s is not among %d states", number, kind, strictness, got, len(states))
		}
		hit[got] = true
	}
	if len(hit) < 2 {
		t.Errorf("case %d, %v %v: random crashes reach only %v", number, kind, strictness, hit)
	}
}

func TestSeedsRunTwiceAlike(t *testing.T) {
	run := func(seed uint64) (uint64, uint64) {
		r := newTestMachine(seed, RandomProfile(env.NewRandom(seed, 3), 0))
		r.run(func(s *task.Task) { startMixedOps(t, s, r.disk) })
		r.machine.PowerLost()
		r.node.Kill()
		r.start()
		r.run(func(s *task.Task) { startMixedOps(t, s, r.disk) })
		return r.kernel.Digest(), r.machine.Hash()
	}
	last := uint64(0)
	for seed := range uint64(50) {
		digest, hash := run(seed)
		again, hashAgain := run(seed)
		if digest != again || hash != hashAgain {
			t.Fatalf("seed %d is not deterministic", seed)
		}
		if digest == last {
			t.Errorf("seed %d has the same digest as the previous seed", seed)
		}
		last = digest
	}
}

func TestFaultsAreCounted(t *testing.T) {
	counts := map[string]int{}
	for seed := range uint64(60) {
		r := newTestMachine(seed, RandomProfile(env.NewRandom(seed, 4), 1))
		r.machine.OnFault = func(kind string) { counts[kind]++ }
		r.machine.SlowDown(1<<40, 10)
		r.run(func(s *task.Task) { startMixedOps(t, s, r.disk) })
		r.kernel.Run(r.kernel.Now() + task.Instant(r.machine.profile.Sync)*4)
		r.machine.PowerLost()
	}
	for _, kind := range []string{"D1", "D2", "D3", "D11"} {
		if counts[kind] == 0 || counts[kind] > 400 {
			t.Errorf("%s counted %d times: %v", kind, counts[kind], counts)
		}
	}
	if counts["D1"] != 60 {
		t.Errorf("each slowdown must count once: %v", counts)
	}
}

func TestADeadProcessDoesNothing(t *testing.T) {
	r := newTestMachine(1, Plain(PosixMin))
	var f env.File
	r.run(func(s *task.Task) { f = mustWait(t, s, r.disk.Open("f", env.OpenNew)) })
	old := r.disk
	p := old.Buffer(4096)
	last := func() { // calls that an unwinding task might still make
		f.WriteSync(p, 0)
		f.WriteAt([]byte("x"), 0)
		f.Close()
		old.Remove("f")
		old.FreeBuffer(p)
	}
	r.machine.ProcessDied()
	last()
	r.node.Kill()
	r.start()
	last()
	if len(old.Buffer(5)) != 4096 {
		t.Error("Buffer must still work for a dead process")
	}
	r.run(func(s *task.Task) {
		g := mustWait(t, s, r.disk.Open("f", env.OpenExisting))
		if size := mustWait(t, s, g.Size()); size != 0 {
			t.Errorf("a dead process wrote %d bytes", size)
		}
		mustWait(t, s, r.disk.Lock("f")) // the dead process's locks are released
	})
}

func TestCapacity(t *testing.T) {
	r := newTestMachine(1, Plain(Ordered))
	r.machine.SetCapacity(16 << 10)
	r.run(func(s *task.Task) {
		f := mustWait(t, s, r.disk.Open("f", env.OpenNew))
		mustWait(t, s, f.WriteSync(filledBlocks(r.disk, 4, 'a'), 0))
		if _, err := f.WriteAt([]byte("x"), 16<<10).Wait(s); !errors.Is(err, env.ErrNoSpace) {
			t.Errorf("got %v", err)
		}
		mustWait(t, s, f.WriteSync(filledBlocks(r.disk, 4, 'b'), 0)) // overwriting needs no space
		mustWait(t, s, r.disk.Rename("f", "g"))
		mustWait(t, s, r.disk.Remove("g"))
		if used := r.machine.Used(); used != 16<<10 {
			t.Errorf("used bytes of an unlinked open file: got %d, want 16384", used)
		}
		f.Close()
		if used := r.machine.Used(); used != 0 {
			t.Errorf("used bytes: got %d, want 0", used)
		}
	})
}

// TestAPausedProcessStillWrites checks that submitted operations take effect while the process is
// paused.
func TestAPausedProcessStillWrites(t *testing.T) {
	r := newTestMachine(1, Plain(PosixMin))
	r.run(func(s *task.Task) {
		f := mustWait(t, s, r.disk.Open("f", env.OpenNew))
		mustWait(t, s, r.disk.SyncDir(""))
		f.WriteSync(filledBlocks(r.disk, 1, 'a'), 0)
	})
	r.node.Pause()
	r.kernel.Run(r.kernel.Now() + 1e9)
	r.machine.PowerLost()
	if got := render(r.machine); got != "f=a*4096" {
		t.Errorf("unexpected contents: %s", got)
	}
}

func BenchmarkNew(b *testing.B) {
	r := newTestMachine(1, Plain(PosixMin))
	b.ReportAllocs()
	for b.Loop() {
		New(r.kernel, r.node, Plain(PosixMin))
	}
}

func benchmarkWriteSync(b *testing.B, blocks int) {
	r := newTestMachine(1, Plain(PosixMin))
	b.ReportAllocs()
	r.run(func(s *task.Task) {
		f, _ := r.disk.Open("f", env.OpenNew).Wait(s)
		for i := range int64(16) {
			f.WriteSync(r.disk.Buffer(64<<10), i*64<<10)
		}
		b.ResetTimer()
		for i := range b.N {
			p := r.disk.Buffer(blocks * env.BlockBytes)
			p[0], p[len(p)-1] = byte(i)|1, 1
			f.WriteSync(p, int64(i%(256/blocks)*blocks)*env.BlockBytes).Wait(s)
			r.disk.FreeBuffer(p)
		}
	})
}

func BenchmarkWriteSync4K(b *testing.B)  { benchmarkWriteSync(b, 1) }
func BenchmarkWriteSync16K(b *testing.B) { benchmarkWriteSync(b, 4) }

// BenchmarkKernelOnly runs the same event pattern without a disk, to measure the kernel's share of
// the cost.
func BenchmarkKernelOnly(b *testing.B) {
	r := newTestMachine(1, Plain(PosixMin))
	b.ReportAllocs()
	r.run(func(s *task.Task) {
		b.ResetTimer()
		for range b.N {
			outcome := task.NewPending[task.Done](r.loop)
			r.node.Deliver(r.kernel.Now()+150_000, 1, true, 1, completion{outcome})
			outcome.Wait(s)
		}
	})
}

type completion struct{ outcome *task.Pending[task.Done] }

func (t completion) Happen() { t.outcome.Complete(task.Done{}, nil) }
