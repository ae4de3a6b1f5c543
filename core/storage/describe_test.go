package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// Dump is what package inspect reports of a file, with one line for each item.
type Dump struct {
	Text    string
	Corrupt int
	Err     error
}

// DumpReader decodes a file that has the given siblings. The external tests set it, because package
// inspect imports this one.
var DumpReader func(name string, file io.ReaderAt, size int64, siblings map[string][]byte) Dump

func dumpFile(name string, files map[string][]byte) Dump {
	return DumpReader(name, bytes.NewReader(files[name]), int64(len(files[name])), files)
}

// openAndRun opens the directory and runs a function in the same step.
func (r *harness) openAndRun(fn func(*task.Task, *Directory)) (d *Directory) {
	e := r.startProcess()
	r.runTask(func(t *task.Task) {
		var err error
		if d, err = Open(t, e, r.options); err != nil {
			panic(err)
		}
		fn(t, d)
	})
	return d
}

// Inspecting a checkpoint reports its whole state, and journal segments are classified using the
// checkpoints next to them.
func TestInspectADirectory(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.openAndRun(func(*task.Task, *Directory) {})
	l := d.Create(topic, 3, "t-3")
	for i := range 40 {
		r.step(func() { mustAppendAsLeader(l, newIdempotentBatch(9, 0, int32(2*i), 2), 1) })
		r.advance(time.Millisecond)
	}
	r.step(func() {
		l.markCorrupt(4, 6, "for the test")
		l.AdvanceHighWatermark(70)
	})
	r.runTask(func(t *task.Task) {
		if err := d.Close(t); err != nil {
			panic(err)
		}
	})
	r.crash(simdisk.ProcessDeath)
	files := make(map[string][]byte)
	for _, name := range []string{"journal-0.checkpoint", "journal-1.checkpoint", "journal-0000000001.segment", "journal-0000000002.segment", "journal-0000000003.segment", "journal-0000000004.segment"} {
		files[name], _ = r.machine.Bytes("data/" + name)
	}
	for _, name := range []string{"journal-0.checkpoint", "journal-1.checkpoint"} {
		got := dumpFile(name, files)
		for _, want := range []string{
			"header number=", "state last log=1 broker epoch=-1 durability=fsync quorum state=0 logs=1 wastes=0",
			"log number=1 name=t-3 topic=cAAAAAAAAAAAAAAAAAAAAQ start=0 end=80", "epoch epoch=1 start=0", "doubt base=4 last=5",
			"segment base=0 end=80", "producer id=9 epoch=0 first sequence=68 last sequence=69", "row base=70 last=71 epoch=1 bytes=77",
		} {
			if got.Err != nil || got.Corrupt > 0 || !strings.Contains(got.Text, want) {
				t.Errorf("%s: %v; no match for %s in\n%v", name, got.Err, want, got.Text)
			}
		}
	}
	all := ""
	for number := range 4 {
		got := dumpFile(fmt.Sprintf("journal-%010d.segment", number+1), files)
		if got.Err != nil || got.Corrupt > 0 {
			t.Errorf("segment %d: %v\n%v", number+1, got.Err, got)
		}
		all += got.Text
	}
	for _, want := range []string{
		"entry kind=create log=1 name=t-3", "entry kind=append log=1 base=0 last=1 epoch=1", "begins segment=true",
		"entry kind=doubt log=1 base=4 last=5", "entry kind=setting durability=fsync", "flags=closing",
	} {
		if !strings.Contains(all, want) {
			t.Errorf("no match for %s in\n%v", want, all)
		}
	}
	// An enlarged spare is longer than its header says, but no segment is shorter.
	const oldest = "journal-0000000001.segment"
	whole := files[oldest]
	for size, want := range map[int]bool{2 * len(whole): false, len(whole) / 2: true} {
		files[oldest] = append(bytes.Clone(whole), make([]byte, len(whole))...)[:size]
		if got := dumpFile(oldest, files); strings.Contains(got.Text, "its header says") != want {
			t.Errorf("%d of %d bytes: want a wrong size %t, got\n%v", size, len(whole), want, got)
		}
	}
	files[oldest] = whole
	// If the next segment does not continue from a segment's last commit, a commit is missing.
	first := files["journal-0000000001.segment"]
	last := bytes.LastIndex(first[:len(first)-1], []byte("JCMT"))
	first[last+1] ^= 1
	if got := dumpFile("journal-0000000001.segment", files); got.Corrupt != 1 {
		t.Errorf("corruption of a segment's last commit was not detected\n%v", got)
	}
}

// A crash while a spare is renumbered leaves it with its old name and the header of a later segment.
func TestInterruptedRenumberingOfASpareIsNoCorruption(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := r.mustOpen().Create(topic, 3, "t-3")
	for range 40 {
		r.step(func() { mustAppendAsLeader(l, newBatch(0, 2, 0, "value"), 1) })
		r.advance(time.Millisecond)
	}
	r.checkpoint()
	r.checkpoint()
	r.crash(simdisk.ProcessDeath)
	files, last := make(map[string][]byte), uint32(0)
	for _, path := range r.machine.Files() {
		name := strings.TrimPrefix(path, "data/")
		files[name], _ = r.machine.Bytes(path)
		number, _ := journal.SegmentNumber(name)
		last = max(last, number)
	}
	checkpoint, _, err := journal.InspectCheckpoint(files[journal.CheckpointName(0)])
	if err != nil || checkpoint.Oldest < 3 {
		t.Fatalf("oldest segment: got %d and error %v, want two spares before it", checkpoint.Oldest, err)
	}
	header := bytes.Clone(files[journal.SegmentName(last)][:env.BlockBytes])
	binary.BigEndian.PutUint64(header[16:], uint64(last+1))
	binary.BigEndian.PutUint32(header[64:], record.Checksum(header[:64]))
	for _, number := range []uint32{0, 1, 2, last} {
		renumbered, changed := journal.SegmentName(number), maps.Clone(files)
		changed[renumbered] = slices.Concat(header, files[renumbered][len(header):])
		got := dumpFile(renumbered, changed)
		isSpare := number < checkpoint.Oldest
		if got.Err != nil || (got.Corrupt == 0) != isSpare || strings.Contains(got.Text, "a spare") != isSpare {
			t.Errorf("%s, a spare %t: got %v", renumbered, isSpare, got)
		}
		if got := dumpFile(journal.SegmentName(1), changed); number == 2 && got.Corrupt > 0 {
			t.Errorf("the spare before %s: got %v", renumbered, got)
		}
	}
}

// A start copies the batches of the commits that nothing declares durable, and never syncs those commits
// (rule S15). A later power loss may take them, whatever the new process has declared since.
func TestLossOfASupersededCommitIsNoCorruption(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := r.mustOpen().Create(topic, 3, "t-3")
	var positions []journal.Location
	appendBatches := func() {
		for range 2 {
			positions = append(positions, r.directory.journal.Position())
			r.step(func() { mustAppendAsLeader(l, newBatch(0, 2, 0, "value"), 1) })
			r.advance(5 * time.Millisecond) // too short for a witness commit
		}
	}
	appendBatches()
	r.crash(simdisk.ProcessDeath)
	l = r.mustOpen().Find(topic, 3)
	appendBatches()
	r.advance(50 * time.Millisecond)
	r.crash(simdisk.ProcessDeath)
	files := make(map[string][]byte)
	for _, path := range r.machine.Files() {
		files[strings.TrimPrefix(path, "data/")], _ = r.machine.Bytes(path)
	}
	for i, at := range positions {
		name, changed := journal.SegmentName(at.Segment), maps.Clone(files)
		changed[name] = bytes.Clone(files[name])
		clear(changed[name][at.Position:][:env.BlockBytes])
		got, isSuperseded := dumpFile(name, changed), i == 1
		if got.Err != nil || (got.Corrupt == 0) != isSuperseded || strings.Contains(got.Text, "superseded") != isSuperseded {
			t.Errorf("without the commit at %v, superseded %t: got %v", at, isSuperseded, got)
		}
	}
}

// The report matches the directory, and Examine finds corruption in files that replay did not read.
func TestReportAndExamine(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.openAndRun(func(*task.Task, *Directory) {})
	l := d.Create(topic, 3, "t-3")
	c := defaultConfig()
	c.SegmentBytes = 600
	l.Configure(c)
	for range 40 {
		r.step(func() { mustAppendAsLeader(l, newBatch(0, 2, 0, "value"), 1) })
		r.advance(time.Millisecond)
	}
	r.runTask(func(t *task.Task) {
		if err := d.Close(t); err != nil {
			panic(err)
		}
	})
	r.crash(simdisk.ProcessDeath)
	examined := func() (report Report, batches, size int64) {
		r.openAndRun(func(t *task.Task, d *Directory) {
			var err error
			if batches, size, err = d.VerifyBatches(t); err != nil {
				panic(err)
			}
			report = d.Report()
		})
		r.crash(simdisk.ProcessDeath)
		return report, batches, size
	}
	report, batches, size := examined()
	got := report.Logs[0]
	if got.Name != "t-3" || got.Start != 0 || got.End != 80 || got.Unfilled != 0 || len(got.CorruptRanges) > 0 || batches != 40 || size != got.Bytes {
		t.Fatalf("%d batches, %d bytes, %+v", batches, size, report)
	}
	total := int64(0)
	for i, s := range got.Segments {
		p, _ := r.machine.Bytes("data/t-3/" + s.Name)
		if last := i == len(got.Segments)-1; s.Sealed == last || s.Sealed && len(p) != int(s.Bytes) || s.Filled != s.Bytes || len(p) < int(s.Filled) {
			t.Errorf("%+v, the file has %d bytes", s, len(p))
		}
		total += int64(s.Bytes)
	}
	if total != got.Bytes || len(got.Segments) < 3 {
		t.Errorf("%+v", got)
	}
	path := "data/t-3/" + got.Segments[1].Name
	r.startProcess()
	r.runTask(func(t *task.Task) {
		file, _ := r.machine.Disk(r.node.Incarnation()).Open(path, 0).Wait(t)
		p, _ := r.machine.Bytes(path)
		_, _ = file.WriteAt([]byte{p[70] ^ 1}, 70).Wait(t)
	})
	r.crash(simdisk.ProcessDeath)
	report, batches, _ = examined()
	base := got.Segments[1].Base
	if doubts := report.Logs[0].CorruptRanges; batches != 39 || len(doubts) != 1 || doubts[0].Base != base || doubts[0].Last != base+1 || !strings.Contains(doubts[0].Why, path) {
		t.Errorf("%d batches, %+v", batches, report.Logs[0].CorruptRanges)
	}
}
