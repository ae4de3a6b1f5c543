package inspect

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"barnabas/core/storage"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
)

// inspectOutput is the result of Decode, with its items as text.
type inspectOutput struct {
	Result
	items []string
	err   error
}

// inspect inspects one file of a directory that holds only the given files.
func inspect(dir, name string, files map[string][]byte, o Options) (got inspectOutput) {
	open := func(name string) (io.ReaderAt, int64, error) {
		p, ok := files[name]
		if !ok {
			return nil, 0, errors.New("not there")
		}
		return bytes.NewReader(p), int64(len(p)), nil
	}
	r, size, _ := open(name)
	got.Result, got.err = Decode(File{name, dir, r, size, open}, o, func(i storage.Item) error {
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
		h, _ := record.ParseHeader(b)
		x.Append(h.LastOffset(), uint32(len(p)), h.MaxTimestamp)
		p = append(p, b...)
	}
	x.Seal()
	return map[string][]byte{logName: p, indexName: x.OffsetBytes(0), timesName: x.TimeBytes(0)}
}

func TestInspectASegment(t *testing.T) {
	files := indexedFiles(6)
	size := len(files[logName]) / 6
	got := inspect("t-0", logName, files, Options{Records: true})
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
	got = inspect("t-0", logName, files, Options{})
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
		got := inspect("t-0", logName, files, Options{})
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
		if got := inspect("t-0", logName, files, Options{}); got.Corrupt != 1 || len(got.items) != 4 {
			t.Errorf("cut by %d: %v", cut, got)
		}
	}
	files[logName] = append(bytes.Clone(good[size:]), good[:size]...)
	if got := inspect("t-0", logName, files, Options{}); got.Corrupt != 1 || !strings.Contains(got.String(), "unexpected base offset: got 100, want 108") {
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
		got := inspect("t-0", logName, map[string][]byte{logName: q}, Options{})
		if got.Corrupt != damaged || len(got.items) != 2 || !strings.HasPrefix(got.items[1], fmt.Sprintf("batch base=101 last=101 position=%d", len(one))) {
			t.Errorf("byte %d: %d corrupt items of %d", at, got.Corrupt, len(got.items))
		}
	}
}

func TestInspectIndexes(t *testing.T) {
	files := indexedFiles(6)
	for _, name := range []string{indexName, timesName} {
		got := inspect("t-0", name, files, Options{})
		if got.err != nil || got.Corrupt != 0 || len(got.items) < 2 {
			t.Fatalf("%s: %v\n%v", name, got.err, got)
		}
		for at := range files[name] {
			bad := map[string][]byte{logName: files[logName], name: bytes.Clone(files[name])}
			bad[name][at] ^= 1
			if got := inspect("t-0", name, bad, Options{}); got.Corrupt == 0 {
				t.Errorf("%s: corruption of byte %d was not detected\n%v", name, at, got)
			}
		}
		alone := inspect("t-0", name, map[string][]byte{name: files[name]}, Options{})
		if alone.Corrupt != 0 || !strings.HasPrefix(alone.items[len(alone.items)-1], "verified entries=") {
			t.Errorf("%s: %v", name, alone)
		}
		if cut := inspect("t-0", name, map[string][]byte{name: files[name][1:]}, Options{}); cut.Corrupt != 1 {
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
	got := inspect(storage.MetadataDir, name, map[string][]byte{name: p}, Options{Records: true})
	for i, want := range []string{1: "metadata=TopicRecord version=0 value=&{orders", 3: "control=LeaderChangeMessage value=&{0"} {
		if got.Corrupt != 0 || len(got.items) != 4 || !strings.Contains(got.items[i], want) {
			t.Errorf("no match for %s in\n%v", want, got)
		}
	}
	b = record.NewBuilder(nil, 0, 1)
	b.Append(1, nil, append(value, 0))
	p = b.Finish(0)
	for dir, damaged := range map[string]int{storage.MetadataDir: 1, "t-0": 0} {
		if got := inspect(dir, name, map[string][]byte{name: p}, Options{}); got.Corrupt != damaged {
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
	got := inspect(storage.MetadataDir, name, map[string][]byte{name: b.Finish(0)}, Options{Records: true})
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
		got := inspect("t-0", c.name, map[string][]byte{c.name: []byte(c.text)}, Options{})
		if got.err != nil || got.Corrupt != 0 || !strings.HasPrefix(got.String(), c.want) {
			t.Errorf("%s: %v\n%v", c.name, got.err, got)
		}
		got = inspect("t-0", c.name, map[string][]byte{c.name: []byte("x" + c.text[1:])}, Options{})
		if got.err != nil || got.Corrupt != 1 {
			t.Errorf("%s, damaged: %v\n%v", c.name, got.err, got)
		}
	}
	if got := inspect("t-0", "note", map[string][]byte{"note": []byte("hello")}, Options{}); !errors.Is(got.err, ErrUnknownFile) {
		t.Errorf("%v", got.err)
	}
	if got := inspect("t-0", "saved", map[string][]byte{"saved": newBatch(3, 1, 0, "v")}, Options{}); got.err != nil || got.Corrupt != 0 {
		t.Errorf("batches under another name: %v\n%v", got.err, got)
	}
}

func newBatch(base record.Offset, count int, epoch record.LeaderEpoch, value string) []byte {
	b := record.NewBuilder(nil, 0, epoch)
	for i := range count {
		b.Append(int64(base)+int64(i), nil, []byte(value))
	}
	return b.Finish(base)
}
