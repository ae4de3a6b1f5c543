package disk

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Open files can be renamed and removed, as on POSIX systems. Windows refuses two renames until the
// files are closed: that of a directory with an open file in it, and on file systems other than
// NTFS, the replacement of an open file. The broker closes its files before either, so only reads in
// progress and other programs, such as virus scanners, cause a wait.

// inUseTimeout is how long an operation waits for a file to be closed. Tests change it.
var inUseTimeout = 5 * time.Second

const maxInUsePause = 100 * time.Millisecond

// removedPrefix starts the name of a file that was removed while open, on a file system that keeps
// the name until the file is closed.
const removedPrefix = ".removed-"

// retryWhileInUse repeats a call while it fails with one of the given errors, up to inUseTimeout.
func retryWhileInUse(call func() error, inUse ...syscall.Errno) error {
	deadline := time.Now().Add(inUseTimeout)
	for pause := time.Millisecond; ; pause = min(2*pause, maxInUsePause) {
		var number syscall.Errno
		err := call()
		if !errors.As(err, &number) || !slices.Contains(inUse, number) || time.Now().After(deadline) {
			return err
		}
		time.Sleep(pause)
	}
}

// nativePath returns a path in the extended form, which Windows takes literally. Otherwise it would
// limit the length to 260 characters, drop trailing dots, and take the directory of a topic such as
// "aux.events" for a device. filepath.Abs applies those rules too, so it gets only the prefix.
func nativePath(path string) string {
	path = filepath.FromSlash(path)
	if strings.HasPrefix(path, `\\?\`) || strings.HasPrefix(path, `\\.\`) {
		return path
	}
	base := filepath.VolumeName(path)
	rest := path[len(base):]
	if strings.HasPrefix(rest, `\`) || rest == "" { // "C:" is the parent of "C:/data"
		base += `\`
	}
	base, err := filepath.Abs(base)
	if err != nil {
		return path
	}
	path = filepath.Join(base, rest)
	if share, ok := strings.CutPrefix(path, `\\`); ok {
		return `\\?\UNC\` + share
	}
	return `\\?\` + path
}

// readDir returns a directory's entries without the removed files. It removes those again, in case
// a crash interrupted their removal.
func readDir(dir string) ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(nativePath(dir))
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		isRemoved := strings.HasPrefix(e.Name(), removedPrefix)
		if isRemoved {
			_ = os.Remove(nativePath(dir + "/" + e.Name()))
		}
		return isRemoved
	}), err
}

// remove removes a file or an empty directory. The name is free at once, even if the file is open.
func remove(path string) error {
	path = nativePath(path)
	return retryWhileInUse(func() error {
		flags := uint32(windows.FILE_DISPOSITION_DELETE | windows.FILE_DISPOSITION_POSIX_SEMANTICS |
			windows.FILE_DISPOSITION_IGNORE_READONLY_ATTRIBUTE)
		if setNameInfo(path, windows.FileDispositionInfoEx, unsafe.Pointer(&flags), unsafe.Sizeof(flags)) == nil {
			return nil
		}
		if isDir(path) {
			return os.Remove(path)
		}
		aside := filepath.Join(filepath.Dir(path), removedPrefix+rand.Text())
		err := os.Rename(path, aside)
		if err == nil {
			_ = os.Remove(aside) // or else readDir does
		}
		return err
	}, windows.ERROR_SHARING_VIOLATION)
}

// rename renames a file or directory. It replaces a file, but never a directory.
func rename(from, to string) error {
	from, to = nativePath(from), nativePath(to)
	if _, err := os.Lstat(from); err != nil || from == to {
		return err
	}
	if isDir(to) {
		return syscall.EEXIST
	}
	err := retryWhileInUse(func() error {
		err := os.Rename(from, to)
		if errors.Is(err, windows.ERROR_ACCESS_DENIED) && replaceOpenFile(from, to) == nil {
			return nil
		}
		return err
	}, windows.ERROR_SHARING_VIOLATION, windows.ERROR_ACCESS_DENIED)
	if errnoOf(err) == syscall.EACCES {
		if entries, _ := os.ReadDir(from); len(entries) > 0 {
			// After env.ErrTooManyFiles the broker closes its idle files and retries, instead of failing.
			return fmt.Errorf("a program is using the directory (%v): %w", errors.Unwrap(err), syscall.EMFILE)
		}
	}
	return err
}

// replaceOpenFile renames with POSIX semantics, which NTFS has since Windows 10.
func replaceOpenFile(from, to string) error {
	name, err := windows.UTF16FromString(to)
	if err != nil {
		return err
	}
	info := &struct { // FILE_RENAME_INFO
		flags     uint32
		root      windows.Handle
		nameBytes uint32
		name      [windows.MAX_LONG_PATH]uint16
	}{flags: windows.FILE_RENAME_REPLACE_IF_EXISTS | windows.FILE_RENAME_POSIX_SEMANTICS}
	info.nameBytes = 2 * uint32(copy(info.name[:], name)-1) // without the terminating zero
	return setNameInfo(from, windows.FileRenameInfoEx, unsafe.Pointer(info), unsafe.Sizeof(*info))
}

// setNameInfo renames or removes a file or directory through a handle.
func setNameInfo(path string, class uint32, info unsafe.Pointer, size uintptr) error {
	handle, err := createFile(path, windows.DELETE, windows.OPEN_EXISTING,
		windows.FILE_FLAG_BACKUP_SEMANTICS|windows.FILE_FLAG_OPEN_REPARSE_POINT)
	if err != nil {
		return err
	}
	defer closeDescriptor(int(handle))
	return windows.SetFileInformationByHandle(handle, class, (*byte)(info), uint32(size))
}

// link creates a hard link, or renames the file if the file system has none.
func link(from, to string) error {
	err := retryWhileInUse(func() error { return os.Link(nativePath(from), nativePath(to)) }, windows.ERROR_SHARING_VIOLATION)
	if !isUnsupported(err) && !errors.Is(err, windows.ERROR_TOO_MANY_LINKS) {
		return err
	}
	if _, err := os.Lstat(nativePath(to)); err == nil {
		return syscall.EEXIST
	}
	return rename(from, to)
}

// isUnsupported reports whether an error means that the file system lacks an operation.
func isUnsupported(err error) bool {
	return errors.Is(err, errors.ErrUnsupported) || errors.Is(err, windows.ERROR_INVALID_FUNCTION)
}

// syncDir syncs a directory. Unlike on POSIX systems, that needs write access to it.
func syncDir(dir string) error {
	var handle windows.Handle
	err := retryWhileInUse(func() (err error) {
		handle, err = createFile(dir, windows.FILE_APPEND_DATA, windows.OPEN_EXISTING, windows.FILE_FLAG_BACKUP_SEMANTICS)
		return err
	}, windows.ERROR_SHARING_VIOLATION)
	if err != nil {
		return err
	}
	defer closeDescriptor(int(handle))
	if err := windows.FlushFileBuffers(handle); err != nil && !isUnsupported(err) {
		return syncError{err}
	}
	return nil
}

// syncDirIn syncs a directory below a root.
func syncDirIn(root *os.Root, dir string) error { return syncDir(root.Name() + "/" + dir) }

// checkWritable returns an error if this user cannot create directories in the directory.
func checkWritable(dir string) error {
	handle, err := createFile(dir, windows.FILE_APPEND_DATA, windows.OPEN_EXISTING, windows.FILE_FLAG_BACKUP_SEMANTICS)
	if err == nil {
		closeDescriptor(int(handle))
	}
	return err
}
