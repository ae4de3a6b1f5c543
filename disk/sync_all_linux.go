package disk

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// canSyncFileSystem reports whether syncfs makes a file system of this type durable and reports
// its failures.
func canSyncFileSystem(fileSystem string) bool {
	var name unix.Utsname
	return unix.Uname(&name) == nil && isSyncfsReliable(unix.ByteSliceToString(name.Release[:]), fileSystem)
}

// isSyncfsReliable is canSyncFileSystem for a kernel release. Linux reports lost data to syncfs
// since 5.8, and a failure to write the file system's metadata since 5.17. Network and stacked
// file systems may not pass the call on.
func isSyncfsReliable(release, fileSystem string) bool {
	var major, minor int
	if _, err := fmt.Sscanf(release, "%d.%d", &major, &minor); err != nil || major < 5 || major == 5 && minor < 17 {
		return false
	}
	return fileSystem == "ext4" || fileSystem == "xfs" || fileSystem == "btrfs"
}

// syncFileSystem makes the file system of a descriptor durable.
func syncFileSystem(descriptor int) error {
	if err := retryOnEINTR(func() error { return unix.Syncfs(descriptor) }); err != nil {
		return err
	}
	// On ext4 without a journal, syncfs writes the last metadata after it has flushed the device's
	// cache. The fsync flushes it again.
	return retryOnEINTR(func() error { return unix.Fsync(descriptor) })
}
