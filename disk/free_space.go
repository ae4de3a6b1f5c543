//go:build linux || darwin || freebsd

package disk

import "golang.org/x/sys/unix"

// freeBytes returns the space available to this user on the directory's file system, or -1.
func freeBytes(dir string) int64 {
	var status unix.Statfs_t
	if err := retryOnEINTR(func() error { return unix.Statfs(dir, &status) }); err != nil {
		return -1
	}
	return int64(status.Bavail) * int64(status.Bsize)
}
