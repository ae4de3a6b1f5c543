package net

import (
	"runtime"
	"syscall"
	"unsafe"
)

// maxIovecs is the maximum number of parts in one writev (IOV_MAX).
const maxIovecs = 1024

// iovecs is the reusable argument list of writev.
type iovecs struct{ list []syscall.Iovec }

// write is writev(2), which package syscall does not wrap.
func (v *iovecs) write(fd int, parts [][]byte) (int, error) {
	for _, p := range parts {
		entry := syscall.Iovec{Base: unsafe.SliceData(p)}
		entry.SetLen(len(p))
		v.list = append(v.list, entry)
	}
	n, _, errno := syscall.Syscall(syscall.SYS_WRITEV, uintptr(fd),
		uintptr(unsafe.Pointer(unsafe.SliceData(v.list))), uintptr(len(v.list)))
	runtime.KeepAlive(parts)
	clear(v.list)
	v.list = v.list[:0]
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
