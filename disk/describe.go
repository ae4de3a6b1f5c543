package disk

import (
	"os"
	"path/filepath"

	"barnabas/core/env"
)

// directWriteAndSync names WriteSync on a file system that may ignore O_DSYNC.
const directWriteAndSync = "O_DIRECT+fdatasync"

// directIO says how a disk can use direct I/O.
type directIO struct {
	isSupported bool
	// hasSyncFlag is set if a direct write with O_DSYNC is durable on device. A file can be on another
	// one, because a partition directory may be a symbolic link or a mount point.
	hasSyncFlag bool
	device      uint64
}

// describe determines the directory's file system and its support for direct I/O. For a directory
// that does not exist yet, it uses the nearest existing ancestor.
func describe(dir string, buffered bool) (env.DiskDescription, directIO) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		dir = "/"
	}
	for dir != filepath.Dir(dir) && !isDir(dir) {
		dir = filepath.Dir(dir)
	}
	direct := directIO{isSupported: !buffered && supportsDirectIO(dir)}
	d := env.DiskDescription{FileSystem: fileSystem(dir), Backend: "posix", Write: bufferedWrite, Boot: bootID()}
	if direct.isSupported && honorsSyncFlag(d.FileSystem) {
		direct.device, direct.hasSyncFlag = deviceOf(dir)
	}
	switch {
	case direct.hasSyncFlag:
		d.Write = directWrite
	case direct.isSupported:
		d.Write = directWriteAndSync
	}
	d.Durable = !isInMemoryFS(d.FileSystem)
	d.CanSyncAll = canSyncFileSystem(d.FileSystem)
	return d, direct
}

func isDir(path string) bool {
	info, err := os.Stat(nativePath(path))
	return err == nil && info.IsDir()
}

// isInMemoryFS reports whether a file system is backed only by memory.
func isInMemoryFS(fileSystem string) bool { return fileSystem == "tmpfs" || fileSystem == "ramfs" }
