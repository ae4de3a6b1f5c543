//go:build linux || darwin || freebsd

package disk

import "golang.org/x/sys/unix"

// Space returns the size of the directory's file system and the space available to this user. Both
// are -1 if unknown.
func Space(dir string) (total, usable int64) {
	var status unix.Statfs_t
	if err := retryOnEINTR(func() error { return unix.Statfs(dir, &status) }); err != nil {
		return -1, -1
	}
	return spaceOf(&status)
}

func spaceOf(status *unix.Statfs_t) (total, usable int64) {
	unit := blockUnit(status)
	return int64(status.Blocks) * unit, max(int64(status.Bavail), 0) * unit // FreeBSD's count can be negative
}
