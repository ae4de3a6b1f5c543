package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// populateKafkaDirectory converts a cleanly closed directory into what Apache Kafka would leave:
// Kafka's own clean shutdown file, or none after a crash. The journal stays, because Kafka ignores
// it.
func populateKafkaDirectory(r *harness, clean bool) {
	populateDirectory(r)
	r.runTask(func(t *task.Task) {
		l := r.directory.Create([16]byte{15: 1}, 0, "__cluster_metadata-0")
		mustAppendAsLeader(l, newBatch(0, 1, 0, "metadata"), 0)
		voted := task.NewSignal(r.directory.env.Loop)
		r.directory.Vote([]byte("a vote"), voted.Raise)
		voted.Wait(t, task.Never)
	})
	if err := r.stop(); err != nil {
		panic(err)
	}
	r.crash(simdisk.PowerLoss)
	r.markLeftByKafka(clean)
}

// markLeftByKafka makes the directory look as if Apache Kafka had used it last, with or without a
// clean shutdown.
func (r *harness) markLeftByKafka(clean bool) {
	var file []byte
	if clean {
		file = segment.EncodeCleanShutdown(77)
	}
	r.replaceFile("data/"+segment.CleanShutdownFile, file)
	r.options.QuorumStateCodec.FromFile = func(QuorumState) []byte { return []byte("from a file") }
	r.options.ValidateImport = func(*task.Task, *Directory) error { return nil }
}

func TestKafkaDirectoryIsTakenOver(t *testing.T) {
	for _, clean := range []bool{true, false} {
		r := newHarness(11, simdisk.PosixMin)
		defer r.kernel.End()
		populateKafkaDirectory(r, clean)
		before := map[string][]byte{}
		for _, s := range r.directory.Find(topic, 0).segments {
			name := fmt.Sprintf("orders-0/%020d.log", s.base)
			text, _ := r.readFile(name)
			before[name] = []byte(text)
		}
		old := r.directory.journal.ID()
		if said, err := openWithLog(r); err != nil || strings.Contains(said, "CUT") {
			t.Fatal(err, said)
		}
		d := r.directory
		l := d.Find(topic, 0)
		if l == nil || l.Start() != 7 || l.End() != 27 || l.DurableEnd() != 27 || d.Find(topic, 1) == nil {
			t.Fatalf("clean %t: the log is %+v", clean, l)
		}
		if want := int64(-1); clean && d.BrokerEpoch() != 77 || !clean && d.BrokerEpoch() != want {
			t.Errorf("clean %t: broker epoch %d", clean, d.BrokerEpoch())
		}
		if string(d.QuorumState()) != "from a file" || d.journal.ID() == old {
			t.Errorf("clean %t: vote %q, the journal is the old one: %t", clean, d.QuorumState(), d.journal.ID() == old)
		}
		if got := fmt.Sprint(l.Epochs().All()); got != "[{0 7} {1 12}]" {
			t.Errorf("clean %t: epochs %s", clean, got)
		}
		h := mustParseHeader(newIdempotentBatch(7, 1, 0, 3))
		if again, err := l.CheckProducer(&h); err != nil || again == nil || again.Base != 24 {
			t.Errorf("clean %t: duplicate check returned %v, %v", clean, again, err)
		}
		held := readLogBytes(r, l)
		if n := len(held); n == 0 || mustParseHeader(held).BaseOffset != 6 {
			t.Errorf("clean %t: %d bytes", clean, n)
		}
		r.step(func() { mustAppendAsLeader(l, newBatch(0, 2, 1, "more"), 1) })
		r.advance(time.Second)
		r.crash(simdisk.PowerLoss)
		r.mustOpen()
		l = r.directory.Find(topic, 0)
		if got := readLogBytes(r, l); l.End() != 29 || !bytes.HasPrefix(got, held) {
			t.Errorf("clean %t: after a crash the log ends at %d and has changed", clean, l.End())
		}
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		for name, was := range before {
			if text, _ := r.readFile(name); !strings.HasPrefix(text, string(was)) {
				t.Errorf("clean %t: %s was rewritten", clean, name)
			}
		}
	}
}

func TestNoCrashOfATakeOverLosesAnything(t *testing.T) {
	own := 0
	for at := task.Instant(0); at < 8_000_000; at += 131_000 {
		r := newHarness(uint64(at)+1, simdisk.Strictness(at%3))
		defer r.kernel.End()
		populateKafkaDirectory(r, true)
		e := r.startProcess()
		e.Log, e.Fail = nil, func(error) {}
		r.loop.Go("open", func(s *task.Task) {
			if _, err := Open(s, e, r.options); err != nil {
				t.Error(err)
			}
		})
		r.node.Poke()
		r.kernel.Run(r.kernel.Now() + at)
		r.crash(simdisk.PowerLoss)
		if text, _ := r.readFile("meta.properties"); strings.HasPrefix(text, "version=2\n") {
			own++
		} else if _, ok := r.readFile(segment.CleanShutdownFile); !ok {
			t.Fatalf("crash at %d: Kafka's clean shutdown file was removed before the import completed", at)
		}
		if _, err := openWithLog(r); err != nil {
			t.Fatalf("crash at %d: %v", at, err)
		}
		if l := r.directory.Find(topic, 0); l.Start() != 7 || l.End() != 27 || string(r.directory.QuorumState()) != "from a file" {
			t.Fatalf("crash at %d: [%d,%d), vote %q", at, l.Start(), l.End(), r.directory.QuorumState())
		}
	}
	if own == 0 {
		t.Error("no crash happened after the import completed")
	}
}

func TestKafkasTornTailIsTruncated(t *testing.T) {
	r := newHarness(12, simdisk.PosixMin)
	defer r.kernel.End()
	populateKafkaDirectory(r, false)
	r.replaceFile("data/"+segment.RecoveryPointFile, segment.EncodeOffsets([]segment.PartitionOffset{{Topic: "orders", Offset: 12}}))
	l := r.directory.Find(topic, 0)
	s, old := l.segments.containing(16), l.segments
	name := fmt.Sprintf("orders-0/%020d.log", s.base)
	text, _ := r.readFile(name)
	p := []byte(text)
	end := s.base
	at := 0
	for end < 16 {
		h := mustParseHeader(p[at:])
		at, end = at+h.Length, h.EndOffset()
	}
	intact := slices.Clone(p[at+mustParseHeader(p[at:]).Length:])
	for _, later := range old[slices.Index(old, s)+1:] {
		text, _ := r.readFile(fmt.Sprintf("orders-0/%020d.log", later.base))
		intact = append(intact, text...)
	}
	p[at+80] ^= 1
	r.replaceFile("data/"+name, p)
	said, err := openWithLog(r)
	if err != nil || !strings.Contains(said, "CUT: orders-0 ends at offset 16") {
		t.Fatal(err, said)
	}
	l = r.directory.Find(topic, 0)
	held := readLogBytes(r, l)
	if l.End() != 16 || len(held) == 0 || l.producers.Len() != 0 {
		t.Errorf("the log ends at %d with %d producers", l.End(), l.producers.Len())
	}
	if got := r.quarantinedBytes(QuarantineCommitted); len(got) == 0 || !slices.Equal(got, intact) {
		t.Errorf("bytes set aside: got %d, want the %d after the corrupt batch", len(got), len(intact))
	}
	for _, later := range old {
		if _, ok := r.readFile(fmt.Sprintf("orders-0/%020d.log", later.base)); ok && later.base > s.base {
			t.Errorf("segment %d remains after the truncation point", later.base)
		}
	}
}

func TestWhatIsNotTakenOverStaysAsItIs(t *testing.T) {
	cases := []struct {
		name   string
		change func(r *harness)
		want   string
	}{
		{"metadata that makes no sense", func(r *harness) {
			r.options.ValidateImport = func(*task.Task, *Directory) error { return errors.New("no sense") }
		}, "no sense"},
		{"nobody reads the metadata", func(r *harness) { r.options.ValidateImport = nil }, "no metadata importer"},
		{"compaction cut off", func(r *harness) {
			r.replaceFile("data/orders-0/00000000000000000000.log.swap", []byte("x"))
		}, "compaction was interrupted"},
		{"a damaged index of aborted transactions", func(r *harness) {
			first := r.directory.Find(topic, 0).segments[0].base
			r.replaceFile("data/orders-0/"+segment.FileName{Offset: first, Kind: segment.TxnIndex}.String(), make([]byte, 68))
		}, "transaction index"},
		{"no topic id", func(r *harness) { r.replaceFile("data/orders-0/partition.metadata", nil) }, "predates Kafka 2.8"},
		{"damaged epochs", func(r *harness) { r.replaceFile("data/orders-0/leader-epoch-checkpoint", []byte("0\n9\n")) }, "leader-epoch-checkpoint"},
		{"no vote", func(r *harness) { r.replaceFile("data/__cluster_metadata-0/quorum-state", nil) }, "no quorum-state"},
		{"old records", func(r *harness) {
			l := r.directory.Find(topic, 0)
			name := fmt.Sprintf("data/orders-0/%020d.log", l.segments[0].base)
			text, _ := r.machine.Bytes(name)
			p := bytes.Clone(text)
			p[16] = 1
			binary.BigEndian.PutUint32(p[12:], crc32.ChecksumIEEE(p[16:12+binary.BigEndian.Uint32(p[8:])]))
			r.replaceFile(name, p)
		}, "format 1"},
	}
	for _, c := range cases {
		r := newHarness(13, simdisk.PosixMin)
		defer r.kernel.End()
		populateKafkaDirectory(r, true)
		c.change(r)
		if _, err := openWithLog(r); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
		text, _ := r.readFile("meta.properties")
		if _, ok := r.readFile(segment.CleanShutdownFile); !ok || !strings.HasPrefix(text, "version=1\n") {
			t.Errorf("%s: a failed import left the directory unusable for Kafka: %q", c.name, text)
		}
	}
}

// A log without new appends is left unchanged, although Kafka's index files may differ from the
// ones this package would write.
func TestADirectoryThatWasOnlyOpenedIsNotRewritten(t *testing.T) {
	r := newHarness(14, simdisk.PosixMin)
	defer r.kernel.End()
	populateKafkaDirectory(r, true)
	l := r.directory.Find(topic, 0)
	last := l.segments[len(l.segments)-1].base
	names := []string{fmt.Sprintf("%020d.log", last), fmt.Sprintf("%020d.index", last), fmt.Sprintf("%020d.timeindex", last), "00000000000000000027.snapshot"}
	// a Kafka restart leaves fewer entries
	r.replaceFile("data/orders-0/"+names[1], []byte{})
	// Kafka keeps one snapshot per segment
	r.replaceFile("data/orders-0/00000000000000000007.snapshot", segment.EncodeProducers(nil))
	names = append(names, "00000000000000000007.snapshot")
	before := map[string]string{}
	for _, name := range names {
		text, ok := r.readFile("orders-0/" + name)
		if !ok {
			t.Fatalf("%s is missing", name)
		}
		before[name] = text
	}
	if said, err := openWithLog(r); err != nil {
		t.Fatal(err, said)
	}
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.ProcessDeath)
	for _, name := range names {
		if text, ok := r.readFile("orders-0/" + name); !ok || text != before[name] {
			t.Errorf("%s was changed", name)
		}
	}
	if text, _ := r.readFile("meta.properties"); !strings.HasPrefix(text, "version=1\n") {
		t.Errorf("the directory was not exported: %q", text)
	}
}

// Kafka syncs a leader epoch before the records that precede it.
func TestImportAfterACrashDropsEpochsBeyondTheEnd(t *testing.T) {
	for _, hasSegments := range []bool{true, false} {
		r := newHarness(13, simdisk.PosixMin)
		defer r.kernel.End()
		populateKafkaDirectory(r, false)
		r.replaceFile("data/__cluster_metadata-0/leader-epoch-checkpoint", []byte("0\n2\n0 0\n7 50\n"))
		if !hasSegments {
			r.replaceFile("data/__cluster_metadata-0/00000000000000000000.log", nil)
		}
		if got := r.mustOpen().Find([16]byte{15: 1}, 0).Epochs().Latest(); got != 0 {
			t.Errorf("latest epoch (with segments: %t): got %d, want 0", hasSegments, got)
		}
	}
}

// Kafka stores leader-epoch-checkpoint and the log start offset, which is 7 here, at different times.
func TestImportedEpochsBeginAtTheLogStart(t *testing.T) {
	want := []EpochStart{{Epoch: 0, Start: 7}, {Epoch: 1, Start: 12}}
	for name, listed := range map[string][]segment.EpochStart{
		"below the log start": {{Epoch: 0, Start: 0}, {Epoch: 1, Start: 12}},
		"in the first epoch":  {{Epoch: 0, Start: 9}, {Epoch: 1, Start: 12}},
		"at the second epoch": {{Epoch: 1, Start: 12}},
		"in a later segment":  {{Epoch: 1, Start: 22}},
		"at the log end":      {{Epoch: 1, Start: 27}},
		"empty":               nil,
	} {
		for _, isClean := range []bool{true, false} {
			r := newHarness(11, simdisk.PosixMin)
			defer r.kernel.End()
			populateKafkaDirectory(r, isClean)
			r.replaceFile("data/orders-0/"+segment.LeaderEpochFile, segment.EncodeEpochs(listed))
			r.mustOpen()
			if got := r.reopenLog().epochs.All(); !slices.Equal(got, want) {
				t.Errorf("%s, clean shutdown %t: epochs after a restart: got %v, want %v", name, isClean, got, want)
			}
		}
	}
}
