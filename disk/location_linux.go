package disk

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// fileIdentity identifies a file apart from its contents. It prefers the birth time, which no copy can
// preserve, because inode numbers are reused, and some file systems assign them at each mount.
func fileIdentity(path string) string {
	var extended unix.Statx_t
	err := retryOnEINTR(func() error { return unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, &extended) })
	if err == nil && extended.Mask&unix.STATX_BTIME != 0 && extended.Btime.Sec != 0 {
		return fmt.Sprintf("%d.%09d", extended.Btime.Sec, extended.Btime.Nsec)
	}
	var status unix.Stat_t
	if fileSystem(path) == "fuse" || retryOnEINTR(func() error { return unix.Stat(path, &status) }) != nil {
		return ""
	}
	return fmt.Sprint(status.Ino)
}
