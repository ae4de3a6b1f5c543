//go:build unix

package disk

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
	"barnabas/core/task"
)

// TestANewDirectoryIsForItsOwnerAlone checks the permissions of files created in new, world-readable
// and partly open data directories.
func TestANewDirectoryIsForItsOwnerAlone(t *testing.T) {
	defer unix.Umask(unix.Umask(0o022))
	for _, c := range []struct {
		name      string
		had       os.FileMode // the directory's initial mode, or 0 if it does not exist
		dir, file os.FileMode
	}{
		{"new", 0, 0o700, 0o600},
		{"open", 0o755, 0o700, 0o600},
		{"for a group", 0o750, 0o750, 0o640},
		{"for a group to write", 0o770, 0o750, 0o640},
		{"for all to write", 0o777, 0o700, 0o600},
	} {
		t.Run(c.name, func(t *testing.T) {
			above := filepath.Join(t.TempDir(), "above")
			data := filepath.Join(above, "data")
			root := c.dir
			if c.had != 0 {
				if err := os.Mkdir(above, 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.Mkdir(data, 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.Chmod(data, c.had); err != nil {
					t.Fatal(err)
				}
				root = c.had
			}
			w := openTestDisk(t, data, Options{})
			w.Run(func(s *task.Task) {
				must(t, s, w.Disk.MkdirAll(above))
				must(t, s, w.Disk.MkdirAll(data))
				must(t, s, w.Disk.MkdirAll(data+"/orders-0"))
				must(t, s, w.Disk.Open(data+"/orders-0/log", env.OpenNew)).Close()
				must(t, s, w.Disk.Lock(data))
			})
			for path, want := range map[string]os.FileMode{
				above: 0o755, data: root, data + "/orders-0": c.dir, data + "/orders-0/log": c.file, data + "/.lock": c.file,
			} {
				if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
					t.Errorf("%s: %v, %v, want %v", path, info.Mode(), err, want)
				}
			}
		})
	}
}
