//go:build unix && !linux

package disk

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// locationOf returns env.DiskDescription.Location, which is the directory's inode number.
func locationOf(dir string) string {
	var status unix.Stat_t
	if retryOnEINTR(func() error { return unix.Stat(dir, &status) }) != nil {
		return ""
	}
	return fmt.Sprint(status.Ino)
}
