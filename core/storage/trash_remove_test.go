package storage

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

const (
	firstSegmentOfT0 = "data/t-0/00000000000000000000.log"
	deletedT0        = "data/t-0.70000000000000000000000000000001-delete"
)

// createForeign durably creates a file and its directory, as an operator would.
func createForeign(t *testing.T, r *harness, path string) {
	t.Helper()
	r.runTask(func(s *task.Task) {
		mustWait(s, r.directory.env.Disk.MkdirAll(path[:strings.LastIndexByte(path, '/')]))
	})
	if err := r.machine.Create(path, []byte("foreign")); err != nil {
		t.Fatal(err)
	}
}

func checkForeign(t *testing.T, r *harness, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if content, _ := r.machine.Bytes(path); string(content) != "foreign" {
			t.Errorf("%s: got %q, want it unchanged; files: %q", path, content, r.machine.Files())
		}
	}
}

// recordLog returns the lines that the running directory logs from now on.
func recordLog(r *harness) *recordingLogger {
	log := &recordingLogger{}
	r.directory.env.Log, r.directory.env.Fail = event.Func(log.logLine), log.Fail
	return log
}

func mustBeOnline(t *testing.T, r *harness) {
	t.Helper()
	if err := r.directory.Failure(); err != nil {
		t.Fatalf("the directory has failed: %v", err)
	}
}

// stopAndCheckExport stops the directory, and checks whether Apache Kafka may open it.
func stopAndCheckExport(t *testing.T, r *harness, want bool) {
	t.Helper()
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	identity, _ := r.readFile(segment.MetaPropertiesFile)
	if got := strings.Contains(identity, "version=1"); got != want {
		t.Errorf("exported: got %t, want %t", got, want)
	}
	r.crash(simdisk.ProcessDeath)
}

func TestHardLinkToDeletedSegmentStaysWhole(t *testing.T) {
	for name, remove := range map[string]func(*Log){
		"retention": func(l *Log) { l.AdvanceStart(2) },
		"deletion":  func(l *Log) { l.directory.Drop(l) },
		"reset":     func(l *Log) { l.Reset(100) },
		"compaction": func(l *Log) {
			l.Configure(compactedConfig())
			l.AdvanceHighWatermark(l.End())
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newHarness(1, simdisk.PosixMin)
			defer r.kernel.End()
			enableFastCompaction(&r.options)
			r.limits = make(simhook.Knobs, simhook.KnobRemoveStep+1)
			r.limits[simhook.KnobRemoveStep] = env.BlockBytes
			d := r.mustOpen()
			var l *Log
			r.step(func() {
				l = d.Create(topic, 0, "t-0")
				l.config.SegmentBytes = 14_000
				for i := range 3 {
					mustAppendAsLeader(l, keyedBatch(int64(i), keyValue{"key", strings.Repeat("v", 13_000)}), 0)
				}
			})
			r.checkpoint()
			r.runTask(func(s *task.Task) { mustWait(s, d.env.Disk.Link(firstSegmentOfT0, "linked")) })
			want, _ := r.machine.Bytes("linked")
			r.step(func() { remove(l) })
			r.checkpoint()
			r.advance(2 * time.Minute)
			if files := r.machine.Files(); slices.Contains(files, firstSegmentOfT0) || len(trashFiles(r)) > 0 {
				t.Fatalf("the segment was not deleted: %q", files)
			}
			if got, _ := r.machine.Bytes("linked"); len(want) < 13_000 || !bytes.Equal(got, want) {
				t.Errorf("bytes of the link: got %d, want %d", len(got), len(want))
			}
		})
	}
}

func TestForeignFilesOutliveTheirPartition(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := openWithSegments(r)
	var kept []string
	for _, name := range []string{"00000000000000000000.log.bak", "notes.deleted", "old/00000000000000000000.index"} {
		createForeign(t, r, "data/t-0/"+name)
		kept = append(kept, deletedT0+"/"+name)
	}
	log := recordLog(r)
	r.step(func() { r.directory.Drop(l) })
	r.advance(time.Minute)
	mustBeOnline(t, r)
	if got := trashFiles(r); !slices.Equal(got, kept) {
		t.Errorf("remaining files: got %q, want %q", got, kept)
	}
	if len(log.lines) != 1 || !strings.Contains(log.lines[0], deletedT0) || !strings.Contains(log.lines[0], `"old"`) {
		t.Errorf("got log lines %q, want one that names the directory and an entry", log.lines)
	}

	r.step(func() { mustAppendAsLeader(r.directory.Create(topic, 0, "t-0"), newBatch(0, 1, 0, "again"), 0) })
	r.checkpoint()
	r.crash(simdisk.PowerLoss)
	r.mustOpen()
	r.advance(time.Minute)
	stopAndCheckExport(t, r, true)
	if l := r.mustOpen().Find(topic, 0); !bytes.Contains(readLogBytes(r, l), []byte("again")) {
		t.Error("the successor has lost its record")
	}
	r.advance(time.Minute)
	checkForeign(t, r, kept...)

	for _, path := range append(kept, deletedT0+"/old") {
		r.machine.Remove(path)
	}
	r.advance(maxRemovalBackoff + time.Second)
	if names := r.machine.Names("data"); slices.Contains(names, deletedT0[len("data/"):]) {
		t.Errorf("the empty directory remains: %q", names)
	}
}

// The first writeback recreates a directory that no checkpoint records.
func TestForeignFilesSurviveTheCreationOfTheirPartition(t *testing.T) {
	for seed := range uint64(4) {
		r := newHarness(seed, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		foreign := []string{"data/t-0/notes", "data/t-0/old/file"}
		for _, path := range foreign {
			createForeign(t, r, path)
		}
		r.step(func() { mustAppendAsLeader(d.Create(topic, 0, "t-0"), newBatch(0, 1, 0, "record"), 0) })
		r.checkpoint()
		mustBeOnline(t, r)
		r.crash(simdisk.PowerLoss)
		if segment, _ := r.machine.Bytes(firstSegmentOfT0); !bytes.Contains(segment, []byte("record")) {
			t.Errorf("the record was not written back: %q", r.machine.Files())
		}
		checkForeign(t, r, foreign...)
	}
}

// A first start and a takeover remove an obsolete journal.
func TestOnlyTheJournalIsRemovedAsJournal(t *testing.T) {
	foreign := []string{"data/journal-2026.txt", "data/journal-0.checkpoint.bak", "data/journal-backup/file"}
	create := func(r *harness) {
		e := r.startProcess()
		r.runTask(func(s *task.Task) { mustWait(s, e.Disk.MkdirAll("data/journal-backup")) })
		for _, path := range foreign {
			if err := r.machine.Create(path, []byte("foreign")); err != nil {
				t.Fatal(err)
			}
		}
		r.crash(simdisk.ProcessDeath)
	}
	t.Run("first start", func(t *testing.T) {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		create(r)
		if err := r.open(); err != nil {
			t.Error(err)
		}
		checkForeign(t, r, foreign...)
	})
	t.Run("takeover of a topic named journal", func(t *testing.T) {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		populateKafkaDirectory(r, true)
		d, id := r.mustOpen(), [16]byte{7}
		r.step(func() { mustAppendAsLeader(d.Create(id, 0, "journal-0"), newBatch(0, 1, 0, "record"), 0) })
		stopAndCheckExport(t, r, true)
		r.markLeftByKafka(true)
		create(r)
		if err := r.open(); err != nil {
			t.Error(err)
		} else if end := r.directory.Find(id, 0).End(); end != 1 {
			t.Errorf("log end offset: got %d, want 1", end)
		}
		checkForeign(t, r, foreign...)
	})
}
