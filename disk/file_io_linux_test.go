package disk

import (
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
	"barnabas/core/task"
)

func TestOnlyKnownFileSystemsAreTrustedWithTheSyncFlag(t *testing.T) {
	for name, want := range map[string]bool{
		"ext4": true, "xfs": true, "fuse": false, "virtiofs": false, "overlayfs": false, "0x1234": false, "unknown": false,
	} {
		if got := honorsSyncFlag(name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}

// /dev/null stands in for a file system that ignores O_DSYNC. It accepts every write and rejects
// fdatasync, so the error shows whether a WriteSync has called that.
func TestWriteSyncCallsFdatasyncUnlessTheFlagIsTrusted(t *testing.T) {
	for name, c := range map[string]struct {
		change    func(*directIO)
		wantsSync bool
	}{
		"trusted":             {func(*directIO) {}, false},
		"another file system": {func(d *directIO) { d.hasSyncFlag = false }, true},
		"another device":      {func(d *directIO) { d.device++ }, true},
	} {
		for backend, options := range map[string]Options{"posix": {}, "io_uring": {Ring: true}} {
			t.Run(name+"/"+backend, func(t *testing.T) {
				if options.Ring {
					requireRing(t)
				}
				w := openTestDisk(t, t.TempDir(), options)
				d := w.Disk.(*Disk)
				if !d.direct.isSupported {
					t.Skip("direct I/O is not supported here")
				}
				d.direct.device, d.direct.hasSyncFlag = deviceOf(w.Dir)
				c.change(&d.direct)
				w.Run(func(s *task.Task) {
					f, block := must(t, s, d.Open(w.Dir+"/f", env.OpenNew)).(*file), d.Buffer(env.BlockBytes)
					defer f.Close()
					must(t, s, f.WriteSync(block, 0)) // leaves only the direct descriptor open
					if err := f.withDescriptor(direct, redirectToNull); err != nil {
						t.Error(err)
					}
					_, err := f.WriteSync(block, 0).Wait(s)
					if (err != nil) != c.wantsSync {
						t.Errorf("got the error %v, want a call of fdatasync: %t", err, c.wantsSync)
					}
				})
			})
		}
	}
}

func redirectToNull(descriptor int) error {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(unix.Dup3(int(null.Fd()), descriptor, unix.O_CLOEXEC), null.Close())
}
