//go:build linux

package main

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sys/unix"

	"barnabas/disk"
)

// reservedGB is the space that a run leaves free.
const reservedGB = 2

// syncDevices writes back the brokers' file systems, so that a load does not pay for earlier writes.
func (c *cluster) syncDevices() {
	if len(c.volumes) == 0 {
		syncDisk(c.dir)
	}
	for _, v := range c.volumes {
		syncDisk(v.Dir)
	}
}

func syncDisk(dir string) {
	if f, err := os.Open(dir); err == nil {
		_ = unix.Syncfs(int(f.Fd())) // a failing disk also fails the next load
		f.Close()
	}
}

// awaitQuietDevice waits until synced writes have not stalled for a while. Linux reports freed memory
// to a virtual machine's host every two seconds, and some hosts serve no disk requests while they
// take it back. One such stall would decide the p99 of the next load.
func awaitQuietDevice(ctx context.Context, dir string) error {
	const stall, quiet, limit = 20 * time.Millisecond, 2500 * time.Millisecond, 15 * time.Second
	f, err := os.OpenFile(filepath.Join(dir, "probe"), os.O_CREATE|os.O_WRONLY|unix.O_DSYNC, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	start := time.Now()
	for lastStall := start; time.Since(lastStall) < quiet && ctx.Err() == nil; time.Sleep(stall / 4) {
		began := time.Now()
		if began.Sub(start) > limit {
			log.Printf("the device still stalls after %v", limit)
			break
		}
		if _, err := f.WriteAt([]byte{1}, 0); err != nil {
			return err
		}
		if time.Since(began) > stall {
			lastStall = time.Now()
		}
	}
	return context.Cause(ctx)
}

// measureSyncs returns the microseconds that small direct writes take to sync, as the journal's do.
func measureSyncs(ctx context.Context, dir string, duration time.Duration) (*hdrhistogram.Histogram, error) {
	const fileBytes, writeBytes = 3 << 20, 12 << 10
	buffer, err := mapMemory(fileBytes)
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Munmap(buffer) }()
	f, err := os.OpenFile(filepath.Join(dir, "probe"), os.O_CREATE|os.O_WRONLY|unix.O_DIRECT|unix.O_DSYNC, 0o600)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	_, err = f.Write(buffer) // later writes then allocate nothing
	micros := hdrhistogram.New(1, 1e9, 2)
	for at, end := 0, now()+duration; err == nil && now() < end && ctx.Err() == nil; at = (at + writeBytes) % fileBytes {
		start := now()
		_, err = f.WriteAt(buffer[:writeBytes], int64(at))
		_ = micros.RecordValue((now() - start).Microseconds()) // the trial ends before the range does
	}
	return micros, errors.Join(err, context.Cause(ctx))
}

// freeGB returns the free space on the file system of dir, or 0 if it is unknown.
func freeGB(dir string) float64 {
	return float64(max(disk.FreeBytes(dir), 0)) / 1e9
}

// topicFiles returns the matching paths in the brokers' data directories.
func (c *cluster) topicFiles(pattern string) (paths []string) {
	for _, dir := range c.dataDirs {
		names, _ := fs.Glob(os.DirFS(dir), pattern) // the pattern is valid
		for _, name := range names {
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	return paths
}

// evict drops a topic's segments from the page cache.
func (c *cluster) evict(topic string) error {
	c.syncDevices()
	segments := c.topicFiles(topic + "-*/*.log")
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

// uncachedBytes returns how much of a topic's segments the page cache lacks.
func (c *cluster) uncachedBytes(topic string) (sum int64) {
	for _, path := range c.topicFiles(topic + "-*/*.log") {
		if f, err := os.Open(path); err == nil {
			var found unix.Cachestat_t
			_ = unix.Cachestat(uint(f.Fd()), &unix.CachestatRange{}, &found, 0) // before Linux 6.5, nothing counts as cached
			size, _ := f.Seek(0, io.SeekEnd)
			sum += max(0, size-int64(found.Cache)*int64(os.Getpagesize()))
			f.Close()
		}
	}
	return sum
}
