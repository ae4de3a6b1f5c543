//go:build unix && !linux

package disk

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// fileIdentity returns the file's inode number.
func fileIdentity(path string) string {
	var status unix.Stat_t
	if retryOnEINTR(func() error { return unix.Stat(path, &status) }) != nil {
		return ""
	}
	return fmt.Sprint(status.Ino)
}

// deviceIdentity returns no parts on this system.
func deviceIdentity(string) []string { return nil }
