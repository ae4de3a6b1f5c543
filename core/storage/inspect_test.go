package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// inspectOutput is the result of Inspect, with its items as text.
type inspectOutput struct {
	InspectResult
	items []string
	err   error
}

// inspect inspects one file of a directory that holds only the given files.
func inspect(dir, name string, files map[string][]byte, o InspectOptions) (got inspectOutput) {
	open := func(name string) (io.ReaderAt, int64, error) {
		p, ok := files[name]
		if !ok {
			return nil, 0, errors.New("not there")
		}
		return bytes.NewReader(p), int64(len(p)), nil
	}
	r, size, _ := open(name)
	got.InspectResult, got.err = Inspect(InspectedFile{name, dir, r, size, open}, o, func(i Item) error {
		text := i.Kind
		for _, f := range i.Fields {
			if p, is := f.Value.([]byte); is {
				f.Value = string(p)
			}
			text += fmt.Sprintf(" %s=%v", f.Name, f.Value)
		}
		if i.Problem != "" {
			text += " WRONG " + i.Problem
		}
		got.items = append(got.items, text)
		return nil
	})
	return got
}

func (got inspectOutput) String() string { return strings.Join(got.items, "\n") }

const (
	logName   = "00000000000000000100.log"
	indexName = "00000000000000000100.index"
	timesName = "00000000000000000100.timeindex"
)

// indexedFiles returns a segment of count two-record batches starting at offset 100, and its
// indexes.
func indexedFiles(count int) map[string][]byte {
	x := segment.NewIndex(100, 300)
	var p []byte
	for i := range count {
		b := newBatch(record.Offset(100+2*i), 2, 7, strings.Repeat("value", 20))
		h := mustParseHeader(b)
		x.Append(h.LastOffset(), uint32(len(p)), h.MaxTimestamp)
		p = append(p, b...)
	}
	x.Seal()
	return map[string][]byte{logName: p, indexName: x.OffsetBytes(0), timesName: x.TimeBytes(0)}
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

func TestInspectASegment(t *testing.T) {
	files := indexedFiles(6)
	size := len(files[logName]) / 6
	got := inspect("t-0", logName, files, InspectOptions{Records: true})
	if got.err != nil || got.Corrupt != 0 || got.Kind != "log segment" || len(got.items) != 18 {
		t.Fatalf("%v\n%v", got.err, got)
	}
	if want := fmt.Sprintf("batch base=102 last=103 position=%d bytes=%d epoch=7 records=2 codec=none", size, size); !strings.HasPrefix(got.items[3], want) {
		t.Errorf("%s\nwant %s", got.items[3], want)
	}
	if want := "record offset=103 timestamp=103 key= value=valuevalue"; !strings.HasPrefix(got.items[5], want) {
		t.Errorf("%s\nwant %s", got.items[5], want)
	}
	files[logName] = append(files[logName], make([]byte, 1000)...) // padded to whole blocks
	got = inspect("t-0", logName, files, InspectOptions{})
	if want := fmt.Sprintf("zeros position=%d bytes=1000", 6*size); got.Corrupt != 0 || got.items[6] != want {
		t.Errorf("%v", got)
	}
}

// Flipping any byte of a batch is detected, unless it increases the leader epoch or base offset,
// which the CRC does not cover. The neighboring batches are still reported.
func TestInspectFindsEveryFlip(t *testing.T) {
	files := indexedFiles(4)
	good := files[logName]
	size := len(good) / 4
	for at := range size {
		p := bytes.Clone(good)
		p[size+at] ^= 0x40
		files[logName] = p
		got := inspect("t-0", logName, files, InspectOptions{})
		outside := at < 8 || at >= 12 && at < 16
		if got.err != nil || got.Corrupt == 0 || !outside && (got.Corrupt != 1 || len(got.items) != 4) {
			t.Errorf("byte %d: %d damaged\n%v", at, got.Corrupt, got)
		}
		if !outside && !strings.HasPrefix(got.items[1], fmt.Sprintf("damage position=%d bytes=%d expected=102 WRONG ", size, size)) {
			t.Errorf("byte %d: %v", at, got)
		}
	}
	for cut := 1; cut < size; cut++ {
		files[logName] = good[:len(good)-cut]
		if got := inspect("t-0", logName, files, InspectOptions{}); got.Corrupt != 1 || len(got.items) != 4 {
			t.Errorf("cut by %d: %v", cut, got)
		}
	}
	files[logName] = append(bytes.Clone(good[size:]), good[:size]...)
	if got := inspect("t-0", logName, files, InspectOptions{}); got.Corrupt != 1 || !strings.Contains(got.String(), "unexpected base offset: got 100, want 108") {
		t.Errorf("a batch out of place: %v", got)
	}
}

// Batches larger than the read size are reported, and are found again after corruption.
func TestInspectLargeBatches(t *testing.T) {
	one := newBatch(100, 1, 0, strings.Repeat("a", windowBytes+1000))
	two := newBatch(101, 1, 0, strings.Repeat("b", 3*windowBytes))
	p := append(bytes.Clone(one), two...)
	for at, damaged := range map[int]int{-1: 0, 61: 1, len(one) - 1: 1, 9: 1} {
		q := bytes.Clone(p)
		if at >= 0 {
			q[at] ^= 0x10
		}
		got := inspect("t-0", logName, map[string][]byte{logName: q}, InspectOptions{})
		if got.Corrupt != damaged || len(got.items) != 2 || !strings.HasPrefix(got.items[1], fmt.Sprintf("batch base=101 last=101 position=%d", len(one))) {
			t.Errorf("byte %d: %d corrupt items of %d", at, got.Corrupt, len(got.items))
		}
	}
}

func TestInspectIndexes(t *testing.T) {
	files := indexedFiles(6)
	for _, name := range []string{indexName, timesName} {
		got := inspect("t-0", name, files, InspectOptions{})
		if got.err != nil || got.Corrupt != 0 || len(got.items) < 2 {
			t.Fatalf("%s: %v\n%v", name, got.err, got)
		}
		for at := range files[name] {
			bad := map[string][]byte{logName: files[logName], name: bytes.Clone(files[name])}
			bad[name][at] ^= 1
			if got := inspect("t-0", name, bad, InspectOptions{}); got.Corrupt == 0 {
				t.Errorf("%s: corruption of byte %d was not detected\n%v", name, at, got)
			}
		}
		alone := inspect("t-0", name, map[string][]byte{name: files[name]}, InspectOptions{})
		if alone.Corrupt != 0 || !strings.HasPrefix(alone.items[len(alone.items)-1], "verified entries=") {
			t.Errorf("%s: %v", name, alone)
		}
		if cut := inspect("t-0", name, map[string][]byte{name: files[name][1:]}, InspectOptions{}); cut.Corrupt != 1 {
			t.Errorf("%s: %v", name, cut)
		}
	}
}

// Metadata log records are decoded. An undecodable record is corruption even if its batch has a
// valid CRC.
func TestInspectMetadata(t *testing.T) {
	topic := protocol.NewTopicRecord()
	topic.Name = "orders"
	value, err := protocol.AppendRecord(nil, protocol.Record{Message: topic})
	if err != nil {
		t.Fatal(err)
	}
	b := record.NewBuilder(nil, 0, 1)
	b.Append(1, nil, value)
	p := b.Finish(0)
	c := record.NewBuilder(nil, record.ControlBatch, 1)
	control, err := protocol.AppendControl(nil, protocol.NewLeaderChangeMessage(), 0)
	if err != nil {
		t.Fatal(err)
	}
	c.Append(2, protocol.AppendControlKey(nil, 2), control)
	p = append(p, c.Finish(1)...)
	const name = "00000000000000000000.log"
	got := inspect(metadataDir, name, map[string][]byte{name: p}, InspectOptions{Records: true})
	for i, want := range []string{1: "metadata=TopicRecord version=0 value=&{orders", 3: "control=LeaderChangeMessage value=&{0"} {
		if got.Corrupt != 0 || len(got.items) != 4 || !strings.Contains(got.items[i], want) {
			t.Errorf("no match for %s in\n%v", want, got)
		}
	}
	b = record.NewBuilder(nil, 0, 1)
	b.Append(1, nil, append(value, 0))
	p = b.Finish(0)
	for dir, damaged := range map[string]int{metadataDir: 1, "t-0": 0} {
		if got := inspect(dir, name, map[string][]byte{name: p}, InspectOptions{}); got.Corrupt != damaged {
			t.Errorf("%s: %v", dir, got)
		}
	}
}

// Metadata log records are printed without passwords or stored credentials.
func TestInspectRevealsNoSecret(t *testing.T) {
	b := record.NewBuilder(nil, 0, 1)
	for _, m := range []protocol.Message{
		&protocol.ConfigRecord{ResourceType: 4, ResourceName: "1", Name: "ssl.key.password", Value: protocol.String("hunter2")},
		&protocol.ConfigRecord{ResourceType: 4, ResourceName: "1", Name: "ssl.key.password"},
		&protocol.ConfigRecord{ResourceType: 2, ResourceName: "t", Name: "retention.ms", Value: protocol.String("7")},
		&protocol.UserScramCredentialRecord{Name: "ann", Mechanism: 1, Salt: []byte("hunter2"), StoredKey: []byte("hunter2"), ServerKey: []byte("hunter2"), Iterations: 4096},
	} {
		value, err := protocol.AppendRecord(nil, protocol.Record{Message: m})
		if err != nil {
			t.Fatal(err)
		}
		b.Append(1, nil, value)
	}
	const name = "00000000000000000000.log"
	got := inspect(metadataDir, name, map[string][]byte{name: b.Finish(0)}, InspectOptions{Records: true})
	text := fmt.Sprint(got)
	for i, want := range []string{
		1: "value=&{4 1 ssl.key.password } hidden=Value", 2: "value=&{4 1 ssl.key.password }", 3: "value=&{2 t retention.ms 7}",
		4: "value=&{ann 1 [] [] [] 4096} hidden=Salt, StoredKey, ServerKey",
	} {
		if len(got.items) != 5 || !strings.HasSuffix(got.items[i], want) {
			t.Fatalf("no match for %s in\n%v", want, got)
		}
	}
	if strings.Contains(text, "hunter2") || strings.Contains(text, fmt.Sprint([]byte("hunter2"))) {
		t.Error(text)
	}
}

func TestInspectSmallFiles(t *testing.T) {
	snapshot := segment.EncodeProducers([]segment.ProducerState{{ID: 5, Epoch: 1, LastSequence: 9, LastOffset: 30, TxnFirstOffset: -1}})
	for _, c := range []struct{ name, text, want string }{
		{"00000000000000000031.snapshot", string(snapshot), "producer id=5 epoch=1 last sequence=9 last=30"},
		{"leader-epoch-checkpoint", "0\n2\n1 0\n4 17\n", "epoch epoch=1 start=0\nepoch epoch=4 start=17"},
		{"partition.metadata", "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ", "topic id=AAAAAAAAAAAAAAAAAAAAAQ"},
		{"meta.properties", "version=2\ncluster.id=c\nnode.id=3\n", "properties version=2 cluster=c node=3"},
		{"quorum-state", string(segment.EncodeQuorumState(segment.QuorumState{LeaderID: 1, LeaderEpoch: 8, VotedID: -1})), "quorum leader=1 epoch=8 voted=-1"},
		{"log-start-offset-checkpoint", "0\n1\nt 2 40\n", "partition topic=t partition=2 offset=40"},
		{".kafka_cleanshutdown", `{"version":0,"brokerEpoch":12}`, "shutdown broker epoch=12"},
	} {
		got := inspect("t-0", c.name, map[string][]byte{c.name: []byte(c.text)}, InspectOptions{})
		if got.err != nil || got.Corrupt != 0 || !strings.HasPrefix(got.String(), c.want) {
			t.Errorf("%s: %v\n%v", c.name, got.err, got)
		}
		got = inspect("t-0", c.name, map[string][]byte{c.name: []byte("x" + c.text[1:])}, InspectOptions{})
		if got.err != nil || got.Corrupt != 1 {
			t.Errorf("%s, damaged: %v\n%v", c.name, got.err, got)
		}
	}
	if got := inspect("t-0", "note", map[string][]byte{"note": []byte("hello")}, InspectOptions{}); !errors.Is(got.err, ErrUnknownFile) {
		t.Errorf("%v", got.err)
	}
	if got := inspect("t-0", "saved", map[string][]byte{"saved": newBatch(3, 1, 0, "v")}, InspectOptions{}); got.err != nil || got.Corrupt != 0 {
		t.Errorf("batches under another name: %v\n%v", got.err, got)
	}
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
		got := inspect("data", name, files, InspectOptions{})
		for _, want := range []string{
			"header number=", "state last log=1 broker epoch=-1 durability=fsync quorum state=0 logs=1 wastes=0",
			"log number=1 name=t-3 topic=cAAAAAAAAAAAAAAAAAAAAQ start=0 end=80", "epoch epoch=1 start=0", "doubt base=4 last=5",
			"segment base=0 end=80", "producer id=9 epoch=0 first sequence=68 last sequence=69", "row base=70 last=71 epoch=1 bytes=77",
		} {
			if got.err != nil || got.Corrupt > 0 || !strings.Contains(got.String(), want) {
				t.Errorf("%s: %v; no match for %s in\n%v", name, got.err, want, got)
			}
		}
	}
	all := ""
	for number := range 4 {
		got := inspect("data", fmt.Sprintf("journal-%010d.segment", number+1), files, InspectOptions{Entries: true})
		if got.err != nil || got.Corrupt > 0 {
			t.Errorf("segment %d: %v\n%v", number+1, got.err, got)
		}
		all += got.String()
	}
	for _, want := range []string{
		"entry kind=create log=1 name=t-3", "entry kind=append log=1 base=0 last=1 epoch=1", "begins segment=true",
		"entry kind=doubt log=1 base=4 last=5", "entry kind=setting durability=fsync", "flags=closing",
	} {
		if !strings.Contains(all, want) {
			t.Errorf("no match for %s in\n%v", want, all)
		}
	}
	// If the next segment does not continue from a segment's last commit, a commit is missing.
	first := files["journal-0000000001.segment"]
	last := bytes.LastIndex(first[:len(first)-1], []byte("JCMT"))
	first[last+1] ^= 1
	if got := inspect("data", "journal-0000000001.segment", files, InspectOptions{}); got.Corrupt != 1 {
		t.Errorf("corruption of a segment's last commit was not detected\n%v", got)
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
