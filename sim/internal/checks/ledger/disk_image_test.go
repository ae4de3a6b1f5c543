package ledger

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// The journal's format, as journalBuilder writes it.
const (
	checkpointHeaderBytes = 108
	commitMagic           = 0x4a434d54
	flagClosing           = 1
	entryHeaderBytes      = 12
	entryFixedBytes       = 28

	entryCreate   = 1
	entryAppend   = 2
	entryTruncate = 3
	entryReset    = 4
	entryStart    = 5
	entryDrop     = 7
)

// fakeDir is a hand-built log directory. Like the parser under test, it shares no code with core.
type fakeDir map[string][]byte

func (f fakeDir) image() Image {
	return Image{
		Files: func() (names []string) {
			for name := range f {
				names = append(names, name)
			}
			slices.Sort(names)
			return names
		},
		Read: func(name string) ([]byte, bool) {
			p, ok := f[name]
			return slices.Clone(p), ok
		},
	}
}

var (
	testJournalID = [16]byte{1, 2, 3}
	testTopicID   = [16]byte{7, 7, 7}
)

// journalBuilder writes a journal with one entry per commit.
type journalBuilder struct {
	fakeDir
	segment    uint32
	position   int
	sequence   uint64
	hash       uint64
	generation uint64
}

const testSegmentBytes = 16 * blockBytes

func newJournalBuilder() *journalBuilder {
	m := &journalBuilder{fakeDir: fakeDir{}, generation: 1}
	m.beginSegment(1)
	m.checkpoint(0, 0, nil)
	return m
}

// beginSegment creates a segment and continues in it.
func (m *journalBuilder) beginSegment(number uint32) {
	p := make([]byte, testSegmentBytes)
	copy(p, segmentMagic)
	p[9] = 1
	binary.BigEndian.PutUint64(p[16:], uint64(number))
	copy(p[24:], testJournalID[:])
	binary.BigEndian.PutUint32(p[64:], checksum(p[:64]))
	m.fakeDir[segmentName(number)] = p
	m.segment, m.position = number, blockBytes
}

func segmentName(number uint32) string { return fmt.Sprintf("journal-%010d.segment", number) }

// checkpoint writes a checkpoint from which replay continues after the current commit.
func (m *journalBuilder) checkpoint(number, durable uint64, state []byte) {
	be := binary.BigEndian
	p := make([]byte, checkpointHeaderBytes, 200)
	copy(p, "BARNJCHK")
	be.PutUint64(p[16:], number)
	copy(p[28:], testJournalID[:])
	be.PutUint64(p[60:], m.generation)
	be.PutUint64(p[68:], durable)
	be.PutUint64(p[76:], m.sequence)
	be.PutUint64(p[84:], m.hash)
	be.PutUint32(p[92:], m.segment)
	be.PutUint32(p[96:], uint32(m.position))
	be.PutUint32(p[100:], uint32(len(state)))
	be.PutUint32(p[104:], checksum(append(slices.Clone(p[:104]), state...)))
	m.fakeDir[fmt.Sprintf("journal-%d.checkpoint", number%2)] = append(append(p, state...), "left from before"...)
}

// commit writes a commit of one entry and returns the position of its payload.
func (m *journalBuilder) commit(kind byte, log uint64, base, end int64, extra string, payload []byte) (position int) {
	be := binary.BigEndian
	table := make([]byte, entryHeaderBytes+entryFixedBytes)
	table[0] = kind
	be.PutUint16(table[2:], uint16(entryFixedBytes+len(extra)))
	be.PutUint64(table[4:], log)
	be.PutUint64(table[12:], uint64(base))
	be.PutUint64(table[20:], uint64(end))
	be.PutUint32(table[32:], commitHeaderBytes)
	be.PutUint32(table[36:], uint32(len(payload)))
	table = append(table, extra...)
	total := (commitHeaderBytes + len(payload) + len(table) + blockBytes - 1) &^ (blockBytes - 1)
	m.sequence++
	c := m.fakeDir[segmentName(m.segment)][m.position:][:total]
	be.PutUint32(c, commitMagic)
	be.PutUint16(c[4:], commitHeaderBytes)
	copy(c[8:], testJournalID[:])
	be.PutUint64(c[24:], m.generation)
	be.PutUint64(c[32:], m.sequence)
	be.PutUint64(c[40:], uint64(m.segment))
	be.PutUint64(c[48:], uint64(m.position))
	be.PutUint32(c[56:], uint32(total))
	be.PutUint32(c[60:], uint32(len(payload)))
	be.PutUint32(c[64:], uint32(len(table)))
	be.PutUint64(c[72:], m.hash)
	be.PutUint32(c[88:], checksum(payload))
	be.PutUint32(c[92:], checksum(table))
	be.PutUint32(c[124:], checksum(c[:124]))
	copy(c[copy(c[commitHeaderBytes:], payload)+commitHeaderBytes:], table)
	m.hash = uint64(be.Uint32(c[124:]))<<32 | uint64(checksum(payload))
	position = m.position + commitHeaderBytes
	m.position += total
	return position
}

func (m *journalBuilder) create(log uint64, name string) {
	m.commit(entryCreate, log, 0, 0, string(testTopicID[:])+"\x00\x00\x00\x00"+name, nil)
}

func (m *journalBuilder) append(log uint64, base int64, v Value) (position int) {
	return m.commit(entryAppend, log, base, base+1, "", buildBatch(base, payload(v)))
}

// buildState returns the checkpoint state of one log, with one row for a single-record batch in the
// journal.
func buildState(start, end int64, segment uint32, position, size int) []byte {
	return buildFuzzyState(0, 0, start, end, segment, position, size)
}

// buildFuzzyState returns a state that was captured incrementally: the log is as of commit asOf,
// and log 6 was dropped in commit dropped, before it was captured.
func buildFuzzyState(asOf, dropped uint64, start, end int64, segment uint32, position, size int) []byte {
	be := binary.BigEndian
	p := append([]byte{0, 2}, make([]byte, 17)...)
	p = append(be.AppendUint32(p, 2), "qs"...)
	p = be.AppendUint32(p, 1)
	p = be.AppendUint32(be.AppendUint64(be.AppendUint64(p, 5), asOf), 0)
	p = append(p, testTopicID[:]...)
	p = append(be.AppendUint16(be.AppendUint32(p, 0), 3), "t-0\x01"...)
	for _, v := range []int64{start, end, end - 1} {
		p = be.AppendUint64(p, uint64(v))
	}
	p = append(be.AppendUint16(p, 3), "abc"...)
	p = append(be.AppendUint32(p, 1), make([]byte, 4+8)...)                                     // a leader epoch
	p = append(be.AppendUint32(p, 1), make([]byte, 8+8)...)                                     // a corrupt range
	p = append(append(be.AppendUint32(p, 1), make([]byte, 8+2)...), 2)                          // a producer
	p = append(p, make([]byte, 2*(4+4+8+8+8))...)                                               // its recent batches
	p = append(be.AppendUint32(p, 1), bytes.Repeat([]byte{0xee}, 8+8+4+1+8+8+8+8+8+4+4+4+4)...) // a segment
	p = be.AppendUint64(be.AppendUint64(be.AppendUint32(p, 1), uint64(end-1)), uint64(end))     // a row
	p = append(p, make([]byte, 8+8)...)                                                         // max timestamp, producer id
	// its positions in the journal and the file
	p = be.AppendUint32(be.AppendUint32(be.AppendUint32(p, segment), uint32(position)), 0xeeeeeeee)
	p = append(be.AppendUint32(p, uint32(size)), make([]byte, 4+4+2+2+1)...)
	// a directory that awaits deletion
	p = append(be.AppendUint64(be.AppendUint32(p, 1), 9), "\x00\x01f\x00\x02to\x00"...)
	if dropped == 0 {
		return append(be.AppendUint32(p, 0), make([]byte, 8+4)...)
	}
	p = be.AppendUint64(be.AppendUint32(p, 1), 6)
	return be.AppendUint32(be.AppendUint64(p, dropped), 0)
}

// describeLog formats what was found of the log t-0.
func describeLog(h DiskContents) string {
	log := h.find("t-0", testTopicID, true)
	if log == nil {
		return "nothing"
	}
	var offsets []string
	for _, run := range log.Runs {
		for i := range run.Count {
			offsets = append(offsets, fmt.Sprintf("%d=%d", run.Base+int64(i), run.First.Number+uint32(i)))
		}
	}
	return fmt.Sprintf("%v %s", log, strings.Join(offsets, " "))
}

func testValue(number uint32) Value { return Value{0, number} }

func TestWhatADiskHolds(t *testing.T) {
	size := len(buildBatch(0, payload(testValue(0))))
	for _, test := range []struct {
		name string
		make func(m *journalBuilder)
		want string
	}{
		{"nothing", func(*journalBuilder) {}, "nothing"},
		{"a chain", func(m *journalBuilder) {
			m.create(5, "t-0")
			m.append(5, 0, testValue(0))
			m.append(5, 1, testValue(1))
		}, "[0, 2) 0=0 1=1"},
		{"a chain over two segments", func(m *journalBuilder) {
			m.create(5, "t-0")
			m.append(5, 0, testValue(0))
			m.beginSegment(2)
			m.append(5, 1, testValue(1))
		}, "[0, 2) 0=0 1=1"},
		{"a truncation, a reset and a moved start", func(m *journalBuilder) {
			m.create(5, "t-0")
			m.append(5, 0, testValue(0))
			m.append(5, 1, testValue(1))
			m.commit(entryTruncate, 5, 0, 1, "", nil)
			m.commit(entryReset, 5, 0, 7, "", nil)
			m.append(5, 7, testValue(2))
			m.append(5, 8, testValue(3))
			m.commit(entryStart, 5, 0, 8, "", nil)
		}, "[8, 9) 0=0 1=1 7=2 8=3"},
		{"a truncation, and other records", func(m *journalBuilder) {
			m.create(5, "t-0")
			m.append(5, 0, testValue(0))
			m.append(5, 1, testValue(1))
			m.commit(entryTruncate, 5, 0, 1, "", nil)
			m.append(5, 1, testValue(9))
		}, "[0, 2) 0=0 1=1 1=9"},
		{"a commit that follows another one", func(m *journalBuilder) {
			m.create(5, "t-0")
			m.append(5, 0, testValue(0))
			m.hash ^= 1
			m.append(5, 1, testValue(1))
		}, "[0, 1) 0=0"},
		{"a commit stored in two places", func(m *journalBuilder) {
			m.create(5, "t-0")
			end := m.position
			m.beginSegment(2)
			m.append(5, 0, testValue(0))
			copy(m.fakeDir[segmentName(1)][end:], m.fakeDir[segmentName(2)][blockBytes:m.position])
			m.append(5, 1, testValue(1))
		}, "[0, 2) 0=0 1=1"},
		{"a row in a spare segment", func(m *journalBuilder) {
			m.create(5, "t-0")
			at := m.append(5, 0, testValue(0))
			m.fakeDir[segmentName(4)] = m.fakeDir[segmentName(1)]
			m.checkpoint(1, m.sequence, buildState(0, 1, 4, at, size))
		}, "[0, 1) "},
		{"a log that was dropped", func(m *journalBuilder) {
			m.create(5, "t-0")
			m.append(5, 0, testValue(0))
			m.commit(entryDrop, 5, 0, 0, "", nil)
		}, "nothing"},
		{"a torn commit", func(m *journalBuilder) {
			m.create(5, "t-0")
			m.append(5, 0, testValue(0))
			at := m.append(5, 1, testValue(1))
			m.fakeDir[segmentName(1)][at+70] ^= 1
			m.append(5, 2, testValue(2))
		}, "[0, 1) 0=0"},
		{"a commit that an earlier recovery dropped", func(m *journalBuilder) {
			m.create(5, "t-0")
			m.append(5, 0, testValue(0))
			at := *m
			m.sequence, m.hash, m.position = 0, 0, blockBytes
			m.generation = 2
			m.checkpoint(1, 1, nil)
			*m = at
		}, "[0, 0) "},
		{"a checkpoint and what follows it", func(m *journalBuilder) {
			m.create(5, "t-0")
			at := m.append(5, 0, testValue(0))
			m.checkpoint(1, m.sequence, buildState(0, 1, 1, at, size))
			m.append(5, 1, testValue(1))
		}, "[0, 2) 0=0 1=1"},
		{"an incrementally captured checkpoint", func(m *journalBuilder) {
			m.create(5, "t-0")
			m.create(6, "t-0")
			begun := *m
			m.append(6, 0, testValue(6))
			m.append(5, 0, testValue(0))
			at := m.append(5, 1, testValue(1))
			taken := m.sequence
			m.append(6, 1, testValue(7))
			m.commit(entryDrop, 6, 0, 0, "", nil)
			begun.checkpoint(1, m.sequence, buildFuzzyState(taken, m.sequence, 1, 2, 1, at, size))
			m.append(5, 2, testValue(2))
		}, "[1, 3) 1=1 2=2"},
		{"a corrupt checkpoint and its predecessor", func(m *journalBuilder) {
			m.create(5, "t-0")
			at := m.append(5, 0, testValue(0))
			m.checkpoint(1, m.sequence, buildState(0, 1, 1, at, size))
			m.fakeDir["journal-1.checkpoint"][150] ^= 1
			m.append(5, 1, testValue(1))
		}, "[0, 2) 0=0 1=1"},
		{"a row whose batch is not where the checkpoint says", func(m *journalBuilder) {
			m.create(5, "t-0")
			at := m.append(5, 0, testValue(0))
			m.checkpoint(1, m.sequence, buildState(0, 1, 1, at+1, size))
		}, "[0, 1) "},
		{"a recycled journal", func(m *journalBuilder) {
			m.create(5, "t-0")
			m.append(5, 0, testValue(0))
			old := slices.Clone(m.fakeDir[segmentName(1)])
			m.beginSegment(7)
			at := m.append(5, 1, testValue(1))
			m.checkpoint(1, m.sequence, buildState(1, 2, 7, at, size))
			m.append(5, 2, testValue(2))
			m.fakeDir[segmentName(8)] = old // a renamed spare that still has its old header
			delete(m.fakeDir, segmentName(1))
		}, "[1, 3) 1=1 2=2"},
		{"stale commits after the end of a recycled segment", func(m *journalBuilder) {
			m.create(5, "t-0")
			m.append(5, 0, testValue(0))
			m.append(5, 1, testValue(1))
			left := slices.Clone(m.fakeDir[segmentName(1)][m.position-2*blockBytes:])
			m.beginSegment(2)
			m.append(5, 2, testValue(2))
			copy(m.fakeDir[segmentName(2)][m.position:], left)
		}, "[0, 3) 0=0 1=1 2=2"},
		{"segment files", func(m *journalBuilder) {
			m.create(5, "t-0")
			m.append(5, 0, testValue(0))
			file := append(buildBatch(0, payload(testValue(0))), buildBatch(1, payload(testValue(1)))...)
			file = append(file, make([]byte, blockBytes-len(file))...)
			file = append(file, buildBatch(2, payload(testValue(2)))...)
			damaged := buildBatch(3, payload(testValue(3)))
			damaged[size-3] ^= 1
			m.fakeDir["t-0/00000000000000000000.log"] = append(file, damaged...)
			m.fakeDir["t-0/00000000000000000000.index"] = buildBatch(4, payload(testValue(4)))
			m.fakeDir["other-0/00000000000000000000.log"] = buildBatch(5, payload(testValue(5)))
		}, "[0, 1) 0=0 0=0 1=1 2=2"},
	} {
		t.Run(test.name, func(t *testing.T) {
			m := newJournalBuilder()
			test.make(m)
			reader := NewReader()
			for range 2 { // the second read uses the cache
				held, err := reader.Read(m.image())
				if got := describeLog(held); err != nil || got != test.want {
					t.Fatalf("%v, found %q, want %q", err, got, test.want)
				}
			}
		})
	}
}

func TestAReaderNoticesThatAFileChanged(t *testing.T) {
	m := newJournalBuilder()
	m.create(5, "t-0")
	name := "t-0/00000000000000000000.log"
	reader := NewReader()
	for number, want := range []string{"[0, 0) 0=0", "[0, 0) 0=1"} {
		m.fakeDir[name] = buildBatch(0, payload(testValue(uint32(number))))
		if held, err := reader.Read(m.image()); err != nil || describeLog(held) != want {
			t.Fatalf("%v, found %q, want %q", err, describeLog(held), want)
		}
	}
	delete(m.fakeDir, name)
	if held, err := reader.Read(m.image()); err != nil || describeLog(held) != "[0, 0) " {
		t.Fatalf("%v, found %q", err, describeLog(held))
	}
}

// Valid commits that contradict each other are an error, not a torn write.
func TestBatchesBehindAHoleAreFound(t *testing.T) {
	m := newJournalBuilder()
	m.create(5, "t-0")
	m.fakeDir["t-0/00000000000000000000.log"] = append(make([]byte, 100), buildBatch(3, payload(testValue(3)))...)
	if held, err := NewReader().Read(m.image()); err != nil || describeLog(held) != "[0, 0) 3=3" {
		t.Fatalf("got %q and error %v, want the record at offset 3", describeLog(held), err)
	}
}

func TestContradictionsAreErrors(t *testing.T) {
	for name, contradict := range map[string]func(m *journalBuilder){
		"an append after a gap":                func(m *journalBuilder) { m.append(5, 2, testValue(1)) },
		"an append with the wrong end offset":  func(m *journalBuilder) { m.commit(entryAppend, 5, 1, 3, "", buildBatch(1, payload(testValue(1)))) },
		"an append with the wrong base offset": func(m *journalBuilder) { m.commit(entryAppend, 5, 1, 2, "", buildBatch(7, payload(testValue(1)))) },
		"an append of an invalid batch":        func(m *journalBuilder) { m.commit(entryAppend, 5, 1, 2, "", make([]byte, 70)) },
		"an entry of an unknown log":           func(m *journalBuilder) { m.append(6, 0, testValue(1)) },
		"an unknown state version":             func(m *journalBuilder) { s := buildState(0, 1, 1, 0, 0); s[1] = 3; m.checkpoint(1, m.sequence, s) },
		"an append missing from the state": func(m *journalBuilder) {
			begun := *m
			m.append(5, 1, testValue(1))
			begun.checkpoint(1, m.sequence, buildFuzzyState(m.sequence-1, 0, 0, 0, 1, 0, 0))
		},
		"a state without its logs": func(m *journalBuilder) { m.checkpoint(1, m.sequence, buildState(0, 1, 1, 0, 0)[:19]) },
		"a truncated state":        func(m *journalBuilder) { s := buildState(0, 1, 1, 0, 0); m.checkpoint(1, m.sequence, s[:len(s)-90]) },
	} {
		m := newJournalBuilder()
		m.create(5, "t-0")
		m.append(5, 0, testValue(0))
		contradict(m)
		if _, err := NewReader().Read(m.image()); err == nil {
			t.Errorf("%s: got no error", name)
		}
	}
}

func TestACleanStopIsSeen(t *testing.T) {
	m := newJournalBuilder()
	m.create(5, "t-0")
	at := m.position
	m.append(5, 0, testValue(0))
	c := m.fakeDir[segmentName(1)][at:]
	c[7] |= flagClosing
	binary.BigEndian.PutUint32(c[124:], checksum(c[:124]))
	if held, err := NewReader().Read(m.image()); err != nil || !held.CleanShutdown {
		t.Errorf("%v %v", held.CleanShutdown, err)
	}
	m = newJournalBuilder()
	m.create(5, "t-0")
	if held, err := NewReader().Read(m.image()); err != nil || held.CleanShutdown {
		t.Errorf("%v %v", held.CleanShutdown, err)
	}
}
