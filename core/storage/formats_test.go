package storage

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// unpack copies the data directory of a real, killed broker to the harness's disk.
func (r *harness) unpack(t *testing.T, archive string) {
	t.Helper()
	file, err := os.Open(archive)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{}
	var names []string
	for in := tar.NewReader(unzipped); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		name := strings.TrimPrefix(h.Name, "./")
		if h.Typeflag != tar.TypeReg || name == ".lock" {
			continue
		}
		if files[name], err = io.ReadAll(in); err != nil {
			t.Fatal(err)
		}
		names = append(names, name)
	}
	e := r.startProcess()
	r.runTask(func(s *task.Task) {
		for _, name := range names {
			if dir, _, within := strings.Cut(name, "/"); within {
				mustWait(s, e.Disk.MkdirAll("data/"+dir))
			} else {
				mustWait(s, e.Disk.MkdirAll("data"))
			}
		}
	})
	r.crash(simdisk.ProcessDeath)
	for _, name := range names {
		r.replaceFile("data/"+name, files[name])
	}
	e = r.startProcess()
	r.runTask(func(s *task.Task) { // make the files durable
		for _, dir := range []string{"data/orders-0", "data/__cluster_metadata-0", "data", ""} {
			if _, err := e.Disk.SyncDir(dir).Wait(s); err != nil && !errors.Is(err, env.ErrNotExist) {
				panic(err)
			}
		}
	})
	r.crash(simdisk.ProcessDeath)
	r.options.ClusterID = ""
}

// Directories of every format open intact. Format 1 was written by the first release. Format 2 has
// a compacted topic whose files still have generation names. In format 3 every append is a large
// append, as in format 4, which used durability=replicated. Each holds 60 records that were in
// segment files at a clean shutdown, and 5 more from a broker that was killed, which are only in
// the journal or were in a segment file before the journal recorded them.
func TestDirectoriesOfEveryFormatOpen(t *testing.T) {
	for format, least := range map[int]int{1: 65, 2: 10, 3: 65, 4: 65} {
		r := newHarness(uint64(format), simdisk.PosixMin)
		defer r.kernel.End()
		r.unpack(t, fmt.Sprintf("testdata/format-%d.tar.gz", format))
		for _, when := range []string{"at first", "after a power loss", "after a stop"} {
			d := r.mustOpen()
			var l *Log
			for _, x := range d.Logs().All {
				if x.Name == "orders-0" {
					l = x
				}
			}
			if l == nil {
				t.Fatalf("format %d, %s: none of the %d logs belongs to the topic; %+v", format, when, d.Logs().Len(), d.Recovered)
			}
			r.runTask(func(s *task.Task) {
				all, err := readKeyed(s, l)
				if err != nil || l.End() != 65 || len(all) < least || len(l.CorruptRanges()) > 0 {
					t.Fatalf("format %d, %s: %d records up to %d, corrupt ranges %v: %v", format, when, len(all), l.End(), l.CorruptRanges(), err)
				}
				last := map[string]keyedRecord{}
				for _, x := range all {
					last[x.key] = x
				}
				for i := 1; i <= 5; i++ {
					x := last[fmt.Sprint("key", i)]
					if want := fmt.Sprintf("value 7.%d in ", i); !strings.HasPrefix(x.value, want) || x.offset != l.End()-6+record.Offset(i) {
						t.Errorf("format %d, %s: %+v, want %q", format, when, x, want)
					}
				}
				if x := last["key0"]; !strings.HasPrefix(x.value, "value 6.10 of ") {
					t.Errorf("format %d, %s: %+v", format, when, x)
				}
			})
			if when == "after a power loss" {
				if err := r.stop(); err != nil {
					t.Fatal(err)
				}
			}
			r.crash(simdisk.PowerLoss)
		}
	}
}

// Release 4107762 left these directories after kill -9. Each holds 5,001 acknowledged records in
// batches of up to 900 KB; a value is the record's offset, padded with zeros to 1,000 digits. Under
// durability=replicated the last megabytes were not synced and are only in the segment files. The
// mixed sample also has synced batches, journaled ones between the large ones, and two segments.
func TestDirectoriesKilledWithLargeBatchesOpen(t *testing.T) {
	const records = 5001
	for name, durability := range sample.EveryKey(t, 3, map[string]Durability{"replicated": Replicated, "replicated-mixed": Replicated, "fsync": Fsync}) {
		t.Run(name, func(t *testing.T) {
			r := newHarness(1, simdisk.PosixMin)
			defer r.kernel.End()
			r.useDefaultSizes()
			r.options.Durability = durability
			r.unpack(t, "testdata/killed-"+name+".tar.gz")
			for i, when := range []string{"at first", "after a kill", "after a power loss", "after a stop"} {
				var l *Log
				for _, x := range r.mustOpen().Logs().All {
					if x.Name == "orders-0" {
						l = x
					}
				}
				if l == nil || l.End() != records || len(l.CorruptRanges()) > 0 {
					t.Fatalf("%s: the log is missing, truncated or corrupt", when)
				}
				if unsynced := l.End() - l.offsets.SyncedEnd(); i == 0 && unsynced < 2000 {
					t.Fatalf("the sample has only %d unsynced records", unsynced)
				}
				var all []keyedRecord
				var err error
				r.runTask(func(s *task.Task) { all, err = readKeyed(s, l) })
				if err != nil || len(all) != records {
					t.Fatalf("%s: got %d records, want %d: %v", when, len(all), records, err)
				}
				for n, x := range all {
					if x.offset != record.Offset(n) || x.value != fmt.Sprintf("%01000d", n) {
						t.Fatalf("%s: record %d has offset %d and value %q", when, n, x.offset, x.value)
					}
				}
				switch i {
				case 0:
					r.crash(simdisk.ProcessDeath)
					continue
				case 1:
					r.advance(3 * time.Second) // the files are synced
				case 2:
					if err := r.stop(); err != nil {
						t.Fatal(err)
					}
				}
				r.crash(simdisk.PowerLoss)
			}
		})
	}
}

// The sample has state version 5, with several increments in both checkpoint files. Producers 0 to
// 205 have each written one batch to orders-0, the last one only to the journal. Of the other 40
// logs, the increments delete orders-3 and append to orders-1.
func TestIncrementalCheckpointsOpen(t *testing.T) {
	for removed := range uint64(3) {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.unpack(t, "testdata/state-5.tar.gz")
		if removed < 2 {
			r.replaceFile("data/"+journal.CheckpointName(removed), nil)
		}
		for which := range uint64(2) {
			if p, ok := r.machine.Bytes("data/" + journal.CheckpointName(which)); ok {
				checkInspects(t, journal.CheckpointName(which), bytes.NewReader(p), int64(len(p)))
			}
		}
		d := r.mustOpen()
		if d.Logs().Len() != 40 || d.Find(topic, 3) != nil || d.Find(topic, 1).End() != 2 || d.Find(topic, 2).End() != 1 {
			t.Fatalf("the %d logs differ from the sample's", d.Logs().Len())
		}
		for id := range int64(206) {
			h := mustParseHeader(newIdempotentBatch(id, 0, 0, 1))
			if first, err := d.Find(topic, 0).CheckProducer(&h); err != nil || first == nil || first.Base != record.Offset(id) {
				t.Errorf("retry of producer %d: got %+v and error %v, want a duplicate", id, first, err)
			}
		}
		for _, l := range d.Logs().All {
			if got := int64(len(readLogBytes(r, l))); got != l.Bytes() || got == 0 {
				t.Errorf("%s: read %d bytes, want %d", l.Name, got, l.Bytes())
			}
		}
	}
}
