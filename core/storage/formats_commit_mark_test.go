package storage

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// commitMarkSample is a directory in the formats of 0.8, after two clean stops and kill -9. Both
// blocks of its commit mark are in use. orders-0 has the values 1 to 5, the last two only in the
// journal. It must never be rewritten, because later releases must open it.
const commitMarkSample = "testdata/durable-commit.tar.gz"

func (r *harness) checkCommitMarkSample(t *testing.T) {
	t.Helper()
	var records []keyedRecord
	var err error
	for _, l := range r.directory.Logs().All {
		if l.Name == "orders-0" {
			r.runTask(func(s *task.Task) { records, err = readKeyed(s, l) })
		}
	}
	var got []string
	for _, x := range records {
		got = append(got, fmt.Sprintf("%s@%d", x.value, x.offset))
	}
	if want := []string{"1@0", "2@1", "3@2", "4@3", "5@4"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("records: got %q and error %v, want %q", got, err, want)
	}
}

// A mark that does not decode is ignored, so a successful start alone would show nothing.
func TestCommitMarkSampleOpens(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.unpack(t, commitMarkSample)
	blocks, _ := r.machine.Bytes("data/" + CommitMarkFile)
	blocks = slices.Clone(blocks)
	id := r.mustOpen().journal.ID()
	for _, want := range []commitMark{{journalID: id, sequence: 21, nextBlock: 1}, {journalID: id, sequence: 10}} {
		if got := decodeCommitMark(blocks); got != want {
			t.Fatalf("mark: got %+v, want %+v", got, want)
		}
		clear(blocks[:env.BlockBytes]) // the second block has the previous mark
	}
	r.checkCommitMarkSample(t)
}

// The state of an interrupted rebuild consists only of file names. These are the names of 0.8.
func TestInterruptedRebuildOfTheSampleResumes(t *testing.T) {
	for marker, renamed := range map[string]string{"moving": "journal-0.checkpoint", "moved": "journal-"} {
		t.Run(marker, func(t *testing.T) {
			r := newHarness(1, simdisk.PosixMin)
			defer r.kernel.End()
			r.options.RebuildMetadata = func(*task.Task, env.Env, *Directory) error { return nil }
			r.options.ValidateImport = func(*task.Task, *Directory) error { return nil }
			r.unpack(t, commitMarkSample)
			contents := r.contentsOf("data/" + renamed)
			for _, path := range slices.Sorted(maps.Keys(contents)) {
				r.replaceFile("data/rebuild-1."+strings.TrimPrefix(path, "data/"), contents[path])
				r.replaceFile(path, nil)
			}
			if err := r.machine.Create("data/rebuild-1."+marker, nil); err != nil {
				t.Fatal(err)
			}
			if !r.mustOpen().IsRebuilt {
				t.Error("the rebuild has not resumed")
			}
			r.checkCommitMarkSample(t)
		})
	}
}
