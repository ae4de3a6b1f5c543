package disk

import (
	"os"
	"path/filepath"

	"barnabas/core/env"
)

// describe determines the directory's file system and whether it supports direct I/O. For a
// directory that does not exist yet, it uses the nearest existing ancestor.
func describe(dir string, buffered bool) (env.DiskDescription, bool) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		dir = "/"
	}
	for dir != filepath.Dir(dir) && !isDir(dir) {
		dir = filepath.Dir(dir)
	}
	direct := !buffered && supportsDirectIO(dir)
	d := env.DiskDescription{FileSystem: fileSystem(dir), Backend: "posix", Write: bufferedWrite, Boot: bootID()}
	if direct {
		d.Write = directWrite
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
