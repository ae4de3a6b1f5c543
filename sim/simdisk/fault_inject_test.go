package simdisk

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// newMachineWithFile returns a machine and its open file "f", which has count durable blocks filled
// with 'a', 'b' and so on.
func newMachineWithFile(t *testing.T, seed uint64, s Strictness, count int) (*testMachine, env.File) {
	t.Helper()
	r := newTestMachine(seed, Plain(s))
	var f env.File
	r.run(func(s *task.Task) {
		f = mustWait(t, s, r.disk.Open("f", env.OpenNew))
		for i := range count {
			mustWait(t, s, f.WriteSync(filledBlocks(r.disk, 1, byte('a'+i)), int64(i)*env.BlockBytes))
		}
		mustWait(t, s, r.disk.SyncDir(""))
	})
	return r, f
}

// powerLossOutcomes returns the sorted states that a power loss can leave.
func powerLossOutcomes(m *Machine) (outcomes []string) {
	m.CrashStates(PowerLoss, 1<<12, func(m *Machine) { outcomes = append(outcomes, render(m)) })
	slices.Sort(outcomes)
	return slices.Compact(outcomes)
}

func mustFail[T any](t *testing.T, s *task.Task, p *task.Pending[T], want error) {
	t.Helper()
	if _, err := p.Wait(s); !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
}

func TestALieIsNotDurable(t *testing.T) {
	for name, c := range map[string]struct {
		lie  func(t *testing.T, s *task.Task, d *Disk, f env.File)
		want []string
	}{
		"sync": {func(t *testing.T, s *task.Task, _ *Disk, f env.File) {
			mustWait(t, s, f.WriteAt([]byte("x"), 0))
			mustWait(t, s, f.Sync())
		}, []string{"f=a*4096", "f=x,a*4095"}},
		"direct write": {func(t *testing.T, s *task.Task, d *Disk, f env.File) {
			mustWait(t, s, f.WriteSync(filledBlocks(d, 1, 'x'), 0))
		}, []string{"f=a*4096", "f=x*4096"}},
		"growing": {func(t *testing.T, s *task.Task, d *Disk, f env.File) {
			mustWait(t, s, f.WriteSync(filledBlocks(d, 1, 'x'), env.BlockBytes))
		}, []string{"f=a*4096", "f=a*4096,.*4096", "f=a*4096,x*4096"}},
		"growing in memory": {func(t *testing.T, s *task.Task, _ *Disk, f env.File) {
			mustWait(t, s, f.WriteAt([]byte("x"), env.BlockBytes))
			mustWait(t, s, f.Sync())
		}, []string{"f=a*4096", "f=a*4096,.", "f=a*4096,x"}},
		"folder": {func(t *testing.T, s *task.Task, d *Disk, _ env.File) {
			mustWait(t, s, d.Rename("f", "g"))
			mustWait(t, s, d.SyncDir(""))
		}, []string{"f=a*4096", "g=a*4096"}},
	} {
		t.Run(name, func(t *testing.T) {
			r, f := newMachineWithFile(t, 1, PosixMin, 1)
			lying := r.machine.FakeSyncs("", r.kernel.Now()+1e9, 1)
			r.run(func(s *task.Task) {
				if name != "growing" && name != "direct write" {
					mustWait(t, s, f.Sync()) // a fake sync of clean data does not count
				}
				if lying.Fired != 0 {
					t.Error("a fake sync of clean data fired")
				}
				c.lie(t, s, r.disk, f)
			})
			if lying.Fired != 1 || r.machine.FaultCount("D4") != 1 {
				t.Errorf("fake syncs: fired %d, counted %d, want 1 and 1", lying.Fired, r.machine.FaultCount("D4"))
			}
			if got := powerLossOutcomes(r.machine); !slices.Equal(got, c.want) {
				t.Errorf("power-loss outcomes: got %q, want %q", got, c.want)
			}
			whole := c.want[len(c.want)-1]
			r.machine.CrashStates(PowerLoss, 1<<12, func(m *Machine) {
				damaged := len(m.Corruptions()) > 0
				if damaged != (render(m) != whole) {
					t.Errorf("state %s: unexpected corruptions %+v", render(m), m.Corruptions())
				}
			})
			r.machine.EndFaults()
			r.run(func(s *task.Task) {
				mustWait(t, s, f.Sync())
				mustWait(t, s, r.disk.SyncDir(""))
			})
			if got := powerLossOutcomes(r.machine); !slices.Equal(got, []string{whole}) {
				t.Errorf("unexpected power-loss outcomes after real syncs: %q", got)
			}
			if r.machine.PowerLost(); len(r.machine.Corruptions()) > 0 {
				t.Errorf("corruptions after real syncs: got %+v, want none", r.machine.Corruptions())
			}
		})
	}
}

// TestSuccessfulSyncIsDurable checks that a real sync persists fake-synced data, even with a
// concurrent write.
func TestSuccessfulSyncIsDurable(t *testing.T) {
	r, f := newMachineWithFile(t, 1, PosixMin, 1)
	r.machine.Inject(Rule{Kinds: Of(OpSync), Times: 1, Effect: FakeSync})
	r.run(func(s *task.Task) {
		mustWait(t, s, f.WriteAt([]byte("x"), 0))
		mustWait(t, s, f.Sync())
		honest := f.Sync()
		mustWait(t, s, f.WriteAt([]byte("y"), 0))
		mustWait(t, s, honest)
	})
	states, complete := r.machine.CrashStates(PowerLoss, 64, func(m *Machine) {
		if len(m.Corruptions()) > 0 {
			t.Errorf("state %s: unexpected corruptions %+v", render(m), m.Corruptions())
		}
	})
	if states != 2 || !complete {
		t.Errorf("%d states", states)
	}
}

// TestWhatFailsBeforeDoesNothingInACrashEither checks that a crash does not apply an operation that
// FailBefore has selected.
func TestWhatFailsBeforeDoesNothingInACrashEither(t *testing.T) {
	for _, kind := range []Crash{ProcessDeath, PowerLoss} {
		r, f := newMachineWithFile(t, 1, PosixMin, 1)
		r.machine.MakeReadOnly(0)
		r.run(func(*task.Task) {
			f.WriteAt([]byte("x"), 0)
			f.WriteSync(filledBlocks(r.disk, 1, 'x'), 0)
			r.disk.Remove("f")
		})
		r.machine.CrashStates(kind, 1<<12, func(m *Machine) {
			if got := render(m); got != "f=a*4096" {
				t.Errorf("%v leaves %s", kind, got)
			}
		})
	}
}

// TestSyncAfterAFailedOneGuaranteesNothing covers the behavior of fsync on Linux and the other
// outcomes that the disk's contract allows.
func TestSyncAfterAFailedOneGuaranteesNothing(t *testing.T) {
	var read, durable [3]int // by the number of new blocks (of two) that reads see and that survive a power loss
	for seed := range uint64(200) {
		r, f := newMachineWithFile(t, seed, PosixMin, 2)
		failing := r.machine.FailSync("f")
		r.run(func(s *task.Task) {
			mustWait(t, s, f.WriteAt(filledBlocks(r.disk, 2, 'x'), 0))
			mustFail(t, s, f.Sync(), env.ErrIO)
			mustWait(t, s, f.Sync())
		})
		if failing.Fired != 1 || r.machine.FaultCount("D5") != 1 {
			t.Fatalf("the rule fired an unexpected %d times", failing.Fired)
		}
		content, _ := r.machine.Bytes("f")
		read[bytes.Count(content, []byte("x"))/env.BlockBytes]++
		kept, _ := r.machine.DurableBytes("f")
		durable[bytes.Count(kept, []byte("x"))/env.BlockBytes]++
		r.run(func(s *task.Task) { // rewriting the data is safe
			mustWait(t, s, f.WriteAt(filledBlocks(r.disk, 2, 'y'), 0))
			mustWait(t, s, f.Sync())
		})
		if got := powerLossOutcomes(r.machine); !slices.Equal(got, []string{"f=y*8192"}) {
			t.Fatalf("seed %d: unexpected power-loss outcomes after rewriting: %q", seed, got)
		}
	}
	for what, counts := range map[string][3]int{"seen": read, "durable": durable} {
		for blocks, n := range counts {
			if n < 5 {
				t.Errorf("%s: %d of 200 seeds have %d new blocks", what, n, blocks)
			}
		}
	}
	if read[2] <= durable[2] {
		t.Errorf("reads never saw data that was then lost: %v seen, %v durable", read, durable)
	}
}

// TestAFailedSyncSparesWhatCameAfterIt checks that a write made after a failed sync began stays
// dirty, and that the next sync persists it.
func TestAFailedSyncSparesWhatCameAfterIt(t *testing.T) {
	for seed := range uint64(40) {
		r, f := newMachineWithFile(t, seed, PosixMin, 1)
		r.machine.FailSync("f")
		r.run(func(s *task.Task) {
			mustWait(t, s, f.WriteAt([]byte("x"), 0))
			failing := f.Sync()
			mustWait(t, s, f.WriteAt([]byte("y"), 1))
			mustFail(t, s, failing, env.ErrIO)
			mustWait(t, s, f.Sync())
		})
		if got := powerLossOutcomes(r.machine); !slices.Equal(got, []string{"f=x,y,a*4094"}) {
			t.Fatalf("seed %d: unexpected power-loss outcomes: %q", seed, got)
		}
	}
}

func TestFailedDirectorySyncGuaranteesNothing(t *testing.T) {
	lost := map[Strictness]int{}
	for _, strictness := range []Strictness{Ordered, PosixMin} {
		for seed := range uint64(60) {
			r, _ := newMachineWithFile(t, seed, strictness, 1)
			r.machine.FailSync("")
			r.run(func(s *task.Task) {
				mustWait(t, s, r.disk.Open("g", env.OpenNew))
				mustFail(t, s, r.disk.SyncDir(""), env.ErrIO)
				mustWait(t, s, r.disk.SyncDir(""))
			})
			if !slices.Contains(r.machine.DurableFiles(), "g") {
				lost[strictness]++
			}
			r.run(func(s *task.Task) {
				mustWait(t, s, r.disk.Remove("g"))
				g := mustWait(t, s, r.disk.Open("g", env.OpenNew))
				mustWait(t, s, g.WriteSync(filledBlocks(r.disk, 1, 'x'), 0))
				mustWait(t, s, r.disk.SyncDir(""))
			})
			if got := powerLossOutcomes(r.machine); !slices.Equal(got, []string{"f=a*4096 g=x*4096"}) {
				t.Fatalf("seed %d: unexpected power-loss outcomes after recreating: %q", seed, got)
			}
		}
	}
	if lost[Ordered] != 0 || lost[PosixMin] < 5 || lost[PosixMin] > 55 {
		t.Errorf("permanently lost in %v of 60 seeds", lost)
	}
}

func TestWritesFailPartway(t *testing.T) {
	outcomes := map[string]map[string]bool{"write": {}, "direct write": {}}
	for seed := range uint64(100) {
		for name := range outcomes {
			r, f := newMachineWithFile(t, seed, PosixMin, 3)
			r.machine.Fail(Of(OpWriteAt, OpWriteSync), "f", 0, 1)
			r.run(func(s *task.Task) {
				p := filledBlocks(r.disk, 3, 'x')
				if name == "write" {
					mustFail(t, s, f.WriteAt(p, 0), env.ErrIO)
				} else {
					mustFail(t, s, f.WriteSync(p, 0), env.ErrIO)
				}
				r.machine.EndFaults()
				if r.machine.FaultCount("D6") != 1 {
					t.Errorf("%s failed %d times", name, r.machine.FaultCount("D6"))
				}
				outcomes[name][render(r.machine)] = true
				mustWait(t, s, f.WriteSync(p, 0))
			})
			if got := powerLossOutcomes(r.machine); !slices.Equal(got, []string{"f=x*12288"}) {
				t.Fatalf("unexpected power-loss outcomes after rewriting: %q", got)
			}
		}
	}
	if got := outcomes["direct write"]; len(got) != 8 {
		t.Errorf("a direct write of three blocks leaves %d states, want every subset: %v", len(got), got)
	}
	if got := outcomes["write"]; len(got) < 15 || len(got) > 25 {
		t.Errorf("a write of 24 sectors leaves %d states: %v", len(got), got)
	}
}

func TestEveryKindFailsBeforeAndAfter(t *testing.T) {
	kinds := map[Kind]func(d *Disk, f env.File) func(*task.Task) error{
		OpOpen:    func(d *Disk, _ env.File) func(*task.Task) error { return errOf(d.Open("new", env.OpenNew)) },
		OpList:    func(d *Disk, _ env.File) func(*task.Task) error { return errOf(d.List("")) },
		OpMakeDir: func(d *Disk, _ env.File) func(*task.Task) error { return errOf(d.MkdirAll("new")) },
		OpRename:  func(d *Disk, _ env.File) func(*task.Task) error { return errOf(d.Rename("f", "new")) },
		OpRemove:  func(d *Disk, _ env.File) func(*task.Task) error { return errOf(d.Remove("f")) },
		OpSyncDir: func(d *Disk, _ env.File) func(*task.Task) error { return errOf(d.SyncDir("")) },
		OpSyncAll: func(d *Disk, _ env.File) func(*task.Task) error { return errOf(d.SyncAll()) },
		OpLock:    func(d *Disk, _ env.File) func(*task.Task) error { return errOf(d.Lock("")) },
		OpSize:    func(_ *Disk, f env.File) func(*task.Task) error { return errOf(f.Size()) },
		OpReadAt:  func(_ *Disk, f env.File) func(*task.Task) error { return errOf(f.ReadAt(make([]byte, 9), 1)) },
		OpWriteAt: func(_ *Disk, f env.File) func(*task.Task) error { return errOf(f.WriteAt([]byte("xyz"), 1)) },
		OpWriteSync: func(d *Disk, f env.File) func(*task.Task) error {
			return errOf(f.WriteSync(filledBlocks(d, 1, 'x'), 0))
		},
		OpTruncate: func(_ *Disk, f env.File) func(*task.Task) error { return errOf(f.Truncate(7)) },
		OpSync:     func(_ *Disk, f env.File) func(*task.Task) error { return errOf(f.Sync()) },
	}
	for kind, begin := range kinds {
		state := func(rule *Rule) (string, error) {
			r, f := newMachineWithFile(t, 1, PosixMin, 1)
			var i *Injection
			if rule != nil {
				i = r.machine.Inject(*rule)
			}
			var err error
			r.run(func(s *task.Task) { err = begin(r.disk, f)(s) })
			if i != nil && i.Fired != 1 {
				t.Errorf("%v: fired %d times", rule, i.Fired)
			}
			return render(r.machine), err
		}
		done, _ := state(nil)
		rule := Rule{Kinds: Of(kind), Effect: FailBefore, Error: env.ErrReadOnly}
		if got, err := state(&rule); got != "f=a*4096" || !errors.Is(err, env.ErrReadOnly) {
			t.Errorf("%v fails before: %s, %v", kind, got, err)
		}
		rule = Rule{Kinds: Of(kind), Effect: FailAfter}
		if got, err := state(&rule); got != done || !errors.Is(err, env.ErrIO) {
			t.Errorf("%v fails after: %s, want %s; %v", kind, got, done, err)
		}
		rule.Effect = FailPartly
		if _, err := state(&rule); !errors.Is(err, env.ErrIO) {
			t.Errorf("%v fails partly: %v", kind, err)
		}
	}
}

func errOf[T any](p *task.Pending[T]) func(*task.Task) error {
	return func(s *task.Task) error {
		_, err := p.Wait(s)
		return err
	}
}

func TestAReadOnlyDiskTakesNoChange(t *testing.T) {
	r, f := newMachineWithFile(t, 1, PosixMin, 1)
	r.run(func(s *task.Task) {
		mustWait(t, s, r.disk.MkdirAll("d"))
		mustWait(t, s, r.disk.SyncDir(""))
		before := r.machine.Hash()
		r.machine.MakeReadOnly(r.kernel.Now() + 1e9)
		mustFail(t, s, r.disk.Open("f", env.OpenExisting), env.ErrReadOnly)
		mustFail(t, s, r.disk.Rename("f", "g"), env.ErrReadOnly)
		mustFail(t, s, r.disk.Remove("f"), env.ErrReadOnly)
		mustFail(t, s, r.disk.MkdirAll("e"), env.ErrReadOnly)
		mustFail(t, s, f.WriteAt([]byte("x"), 0), env.ErrReadOnly)
		mustFail(t, s, f.WriteSync(filledBlocks(r.disk, 1, 'x'), 0), env.ErrReadOnly)
		mustFail(t, s, f.Truncate(0), env.ErrReadOnly)
		mustWait(t, s, r.disk.MkdirAll("d"))
		mustWait(t, s, r.disk.List(""))
		mustWait(t, s, f.ReadAt(make([]byte, 5), 0))
		mustWait(t, s, f.Sync())
		mustWait(t, s, r.disk.SyncDir(""))
		if r.machine.Hash() != before {
			t.Errorf("the disk changed to %s", render(r.machine))
		}
		s.Sleep(r.kernel.Now() + 2e9)
		mustWait(t, s, f.WriteAt([]byte("x"), 0))
	})
}

func TestDescriptorsRunOutAndComeBack(t *testing.T) {
	r, f := newMachineWithFile(t, 1, PosixMin, 1)
	r.run(func(s *task.Task) {
		taken := r.machine.ExhaustDescriptors(r.kernel.Now() + 1e9)
		mustFail(t, s, r.disk.Open("g", env.OpenCreate), env.ErrTooManyFiles)
		mustFail(t, s, r.disk.Open("f", env.OpenExisting), env.ErrTooManyFiles)
		mustWait(t, s, f.WriteAt([]byte("x"), 0))
		mustWait(t, s, r.disk.Rename("f", "h"))
		if got := render(r.machine); got != "h=x,a*4095" {
			t.Errorf("unexpected contents: %s", got)
		}
		if taken.Fired != 2 || r.machine.FaultCount("D7") != 2 {
			t.Errorf("the rule fired an unexpected %d times", taken.Fired)
		}
		s.Sleep(r.kernel.Now() + 2e9)
		mustWait(t, s, r.disk.Open("g", env.OpenCreate))
	})
}

func TestADiskFillsUpAndEmpties(t *testing.T) {
	shorts := 0
	for seed := range uint64(20) {
		r, f := newMachineWithFile(t, seed, PosixMin, 2)
		r.run(func(s *task.Task) {
			g := mustWait(t, s, r.disk.Open("g", env.OpenNew))
			r.machine.Fill(r.kernel.Now()+1e9, env.BlockBytes)
			mustFail(t, s, g.WriteAt(bytes.Repeat([]byte("x"), 3*env.BlockBytes), 0), env.ErrNoSpace)
			size := mustWait(t, s, g.Size())
			if size == env.BlockBytes {
				shorts++
			} else if size != 0 {
				t.Errorf("a full disk accepted %d bytes", size)
			}
			mustWait(t, s, g.Truncate(0))
			mustWait(t, s, r.disk.MkdirAll("d"))
			mustWait(t, s, g.WriteSync(filledBlocks(r.disk, 1, 'x'), 0))
			mustFail(t, s, r.disk.MkdirAll("e"), env.ErrNoSpace)
			mustFail(t, s, r.disk.Open("e", env.OpenNew), env.ErrNoSpace)
			mustWait(t, s, f.WriteSync(filledBlocks(r.disk, 2, 'y'), 0))
			mustWait(t, s, r.disk.Rename("f", "h"))
			mustWait(t, s, f.Truncate(0)) // freed space can be reused
			mustWait(t, s, g.WriteSync(filledBlocks(r.disk, 2, 'z'), env.BlockBytes))
			s.Sleep(r.kernel.Now() + 2e9)
			mustWait(t, s, g.WriteSync(filledBlocks(r.disk, 9, 'z'), 0))
		})
	}
	if shorts < 3 || shorts > 17 {
		t.Errorf("short writes in %d of 20 seeds, want 3 to 17", shorts)
	}
}

// TestSlowSyncCoversAllEarlierWrites overtakes a sync with more versions of a block and of the file
// size than the disk remembers.
func TestSlowSyncCoversAllEarlierWrites(t *testing.T) {
	r, f := newMachineWithFile(t, 1, PosixMin, 0)
	const before = 2 * maxSizeVersions
	r.machine.profile.Sync = time.Second
	r.run(func(s *task.Task) {
		var slow *task.Pending[task.Done]
		for at := range int64(2 * before) {
			if at == before {
				slow = f.Sync()
			}
			mustWait(t, s, f.WriteAt([]byte("x"), at))
		}
		mustWait(t, s, slow)
	})
	if got, _ := r.machine.DurableBytes("f"); string(got) != strings.Repeat("x", before) {
		t.Errorf("durable contents: got %q, want %d times x", got, before)
	}
}
