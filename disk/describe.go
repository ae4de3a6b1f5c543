package disk

import (
	"path/filepath"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
)

// describe finds out what the folder is on and whether it takes direct writes. A folder that is not there yet is on
// what its nearest parent is on.
func describe(dir string, buffered bool) (env.DiskDescription, bool) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		dir = "/"
	}
	for dir != "/" && !isDir(dir) {
		dir = filepath.Dir(dir)
	}
	direct := !buffered && supportsDirectIO(dir)
	d := env.DiskDescription{FileSystem: fileSystem(dir), Backend: "posix", Write: bufferedWrite, Boot: bootID()}
	if direct {
		d.Write = directWrite
	}
	d.Durable = !isInMemoryFS(d.FileSystem)
	return d, direct
}

func isDir(path string) bool {
	var status unix.Stat_t
	err := retryOnEINTR(func() error { return unix.Stat(path, &status) })
	return err == nil && status.Mode&unix.S_IFMT == unix.S_IFDIR
}

// isInMemoryFS says whether a file system lives in memory.
func isInMemoryFS(fileSystem string) bool { return fileSystem == "tmpfs" || fileSystem == "ramfs" }
