package envtest

import (
	"embed"
	"path"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
)

//go:embed testdata/disk
var diskData embed.FS

// DiskHarness is a disk under test and the driver of its loop.
type DiskHarness struct {
	Disk env.Disk
	// Dir is an existing, empty directory for the suite's exclusive use. "" is the root.
	Dir string
	// Run runs the function as a task on the disk's loop and waits for it to finish.
	Run func(story func(t *task.Task))
	// Other returns the same disk as seen by another process. It uses the same loop.
	Other func() env.Disk
}

// Disk runs the conformance suite for env.Disk. open returns a fresh harness.
func Disk(t *testing.T, open func(t *testing.T) *DiskHarness) {
	for _, file := range diskFiles(t, "stories") {
		t.Run(strings.TrimSuffix(path.Base(file), ".txt"), func(t *testing.T) { runDiskScript(t, open(t), file) })
	}
	checks := []struct {
		name  string
		check func(t *testing.T, s *task.Task, w *DiskHarness)
	}{
		{"buffers are aligned and rounded up", checkBuffers},
		{"direct writes that are not whole blocks are refused", checkAlignment},
		{"writes of disjoint ranges run together", checkDisjoint},
		{"operations in progress survive close", checkCloseInProgress},
		{"a view is what was asked for, and stays", checkView},
		{"a random history reads like a model", checkModel},
		{"a description is complete", checkDescription},
	}
	for _, c := range checks {
		t.Run(c.name, func(t *testing.T) {
			w := open(t)
			w.Run(func(s *task.Task) { c.check(t, s, w) })
		})
	}
}

// path resolves a script's path within Dir.
func (w *DiskHarness) path(p string) string {
	if w.Dir == "" {
		return p
	}
	return w.Dir + "/" + p
}

func diskFiles(t *testing.T, folder string) (files []string) {
	folder = "testdata/disk/" + folder
	entries, err := diskData.ReadDir(folder)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		files = append(files, folder+"/"+e.Name())
	}
	return files
}

func diskLines(t *testing.T, file string) []string {
	text, err := diskData.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimRight(string(text), "\n"), "\n")
}
