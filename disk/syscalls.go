package disk

import (
	"syscall"

	"barnabas/core/env"
)

// retryOnEINTR repeats a call while it is interrupted by a signal.
func retryOnEINTR(call func() error) error {
	for {
		if err := call(); err != syscall.EINTR {
			return err
		}
	}
}

// openDescriptor opens an existing file.
func openDescriptor(path string, flags int) (descriptor int, err error) {
	return openOrCreate(path, flags, 0o600)
}

// readFull reads until p is full or the file ends.
func readFull(descriptor int, p []byte, offset int64) (read int, err error) {
	for read < len(p) {
		n, err := pread(descriptor, p[read:], offset+int64(read))
		if err == syscall.EINTR {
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
		n, err := pwrite(descriptor, p, offset)
		if err == syscall.EINTR {
			continue
		}
		if err != nil {
			return err
		}
		if n == 0 {
			return syscall.EIO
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
		if err == syscall.EINTR {
			continue
		}
		if err != nil {
			return err
		}
		n &^= env.BlockBytes - 1
		if n == 0 && stuck {
			return syscall.EIO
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
