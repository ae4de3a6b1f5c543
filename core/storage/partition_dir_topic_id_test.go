package storage

import (
	"bytes"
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

// otherTopic differs from topic as much as random IDs do.
var otherTopic = [16]byte([]byte("a different one!"))

// endWithFiles leaves a log with three synced batches, and returns them. Two are not in the last block.
func (r *harness) endWithFiles(t *testing.T, isClean bool) (batches []byte) {
	var l *Log
	d := r.mustOpen()
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		for range 3 {
			mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("own", 1000)), 0)
		}
	})
	r.checkpoint()
	r.runTask(func(t *task.Task) { batches = readAllBatches(t, l) })
	if isClean {
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
	}
	r.crash(simdisk.ProcessDeath)
	return batches
}

// replaceWithOtherTopic makes the log's directory another topic's, whose batches have the same sizes and
// offsets. It returns that topic's segment file.
func (r *harness) replaceWithOtherTopic() (theirs []byte) {
	for offset := range record.Offset(5) {
		theirs = append(theirs, newBatch(offset, 1, 0, strings.Repeat("not", 1000))...)
	}
	r.replaceFile(firstFile, theirs)
	r.replaceFile("data/orders-0/"+segment.PartitionMetadataFile, segment.EncodePartitionMetadata(otherTopic))
	return theirs
}

func TestOtherTopicIsNotServed(t *testing.T) {
	for variant := range 4 {
		isClean, hasChecksums := variant&1 != 0, variant&2 != 0
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.endWithFiles(t, isClean)
		r.replaceWithOtherTopic()
		r.openAndRun(func(task *task.Task, d *Directory) {
			l, s := d.Find(topic, 0), &Slice{}
			if !hasChecksums { // as if their file had been replaced too
				l.segments[0].checksums.Reset()
			}
			_, _ = l.Load(0).Wait(task)
			if err := l.Read(s, 0, l.End(), 1, true); err == nil {
				t.Errorf("clean stop %t, checksums %t: offset 0 is served", isClean, hasChecksums)
			}
		})
	}
}

// The journal has lost the commits that gave a log's name to another topic. Whatever the log does
// first, that topic's segment file stays as it is.
func TestDirectoryOfOtherTopicIsNotChanged(t *testing.T) {
	for name, change := range map[string]func(*Log){
		"nothing":   func(*Log) {},
		"append":    func(l *Log) { mustAppendAsLeader(l, newBatch(0, 1, 0, "new"), 0) },
		"truncate":  func(l *Log) { l.Truncate(1) },
		"empty":     func(l *Log) { l.Truncate(0) },
		"drop":      func(l *Log) { l.directory.Drop(l) },
		"successor": func(l *Log) { l.directory.Drop(l); l.directory.Drop(l.directory.Create([16]byte{7}, 0, l.Name)) },
	} {
		for variant := range 6 {
			isClean, fault := variant&1 != 0, []string{"no fault", "full disk", "read error"}[variant/2]
			t.Run(fmt.Sprintf("%s, %s, clean stop %t", name, fault, isClean), func(t *testing.T) {
				r := newHarness(1, simdisk.PosixMin)
				defer r.kernel.End()
				r.endWithFiles(t, isClean)
				theirs := r.replaceWithOtherTopic()
				switch fault {
				case "full disk":
					r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpRename), Files: "orders-0", Times: 3, Error: env.ErrNoSpace})
				case "read error":
					r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpReadAt), Files: segment.PartitionMetadataFile, Times: 2})
				}
				r.directory = r.openAndRun(func(_ *task.Task, d *Directory) { change(d.Find(topic, 0)) })
				r.advance(5 * time.Minute)
				r.checkpoint()
				if err := r.stop(); err != nil {
					t.Fatal(err)
				}
				isIntact := func(file string) bool {
					p, _ := r.machine.Bytes(file)
					return strings.HasPrefix(file, "data/orders-0") && bytes.Equal(p, theirs)
				}
				if !slices.ContainsFunc(r.machine.Files(), isIntact) {
					t.Errorf("the other topic's file was changed or deleted: %q", r.machine.Files())
				}
			})
		}
	}
}

func TestDeletedFileOfOtherTopicIsKept(t *testing.T) {
	const name = "/00000000000000000000.log.deleted"
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.endWithFiles(t, false)
	r.replaceWithOtherTopic()
	if err := r.machine.Create("data/orders-0"+name, []byte("theirs")); err != nil {
		t.Fatal(err)
	}
	r.mustOpen()
	r.advance(2 * quarantineCheckInterval)
	if !slices.ContainsFunc(r.machine.Files(), func(file string) bool { return strings.HasSuffix(file, "-stray"+name) }) {
		t.Errorf("no stray directory has the file: %q", r.machine.Files())
	}
}

// partition.metadata has no checksum, so flipped bits can leave a valid ID.
func TestCorruptTopicIDCostsNoRecords(t *testing.T) {
	const path = "data/orders-0/" + segment.PartitionMetadataFile
	intact := segment.EncodePartitionMetadata(topic)
	for position := len(intact) - 22; position < len(intact); position++ {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		want, damaged := r.endWithFiles(t, false), slices.Clone(intact)
		damaged[position] ^= 0x20 // the other case of a letter is still valid
		damaged[len(intact)-21] ^= 0x20
		damaged[len(intact)-12] ^= 0x20
		r.replaceFile(path, damaged)
		l := r.mustOpen().Find(topic, 0)
		r.advance(5 * time.Minute)
		var got []byte
		r.runTask(func(t *task.Task) { got = readAllBatches(t, l) })
		file, _ := r.machine.Bytes(firstFile)
		if !bytes.Equal(got, want) || !bytes.HasPrefix(file, want) {
			t.Errorf("position %d: the log lacks its batches: %q", position, r.machine.Files())
		}
		if got, _ := r.machine.Bytes(path); !bytes.Equal(got, intact) {
			t.Errorf("position %d: got %q, want %q", position, got, intact)
		}
	}
}

// Release 0.9 has renamed a dropped log's directory, and was killed before a checkpoint.
func TestReplayedDropDeletesNameWithoutTopicID(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	l := openWithSegments(r)
	r.step(func() {
		l.config.FileDeleteDelay = time.Minute
		r.directory.Drop(l)
	})
	r.advance(50 * time.Millisecond)
	r.runTask(func(t *task.Task) {
		mustWait(t, r.directory.env.Disk.Rename(deletedT0, fmt.Sprintf("data/t-0.%032x-delete", uint64(l.Number))))
	})
	r.crash(simdisk.ProcessDeath)
	r.mustOpen()
	r.advance(5 * time.Minute)
	if files := trashFiles(r); len(files) > 0 {
		t.Errorf("remaining files: %q", files)
	}
}
