//go:build unix && !linux && !darwin

package disk

import (
	"errors"

	"golang.org/x/sys/unix"
)

const (
	directWrite   = "pwrite+fsync"
	bufferedWrite = directWrite
)

// syncData makes a file's data and size durable.
func syncData(descriptor int) error {
	return uninterrupted(func() error { return unix.Fsync(descriptor) })
}

func reopen(int, access) (int, error) { return notOpened, errors.ErrUnsupported }

func writeDirectly(int, [][]byte, int64, bool) (int, error) { return 0, errors.ErrUnsupported }

func renameToNew(string, string) error { return unix.ENOSYS }

func takesDirect(string) bool { return false }

func fileSystem(string) string { return "unknown" }

func preferHugePages([]byte) {}

// isCached returns false: this platform cannot query the page cache.
func isCached(int, int64, int) bool { return false }
