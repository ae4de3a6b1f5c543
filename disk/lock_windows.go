package disk

import (
	"strconv"
	"syscall"

	"golang.org/x/sys/windows"
)

// The kinds of lock for tryLock.
const (
	sharedLock    = 0
	exclusiveLock = windows.LOCKFILE_EXCLUSIVE_LOCK
)

// lockOffset is the byte of a lock file that is locked. Other processes cannot read a locked range,
// so it lies beyond the owner's process ID.
const lockOffset = 1 << 30

// lockKind is sharedLock or exclusiveLock.
type lockKind = uint32

// tryLock locks an open file, or returns EWOULDBLOCK.
func tryLock(descriptor int, kind lockKind) error {
	err := windows.LockFileEx(windows.Handle(descriptor), kind|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, position(lockOffset))
	if err == windows.ERROR_LOCK_VIOLATION {
		return syscall.EWOULDBLOCK
	}
	return err
}

func releaseLock(descriptor int) {
	_ = windows.UnlockFileEx(windows.Handle(descriptor), 0, 1, 0, position(lockOffset))
}

// ownerIsDead reports whether the process that wrote the lock file has exited. Windows may release
// its lock some time later.
func ownerIsDead(descriptor int) bool {
	pid, err := strconv.ParseUint(readOwnerPID(descriptor), 10, 32)
	if err != nil {
		return false
	}
	process, err := windows.OpenProcess(windows.SYNCHRONIZE, false, uint32(pid))
	if err != nil {
		return err == windows.ERROR_INVALID_PARAMETER // no process has this ID
	}
	defer closeDescriptor(int(process))
	state, _ := windows.WaitForSingleObject(process, 0)
	return state == windows.WAIT_OBJECT_0
}
