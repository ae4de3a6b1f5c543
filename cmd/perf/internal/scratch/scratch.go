// Package scratch gives a benchmark a temporary directory on the disk that it measures. The user's
// directory may be a mount point or hold other files, so a benchmark never works in it directly.
// perf/scratch.bash does the same for scripts.
package scratch

import (
	"errors"
	"io/fs"
	"os"
)

// Create creates a new directory in parent, and parent itself if it is missing. The returned
// function removes the new directory, and parent if Create created it and it is empty.
func Create(parent string) (dir string, remove func(), err error) {
	_, err = os.Lstat(parent)
	wasMissing := errors.Is(err, fs.ErrNotExist)
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return "", nil, err
	}
	if dir, err = os.MkdirTemp(parent, "barnabas-perf-"); err != nil {
		return "", nil, err
	}
	return dir, func() {
		_ = os.RemoveAll(dir)
		if wasMissing {
			_ = os.Remove(parent)
		}
	}, nil
}
