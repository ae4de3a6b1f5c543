package disk

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"barnabas/core/env"
)

// lockName is the name of a directory's lock file, as in Kafka.
const lockName = ".lock"

// lockTimeout is how long startup waits for the lock of a dead owner, and lockPollInterval is the
// time between attempts.
const (
	lockTimeout      = 30 * time.Second
	lockPollInterval = 5 * time.Millisecond
)

// lock acquires a lock file and writes the process ID into it, so that a second process can name
// the owner.
func lock(path string, mode uint32, stopping <-chan struct{}) (descriptor int, err error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path += "/" + lockName
	}
	descriptor, err = openOrCreate(path, syscall.O_RDWR|syscall.O_CREAT|syscall.O_CLOEXEC, mode)
	if err != nil {
		return 0, err
	}
	if err = acquireLock(descriptor, exclusiveLock, stopping); err == nil {
		err = writeOwnerPID(descriptor)
	}
	if err != nil {
		closeDescriptor(descriptor)
	}
	return descriptor, err
}

// lockedDir returns the directory that the path of a lock stands for.
func lockedDir(path string) string {
	if isDir(path) {
		return path
	}
	return filepath.Dir(path)
}

// hasUpperCaseAlias reports whether the lock file at path is also found under its name in upper
// case. It does not compare inodes, which some shared file systems derive from the name.
func hasUpperCaseAlias(path string) bool {
	if isDir(path) {
		path += "/" + lockName
	}
	dir, name := filepath.Split(path)
	_, err := os.Stat(dir + strings.ToUpper(name))
	return err == nil
}

// acquireLock locks an open lock file. After kill -9, the kernel keeps the lock until the dead
// process's io_uring writes have completed. If the owner is dead, acquireLock therefore waits,
// until lockTimeout or until stopping is closed.
func acquireLock(descriptor int, kind lockKind, stopping <-chan struct{}) error {
	pause, timeout := time.NewTicker(lockPollInterval), time.NewTimer(lockTimeout)
	defer pause.Stop()
	defer timeout.Stop()
	for {
		err := tryLock(descriptor, kind)
		if err != syscall.EWOULDBLOCK {
			return err
		}
		if !ownerIsDead(descriptor) {
			return lockedError(descriptor)
		}
		select {
		case <-pause.C:
		case <-stopping:
			return lockedError(descriptor)
		case <-timeout.C:
			return fmt.Errorf("process %s is dead, but its last writes are still in flight after %v: %w",
				readOwnerPID(descriptor), lockTimeout, env.ErrLocked)
		}
	}
}

// unlock releases a lock explicitly, because the ring may keep the file open a little longer.
func unlock(descriptor int) {
	releaseLock(descriptor)
	closeDescriptor(descriptor)
}

// lockedError returns an error that names the lock's owner.
func lockedError(descriptor int) error {
	pid := readOwnerPID(descriptor)
	if pid == "" {
		return env.ErrLocked
	}
	return fmt.Errorf("process %s: %w", pid, env.ErrLocked)
}

// readOwnerPID returns the process ID of the lock's last owner, or "".
func readOwnerPID(descriptor int) string {
	p := make([]byte, 32)
	n, _ := readFull(descriptor, p, 0)
	return strings.TrimSpace(string(p[:n]))
}

// writeOwnerPID needs no space, so that a broker starts on a full disk. It writes before it truncates,
// which keeps the file's block. If the write fails, the owner stays unnamed, as with Kafka.
func writeOwnerPID(descriptor int) error {
	pid := []byte(strconv.Itoa(os.Getpid()) + "\n")
	if err := writeFull(descriptor, pid, 0); err != nil {
		pid = nil
	}
	return ftruncate(descriptor, int64(len(pid)))
}
