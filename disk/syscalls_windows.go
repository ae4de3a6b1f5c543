package disk

import (
	"math"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"

	"barnabas/core/assert"
)

// On Windows, a descriptor is a file handle.

// hasCurrentFileTimes is false because Windows may update a file's times only when it is closed.
const hasCurrentFileTimes = false

// posixErrno returns the POSIX equivalent of a Windows error. ENOENT and ENOTDIR are Windows errors
// already.
func posixErrno(number syscall.Errno) syscall.Errno {
	switch number {
	case windows.ERROR_DIRECTORY:
		return syscall.ENOTDIR
	case windows.ERROR_FILE_EXISTS, windows.ERROR_ALREADY_EXISTS, windows.ERROR_DIR_NOT_EMPTY:
		return syscall.EEXIST
	case windows.ERROR_DISK_FULL, windows.ERROR_HANDLE_DISK_FULL, windows.ERROR_DISK_QUOTA_EXCEEDED:
		return syscall.ENOSPC
	case windows.ERROR_WRITE_PROTECT:
		return syscall.EROFS
	case windows.ERROR_ACCESS_DENIED, windows.ERROR_SHARING_VIOLATION, windows.ERROR_PRIVILEGE_NOT_HELD:
		return syscall.EACCES
	case windows.ERROR_TOO_MANY_OPEN_FILES:
		return syscall.EMFILE
	case windows.ERROR_CRC, windows.ERROR_IO_DEVICE, windows.ERROR_FILE_CORRUPT, windows.ERROR_DISK_CORRUPT:
		return syscall.EIO
	}
	return number
}

// createFile opens a file or directory that others may still read, write, rename and remove.
func createFile(path string, access, disposition, flags uint32) (handle windows.Handle, err error) {
	const shareAll = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
	name, err := windows.UTF16PtrFromString(nativePath(path))
	if err != nil {
		return windows.InvalidHandle, err
	}
	return windows.CreateFile(name, access, shareAll, nil, disposition, flags, 0)
}

// openOrCreate opens the file at path. A new file inherits its directory's ACL instead of a mode.
func openOrCreate(path string, flags int, _ uint32) (descriptor int, err error) {
	access, disposition := uint32(windows.GENERIC_READ), uint32(windows.OPEN_EXISTING)
	if flags&syscall.O_RDWR != 0 {
		access |= windows.GENERIC_WRITE
	}
	if flags&syscall.O_EXCL != 0 {
		disposition = windows.CREATE_NEW
	} else if flags&syscall.O_CREAT != 0 {
		disposition = windows.OPEN_ALWAYS
	}
	err = retryWhileInUse(func() error {
		handle, err := createFile(path, access, disposition, windows.FILE_ATTRIBUTE_NORMAL)
		descriptor = int(handle)
		return err
	}, windows.ERROR_SHARING_VIOLATION)
	if err == windows.ERROR_ACCESS_DENIED && isDir(path) {
		err = syscall.EISDIR
	}
	return descriptor, err
}

func closeDescriptor(descriptor int) { _ = windows.CloseHandle(windows.Handle(descriptor)) }

func dup(descriptor int) (int, error) {
	var duplicate windows.Handle
	self := windows.CurrentProcess()
	err := windows.DuplicateHandle(self, windows.Handle(descriptor), self, &duplicate, 0, false, windows.DUPLICATE_SAME_ACCESS)
	return int(duplicate), err
}

// position returns an offset in the form that Windows takes.
func position(offset int64) *windows.Overlapped {
	return &windows.Overlapped{Offset: uint32(offset), OffsetHigh: uint32(offset >> 32)}
}

func pread(descriptor int, p []byte, offset int64) (int, error) {
	var n uint32
	err := windows.ReadFile(windows.Handle(descriptor), p[:min(len(p), math.MaxInt32)], &n, position(offset))
	if err == windows.ERROR_HANDLE_EOF {
		return 0, nil
	}
	return int(n), err
}

func pwrite(descriptor int, p []byte, offset int64) (int, error) {
	var n uint32
	err := windows.WriteFile(windows.Handle(descriptor), p[:min(len(p), math.MaxInt32)], &n, position(offset))
	return int(n), err
}

func ftruncate(descriptor int, size int64) error {
	return windows.Ftruncate(windows.Handle(descriptor), size)
}

func fstat(descriptor int) (fileStatus, error) {
	var s windows.ByHandleFileInformation
	err := windows.GetFileInformationByHandle(windows.Handle(descriptor), &s)
	return fileStatus{
		inode: inode{uint64(s.VolumeSerialNumber), uint64(s.FileIndexHigh)<<32 | uint64(s.FileIndexLow)},
		size:  int64(s.FileSizeHigh)<<32 | int64(s.FileSizeLow),
		mtime: s.LastWriteTime.Nanoseconds(),
		links: uint64(s.NumberOfLinks),
	}, err
}

// syncData makes a file's data and size durable.
func syncData(descriptor int) error { return windows.FlushFileBuffers(windows.Handle(descriptor)) }

// mmapAnonymous returns new memory outside the Go heap.
func mmapAnonymous(size int) []byte {
	address, err := windows.VirtualAlloc(0, uintptr(size), windows.MEM_RESERVE|windows.MEM_COMMIT, windows.PAGE_READWRITE)
	assert.That(err == nil, "anonymous memory can be mapped")
	return unsafe.Slice((*byte)(unsafe.Add(nil, address)), size)
}

func munmap(p []byte) {
	_ = windows.VirtualFree(uintptr(unsafe.Pointer(&p[0])), 0, windows.MEM_RELEASE)
}

// DescriptorsMax returns the process's limit on open files and sockets, which on Windows is fixed.
func DescriptorsMax() int { return 1 << 24 }
