package disk

import (
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
)

const (
	directWrite   = "O_DIRECT|O_DSYNC"
	bufferedWrite = "pwrite+fdatasync"
)

// syncData makes a file's data and size durable.
func syncData(descriptor int) error {
	return retryOnEINTR(func() error { return unix.Fdatasync(descriptor) })
}

// fullSync makes all of a file's or directory's state durable.
func fullSync(descriptor int) error {
	return retryOnEINTR(func() error { return unix.Fsync(descriptor) })
}

// bootID returns an ID that changes with each boot of the machine, or "".
func bootID() string {
	p, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(p))
}

// isCached reports whether the page cache has a whole file range. It needs Linux 6.5. Probing with
// RWF_NOWAIT is not an option, because that triggers read-ahead and the device would be read twice.
func isCached(descriptor int, offset int64, size int) bool {
	var found unix.Cachestat_t
	err := retryOnEINTR(func() error {
		return unix.Cachestat(uint(descriptor), &unix.CachestatRange{Off: uint64(offset), Len: uint64(size)}, &found, 0)
	})
	page := int64(os.Getpagesize())
	return err == nil && int64(found.Cache) == (offset+int64(size)-1)/page-offset/page+1
}

// reopen opens a descriptor's file again in an I/O mode, even if the file has been renamed.
func reopen(descriptor int, a ioMode) (int, error) {
	flags := unix.O_RDWR | unix.O_CLOEXEC
	if a == direct {
		flags |= unix.O_DIRECT
	}
	return openDescriptor("/proc/self/fd/"+strconv.Itoa(descriptor), flags)
}

// honorsSyncFlag reports whether a file system is known to make a direct write with RWF_DSYNC durable.
// Others may accept the flag and ignore it: FUSE sends no sync for a file that it does not cache, and
// overlayfs passes the write on to a file system of unknown type.
func honorsSyncFlag(fileSystem string) bool {
	return fileSystem == "ext4" || fileSystem == "xfs" || fileSystem == "btrfs" || isInMemoryFS(fileSystem)
}

// deviceOf returns the device of a directory.
func deviceOf(dir string) (device uint64, ok bool) {
	var status unix.Stat_t
	err := retryOnEINTR(func() error { return unix.Stat(dir, &status) })
	return uint64(status.Dev), err == nil
}

// writeDirectly writes whole blocks with direct I/O. If durable is set, it adds RWF_DSYNC, which makes
// the data and the file size durable if the file system honors it.
func writeDirectly(descriptor int, parts [][]byte, offset int64, durable bool) (int, error) {
	if !durable {
		return unix.Pwritev(descriptor, parts, offset)
	}
	return unix.Pwritev2(descriptor, parts, offset, unix.RWF_DSYNC)
}

// renameNoReplace renames without replacing an existing file. It returns EEXIST if the target
// exists, and EINVAL or ENOSYS if the system lacks support.
func renameNoReplace(from, to string) error {
	return unix.Renameat2(unix.AT_FDCWD, from, unix.AT_FDCWD, to, unix.RENAME_NOREPLACE)
}

// supportsDirectIO probes the directory with a direct write, to an unnamed file if possible.
func supportsDirectIO(dir string) bool {
	descriptor, err := openDescriptor(dir, unix.O_TMPFILE|unix.O_RDWR|unix.O_CLOEXEC)
	if err != nil {
		named, err := os.CreateTemp(dir, ".probe-*")
		if err != nil {
			return false
		}
		defer os.Remove(named.Name())
		defer named.Close()
		return tryDirect(int(named.Fd()))
	}
	defer closeDescriptor(descriptor)
	return tryDirect(descriptor)
}

func tryDirect(descriptor int) bool {
	direct, err := reopen(descriptor, direct)
	if err != nil {
		return false
	}
	defer closeDescriptor(direct)
	var m bufferAllocator
	defer m.unmap()
	return writeBlocks(direct, [][]byte{m.allocate(env.BlockBytes)}, 0, true) == nil
}

// fileSystemNames maps the statfs magic numbers of common file systems to their names.
var fileSystemNames = map[int64]string{
	0xef53: "ext4", 0x58465342: "xfs", 0x9123683e: "btrfs", 0x01021994: "tmpfs", 0x858458f6: "ramfs",
	0x794c7630: "overlayfs", 0x2fc12fc1: "zfs", 0x6969: "nfs", 0xf2f52010: "f2fs", 0x65735546: "fuse",
	0xff534d42: "cifs", 0xfe534d42: "smb2", 0x01021997: "9p", 0x6a656a63: "virtiofs", 0xca451a4e: "bcachefs",
	0x4d44: "vfat", 0x2011bab0: "exfat", 0x00c36400: "ceph", 0x5346544e: "ntfs", 0x3153464a: "jfs",
}

// fileSystem returns the type of the directory's file system, or its magic number if the type is
// unknown.
func fileSystem(dir string) string {
	var status unix.Statfs_t
	if err := retryOnEINTR(func() error { return unix.Statfs(dir, &status) }); err != nil {
		return "unknown"
	}
	magic := int64(status.Type) & 0xffffffff
	if name, ok := fileSystemNames[magic]; ok {
		return name
	}
	return "0x" + strconv.FormatInt(magic, 16)
}

// preferHugePages advises the kernel to use huge pages. Without them the memory works the same,
// only slower.
func preferHugePages(p []byte) { _ = unix.Madvise(p, unix.MADV_HUGEPAGE) }
