package simdisk

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
)

// powerOff ends the process and returns the idle machine.
func (r *testMachine) powerOff() *Machine {
	r.machine.PowerLost()
	r.node.Kill()
	return r.machine
}

func TestBlocksAreThoseThatWereWritten(t *testing.T) {
	r, f := newMachineWithFile(t, 1, PosixMin, 2)
	r.run(func(s *task.Task) {
		zeros := r.disk.Buffer(4 * env.BlockBytes)
		clear(zeros)
		mustWait(t, s, f.WriteSync(zeros, 2*env.BlockBytes))
		mustWait(t, s, r.disk.MkdirAll("d"))
		g := mustWait(t, s, r.disk.Open("d/0.log", env.OpenNew))
		mustWait(t, s, g.WriteSync(filledBlocks(r.disk, 1, 'x'), 3*env.BlockBytes))
		mustWait(t, s, g.WriteAt([]byte("unsynced"), 0))
		if got := r.machine.Blocks("*.log"); len(got) != 0 {
			t.Errorf("Blocks of a file without a durable name: got %v, want none", got)
		}
		mustWait(t, s, r.disk.SyncDir(""))
		mustWait(t, s, r.disk.SyncDir("d"))
	})
	if got, want := r.machine.Blocks("*.log"), []Target{{"d/0.log", 3}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got, want := r.machine.Blocks(""), []Target{{"d/0.log", 3}, {"f", 0}, {"f", 1}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAnUnreadableBlockFailsUntilItIsWritten(t *testing.T) {
	for name, heal := range map[string]func(t *testing.T, s *task.Task, d *Disk, f env.File){
		"direct": func(t *testing.T, s *task.Task, d *Disk, f env.File) {
			mustWait(t, s, f.WriteSync(filledBlocks(d, 1, 'x'), env.BlockBytes))
		},
		"buffered": func(t *testing.T, s *task.Task, d *Disk, f env.File) {
			mustWait(t, s, f.WriteAt(filledBlocks(d, 1, 'x'), env.BlockBytes))
			mustWait(t, s, f.Sync())
		},
		"truncated": func(t *testing.T, s *task.Task, d *Disk, f env.File) {
			mustWait(t, s, f.Truncate(env.BlockBytes))
			mustWait(t, s, f.Truncate(2*env.BlockBytes))
			mustWait(t, s, f.Sync())
		},
	} {
		r, f := newMachineWithFile(t, 1, PosixMin, 3)
		if !r.machine.Unreadable(Target{"f", 1}) || r.machine.Unreadable(Target{"f", 3}) || r.machine.Unreadable(Target{"g", 0}) {
			t.Error("Unreadable misreports which blocks exist")
		}
		r.run(func(s *task.Task) {
			p := make([]byte, env.BlockBytes)
			mustWait(t, s, f.ReadAt(p, 0))
			mustWait(t, s, f.ReadAt(p, 2*env.BlockBytes))
			mustWait(t, s, f.ReadAt(p, 9*env.BlockBytes))
			mustFail(t, s, f.ReadAt(p, 1), env.ErrIO)
			mustFail(t, s, f.ReadAt(p[:1], 2*env.BlockBytes-1), env.ErrIO)
			mustFail(t, s, f.ReadAt(p, 1), env.ErrIO)
			// a partial write must read the block first
			mustFail(t, s, f.WriteAt([]byte("x"), env.BlockBytes+7), env.ErrIO)
			mustFail(t, s, f.Truncate(env.BlockBytes+7), env.ErrIO)
			mustWait(t, s, f.WriteAt(filledBlocks(r.disk, 1, 'x'), env.BlockBytes))
			mustWait(t, s, f.ReadAt(p, env.BlockBytes)) // served from the page cache
		})
		// In some crash states the unsynced write is lost, and the block is unreadable again.
		bad := 0
		r.machine.CrashStates(PowerLoss, 64, func(m *Machine) { bad += len(m.Corruptions()) })
		if bad != 1 {
			t.Errorf("%s: unreadable in %d crash states, want 1", name, bad)
		}
		r.run(func(s *task.Task) { heal(t, s, r.disk, f) })
		m := r.powerOff()
		r.start()
		r.run(func(s *task.Task) {
			g := mustWait(t, s, r.disk.Open("f", env.OpenExisting))
			mustWait(t, s, g.ReadAt(make([]byte, 3*env.BlockBytes), 0))
		})
		if len(m.Corruptions()) != 0 {
			t.Errorf("%s: corruptions: got %+v, want none", name, m.Corruptions())
		}
	}
}

func TestBytesRotAtRest(t *testing.T) {
	for _, how := range []Rot{FlipBit, ZeroSector, ZeroBlock, Noise} {
		positions := map[int]bool{}
		for seed := range uint64(40) {
			r, f := newMachineWithFile(t, seed, PosixMin, 2)
			r.run(func(s *task.Task) {
				mustWait(t, s, f.WriteAt(bytes.Repeat([]byte("c"), 700), 2*env.BlockBytes))
				mustWait(t, s, f.Sync())
			})
			m := r.machine
			want, _ := m.Bytes("f")
			target := Target{"f", int(seed % 3)}
			if !m.Rot(target, how) {
				t.Fatalf("%v changed nothing", how)
			}
			for _, read := range []func(string) ([]byte, bool){m.Bytes, m.DurableBytes} {
				got, _ := read("f")
				first, last := diffRange(got, want)
				if len(got) != len(want) || first/env.BlockBytes != target.Block || last/env.BlockBytes != target.Block {
					t.Fatalf("%v of %v changed bytes %d to %d", how, target, first, last)
				}
				if how == FlipBit && first != last || how == ZeroBlock && target.Block < 2 && last-first != env.BlockBytes-1 ||
					(how == ZeroSector || how == Noise) && first/sectorBytes != last/sectorBytes {
					t.Fatalf("%v changed bytes %d to %d", how, first, last)
				}
				positions[first] = true
			}
			if got, _ := m.UncorruptedBytes("f"); !bytes.Equal(got, want) {
				t.Fatal("UncorruptedBytes differs from the original")
			}
			if got, want := m.Corruptions(), []Corruption{{"D9", "f", target.Block}}; !reflect.DeepEqual(got, want) {
				t.Fatalf("got %+v, want %+v", got, want)
			}
			m.Rot(target, Noise)
			if got, _ := m.UncorruptedBytes("f"); !bytes.Equal(got, want) {
				t.Fatal("UncorruptedBytes differs from the original after a second corruption")
			}
			clone := m.Clone()
			if len(clone.Corruptions()) != 1 {
				t.Fatal("the clone lost the corruption")
			}
			r.run(func(s *task.Task) {
				mustWait(t, s, f.WriteSync(filledBlocks(r.disk, 1, 'x'), int64(target.Block)*env.BlockBytes))
			})
			if len(m.Corruptions()) != 0 || len(clone.Corruptions()) != 1 {
				t.Fatal("overwriting must clear the corruption in the machine but not in its clone")
			}
		}
		if how != ZeroBlock && len(positions) < 10 {
			t.Errorf("%v hit %d positions in 40 seeds, want at least 10", how, len(positions))
		}
	}
	r, _ := newMachineWithFile(t, 1, PosixMin, 1)
	if !r.machine.Rot(Target{"f", 0}, ZeroBlock) || r.machine.Rot(Target{"f", 0}, ZeroSector) || r.machine.FaultCount("D9") != 1 {
		t.Error("zeroing a block must count as a fault only the first time")
	}
}

// diffRange returns the first and last index at which two slices differ.
func diffRange(a, b []byte) (first, last int) {
	first, last = -1, -1
	for i := range b {
		if a[i] != b[i] {
			if first < 0 {
				first = i
			}
			last = i
		}
	}
	return first, last
}

// TestRotUnderUnsyncedBytes checks that the page cache hides corruption until a power loss.
func TestRotUnderUnsyncedBytes(t *testing.T) {
	r, f := newMachineWithFile(t, 1, PosixMin, 1)
	r.run(func(s *task.Task) { mustWait(t, s, f.WriteAt([]byte("x"), 0)) })
	r.machine.Rot(Target{"f", 0}, ZeroBlock)
	if got := render(r.machine); got != "f=x,a*4095" {
		t.Errorf("unexpected contents: %s", got)
	}
	if got := powerLossOutcomes(r.machine); !slices.Equal(got, []string{"f=.*4096", "f=x,a*4095"}) {
		t.Errorf("unexpected power-loss outcomes: %q", got)
	}
}

func TestAFileIsRewrittenAtRest(t *testing.T) {
	for _, c := range []struct {
		change  func([]byte) []byte
		want    string
		damaged int
	}{
		{func(p []byte) []byte { return p[:5000] }, "f=a*4096,b*904", 1},
		{func(p []byte) []byte { return append(p, 'x') }, "f=a*4096,b*4096,c*4096,x", 1},
		{func(p []byte) []byte { p[4096] = 'x'; return p }, "f=a*4096,x,b*4095,c*4096", 1},
		{func(p []byte) []byte { return nil }, "f=-", 0},
		{func(p []byte) []byte { return p }, "f=a*4096,b*4096,c*4096", 0},
	} {
		r, _ := newMachineWithFile(t, 1, PosixMin, 3)
		m := r.powerOff()
		if !m.Rewrite("f", c.change) || m.Rewrite("g", c.change) {
			t.Error("Rewrite misreports which files exist")
		}
		if got := render(m); got != c.want || len(m.Corruptions()) != c.damaged {
			t.Errorf("got %s, %+v, want %s", got, m.Corruptions(), c.want)
		}
		if got := powerLossOutcomes(m); !slices.Equal(got, []string{c.want}) {
			t.Errorf("the rewrite is not durable: %q", got)
		}
		used := int64(0)
		for _, path := range m.Files() {
			p, _ := m.Bytes(path)
			used += roundUpToBlock(int64(len(p)))
		}
		if m.Used() != used {
			t.Errorf("used bytes: got %d, want %d", m.Used(), used)
		}
	}
}

func TestAnOpenFileIsTruncatedAndRemoved(t *testing.T) {
	r, f := newMachineWithFile(t, 1, PosixMin, 2)
	r.machine.Rewrite("f", func(p []byte) []byte { return p[:3] })
	r.machine.Remove("f")
	r.run(func(s *task.Task) {
		if size := mustWait(t, s, f.Size()); size != 3 || r.machine.Used() != env.BlockBytes {
			t.Errorf("size and used bytes: got %d and %d, want 3 and one block", size, r.machine.Used())
		}
		f.Close()
	})
	if files := r.machine.DurableFiles(); len(files) > 0 || r.machine.Used() != 0 {
		t.Errorf("after Close: got files %v and %d used bytes, want none", files, r.machine.Used())
	}
}

// TestMisdirectedWrites checks that one block of a write lands on another block, while the intended
// block keeps its old contents.
func TestMisdirectedWrites(t *testing.T) {
	for _, way := range []string{"direct", "synced", "other file"} {
		seen := map[string]bool{}
		for seed := range uint64(40) {
			r, f := newMachineWithFile(t, seed, PosixMin, 3)
			rule := Rule{Kinds: Of(OpWriteSync, OpSync), Files: "f", Effect: Misdirect}
			r.run(func(s *task.Task) {
				if way == "other file" {
					g := mustWait(t, s, r.disk.Open("g", env.OpenNew))
					mustWait(t, s, g.WriteSync(filledBlocks(r.disk, 1, 'g'), 0))
					mustWait(t, s, r.disk.SyncDir(""))
					rule.Onto = "g"
				}
				i := r.machine.Inject(rule)
				if way == "synced" {
					mustWait(t, s, f.WriteAt(filledBlocks(r.disk, 2, 'x'), 0))
					mustWait(t, s, f.Sync())
					if got := render(r.machine); got != "f=x*8192,c*4096" && got != "f=x*12288" {
						t.Fatalf("unexpected contents before the power loss: %s", got)
					}
				} else {
					mustWait(t, s, f.WriteSync(filledBlocks(r.disk, 2, 'x'), 0))
				}
				if i.Fired != 1 || r.machine.FaultCount("D10") != 1 {
					t.Fatalf("fired %d times", i.Fired)
				}
			})
			if r.machine.crash(PowerLoss, &enumerator{}); len(r.machine.Corruptions()) == 0 {
				t.Fatal("no corruption is reported")
			}
			seen[render(r.machine)] = true
			whole := append(bytes.Repeat([]byte("x"), 8192), bytes.Repeat([]byte("c"), 4096)...)
			if got, _ := r.machine.UncorruptedBytes("f"); !bytes.Equal(got, whole) {
				t.Fatalf("%s: UncorruptedBytes is wrong for state %s", way, render(r.machine))
			}
		}
		// The possible pairs of lost block and overwritten block.
		want := map[string][]string{
			"direct":     {"f=a*4096,x*8192", "f=x*4096,b*4096,x*4096"},
			"synced":     {"f=a*4096,x*4096,c*4096", "f=a*4096,x*8192", "f=x*4096,b*4096,c*4096", "f=x*4096,b*4096,x*4096"},
			"other file": {"f=a*4096,x*4096,c*4096 g=x*4096", "f=x*4096,b*4096,c*4096 g=x*4096"},
		}[way]
		for got := range seen {
			if !slices.Contains(want, got) {
				t.Errorf("%s: %s is none of %q", way, got, want)
			}
		}
		if way != "synced" && len(seen) != len(want) {
			t.Errorf("%s: seen %v", way, seen)
		}
	}
}

func TestMisdirectedReads(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(40) {
		r, f := newMachineWithFile(t, seed, PosixMin, 3)
		r.machine.Inject(Rule{Kinds: Of(OpReadAt), Effect: Misdirect, Times: 1})
		r.run(func(s *task.Task) {
			p := make([]byte, 2)
			for i := range 2 { // the second read is correct
				if n := mustWait(t, s, f.ReadAt(p, env.BlockBytes-1)); n != 2 {
					t.Fatalf("read %d", n)
				}
				if i == 0 {
					seen[string(p)] = true
				}
			}
			if string(p) != "ab" || r.machine.FaultCount("D10") != 1 {
				t.Errorf("second read: got %s, want ab", p)
			}
		})
	}
	if want := map[string]bool{"cb": true, "ac": true}; !reflect.DeepEqual(seen, want) {
		t.Errorf("read %v", seen)
	}
}

func TestAMachineIsRestored(t *testing.T) {
	r, f := newMachineWithFile(t, 1, PosixMin, 2)
	var old, other Snapshot
	r.run(func(s *task.Task) {
		mustWait(t, s, f.WriteAt([]byte("unsynced"), 2*env.BlockBytes))
		mustWait(t, s, r.disk.Open("unsynced", env.OpenNew))
		old = r.machine.Snapshot()
		mustWait(t, s, f.WriteSync(filledBlocks(r.disk, 2, 'x'), 0))
		mustWait(t, s, r.disk.Rename("f", "g"))
		mustWait(t, s, r.disk.SyncDir(""))
		other = r.machine.Snapshot()
	})
	mustPanic(t, "no process uses the machine", func() { r.machine.Restore(old) })
	m := r.powerOff()
	for _, c := range []struct {
		to   Snapshot
		want string
		used int64
	}{
		{old, "f=a*4096,b*4096", 2 * env.BlockBytes},
		{other, "g=x*8192 unsynced=-", 2 * env.BlockBytes},
		{Snapshot{}, "nothing", 0},
		{old, "f=a*4096,b*4096", 2 * env.BlockBytes},
	} {
		m.Restore(c.to)
		if got := render(m); got != c.want || m.Used() != c.used {
			t.Errorf("restored to %s, %d used, want %s", got, m.Used(), c.want)
		}
		if got := powerLossOutcomes(m); !slices.Equal(got, []string{c.want}) {
			t.Errorf("the restored state is not durable: %q", got)
		}
		r.start()
		r.run(func(s *task.Task) { // later writes must not change the snapshot
			g := mustWait(t, s, r.disk.Open("f", env.OpenCreate))
			mustWait(t, s, g.WriteSync(filledBlocks(r.disk, 1, 'z'), 0))
			mustWait(t, s, r.disk.SyncDir(""))
		})
		r.powerOff()
	}
	if m.FaultCount("D13") != 4 {
		t.Errorf("D13 count: got %d, want 4", m.FaultCount("D13"))
	}
}

// TestClonesAreApart checks that clones share only immutable pages.
func TestClonesAreApart(t *testing.T) {
	r, f := newMachineWithFile(t, 1, Adversarial, 2)
	r.run(func(s *task.Task) {
		mustWait(t, s, f.WriteAt([]byte("unsynced"), 0))
		mustWait(t, s, f.WriteAt([]byte("xyz"), 9000))
	})
	clone := r.machine.Clone()
	before, hash := render(clone), clone.Hash()
	r.run(func(s *task.Task) {
		for i := range 20 {
			mustWait(t, s, f.WriteSync(filledBlocks(r.disk, 3, byte('m'+i%3)), 0))
			mustWait(t, s, f.WriteAt([]byte("w"), int64(i*1000)))
			mustWait(t, s, f.Truncate(int64(5000+i)))
			mustWait(t, s, f.Sync())
		}
		mustWait(t, s, r.disk.Rename("f", "g"))
	})
	if render(clone) != before || clone.Hash() != hash {
		t.Errorf("the clone changed from %s to %s", before, render(clone))
	}
	mine := render(r.machine)
	clone.PowerLost()
	clone.Restore(Snapshot{})
	if render(r.machine) != mine {
		t.Errorf("the machine changed from %s to %s", mine, render(r.machine))
	}
}

// TestAClonesHistoryIsItsOwn checks that a clone's crash states do not depend on later changes to
// the original.
func TestAClonesHistoryIsItsOwn(t *testing.T) {
	r, f := newMachineWithFile(t, 1, PosixMin, 1)
	r.run(func(s *task.Task) {
		for _, c := range []string{"x", "y", "z"} {
			mustWait(t, s, f.WriteAt([]byte(c), 0))
		}
		mustWait(t, s, r.disk.Rename("f", "g"))
	})
	clone := r.machine.Clone()
	before := powerLossOutcomes(clone)
	r.run(func(s *task.Task) {
		for range 5 {
			mustWait(t, s, f.WriteAt([]byte("w"), 0))
		}
		mustWait(t, s, r.disk.SyncDir(""))
		mustWait(t, s, f.Sync())
	})
	if after := powerLossOutcomes(clone); len(before) != 8 || !slices.Equal(before, after) {
		t.Errorf("the clone's power-loss outcomes were %q, then %q", before, after)
	}
}

// A crash of a clone must visit all its files, even if earlier crashes of the original visited
// them. Otherwise unsynced data would always survive.
func TestAPowerLossOfACloneTakesWhatIsNotSynced(t *testing.T) {
	r := newTestMachine(1, Plain(PosixMin))
	r.run(func(s *task.Task) {
		f := mustWait(t, s, r.disk.Open("f", env.OpenNew))
		mustWait(t, s, f.Sync())
		mustWait(t, s, r.disk.SyncDir(""))
	})
	r.machine.ProcessDied()
	r.node.Kill()
	r.start()
	r.run(func(s *task.Task) {
		mustWait(t, s, mustWait(t, s, r.disk.Open("f", env.OpenExisting)).WriteAt([]byte("late"), 0))
	})
	sizes := map[int]bool{}
	r.machine.CrashStates(PowerLoss, 64, func(left *Machine) {
		p, _ := left.DurableBytes("f")
		sizes[len(p)] = true
	})
	if !sizes[0] || !sizes[4] {
		t.Errorf("a power loss leaves a file of one of the sizes %v, want 0 and 4 among them", sizes)
	}
}

// TestStrayWritesNeedAWitness checks that with Rule.Witnessed a write stays misdirected only if a
// later write to the same file follows it.
func TestStrayWritesNeedAWitness(t *testing.T) {
	for _, witness := range []string{"none", "under way", "later"} {
		r, f := newMachineWithFile(t, 3, PosixMin, 4)
		r.run(func(s *task.Task) {
			r.machine.Inject(Rule{Kinds: Of(OpWriteSync), Effect: Misdirect, Times: 1, Witnessed: true})
			stray := f.WriteSync(filledBlocks(r.disk, 2, 'x'), 0)
			if witness == "under way" {
				// submitted before the misdirected write completed
				mustWait(t, s, f.WriteSync(filledBlocks(r.disk, 1, 'y'), 3*env.BlockBytes))
			}
			mustWait(t, s, stray)
			if witness == "later" {
				mustWait(t, s, f.WriteSync(filledBlocks(r.disk, 1, 'y'), 3*env.BlockBytes))
			}
		})
		r.machine.ProcessDied()
		p, _ := r.machine.Bytes("f")
		astray := !bytes.Equal(p[:2*env.BlockBytes], bytes.Repeat([]byte("x"), 2*env.BlockBytes))
		if want := witness == "later"; astray != want || astray != (r.machine.targetInode(Target{"f", 0}).corruption.Len() > 0) && want {
			t.Errorf("witness %s: misdirected %v, state %s", witness, astray, render(r.machine))
		}
	}
}
