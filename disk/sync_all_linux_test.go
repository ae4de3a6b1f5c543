package disk

import (
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
	"barnabas/core/task"
)

func TestSyncfsIsUsedOnlyWhereItReportsErrors(t *testing.T) {
	for _, c := range []struct {
		release, fileSystem string
		want                bool
	}{
		{"5.17.0", "ext4", true},
		{"6.1.0-18-amd64", "xfs", true},
		{"5.14.0-427.el9.x86_64", "xfs", false},
		{"4.19.0", "ext4", false},
		{"6.8.0", "nfs", false},
		{"6.8.0", "overlayfs", false},
		{"", "ext4", false},
	} {
		if got := isSyncfsReliable(c.release, c.fileSystem); got != c.want {
			t.Errorf("%s on Linux %s: got %t, want %t", c.fileSystem, c.release, got, c.want)
		}
	}
}

func TestSyncAllReportsAnEarlierFailedSync(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mkfifo(dir+"/pipe", 0o600); err != nil { // a pipe cannot be synced
		t.Fatal(err)
	}
	withDisk(t, dir, func(s *task.Task, d *Disk) {
		must(t, s, d.Lock(dir))
		pipe := must(t, s, d.Open(dir+"/pipe", env.OpenExisting))
		defer pipe.Close()
		if _, err := pipe.Sync().Wait(s); !errors.Is(err, unix.EINVAL) {
			t.Errorf("sync of a pipe: got %v, want EINVAL", err)
		}
		if _, err := d.SyncAll().Wait(s); !errors.Is(err, unix.EINVAL) {
			t.Errorf("SyncAll: got %v, want the earlier failure", err)
		}
	})
}

// An operator may move a partition directory to another device and leave a symbolic link.
func TestSyncAllCoversLinkedFileSystems(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink("/dev/null", dir+"/elsewhere"); err != nil {
		t.Fatal(err)
	}
	withDisk(t, dir, func(s *task.Task, d *Disk) {
		must(t, s, d.Lock(dir))
		must(t, s, d.Open(dir+"/here", env.OpenNew)).Close()
		must(t, s, d.Open(dir+"/elsewhere", env.OpenExisting)).Close()
		if got := len(d.fileSystems.descriptors); got != 2 {
			t.Errorf("file systems: got %d, want 2", got)
		}
	})
}
