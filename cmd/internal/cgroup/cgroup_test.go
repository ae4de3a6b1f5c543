package cgroup

import (
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/rogpeppe/go-internal/txtar"
)

// Each fixture is an archive of the files that a process sees. Its first line is the expected limit.
func TestMemoryLimit(t *testing.T) {
	fixtures, _ := filepath.Glob("testdata/*.txtar")
	if len(fixtures) == 0 {
		t.Fatal("no fixtures")
	}
	for _, name := range fixtures {
		archive, err := txtar.ParseFile(name)
		if err != nil {
			t.Fatal(err)
		}
		root := fstest.MapFS{}
		for _, file := range archive.Files {
			root[file.Name] = &fstest.MapFile{Data: file.Data}
		}
		want, _, _ := strings.Cut(string(archive.Comment), "\n")
		if got := strconv.FormatInt(MemoryLimit(root), 10); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}
