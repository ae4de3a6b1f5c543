//go:build unix

package disk

import (
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
	"barnabas/core/task"
)

// The conformance stories cover hard links. The simulated disk has no other kinds of files.
func TestOpenUnsharedRejectsSymlinksAndSpecialFiles(t *testing.T) {
	dir := tempDir(t)
	if err := errors.Join(
		os.WriteFile(dir+"/target", []byte("data"), 0o600), os.Symlink("target", dir+"/symlink"),
		os.Symlink("missing", dir+"/dangling"), unix.Mkfifo(dir+"/pipe", 0o600),
	); err != nil {
		t.Fatal(err)
	}
	w := openTestDisk(t, dir, Options{})
	w.Run(func(s *task.Task) {
		for _, name := range []string{"symlink", "dangling", "pipe"} {
			if _, err := w.Disk.Open(dir+"/"+name, env.OpenUnshared).Wait(s); !errors.Is(err, env.ErrExist) {
				t.Errorf("%s: got %v, want %v", name, err, env.ErrExist)
			}
		}
	})
}
