package disk

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
)

// lockName is the lock file of a folder, the one Kafka has.
const lockName = ".lock"

// lockTimeout is how long a start waits for a lock whose owner is dead, and lockPollInterval how long from one look to the next.
const (
	lockTimeout      = 30 * time.Second
	lockPollInterval = 5 * time.Millisecond
)

// lock takes a lock file and writes our process id into it, for whoever comes second.
func lock(path string, mode uint32, stopping <-chan struct{}) (descriptor int, err error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path += "/" + lockName
	}
	descriptor, err = openOrCreate(path, unix.O_RDWR|unix.O_CREAT|unix.O_CLOEXEC, mode)
	if err != nil {
		return 0, err
	}
	if err = acquireLock(descriptor, stopping); err == nil {
		err = writeOwnerPID(descriptor)
	}
	if err != nil {
		closeDescriptor(descriptor)
	}
	return descriptor, err
}

// acquireLock locks an open lock file. After kill -9 the system may still be busy with what the process had given to io_uring, and keeps
// the lock until that has ended. So a lock whose owner is dead is waited for, until the disk stops.
func acquireLock(descriptor int, stopping <-chan struct{}) error {
	pause, timeout := time.NewTicker(lockPollInterval), time.NewTimer(lockTimeout)
	defer pause.Stop()
	defer timeout.Stop()
	for {
		err := retryOnEINTR(func() error { return unix.Flock(descriptor, unix.LOCK_EX|unix.LOCK_NB) })
		if err != unix.EWOULDBLOCK {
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
			return fmt.Errorf("process %s is dead, and after %v its last writes have not ended: %w",
				readOwnerPID(descriptor), lockTimeout, env.ErrLocked)
		}
	}
}

// unlock gives a lock up, also where the ring holds its file a little longer.
func unlock(descriptor int) {
	_ = retryOnEINTR(func() error { return unix.Flock(descriptor, unix.LOCK_UN) })
	closeDescriptor(descriptor)
}

// lockedError says which process has the lock.
func lockedError(descriptor int) error {
	pid := readOwnerPID(descriptor)
	if pid == "" {
		return env.ErrLocked
	}
	return fmt.Errorf("process %s: %w", pid, env.ErrLocked)
}

// readOwnerPID returns the id of the process that had the lock last, or "".
func readOwnerPID(descriptor int) string {
	p := make([]byte, 32)
	n, _ := readFull(descriptor, p, 0)
	return strings.TrimSpace(string(p[:n]))
}

func writeOwnerPID(descriptor int) error {
	if err := retryOnEINTR(func() error { return unix.Ftruncate(descriptor, 0) }); err != nil {
		return err
	}
	return writeFull(descriptor, []byte(strconv.Itoa(os.Getpid())+"\n"), 0)
}
