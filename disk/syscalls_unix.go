//go:build unix

package disk

import (
	"errors"
	"io/fs"
	"math"
	"os"

	"golang.org/x/sys/unix"

	"barnabas/core/assert"
)

// hasCurrentFileTimes reports whether every write updates a file's times.
const hasCurrentFileTimes = true

// The kinds of lock for tryLock.
const (
	sharedLock    = unix.LOCK_SH
	exclusiveLock = unix.LOCK_EX
)

func posixErrno(number unix.Errno) unix.Errno { return number }

func nativePath(path string) string { return path }

// openOrCreate opens the file at path. If the flags create it, it gets the given mode.
func openOrCreate(path string, flags int, mode uint32) (descriptor int, err error) {
	err = retryOnEINTR(func() error {
		descriptor, err = unix.Open(path, flags, mode)
		return err
	})
	return descriptor, err
}

// closeDescriptor closes a descriptor without retrying, because an interrupted close also releases
// it. The error is ignored, since all data that had to be durable was synced before.
func closeDescriptor(descriptor int) { _ = unix.Close(descriptor) }

func dup(descriptor int) (int, error) {
	return unix.FcntlInt(uintptr(descriptor), unix.F_DUPFD_CLOEXEC, 0)
}

func pread(descriptor int, p []byte, offset int64) (int, error) {
	return unix.Pread(descriptor, p, offset)
}

func pwrite(descriptor int, p []byte, offset int64) (int, error) {
	return unix.Pwrite(descriptor, p, offset)
}

func ftruncate(descriptor int, size int64) error {
	return retryOnEINTR(func() error { return unix.Ftruncate(descriptor, size) })
}

func fstat(descriptor int) (fileStatus, error) {
	var s unix.Stat_t
	err := retryOnEINTR(func() error { return unix.Fstat(descriptor, &s) })
	return fileStatus{inode{uint64(s.Dev), s.Ino}, s.Size, s.Mtim.Nano(), s.Ctim.Nano(), uint64(s.Nlink)}, err
}

// lockKind is sharedLock or exclusiveLock.
type lockKind = int

// tryLock locks an open file, or returns EWOULDBLOCK.
func tryLock(descriptor int, kind lockKind) error {
	return retryOnEINTR(func() error { return unix.Flock(descriptor, kind|unix.LOCK_NB) })
}

func releaseLock(descriptor int) {
	_ = retryOnEINTR(func() error { return unix.Flock(descriptor, unix.LOCK_UN) })
}

func readDir(dir string) ([]fs.DirEntry, error) { return os.ReadDir(dir) }

func remove(path string) error { return os.Remove(path) }

// rename renames a file or directory. Unlike rename(2), it never replaces an existing empty
// directory.
func rename(from, to string) error {
	switch err := retryOnEINTR(func() error { return renameNoReplace(from, to) }); err {
	// the call had no effect; a sandbox may forbid only the newer system call
	case unix.EEXIST, unix.EINVAL, unix.ENOSYS, unix.EPERM:
	default:
		return err
	}
	var status unix.Stat_t
	if unix.Lstat(to, &status) == nil && status.Mode&unix.S_IFMT == unix.S_IFDIR && from != to {
		return os.Rename(from, to)
	}
	return retryOnEINTR(func() error { return unix.Rename(from, to) })
}

// link creates a hard link, or renames the file if the file system or a sandbox allows none.
func link(from, to string) error {
	err := retryOnEINTR(func() error { return unix.Link(from, to) })
	if err == unix.EPERM || errors.Is(err, errors.ErrUnsupported) || err == unix.EMLINK || err == unix.EACCES {
		return rename(from, to)
	}
	return err
}

// syncDir syncs a directory.
func syncDir(dir string) error {
	descriptor, err := openDescriptor(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC)
	if err != nil {
		return err
	}
	defer closeDescriptor(descriptor)
	if err := fullSync(descriptor); err != nil {
		return syncError{err}
	}
	return nil
}

// syncDirIn syncs a directory below a root.
func syncDirIn(root *os.Root, dir string) error {
	f, err := root.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// checkWritable returns an error if this user cannot create files in the directory.
func checkWritable(dir string) error { return unix.Access(dir, unix.W_OK|unix.X_OK) }

// mmapAnonymous returns a new anonymous mapping.
func mmapAnonymous(size int) []byte {
	p, err := unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	assert.That(err == nil, "anonymous memory can be mapped")
	return p
}

func munmap(p []byte) { _ = unix.Munmap(p) }

// DescriptorsMax returns the process's limit on open files and sockets. That is the hard limit,
// because the Go runtime raises the soft limit to it at startup.
func DescriptorsMax() int {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return math.MaxInt32
	}
	return int(min(limit.Cur, math.MaxInt32))
}
