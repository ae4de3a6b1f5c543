package net

import (
	stdnet "net"
	"runtime/debug"
	"syscall"
)

// recoverMemoryFault copies bytes of which some may be shown from a file. The device can't always give them again: then the connection fails, as with a
// write that the kernel copies, and not the process.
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

// copyFromBuffers copies as much of the buffers into p as it takes, and cuts that off.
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
