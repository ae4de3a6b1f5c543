package disk

import (
	"os"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
)

// retryOnEINTR repeats a call while it is interrupted by a signal.
func retryOnEINTR(call func() error) error {
	for {
		if err := call(); err != unix.EINTR {
			return err
		}
	}
}

// openDescriptor opens an existing file.
func openDescriptor(path string, flags int) (descriptor int, err error) {
	return openOrCreate(path, flags, 0o600)
}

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

// readFull reads until p is full or the file ends.
func readFull(descriptor int, p []byte, offset int64) (read int, err error) {
	for read < len(p) {
		n, err := unix.Pread(descriptor, p[read:], offset+int64(read))
		if err == unix.EINTR {
			continue
		}
		if err != nil {
			return read, err
		}
		if n == 0 {
			return read, nil
		}
		read += n
	}
	return read, nil
}

// writeFull writes all of p, in as many calls as it takes.
func writeFull(descriptor int, p []byte, offset int64) error {
	for len(p) > 0 {
		n, err := unix.Pwrite(descriptor, p, offset)
		if err == unix.EINTR {
			continue
		}
		if err != nil {
			return err
		}
		if n == 0 {
			return unix.EIO
		}
		p, offset = p[n:], offset+int64(n)
	}
	return nil
}

// writeBlocks is writeFull for a direct descriptor. After a short write that ends inside a block,
// it resumes at the start of that block.
func writeBlocks(descriptor int, parts [][]byte, offset int64, durable bool) error {
	for stuck := false; len(parts) > 0; {
		n, err := writeDirectly(descriptor, parts[:min(len(parts), maxIovecs)], offset, durable)
		if err == unix.EINTR {
			continue
		}
		if err != nil {
			return err
		}
		n &^= env.BlockBytes - 1
		if n == 0 && stuck {
			return unix.EIO
		}
		stuck = n == 0
		parts, offset = skipBytes(parts, n), offset+int64(n)
	}
	return nil
}

// maxIovecs is the maximum number of parts in one vectored write (IOV_MAX).
const maxIovecs = 1024

// skipBytes returns the parts without their first n bytes. It does not modify the list, which a
// fallback write may need in full.
func skipBytes(parts [][]byte, n int) [][]byte {
	for len(parts) > 0 && n >= len(parts[0]) {
		n -= len(parts[0])
		parts = parts[1:]
	}
	if n > 0 {
		return append([][]byte{parts[0][n:]}, parts[1:]...)
	}
	return parts
}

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
	if err == unix.EPERM || err == unix.EOPNOTSUPP || err == unix.ENOSYS || err == unix.EMLINK || err == unix.EACCES {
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
	if err := retryOnEINTR(func() error { return unix.Fsync(descriptor) }); err != nil {
		return syncError{err}
	}
	return nil
}
