package disk

import "golang.org/x/sys/unix"

const (
	directWrite   = "pwrite+F_FULLFSYNC"
	bufferedWrite = directWrite
)

// syncData makes a file's data and size durable.
func syncData(descriptor int) error { return fullSync(descriptor) }

// fullSync makes all of a file's or directory's state durable. On macOS, fsync alone leaves it in
// the drive's cache.
func fullSync(descriptor int) error {
	return retryOnEINTR(func() error {
		_, err := unix.FcntlInt(uintptr(descriptor), unix.F_FULLFSYNC, 0)
		if err == unix.ENOTSUP || err == unix.EINVAL || err == unix.ENOTTY {
			return unix.Fsync(descriptor) // the file system does not support F_FULLFSYNC
		}
		return err
	})
}

func renameNoReplace(string, string) error { return unix.ENOSYS }

// bootID returns an ID that changes with each boot of the machine, or "".
func bootID() string {
	id, _ := unix.Sysctl("kern.bootsessionuuid")
	return id
}

// fileSystem returns the type of the directory's file system.
func fileSystem(dir string) string {
	var status unix.Statfs_t
	if err := retryOnEINTR(func() error { return unix.Statfs(dir, &status) }); err != nil {
		return "unknown"
	}
	return unix.ByteSliceToString(status.Fstypename[:])
}
