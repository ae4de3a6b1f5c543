package journal

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

const firstSegment = "data/journal-0000000001.segment"

// editFile changes a file's bytes while no journal is open.
func (r *harness) editFile(path string, change func(p []byte) []byte) {
	disk := r.startProcess().Disk
	p, _ := r.machine.Bytes(path)
	p = change(p)
	r.runTask(func(t *task.Task) {
		if p == nil {
			mustWait(t, disk.Remove(path))
		} else {
			f := mustWait(t, disk.Open(path, env.OpenCreate))
			mustWait(t, f.Truncate(int64(len(p))))
			mustWait(t, f.WriteAt(p, 0))
			mustWait(t, f.Sync())
		}
		mustWait(t, disk.SyncDir("data"))
	})
	r.crash(simdisk.ProcessDeath)
}

func mustWait[T any](t *task.Task, p *task.Pending[T]) T {
	value, err := p.Wait(t)
	if err != nil {
		panic(err)
	}
	return value
}

// newJournalWithCommits returns a stopped machine whose journal holds count commits of one batch
// each, and their locations.
func newJournalWithCommits(t *testing.T, count, size int, clean bool) (*harness, *history, []Location) {
	t.Helper()
	r := newHarness(1, simdisk.PosixMin, smallOptions)
	r.mustOpen()
	var s history
	var at []Location
	for range count {
		r.step(func() { r.append(&s, size) })
		r.advance(time.Millisecond)
		last := s.items[len(s.items)-1].at
		at = append(at, Location{last.Segment, last.Position - HeaderBytes})
	}
	if !clean {
		r.advance(12 * time.Millisecond) // the witness commit, rule J4
		r.crash(simdisk.PowerLoss)
	} else if err := r.close(); err != nil {
		t.Fatal(err)
	}
	return r, &s, at
}

func flip(at int) func([]byte) []byte {
	return func(p []byte) []byte {
		p[at] ^= 0x10
		return p
	}
}

// Corruption of a durable commit loses only the batches whose own bytes are corrupt (rule J5).
func TestCorruptCommitIsRepaired(t *testing.T) {
	const size = 5000
	payload := len(newBatch(0, size))
	places := []struct {
		name string
		at   int
	}{
		{"magic", 0},
		{"header bytes", 5},
		{"flags", 7},
		{"journal id", 9},
		{"generation", 31},
		{"sequence", 39},
		{"segment", 47},
		{"position", 55},
		{"total", 58},
		{"payload bytes", 63},
		{"table bytes", 67},
		{"previous table bytes", 71},
		{"previous hash", 75},
		{"known durable", 87},
		{"payload checksum", 88},
		{"table checksum", 93},
		{"previous table checksum", 98},
		{"reserved", 110},
		{"header checksum", 126},
		{"first of the payload", HeaderBytes},
		{"middle of the payload", HeaderBytes + payload/2},
		{"last of the payload", HeaderBytes + payload - 1},
		{"first of the table", HeaderBytes + payload},
		{"last of the table", HeaderBytes + payload + entryHeaderBytes + entryFixedBytes - 1},
	}
	for _, clean := range []bool{true, false} {
		for _, which := range []int{0, 2, 4} { // first, middle, last
			for _, place := range places {
				r, _, at := newJournalWithCommits(t, 5, size, clean)
				r.editFile(firstSegment, flip(int(at[which].Position)+place.at))
				if err := r.open(); err != nil {
					t.Fatalf("%s of commit %d, clean shutdown %v: %v", place.name, which+1, clean, err)
				}
				if len(r.replayed.items) != 5 || len(r.recovered.Damaged) != 1 || !strings.Contains(r.recovered.Damaged[0], firstSegment[5:]) {
					t.Fatalf("%s of commit %d, clean shutdown %v: %d entries, corrupt commits %q", place.name, which+1, clean, len(r.replayed.items), r.recovered.Damaged)
				}
				for i, it := range r.replayed.items {
					rotten := i == which && strings.Contains(place.name, "of the payload")
					if rotten != (it.number == int64(-1-i)) || !rotten && it.number != int64(i) {
						t.Errorf("%s of commit %d: entry %d is %v", place.name, which+1, i, it)
					}
				}
				kept, ok := r.machine.Bytes(fmt.Sprintf("data/quarantine-commit-%020d", which+1))
				if !ok || len(kept) < payload {
					t.Errorf("%s of commit %d: %d bytes were quarantined", place.name, which+1, len(kept))
				}
			}
		}
	}
}

// Recovery must determine a corrupt commit's segment even if nothing of the commit remains. With
// the wrong segment, it would retain the wrong part of the journal, or recycle a segment that still
// holds batches.
func TestCorruptCommitIsRepairedInPlace(t *testing.T) {
	const count = 10
	_, _, at := newJournalWithCommits(t, count, 12000, true)
	for which := range count {
		r, _, _ := newJournalWithCommits(t, count, 12000, true)
		r.editFile(fmt.Sprintf("data/%s", segmentName(at[which].Segment)), func(p []byte) []byte {
			clear(p[at[which].Position:][:roundUp(12000)])
			return p
		})
		if err := r.open(); err != nil || len(r.replayed.items) != count {
			t.Fatalf("commit %d: %v, %v", which+1, err, r.replayed.items)
		}
		for i, it := range r.replayed.items {
			if want := (Location{at[i].Segment, at[i].Position + HeaderBytes}); it.at != want {
				t.Errorf("commit %d was damaged: %v stands at %v, want %v", which+1, it, it.at, want)
			}
		}
	}
	if at[0].Segment == at[count-1].Segment {
		t.Error("all commits are in one segment")
	}
}

func TestDamageThatTouchesNoDataIsNoCorruption(t *testing.T) {
	const size = 3000
	table := entryHeaderBytes + entryFixedBytes
	copied := HeaderBytes + len(newBatch(0, size)) + table
	for name, at := range map[string]int{"copy of the previous table": copied + 3, "padding": copied + table + 9} {
		r, s, commits := newJournalWithCommits(t, 5, size, true)
		r.editFile(firstSegment, flip(int(commits[2].Position)+at))
		if err := r.open(); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if err := s.compare(r.replayed, 5); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestATornTailIsDropped(t *testing.T) {
	for cut := 0; cut < 5200; cut += 512 {
		r := newHarness(1, simdisk.PosixMin, smallOptions)
		defer r.kernel.End()
		r.mustOpen()
		var s history
		r.step(func() { r.append(&s, 100) })
		r.advance(time.Millisecond)
		r.step(func() { r.append(&s, 5000) })
		r.advance(time.Millisecond) // durable, but not yet declared so
		r.crash(simdisk.PowerLoss)
		end := int(s.items[1].at.Position) - HeaderBytes + cut
		r.editFile(firstSegment, func(p []byte) []byte {
			clear(p[end:])
			return p
		})
		r.mustOpen()
		if err := s.compare(r.replayed, 1); err != nil || len(r.replayed.items) != 1 {
			t.Fatalf("torn after %d bytes: %d entries, %v", cut, len(r.replayed.items), err)
		}
		if torn := cut > 0; r.recovered.TornTail != torn || r.recovered.Clean {
			t.Errorf("torn after %d bytes: %+v", cut, r.recovered)
		}
		s.items = r.replayed.items
		r.step(func() { r.append(&s, 6000) })
		r.advance(time.Millisecond)
		r.crash(simdisk.PowerLoss)
		r.mustOpen()
		if err := s.compare(r.replayed, 2); err != nil {
			t.Fatalf("torn after %d bytes, then another commit: %v", cut, err)
		}
	}
}

func TestADroppedCommitNeverComesBack(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin, smallOptions)
	defer r.kernel.End()
	r.probe = earlyCommitProbe{}
	r.mustOpen()
	var s history
	r.step(func() { r.append(&s, 100) })
	r.advance(time.Millisecond)
	r.step(func() { r.append(&s, 5000) })
	r.step(func() { r.append(&s, 200) }) // both in flight, so neither declares the other durable
	r.advance(time.Millisecond)
	r.crash(simdisk.PowerLoss)
	second := int(s.items[1].at.Position) - HeaderBytes + env.BlockBytes
	var lost []byte
	r.editFile(firstSegment, func(p []byte) []byte {
		lost = append(lost, p[second:second+env.BlockBytes]...)
		clear(p[second : second+env.BlockBytes])
		return p
	})
	r.mustOpen()
	if len(r.replayed.items) != 1 {
		t.Fatalf("%d entries recovered despite the torn commit", len(r.replayed.items))
	}
	r.crash(simdisk.PowerLoss)
	// The next process wrote the same batch there, and the other half of that write was torn.
	r.editFile(firstSegment, func(p []byte) []byte {
		copy(p[second:], lost)
		return p
	})
	r.mustOpen()
	if len(r.replayed.items) != 1 {
		t.Errorf("%d entries: a dropped commit was recovered later", len(r.replayed.items))
	}
}

// patchWithChecksum changes bytes and updates the checksum that covers them.
func patchWithChecksum(change func([]byte), from, to, sum int) func([]byte) []byte {
	return func(p []byte) []byte {
		change(p)
		binary.BigEndian.PutUint32(p[sum:], record.Checksum(p[from:to]))
		return p
	}
}

func TestJournalOfAnotherVersionOrDirectoryIsRejected(t *testing.T) {
	const checkpoint0, checkpoint1 = "data/journal-0.checkpoint", "data/journal-1.checkpoint"
	second := strings.Replace(firstSegment, "01.", "02.", 1)
	third := strings.Replace(firstSegment, "01.", "03.", 1)
	keep := func(p []byte) []byte { return p }
	remove := func([]byte) []byte { return nil }
	inSegment := func(f func([]byte)) func([]byte) []byte { return patchWithChecksum(f, 0, 64, 64) }
	inCheckpoint := func(f func([]byte)) func([]byte) []byte {
		return func(p []byte) []byte {
			f(p)
			state := p[checkpointHeaderBytes:][:binary.BigEndian.Uint32(p[100:])]
			binary.BigEndian.PutUint32(p[104:], record.ChecksumOf(p[:104], state))
			return p
		}
	}
	version := func(p []byte) { p[9] = formatNewest + 1 }
	feature := func(p []byte) { p[15] = 4 }
	cases := []struct {
		name, path string
		change     func(r *harness) func([]byte) []byte
		want       string
	}{
		{"newer segment", firstSegment, func(*harness) func([]byte) []byte { return inSegment(version) }, "newer version"},
		{"newer checkpoint", checkpoint0, func(*harness) func([]byte) []byte { return inCheckpoint(version) }, "newer version"},
		{"segment feature", second, func(*harness) func([]byte) []byte { return inSegment(feature) }, "features 0x4"},
		{"checkpoint feature", checkpoint0, func(*harness) func([]byte) []byte { return inCheckpoint(feature) }, "features 0x4"},
		{"renamed segment", firstSegment, func(r *harness) func([]byte) []byte {
			return func([]byte) []byte {
				p, _ := r.machine.Bytes(second)
				return p
			}
		}, "renamed"},
		{"first segment missing", firstSegment, func(*harness) func([]byte) []byte { return remove }, "missing"},
		{"middle segment missing", second, func(*harness) func([]byte) []byte { return remove }, "missing"},
		{"segment of another journal", second, func(*harness) func([]byte) []byte {
			return inSegment(func(p []byte) { p[30] ^= 1 })
		}, "mixed up"},
		{"other directory", checkpoint0, func(*harness) func([]byte) []byte {
			return inCheckpoint(func(p []byte) { p[50] ^= 1 })
		}, "mixed up"},
		{"middle header damaged", second, func(*harness) func([]byte) []byte { return flip(20) }, "is corrupt"},
		{"checkpoints gone", checkpoint0, func(*harness) func([]byte) []byte { return remove }, "is corrupt"},
		{"nothing", third, func(*harness) func([]byte) []byte { return keep }, ""},
	}
	for _, c := range cases {
		r, _, _ := newJournalWithCommits(t, 12, 9000, true)
		if p, _ := r.machine.Bytes(checkpoint1); !isZero(p) {
			t.Fatal("there is a second checkpoint already")
		}
		r.editFile(c.path, c.change(r))
		err := r.open()
		switch {
		case c.want == "" && err != nil:
			t.Errorf("%s: %v", c.name, err)
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

func TestEitherCheckpointIsEnough(t *testing.T) {
	for which, at := range map[string]int{"data/journal-0.checkpoint": 10, "data/journal-1.checkpoint": 10} {
		r, s, _ := newJournalWithCommits(t, 3, 100, true)
		r.mustOpen() // the second checkpoint
		r.crash(simdisk.PowerLoss)
		r.editFile(which, flip(at))
		r.mustOpen()
		if err := s.compare(r.replayed, 3); err != nil {
			t.Errorf("%s damaged: %v", which, err)
		}
	}
}

// closedAtOnce returns a machine whose journal was closed in the same step as its last append.
func closedAtOnce(synced bool) (*harness, *history) {
	o := smallOptions
	o.Synced = synced
	r := newHarness(1, simdisk.PosixMin, o)
	r.mustOpen()
	var s history
	r.step(func() { r.append(&s, 100) })
	r.advance(time.Millisecond)
	started := r.kernel.Now()
	r.runTask(func(t *task.Task) {
		r.append(&s, 100) // still in the open commit when Close is called
		if err := r.journal.Close(t); err != nil {
			panic(err)
		}
	})
	if took := r.kernel.Now().Sub(started); took > 20*time.Millisecond {
		panic("Close waits for a timer")
	}
	r.advance(time.Second)
	r.crash(simdisk.PowerLoss)
	return r, &s
}

func TestAClosedJournalWritesNothing(t *testing.T) {
	for _, synced := range []bool{true, false} {
		r, s := closedAtOnce(synced)
		defer r.kernel.End()
		r.mustOpen()
		if err := s.compare(r.replayed, 2); err != nil || !r.recovered.Clean {
			t.Errorf("synced %v: %+v, %v", synced, r.recovered, err)
		}
	}
}

func TestClosingCommitDeclaresTheLastOneDurable(t *testing.T) {
	for _, synced := range []bool{true, false} {
		r, s := closedAtOnce(synced)
		defer r.kernel.End()
		r.editFile(firstSegment, flip(int(s.items[1].at.Position)+20))
		if err := r.open(); err != nil || len(r.recovered.Damaged) != 1 || len(r.replayed.items) != 2 || r.replayed.items[1].number != -2 {
			t.Errorf("synced %v: corruption was mistaken for a torn write: %v, %+v, %v", synced, err, r.recovered, r.replayed.items)
		}
	}
}

// If both copies of a commit's table are lost, recovery fails instead of guessing.
func TestUnrecoverableCommitStopsTheStart(t *testing.T) {
	r, _, at := newJournalWithCommits(t, 5, 5000, true)
	r.editFile(firstSegment, flip(int(at[2].Position)+30)) // the header, which locates the table
	r.editFile(firstSegment, func(p []byte) []byte {
		next := p[at[3].Position:]
		copyAt := HeaderBytes + binary.BigEndian.Uint32(next[60:]) + binary.BigEndian.Uint32(next[64:])
		next[copyAt+3] ^= 1
		return p
	})
	before, _ := r.machine.Bytes(firstSegment)
	err := r.open()
	if err == nil {
		t.Fatalf("opened with %d entries", len(r.replayed.items))
	}
	for _, want := range []string{firstSegment[5:], "position", "corrupt", "commit"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q does not mention %q", err, want)
		}
	}
	if after, _ := r.machine.Bytes(firstSegment); string(after) != string(before) {
		t.Error("a failed Open changed the journal")
	}
}

func TestTheLastCommitGetsASuccessorInTime(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin, smallOptions)
	defer r.kernel.End()
	r.mustOpen()
	var s history
	for range 9 { // the first commit's witness delay has almost expired when the last arrives
		r.step(func() { r.append(&s, 100) })
		r.advance(time.Millisecond)
	}
	r.advance(10*time.Millisecond + 500*time.Microsecond)
	if got := r.journal.LastSequence(); got != 10 {
		t.Errorf("%d commits after 9 appends and 11 ms", got)
	}
	r.advance(time.Minute)
	if got := r.journal.LastSequence(); got != 10 {
		t.Errorf("an idle journal keeps writing: %d commits", got)
	}
}

func TestDamagedColdBytesAreNotServed(t *testing.T) {
	r, s, _ := newJournalWithCommits(t, 3, 9000, true)
	r.mustOpen()
	r.journal.arena.shrink(0)
	it := s.items[1]
	r.corruptByte(firstSegment, int64(it.at.Position)+500)
	r.runTask(func(t2 *task.Task) {
		mustWait(t2, r.journal.Load(it.at, uint32(len(it.payload))))
		_, _, pin, err := r.journal.Bytes(it.at, uint32(len(it.payload)))
		if pin != nil || err == nil || !strings.Contains(err.Error(), "position") {
			t.Errorf("served: %v, %v", pin != nil, err)
		}
	})
}

// corruptByte corrupts a byte on disk while the process is running.
func (r *harness) corruptByte(path string, at int64) {
	r.runTask(func(t *task.Task) {
		f := mustWait(t, r.journal.env.Disk.Open(path, env.OpenExisting))
		mustWait(t, f.WriteAt([]byte{0xff}, at))
		f.Close()
	})
}

// Under durability=replicated, commits are synced long after their successors were written. If the
// journal is idle after the sync, a witness commit declares them durable, so that their corruption
// is not mistaken for a torn write.
func TestWhatWasSyncedLaterHasAWitness(t *testing.T) {
	for which := range 5 {
		o := smallOptions
		o.Synced = false
		r := newHarness(1, simdisk.PosixMin, o)
		defer r.kernel.End()
		r.mustOpen()
		var s history
		for range 5 {
			r.step(func() { r.append(&s, 5000) })
			r.advance(30 * time.Millisecond)
		}
		r.advance(3 * time.Second)
		commits := r.journal.sequence
		if r.advance(time.Minute); r.journal.sequence != commits {
			t.Fatalf("%d more commits while idle", r.journal.sequence-commits)
		}
		r.crash(simdisk.ProcessDeath)
		r.editFile(firstSegment, flip(int(s.items[which].at.Position)+100))
		r.mustOpen()
		if len(r.replayed.items) != 5 || len(r.recovered.Damaged) != 1 {
			t.Errorf("commit %d corrupted: %d entries, corrupt commits %q", which+1, len(r.replayed.items), r.recovered.Damaged)
		}
	}
}
