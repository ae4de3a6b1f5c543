package storage

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// Callers delete the metadata records that a snapshot covers once WriteSnapshot has succeeded.
func TestWrittenSnapshotIsDurable(t *testing.T) {
	for _, hasPartialFile := range []bool{false, true} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		d, snapshot := r.mustOpen(), MetadataSnapshot{End: 54, Epoch: 3}
		path := "data/__cluster_metadata-0/" + snapshot.String()
		r.runTask(func(s *task.Task) {
			l := d.Create(protocol.MetadataTopicID(), 0, "__cluster_metadata-0")
			if hasPartialFile {
				if err := l.dir.create(s); err != nil {
					t.Error(err)
				}
				mustWait(s, d.env.Disk.Open(path+partialSuffix, env.OpenNew)).Close()
			}
			if err := l.WriteSnapshot(s, snapshot, []byte("metadata")); err != nil {
				t.Errorf("partial file %t: %v", hasPartialFile, err)
			}
		})
		if got, _ := r.machine.DurableBytes(path); string(got) != "metadata" {
			t.Errorf("partial file %t: durable bytes: got %q, want the snapshot", hasPartialFile, got)
		}
	}
}

func TestSnapshotIsWrittenIfItsFailedRenameTookEffect(t *testing.T) {
	for effect, want := range map[simdisk.Effect]bool{simdisk.FailBefore: false, simdisk.FailAfter: true} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		d, snapshot := r.mustOpen(), MetadataSnapshot{End: 54, Epoch: 3}
		r.runTask(func(s *task.Task) {
			l := d.Create(protocol.MetadataTopicID(), 0, "__cluster_metadata-0")
			if err := l.WriteSnapshot(s, snapshot, []byte("corrupt")); err != nil {
				t.Error(err)
			}
			fault := r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpRename), Effect: effect})
			err := l.WriteSnapshot(s, snapshot, []byte("metadata"))
			got, _ := r.machine.DurableBytes(l.dir.path() + "/" + snapshot.String())
			if fault.Fired != 1 || (err == nil) != want || (string(got) == "metadata") != want {
				t.Errorf("renamed %t: got error %v and durable bytes %q after %d faults", want, err, got, fault.Fired)
			}
			if err := l.WriteSnapshot(s, snapshot, got); (err == nil) != want {
				t.Errorf("renamed %t, over an identical file: got error %v", want, err)
			}
		})
	}
}

func TestSnapshotReplacesRemovedDirectoryThatHasTrash(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d, snapshot := r.mustOpen(), MetadataSnapshot{End: 54, Epoch: 3}
	r.runTask(func(s *task.Task) {
		l := d.Create(topic, 0, "orders-0")
		mustAppendAsLeader(l, newBatch(0, 1, 3, "old"), 3)
		if err := l.dir.create(s); err != nil {
			t.Error(err)
		}
		r.removePartitionDir(s)
		l.Reset(snapshot.End)
		if err := l.WriteSnapshot(s, snapshot, []byte("metadata")); err != nil {
			t.Error(err)
		}
	})
	if got, _ := r.machine.DurableBytes("data/orders-0/" + snapshot.String()); string(got) != "metadata" {
		t.Errorf("durable bytes: got %q, want the snapshot", got)
	}
}

// A restore that resumes drops its unfinished metadata log, and creates another of the same name.
func TestSnapshotSurvivesTheLateRenameOfAPredecessor(t *testing.T) {
	const name = "__cluster_metadata-0"
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d, snapshot := r.mustOpen(), MetadataSnapshot{End: 54}
	format := func(s *task.Task, contents string) *Log {
		l := d.Create(protocol.MetadataTopicID(), 0, name)
		if err := l.WriteSnapshot(s, snapshot, []byte(contents)); err != nil {
			t.Error(err)
		}
		return l
	}
	r.runTask(func(s *task.Task) {
		d.Drop(format(s, "old"))
		d.trash.pinDir(name) // delays the rename, as a slow sync of the journal does
		r.loop.Go("unpin", func(s *task.Task) {
			s.Sleep(r.loop.Now().Add(time.Second))
			d.trash.unpinDir(name)
		})
		format(s, "new")
	})
	r.advance(2 * time.Second)
	if got, _ := r.machine.DurableBytes("data/" + name + "/" + snapshot.String()); string(got) != "new" {
		t.Errorf("durable bytes: got %q, want the new snapshot", got)
	}
}
