package doctor

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDoctorReportsAWorldReadableDirectory(t *testing.T) {
	for _, c := range []struct {
		above, folder os.FileMode
		open          bool
	}{
		{0o755, 0o755, true},
		{0o711, 0o755, true},
		{0o755, 0o711, true}, // file names are predictable
		{0o755, 0o750, false},
		{0o700, 0o755, false},
	} {
		root := t.TempDir()
		above := filepath.Join(root, "above")
		dir := filepath.Join(above, "data")
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		for path, mode := range map[string]os.FileMode{dir: c.folder, above: c.above} {
			if err := os.Chmod(path, mode); err != nil {
				t.Fatal(err)
			}
		}
		if got := isWorldReadable(dir, root); got != c.open {
			t.Errorf("%v in %v: open %v", c.folder, c.above, got)
		}
	}
}
