package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"barnabas/core/env"
	"barnabas/core/storage"
	"barnabas/net/textfile"
)

func lockFile(dir string) string { return filepath.Join(dir, ".lock") }

// CheckKafkaStopped returns an env.ErrLocked if Apache Kafka is running on the directory. Kafka
// holds a POSIX record lock, which on Linux does not conflict with this broker's flock. Without
// this check, a takeover would recover Kafka's logs as after a crash while Kafka writes them.
func CheckKafkaStopped(dir string) error {
	identity, _ := textfile.ReadWithComments(filepath.Join(dir, "meta.properties")) // storage.Open reports errors
	// Where the two kinds of locks are one, a lock on version 2 is that of another Barnabas broker.
	if slices.Contains(strings.Fields(identity), "version=1") && hasRecordLock(lockFile(dir)) {
		return fmt.Errorf("in use by Apache Kafka: %w", env.ErrLocked)
	}
	return nil
}

const maxPreservedBytes = 1 << 20

// Preserve notes the content of small files that a start writes before it examines the data
// directory. If the start's error is a rejected takeover, restore puts them back, so that the
// directory is unchanged. Kafka could not open a lock file that another user left behind.
func Preserve(paths ...string) (restore func(startErr error)) {
	var undo []func() error
	for _, path := range paths {
		info, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			undo = append(undo, func() error { return os.Remove(path) })
		}
		if err != nil || !info.Mode().IsRegular() || info.Size() > maxPreservedBytes {
			continue
		}
		if content, err := os.ReadFile(path); err == nil {
			undo = append(undo, func() error { return os.WriteFile(path, content, 0o600) })
		}
	}
	return func(startErr error) {
		if errors.As(startErr, new(*storage.ImportError)) {
			for _, f := range undo {
				_ = f() // startErr is the error to report
			}
		}
	}
}
