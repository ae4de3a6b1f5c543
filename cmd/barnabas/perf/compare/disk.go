//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// measureDevice measures the disk with fio: sequential direct writes and reads of 1 MiB, and the
// latency of fdatasync after a 4 KiB write.
func measureDevice(ctx context.Context, o *options) (row, error) {
	r := row{Load: deviceLoad}
	ctx, cancel := context.WithTimeout(ctx, o.loadTimeout())
	defer cancel()
	file := filepath.Join(o.dir, "fio")
	defer syncDisk(o.dir)
	defer os.Remove(file)
	out, err := output(ctx, "fio", "--output-format=json", "--thread", "--filename="+file, "--size=2g", "--direct=1",
		"--ioengine=libaio", "--bs=1m", "--iodepth=8", "--stonewall",
		"--name=write", "--rw=write", "--end_fsync=1",
		"--name=read", "--rw=read",
		"--name=sync", "--rw=write", "--ioengine=psync", "--iodepth=1", "--bs=4k", "--fdatasync=1", "--runtime=1")
	if err != nil {
		return r, err
	}
	var report struct {
		Jobs []struct {
			Read, Write struct {
				Bytes float64 `json:"bw_bytes"`
				IOPS  float64
			}
		}
	}
	if err := json.Unmarshal([]byte(out), &report); err != nil || len(report.Jobs) != 3 {
		return r, fmt.Errorf("unexpected output of fio: %s", tail([]byte(out)))
	}
	r.Values = values{megabytes: report.Jobs[0].Write.Bytes / 1e6, readMegabytes: report.Jobs[1].Read.Bytes / 1e6, syncs: report.Jobs[2].Write.IOPS}
	return r, nil
}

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
