package storage

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// A partition directory that an operator copied in is preserved when a topic of that name is
// created. One that an earlier process left for the same log is recreated.
func TestUnrelatedDirectoryIsSetAside(t *testing.T) {
	other := topic
	other[0]++
	for name, c := range map[string]struct {
		metadata []byte
		stays    bool
	}{
		"another topic's":     {segment.EncodePartitionMetadata(other), true},
		"nobody says whose":   {nil, false},
		"the log's own":       {segment.EncodePartitionMetadata(topic), false},
		"a damaged statement": {[]byte("version: 0\ntopic_id: ?"), false},
	} {
		r := newHarness(52, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		r.runTask(func(t *task.Task) {
			mustWait(t, d.env.Disk.MkdirAll("data/orders-0"))
			for file, content := range map[string][]byte{"00000000000000000000.log": []byte("old records"), segment.PartitionMetadataFile: c.metadata} {
				if content != nil {
					f := mustWait(t, d.env.Disk.Open("data/orders-0/"+file, env.OpenNew))
					mustWait(t, f.WriteAt(content, 0))
					f.Close()
				}
			}
		})
		r.step(func() { _ = appendBytes(d.Create(topic, 0, "orders-0"), 1000) })
		r.checkpoint()
		var names []string
		r.runTask(func(t *task.Task) { names = mustWait(t, d.env.Disk.List("data")) })
		i := slices.IndexFunc(names, func(n string) bool { return strings.HasSuffix(n, "-stray") })
		if !slices.Contains(names, "orders-0") || (i >= 0) != c.stays {
			t.Fatalf("%s: the directory has %v", name, names)
		}
		if i < 0 {
			continue
		}
		r.runTask(func(s *task.Task) {
			p, err := readFile(s, d.env.Disk, "data/"+names[i]+"/00000000000000000000.log", 100)
			if err != nil || string(p) != "old records" {
				t.Errorf("%s: %s holds %q, %v", name, names[i], p, err)
			}
		})
	}
}

// A full disk interrupts the creation of a partition directory, so the retry replaces the directory.
// It must not write partition.metadata through the handle of the file that it has just deleted.
func TestRecreatedDirectoryHasItsMetadataFile(t *testing.T) {
	r := newHarness(53, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpWriteAt), Files: segment.PartitionMetadataFile, Times: 1, Error: env.ErrNoSpace})
	r.step(func() { _ = appendBytes(d.Create(topic, 0, "orders-0"), 1000) })
	r.runTask(func(task *task.Task) {
		l := d.Find(topic, 0)
		if err := l.dir.create(task); !errors.Is(err, env.ErrNoSpace) {
			t.Errorf("first attempt: got %v, want a full disk", err)
		}
		if err := l.dir.create(task); err != nil {
			t.Error(err)
		}
	})
	if got, _ := r.machine.Bytes("data/orders-0/" + segment.PartitionMetadataFile); !slices.Equal(got, segment.EncodePartitionMetadata(topic)) {
		t.Errorf("partition.metadata: got %q, want the topic ID", got)
	}
}

// A process stores a leader's snapshot, and dies before a checkpoint records the directory. Its
// successor must not load that snapshot, which writeback may remove at any time. If the log is
// reset to it nevertheless, it is the only copy of the earlier metadata and must stay.
func TestSnapshotSurvivesCrashBeforeFirstCheckpoint(t *testing.T) {
	r := newHarness(54, simdisk.PosixMin)
	defer r.kernel.End()
	d, snapshot := r.mustOpen(), MetadataSnapshot{End: 54, Epoch: 3}
	r.runTask(func(task *task.Task) {
		l := d.Create(protocol.MetadataTopicID(), 0, "__cluster_metadata-0")
		mustWait(task, d.journal.AwaitDurable(d.journal.LastSequence()))
		if err := l.WriteSnapshot(task, snapshot, []byte("metadata")); err != nil {
			t.Error(err)
		}
	})
	r.crash(simdisk.ProcessDeath)
	l := r.mustOpen().Find(protocol.MetadataTopicID(), 0)
	r.runTask(func(task *task.Task) {
		if got, err := l.Snapshots(task); len(got) > 0 || err != nil {
			t.Errorf("snapshots before the reset: got %v, %v, want none", got, err)
		}
	})
	r.step(func() {
		l.Reset(snapshot.End)
		mustAppendAsLeader(l, newBatch(snapshot.End, 1, 3, "next"), 3)
	})
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	if _, ok := r.readFile("__cluster_metadata-0/" + snapshot.String()); !ok {
		t.Error("the snapshot was deleted")
	}
}
