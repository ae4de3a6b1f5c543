package disk

import (
	"errors"

	"golang.org/x/sys/unix"
)

const (
	directWrite   = "pwrite+F_FULLFSYNC"
	bufferedWrite = directWrite
)

// syncData makes a file's data and size durable. On macOS, fsync alone leaves them in the drive's
// cache.
func syncData(descriptor int) error {
	return retryOnEINTR(func() error {
		_, err := unix.FcntlInt(uintptr(descriptor), unix.F_FULLFSYNC, 0)
		if err == unix.ENOTSUP || err == unix.EINVAL {
			return unix.Fsync(descriptor) // the file system does not support F_FULLFSYNC
		}
		return err
	})
}

func reopen(int, ioMode) (int, error) { return noDescriptor, errors.ErrUnsupported }

func writeDirectly(int, [][]byte, int64, bool) (int, error) { return 0, errors.ErrUnsupported }

func renameNoReplace(string, string) error { return unix.ENOSYS }

func supportsDirectIO(string) bool { return false }

// fileSystem returns the type of the directory's file system.
func fileSystem(dir string) string {
	var status unix.Statfs_t
	if err := retryOnEINTR(func() error { return unix.Statfs(dir, &status) }); err != nil {
		return "unknown"
	}
	return unix.ByteSliceToString(status.Fstypename[:])
}

func preferHugePages([]byte) {}

// isCached returns false: this platform cannot query the page cache.
func isCached(int, int64, int) bool { return false }
