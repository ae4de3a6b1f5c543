//go:build unix

package server

import (
	"os"
	"syscall"
)

// hasRecordLock reports whether another process holds a POSIX record lock on the file.
func hasRecordLock(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	lock := syscall.Flock_t{Type: syscall.F_WRLCK}
	return syscall.FcntlFlock(file.Fd(), syscall.F_GETLK, &lock) == nil && lock.Type != syscall.F_UNLCK
}
