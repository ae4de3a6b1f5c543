//go:build unix && !linux && !darwin

package disk

import "golang.org/x/sys/unix"

const (
	directWrite   = "pwrite+fsync"
	bufferedWrite = directWrite
)

// syncData makes a file's data and size durable.
func syncData(descriptor int) error { return fullSync(descriptor) }

// fullSync makes all of a file's or directory's state durable.
func fullSync(descriptor int) error {
	return retryOnEINTR(func() error { return unix.Fsync(descriptor) })
}

func renameNoReplace(string, string) error { return unix.ENOSYS }

func fileSystem(string) string { return "unknown" }

func bootID() string { return "" }
