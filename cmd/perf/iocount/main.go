//go:build linux

// Command iocount checks that a broker counts the reads that its block device performs (rule A12). It
// reads a backlog from an emulated volume with consumers and a follower, under several settings of the
// host, and fails if barnabas_disk_io_bytes_total is more than 10% off. It needs root.
//
//	iocount BINARY
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math"
	"os"
	"os/signal"
	"syscall"
	"time"

	"barnabas/cmd/perf/internal/volume"
)

// tolerance is the permitted difference, as a share of the backlog.
const tolerance = 0.1

// The broker maps uncached ranges only on a fast device.
var devices = []volume.Limits{
	{BytesPerSecond: volume.BytesPerSecond, IOPS: 3000, Latency: 800 * time.Microsecond},
	{BytesPerSecond: 2000 << 20, IOPS: 100_000, Latency: 100 * time.Microsecond},
}

// host is the settings under which the broker runs.
type host struct {
	readAheadKiB int
	hasCachestat bool
}

var hosts = []host{{128, true}, {1024, true}, {4096, true}, {128, false}, {4096, false}}

func main() {
	log.SetFlags(0)
	if len(os.Args) > 2 && os.Args[1] == withoutCachestat {
		log.Fatal(execWithoutCachestat(os.Args[2:]))
	}
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: iocount BINARY")
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	fmt.Println("MiB/s  read-ahead  cachestat  reader    device MB  counted MB")
	var err error
	for _, limits := range devices {
		err = errors.Join(err, checkDevice(ctx, os.Args[1], limits))
	}
	if err != nil {
		log.Fatal(err)
	}
}

// checkDevice writes a backlog to a new volume, and reads it under each host's settings.
func checkDevice(ctx context.Context, binary string, limits volume.Limits) (err error) {
	dir, err := os.MkdirTemp("", "iocount-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	v, err := volume.MountWith(ctx, dir, 1<<30, limits)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, v.Close()) }()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	c, err := newCluster(binary, dir, v, fail)
	if err != nil {
		return err
	}
	defer c.close()
	if err := c.writeBacklog(ctx); err != nil {
		return errors.Join(err, context.Cause(ctx))
	}
	var mismatches error
	for _, h := range hosts {
		if err := c.restart(ctx, h); err != nil {
			return errors.Join(err, context.Cause(ctx))
		}
		for _, r := range c.readers() {
			device, counted, err := c.measure(ctx, r.read)
			if err != nil {
				return errors.Join(fmt.Errorf("%s reader: %w", r.name, err), context.Cause(ctx))
			}
			line := fmt.Sprintf("%5d  %10d  %9t  %-8s  %9.0f  %10.0f",
				limits.BytesPerSecond>>20, h.readAheadKiB, h.hasCachestat, r.name, device/1e6, counted/1e6)
			fmt.Println(line)
			if math.Abs(device-counted) > tolerance*backlogBytes {
				mismatches = errors.Join(mismatches, fmt.Errorf("the counts differ: %s", line))
			}
			if r.isCold && device < backlogBytes/2 {
				mismatches = errors.Join(mismatches, fmt.Errorf("the backlog did not come from the device: %s", line))
			}
		}
	}
	return mismatches
}
