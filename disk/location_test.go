package disk

import (
	"os"
	"path/filepath"
	"testing"
)

func TestLocationTellsACopyFromARename(t *testing.T) {
	root := tempDir(t)
	original, renamed := filepath.Join(root, "a"), filepath.Join(root, "b")
	if err := os.Mkdir(original, 0o700); err != nil {
		t.Fatal(err)
	}
	want := locationOf(original)
	if err := os.Rename(original, renamed); err != nil {
		t.Fatal(err)
	}
	if got := locationOf(renamed); got != want || got == "" {
		t.Errorf("after a rename: got %q, want %q", got, want)
	}
	// Birth times have the resolution of the kernel's tick, and a broker runs for longer than that.
	for range 100_000 {
		if err := os.Mkdir(original, 0o700); err != nil {
			t.Fatal(err)
		}
		if locationOf(original) != want {
			return
		}
		if err := os.Remove(original); err != nil {
			t.Fatal(err)
		}
	}
	t.Errorf("another directory has the location %q too", want)
}
