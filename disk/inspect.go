package disk

import (
	"context"
	"errors"
	"io/fs"
	"syscall"
	"time"

	"barnabas/core/env"
)

// DirInfo is the result of Inspect.
type DirInfo struct {
	FileSystem string // name of the file system type
	Durable    bool   // false if nothing survives a power loss
	FreeBytes  int64  // space available to this user, or -1 if unknown
	Locked     error  // an env.ErrLocked that names the lock's owner, or nil if unlocked
}

// FreeBytes returns the space available to this user on the directory's file system, or -1 if
// unknown. It does not touch the lock.
func FreeBytes(dir string) int64 {
	_, usable := Space(dir)
	return usable
}

// inspectLockTimeout is short, because a live owner in another PID namespace can look dead.
const inspectLockTimeout = 3 * time.Second

// Inspect reports a directory's file system and whether a process has locked it. It has no side
// effects: unlike New it does not probe with a write, and it only tests the lock. Like Lock, it waits
// for the last writes of a killed owner. It fails if the lock file exists but cannot be read.
func Inspect(dir string) (DirInfo, error) {
	s := DirInfo{FileSystem: fileSystem(dir), FreeBytes: FreeBytes(dir)}
	s.Durable = !isInMemoryFS(s.FileSystem)
	name := dir + "/" + lockName
	descriptor, err := openDescriptor(name, syscall.O_RDONLY|syscall.O_CLOEXEC)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil // no broker has ever used the directory
	}
	if err != nil {
		return s, wrapError("open", name, err)
	}
	defer closeDescriptor(descriptor)
	// A shared lock fails while a broker holds its exclusive lock, and is released when the file is
	// closed.
	ctx, cancel := context.WithTimeout(context.Background(), inspectLockTimeout)
	defer cancel()
	err = acquireLock(descriptor, sharedLock, ctx.Done())
	if errors.Is(err, env.ErrLocked) {
		s.Locked = err
		return s, nil
	}
	return s, wrapError("lock", name, err)
}
