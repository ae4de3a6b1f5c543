package net

import (
	stdnet "net"
	"runtime/debug"
	"syscall"
)

// recoverMemoryFault runs a copy that may read memory-mapped file data. If the device cannot supply
// a page, it returns an error, so that the connection fails rather than the process, as with a
// write by the kernel.
func recoverMemoryFault(copies func()) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case interface{ Addr() uintptr }:
			err = syscall.EFAULT
		default:
			panic(cause)
		}
	}()
	copies()
	return nil
}

// copyFromBuffers fills p from the buffers and consumes the copied bytes.
func copyFromBuffers(p []byte, buffers *stdnet.Buffers) (n int, err error) {
	err = recoverMemoryFault(func() {
		for n < len(p) && len(*buffers) > 0 {
			first := &(*buffers)[0]
			copied := copy(p[n:], *first)
			n += copied
			if *first = (*first)[copied:]; len(*first) == 0 {
				*first = nil
				*buffers = (*buffers)[1:]
			}
		}
	})
	return n, err
}
