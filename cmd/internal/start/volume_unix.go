//go:build unix

package start

import (
	"path/filepath"
	"syscall"
)

// isMountPoint reports whether the directory is on another device than its parent.
func isMountPoint(dir string) bool {
	var own, parent syscall.Stat_t
	return syscall.Stat(dir, &own) == nil && syscall.Stat(filepath.Dir(dir), &parent) == nil && own.Dev != parent.Dev
}
