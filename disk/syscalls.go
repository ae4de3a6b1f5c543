package disk

import (
	"os"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
)

// uninterrupted makes a call again while a signal interrupts it.
func uninterrupted(call func() error) error {
	for {
		if err := call(); err != unix.EINTR {
			return err
		}
	}
}

// openDescriptor opens what is there.
func openDescriptor(path string, flags int) (descriptor int, err error) {
	return openOrMake(path, flags, 0o600)
}

// openOrMake opens the file at path. One that the flags have it make gets the mode.
func openOrMake(path string, flags int, mode uint32) (descriptor int, err error) {
	err = uninterrupted(func() error {
		descriptor, err = unix.Open(path, flags, mode)
		return err
	})
	return descriptor, err
}

// closeDescriptor closes once: after an interrupted close the descriptor is gone too. What had to be durable was
// synced before, so its error says nothing.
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

// writeBlocks is writeFull for a descriptor that takes whole blocks alone: after a write that ended within a block it goes
// on at the start of that block.
func writeBlocks(descriptor int, parts [][]byte, offset int64, durable bool) error {
	for stuck := false; len(parts) > 0; {
		n, err := writeDirectly(descriptor, parts[:min(len(parts), partsMost)], offset, durable)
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
		parts, offset = without(parts, n), offset+int64(n)
	}
	return nil
}

// partsMost is how many parts the system takes at once (IOV_MAX).
const partsMost = 1024

// without returns the parts less their first n bytes. The list stays as it is: all of it may have to be written in another way.
func without(parts [][]byte, n int) [][]byte {
	for len(parts) > 0 && n >= len(parts[0]) {
		n -= len(parts[0])
		parts = parts[1:]
	}
	if n > 0 {
		return append([][]byte{parts[0][n:]}, parts[1:]...)
	}
	return parts
}

// rename gives a file or folder another name. A folder is put in no other one's place, which the system would do if that is empty.
func rename(from, to string) error {
	switch err := uninterrupted(func() error { return renameToNew(from, to) }); err {
	case unix.EEXIST, unix.EINVAL, unix.ENOSYS, unix.EPERM: // nothing happened; a sandbox may forbid the newer call alone
	default:
		return err
	}
	var status unix.Stat_t
	if unix.Lstat(to, &status) == nil && status.Mode&unix.S_IFMT == unix.S_IFDIR && from != to {
		return os.Rename(from, to)
	}
	return uninterrupted(func() error { return unix.Rename(from, to) })
}

// syncFolder makes the names in a folder durable.
func syncFolder(folder string) error {
	descriptor, err := openDescriptor(folder, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC)
	if err != nil {
		return err
	}
	defer closeDescriptor(descriptor)
	if err := uninterrupted(func() error { return unix.Fsync(descriptor) }); err != nil {
		return syncFailure{err}
	}
	return nil
}
