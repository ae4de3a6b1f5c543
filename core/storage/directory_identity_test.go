package storage

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

const directoryID = "AAAAAAAAAAAAAAAAAAAAAQ"

func TestAnIdentityIsParsed(t *testing.T) {
	good := "#comment\n\n version = 2 \ncluster.id=c\nnode.id=4\ndirectory.id=" + directoryID + "\n"
	id, _, err := parseIdentity([]byte(good))
	if err != nil || id.ClusterID != "c" || id.NodeID != 4 || id.Directory != [16]byte{15: 1} {
		t.Errorf("%+v, %v", id, err)
	}
	cases := []struct{ name, old, change, want string }{
		{"an old Kafka's", "version = 2", "version=0", "ZooKeeper"},
		{"newer", "version = 2", "version=3", "newer version"},
		{"no version", "version = 2", "", "not a version"},
		{"no node", "node.id=4", "", "node.id"},
		{"node is no number", "node.id=4", "node.id=four", "node.id"},
		{"node too large", "node.id=4", "node.id=4294967296", "node.id"},
		{"no directory", "directory.id=" + directoryID, "", "directory.id"},
		{"directory too short", directoryID, "AAAA", "directory.id"},
		{"directory is no base64", directoryID, "!!", "directory.id"},
		{"no key", "cluster.id=c", "what is this", "not a cluster ID"},
	}
	for _, c := range cases {
		if _, _, err := parseIdentity([]byte(strings.Replace(good, c.old, c.change, 1))); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

func TestForeignDirectoryIsRejected(t *testing.T) {
	cases := []struct {
		name   string
		change func(r *harness, text string)
		want   string
	}{
		{"another node", func(r *harness, _ string) { r.options.NodeID = 2 }, "belongs to node 1,"},
		{"another cluster", func(r *harness, _ string) { r.options.ClusterID = "other" }, "belongs to cluster cluster"},
		{"Kafka's", func(r *harness, text string) {
			r.replaceFile("data/meta.properties", []byte(strings.Replace(text, "version=2", "version=1", 1)))
		}, "Apache Kafka"},
		{"a newer version's", func(r *harness, text string) {
			r.replaceFile("data/meta.properties", []byte(strings.Replace(text, "version=2", "version=3", 1)))
		}, "newer version"},
		{"a journal without identity", func(r *harness, _ string) { r.replaceFile("data/meta.properties", nil) }, "files were removed"},
		{"an identity without a journal", func(r *harness, _ string) {
			for _, path := range r.machine.Files() {
				if strings.HasPrefix(path, "data/journal-") {
					r.replaceFile(path, nil)
				}
			}
		}, "journal-0.checkpoint"},
		{"an identity without checkpoints", func(r *harness, _ string) {
			r.replaceFile("data/journal-0.checkpoint", nil)
			r.replaceFile("data/journal-1.checkpoint", nil)
		}, "Nothing was changed"},
		{"another directory's journal", func(r *harness, text string) {
			at := strings.Index(text, "directory.id=") + len("directory.id=")
			r.replaceFile("data/meta.properties", []byte(text[:at]+directoryID+"\n"))
		}, "directory.id differs"},
		{"no cluster asked for", func(r *harness, _ string) { r.options.ClusterID = "" }, ""},
	}
	for _, c := range cases {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.mustOpen()
		r.crash(simdisk.PowerLoss)
		text, _ := r.machine.Bytes("data/meta.properties")
		c.change(r, string(text))
		err := r.open()
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

// An operator deleted meta.properties, or copied only the partition directories.
func TestRecordsWithoutIdentityAreNotWrittenOver(t *testing.T) {
	for _, c := range []struct {
		file string
		want bool // whether Open must fail
	}{
		{"orders-0/00000000000000000000.log", true},
		{"orders-0/note", false},
		{"orders/00000000000000000000.log", false},
		{"__cluster_metadata-0/00000000000000000000.log", false},
	} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		e := r.startProcess()
		r.runTask(func(t *task.Task) {
			dir, _, _ := strings.Cut(c.file, "/")
			mustWait(t, e.Disk.MkdirAll("data/"+dir))
			mustWait(t, mustWait(t, e.Disk.Open("data/"+c.file, env.OpenCreate)).Sync())
			mustWait(t, e.Disk.SyncDir("data/"+dir))
			mustWait(t, e.Disk.SyncDir("data"))
		})
		r.crash(simdisk.ProcessDeath)
		if err := r.open(); (err != nil && strings.Contains(err.Error(), "holds records in orders-0 but no meta.properties")) != c.want {
			t.Errorf("%s: %v", c.file, err)
		}
	}
}

func TestADirectoryIsOpenOnce(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	e := r.directory.env
	e.Disk = r.machine.Disk(r.node.Incarnation()) // another process
	r.runTask(func(s *task.Task) {
		if _, err := Open(s, e, r.options); !errors.Is(err, env.ErrLocked) {
			t.Errorf("got %v", err)
		}
	})
}

func TestFirstStartSurvivesAnyCrash(t *testing.T) {
	for at := task.Instant(0); at < 3_000_000; at += 23_000 {
		r := newHarness(uint64(at), simdisk.Strictness(at%3))
		defer r.kernel.End()
		e := r.startProcess()
		r.loop.Go("open", func(s *task.Task) {
			if _, err := Open(s, e, r.options); err != nil {
				t.Error(err)
			}
		})
		r.node.Poke()
		r.kernel.Run(at)
		r.crash(simdisk.PowerLoss)
		if err := r.open(); err != nil {
			t.Fatalf("crash at %d: %v", at, err)
		}
		id := r.directory.Identity
		r.crash(simdisk.PowerLoss)
		if r.mustOpen(); r.directory.Identity != id {
			t.Fatalf("crash at %d: the identity changed from %v to %v", at, id, r.directory.Identity)
		}
	}
}

// After a power loss, a file that was never written may hold anything. Without a commit in it,
// there is nothing to preserve.
func TestAFirstStartMayFindGarbage(t *testing.T) {
	r := newHarness(1, simdisk.Ordered)
	defer r.kernel.End()
	r.mustOpen()
	r.crash(simdisk.ProcessDeath)
	segment := make([]byte, 64<<10)
	segment[env.BlockBytes+2048] = 0xAE
	r.replaceFile("data/journal-0000000001.segment", segment)
	for _, name := range []string{"meta.properties", "journal-0.checkpoint", "journal-1.checkpoint"} {
		if _, there := r.machine.Bytes("data/" + name); there {
			r.replaceFile("data/"+name, nil)
		}
	}
	if err := r.open(); err != nil {
		t.Error(err)
	}
}

func TestFirstStartReportsAFullDisk(t *testing.T) {
	r := newHarness(44, simdisk.PosixMin)
	defer r.kernel.End()
	full := r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpWriteAt), Files: "*" + identityFile + ".tmp", Effect: simdisk.FailBefore, Error: env.ErrNoSpace, Times: 1,
	})
	if err := r.open(); !errors.Is(err, env.ErrNoSpace) || full.Fired != 1 {
		t.Errorf("first start on a full disk, after %d failures: %v", full.Fired, err)
	}
	r.crash(simdisk.ProcessDeath)
	r.mustOpen()
}

func TestMissingIdentityIsRebuiltFromTheAdvice(t *testing.T) {
	r, _ := recoverThreeJournaledBatches()
	defer r.kernel.End()
	cluster := r.directory.Identity.ClusterID
	r.crash(simdisk.PowerLoss)
	r.machine.Remove("data/meta.properties")
	err := r.open()
	lines := regexp.MustCompile(`(directory\.id=[\w-]+), (version=\d)`).FindStringSubmatch(fmt.Sprint(err))
	if lines == nil {
		t.Fatalf("the error does not say how to rebuild the file: %v", err)
	}
	r.crash(simdisk.PowerLoss)
	content := fmt.Appendf(nil, "%s\n%s\nnode.id=%d\ncluster.id=%s\n", lines[1], lines[2], r.options.NodeID, cluster)
	if err := r.machine.Create("data/meta.properties", content); err != nil {
		t.Fatal(err)
	}
	if got := r.readableOffsets(r.mustOpen().Find(topic, 0)); got != "012" {
		t.Errorf("readable offsets: got %q, want 012", got)
	}
}

func TestIdentityOnAFullDiskLeavesNoTemporaryFile(t *testing.T) {
	r, _ := recoverThreeJournaledBatches()
	defer r.kernel.End()
	full := r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpWriteAt), Files: "*" + identityFile + ".tmp", Effect: simdisk.FailBefore, Error: env.ErrNoSpace, Times: 1,
	})
	if err := r.stop(); err != nil || full.Fired != 1 {
		t.Fatalf("stop after %d failures: %v", full.Fired, err)
	}
	if _, exists := r.readFile(identityFile + ".tmp"); exists {
		t.Error("the temporary file remains")
	}
}

// A rebuild needs the identity, so it would fail with the same error.
func TestNoRebuildIsAdvisedWithoutAnIdentity(t *testing.T) {
	r := newHarness(44, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	r.crash(simdisk.PowerLoss)
	r.machine.Remove("data/" + identityFile)
	for _, block := range r.machine.Blocks("journal-*.checkpoint") {
		r.machine.Unreadable(block)
	}
	if got := fmt.Sprint(r.open()); !strings.Contains(got, "but no "+identityFile) || strings.Contains(got, "rebuild-journal") {
		t.Errorf("got %q, want an error about the identity that advises no rebuild", got)
	}
}
