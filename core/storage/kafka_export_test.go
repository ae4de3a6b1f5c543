package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// populateDirectory fills a directory with everything that an export must represent: several
// segments, producers, deleted records, epochs, an empty log, and a dropped log.
func populateDirectory(r *harness) {
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		c := defaultConfig()
		c.SegmentBytes, c.IndexIntervalBytes = 2000, 500
		l.Configure(c)
		d.Create(topic, 1, "orders-1")
		gone := d.Create(topic, 2, "gone-0")
		mustAppendAsLeader(gone, newBatch(0, 1, 0, "gone"), 0)
		for i := range 12 {
			mustAppendAsLeader(l, newBatch(0, 2, record.LeaderEpoch(i/6), strings.Repeat("v", 300)), record.LeaderEpoch(i/6))
		}
		mustAppendAsLeader(l, newIdempotentBatch(7, 1, 0, 3), 1)
	})
	r.advance(time.Second)
	r.step(func() {
		l := d.Find(topic, 0)
		l.AdvanceHighWatermark(l.DurableEnd())
		l.AdvanceStart(7)
		d.Drop(d.Find(topic, 2))
	})
	r.advance(time.Second)
}

// A metadata update may begin a leader epoch at any step of a shutdown. Closed files must not be
// written.
func TestAClosedJournalIsLeftAlone(t *testing.T) {
	for at, steps := 0, 1; at < steps; at++ {
		r := newHarness(4, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		r.step(func() { mustAppendAsLeader(d.Create(topic, 0, "orders-0"), newBatch(0, 1, 0, "v"), 0) })
		r.advance(20 * time.Millisecond)
		step := 0
		r.loop.AtStepEnd(func() {
			if step == at {
				d.Find(topic, 0).BeginEpoch(1)
			}
			step++
		})
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		steps = step
		r.advance(time.Second)
	}
}

func TestACleanStopLeavesKafkasFiles(t *testing.T) {
	for _, s := range []simdisk.Strictness{simdisk.PosixMin, simdisk.Strictness(1), simdisk.Strictness(2)} {
		r := newHarness(3, s)
		defer r.kernel.End()
		populateDirectory(r)
		d, l := r.directory, r.directory.Find(topic, 0)
		// Its timestamp is not indexed until the segment is sealed.
		r.step(func() { mustAppendAsLeader(l, newBatch(27, 1, 1, "x"), 1) })
		r.advance(time.Second)
		r.step(func() { l.AdvanceHighWatermark(l.DurableEnd()) })
		r.runTask(func(t *task.Task) {
			mustWait(t, d.env.Disk.MkdirAll("data/orders-0"))
			for _, name := range []string{"00000000000000000777.log", "00000000000000000005.snapshot"} {
				mustWait(t, d.env.Disk.Open("data/orders-0/"+name, env.OpenNew)).Close()
			}
		})
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		r.crash(simdisk.PowerLoss) // a clean shutdown leaves nothing unsynced
		for name, want := range map[string]string{
			"recovery-point-offset-checkpoint":        "0\n2\norders 0 28\norders 1 0\n",
			"replication-offset-checkpoint":           "0\n2\norders 0 28\norders 1 0\n",
			"log-start-offset-checkpoint":             "0\n1\norders 0 7\n",
			".kafka_cleanshutdown":                    fmt.Sprintf(`{"version":0,"brokerEpoch":-1,"journal":"%s"}`, d.signature()),
			"orders-0/leader-epoch-checkpoint":        "0\n2\n0 7\n1 12\n",
			"orders-1/leader-epoch-checkpoint":        "0\n0\n",
			"orders-1/00000000000000000000.log":       "",
			"orders-1/00000000000000000000.index":     "",
			"orders-1/00000000000000000000.timeindex": "",
			"orders-1/partition.metadata":             string(segment.EncodePartitionMetadata(topic)),
			"orders-0/partition.metadata":             string(segment.EncodePartitionMetadata(topic)),
			"orders-0/00000000000000000028.snapshot": string(segment.EncodeProducers([]segment.ProducerState{{
				ID: 7, Epoch: 1, LastSequence: 2, LastOffset: 26, OffsetDelta: 2, Timestamp: 1, CoordinatorEpoch: -1, TxnFirstOffset: -1,
			}})),
		} {
			if got, ok := r.readFile(name); !ok || got != want {
				t.Errorf("%v: %s: %q, want %q", s, name, got, want)
			}
		}
		if text, _ := r.readFile("meta.properties"); !strings.HasPrefix(text, "version=1\n") {
			t.Errorf("%v: meta.properties: %q", s, text)
		}
		checkSegments(t, r, l)
		checkNames(t, r, l)
	}
}

// checkSegments checks each segment's files: the log holds only batches, each index entry points to
// its batch, and the last time index entry has the max timestamp.
func checkSegments(t *testing.T, r *harness, l *Log) {
	t.Helper()
	if len(l.segments) < 3 {
		t.Fatalf("%d segments", len(l.segments))
	}
	for _, s := range l.segments {
		name := fmt.Sprintf("%s/%020d", l.Name, s.base)
		text, _ := r.readFile(name + ".log")
		offsets, _ := r.readFile(name + ".index")
		times, _ := r.readFile(name + ".timeindex")
		x, err := segment.ParseIndex(s.base, 500, []byte(offsets), []byte(times))
		if err != nil {
			t.Fatal(name, err)
		}
		want := segment.NewIndex(s.base, 500)
		at := 0
		for p := []byte(text); len(p) > 0; {
			h := mustParseHeader(p)
			want.Append(h.LastOffset(), uint32(at), h.MaxTimestamp)
			p, at = p[h.Length:], at+h.Length
		}
		want.Seal()
		got, wanted := indexSumsOf(&segmentIndex{Index: x}), indexSumsOf(&segmentIndex{Index: want})
		if got != wanted || at != int(s.size) {
			t.Errorf("%s: %d bytes of %d, index %+v, want %+v", name, at, s.size, got, wanted)
		}
	}
}

// checkNames checks that there are no directories, segment files or snapshots besides those of the
// logs.
func checkNames(t *testing.T, r *harness, l *Log) {
	t.Helper()
	e := r.startProcess()
	r.runTask(func(s *task.Task) {
		for _, name := range mustWait(s, e.Disk.List("data")) {
			if f, err := segment.ParsePartitionDir(name); err == nil && (f.State != segment.Live || f.Topic != "orders") {
				t.Errorf("leftover directory %s", name)
			}
		}
		bases := []record.Offset{l.End()}
		for _, s := range l.segments {
			bases = append(bases, s.base)
		}
		for _, name := range mustWait(s, e.Disk.List("data/"+l.Name)) {
			if n, ok := segment.ParseFileName(name); ok && (n.Stage != segment.InUse || !slices.Contains(bases, n.Offset)) {
				t.Errorf("leftover file %s", name)
			}
		}
	})
	r.crash(simdisk.ProcessDeath)
}

func TestAStartAfterACleanStopIsOurs(t *testing.T) {
	r := newHarness(4, simdisk.PosixMin)
	defer r.kernel.End()
	populateDirectory(r)
	before := stateHash(r.directory)
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.PowerLoss)
	r.mustOpen()
	if got := stateHash(r.directory); !slices.Equal(got, before) {
		t.Errorf("state %v, was %v", got, before)
	}
	if text, _ := r.readFile("meta.properties"); !strings.HasPrefix(text, "version=2\n") {
		t.Errorf("meta.properties while running: %q", text)
	}
	if text, ok := r.readFile(segment.CleanShutdownFile); ok {
		t.Errorf("the clean shutdown file exists while running: %q", text)
	}
}

// A second clean shutdown rewrites the files of the logs that changed, and no others.
func TestACleanStopExportsWhatChanged(t *testing.T) {
	r := newHarness(3, simdisk.PosixMin)
	defer r.kernel.End()
	populateDirectory(r)
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.PowerLoss)
	const marker = "00000000000000000777.snapshot" // an export removes it
	for _, dir := range []string{"orders-0", "orders-1"} {
		r.replaceFile("data/"+dir+"/"+marker, []byte("here"))
	}
	d := r.mustOpen()
	r.step(func() { mustAppendAsLeader(d.Find(topic, 0), newBatch(30, 1, 2, "x"), 2) })
	r.advance(time.Second)
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.ProcessDeath) // the marker file's name is not durable
	if _, ok := r.readFile("orders-0/" + marker); ok {
		t.Error("a log that changed was not exported")
	}
	if _, ok := r.readFile("orders-1/" + marker); !ok {
		t.Error("a log that did not change was exported")
	}
	d = r.mustOpen()
	r.step(func() { d.Find(topic, 1).BeginEpoch(9) })
	r.advance(time.Second)
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	if got, _ := r.readFile("orders-1/leader-epoch-checkpoint"); got != "0\n1\n9 0\n" {
		t.Errorf("epochs of an otherwise unchanged log: %q", got)
	}
	r.crash(simdisk.ProcessDeath)
	r.mustOpen()
	r.crash(simdisk.ProcessDeath) // not a clean shutdown
	r.mustOpen()
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	if _, ok := r.readFile("orders-1/" + marker); ok {
		t.Error("after a crash a log was not exported")
	}
}

// TestNoCrashOfAStopHandsOverTooEarly cuts the power at many points of a shutdown and of the next
// startup. Whenever the directory has version 1 and a clean shutdown file, it must hold everything
// that Kafka needs. Recovery must always succeed.
func TestNoCrashOfAStopHandsOverTooEarly(t *testing.T) {
	t.Run("own syncs", func(t *testing.T) { crashDuringStop(t, false) })
	t.Run("deferred syncs", func(t *testing.T) { crashDuringStop(t, true) })
}

func crashDuringStop(t *testing.T, deferred bool) {
	shared, own := 0, 0
	for at := task.Instant(0); at < 12_000_000; at += 97_000 {
		r := newHarness(uint64(at), simdisk.Strictness(at%3))
		defer r.kernel.End()
		if deferred {
			r.deferSyncsFrom(1)
		}
		populateDirectory(r)
		before, l := stateHash(r.directory), r.directory.Find(topic, 0)
		r.directory.env.Loop.Go("stop", func(s *task.Task) {
			if err := r.directory.Close(s); err != nil {
				t.Error(err)
			}
		})
		r.node.Poke()
		r.kernel.Run(r.kernel.Now() + at)
		r.crash(simdisk.PowerLoss)
		text, _ := r.readFile("meta.properties")
		if strings.HasPrefix(text, "version=1\n") {
			shared++
			if _, ok := r.readFile(segment.CleanShutdownFile); !ok {
				t.Fatalf("crash at %d: version 1 without a clean-shutdown file", at)
			}
			checkSegments(t, r, l)
		} else {
			own++
		}
		if err := r.open(); err != nil {
			t.Fatalf("crash at %d: %v", at, err)
		}
		if got := stateHash(r.directory); !slices.Equal(got, before) {
			t.Fatalf("crash at %d: state %v, was %v", at, got, before)
		}
	}
	if shared == 0 || own == 0 {
		t.Errorf("%d crashes after the export, %d before", shared, own)
	}
}

func TestCorruptDirectoryIsNotHandedOver(t *testing.T) {
	r := newHarness(5, simdisk.PosixMin)
	defer r.kernel.End()
	populateDirectory(r)
	r.directory.env.Log, r.directory.env.Fail = nil, func(error) {}
	r.step(func() { r.directory.Find(topic, 0).markCorrupt(20, 22, "a test says so") })
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.ProcessDeath)
	if text, _ := r.readFile("meta.properties"); !strings.HasPrefix(text, "version=2\n") {
		t.Errorf("meta.properties: %q", text)
	}
	if _, ok := r.readFile(segment.CleanShutdownFile); ok {
		t.Error("a directory with corrupt ranges has a clean shutdown file")
	}
}

func TestAMixedUpDirectoryIsRejected(t *testing.T) {
	r := newHarness(6, simdisk.PosixMin)
	defer r.kernel.End()
	populateDirectory(r)
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.PowerLoss)
	r.replaceFile("data/"+segment.CleanShutdownFile, segment.EncodeSignedShutdown(1, "00-1"))
	if err := r.open(); err == nil || !strings.Contains(err.Error(), "mixed up") {
		t.Errorf("got %v", err)
	}
	if text, _ := r.readFile("meta.properties"); !strings.HasPrefix(text, "version=1\n") {
		t.Errorf("a failed Open changed meta.properties: %q", text)
	}
}
