//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// reservedGB is the space that a run leaves free.
const reservedGB = 2

// retainedBytes is how much a topic may hold, in all its replicas. It leaves room for the active
// segments, the journals, and a second of writes between two retention checks.
func (o *options) retainedBytes() float64 { return min(8e9, o.maxDiskGB*1e9/2.5) }

// syncDisk writes back the file system of dir, so that a load does not pay for earlier writes.
func syncDisk(dir string) {
	if f, err := os.Open(dir); err == nil {
		_ = unix.Syncfs(int(f.Fd())) // a failing disk also fails the next load
		f.Close()
	}
}

// freeGB returns the free space on the file system of dir, or 0 if it is unknown.
func freeGB(dir string) float64 {
	var s unix.Statfs_t
	_ = unix.Statfs(dir, &s)
	return float64(s.Bavail) * float64(s.Bsize) / 1e9
}

// topicFiles returns the matching paths in the brokers' data directories.
func (c *cluster) topicFiles(pattern string) []string {
	paths, _ := filepath.Glob(filepath.Join(c.root, "data-*", pattern)) // evict reports an empty result
	return paths
}

// evict drops a topic's segments from the page cache.
func (c *cluster) evict(topic string) error {
	syncDisk(c.dir)
	segments := c.topicFiles(topic + "-*/*.log")
	if len(segments) == 0 {
		return fmt.Errorf("topic %s has no segment files", topic)
	}
	for _, path := range segments {
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		if err := errors.Join(unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), f.Close()); err != nil {
			return err
		}
	}
	return nil
}
