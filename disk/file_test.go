package disk

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// Modified returns the system's modification time in either I/O mode.
func TestFileReportsItsModificationTime(t *testing.T) {
	dir := tempDir(t)
	path := filepath.Join(dir, "file")
	want := time.UnixMilli(1_600_000_000_123)
	if err := os.WriteFile(path, []byte("text"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(path, want, want); err != nil {
		t.Fatal(err)
	}
	w := openTestDisk(t, dir, Options{})
	w.Run(func(s *task.Task) {
		file, err := w.Disk.Open(path, env.OpenExisting).Wait(s)
		if err != nil {
			t.Error(err)
			return
		}
		defer file.Close()
		if got, err := file.Modified().Wait(s); err != nil || int64(got) != want.UnixMilli() {
			t.Errorf("modification time: got %d, %v, want %d", got, err, want.UnixMilli())
		}
	})
}
