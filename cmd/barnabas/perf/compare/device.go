//go:build linux

package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"barnabas/fuzz/harness"
)

// measureDevice measures the limits of the machine, without a broker.
//
// Cached writes are measured twice, because a virtual machine may return free pages to its host:
// filling them again then costs several times as much as filling pages that were just freed.
func measureDevice(ctx context.Context, o *options) (row, error) {
	r := row{Load: deviceLoad, Congestion: readLine("/proc/sys/net/ipv4/tcp_congestion_control"), Machine: describeMachine()}
	ctx, cancel := context.WithTimeout(ctx, o.loadTimeout())
	defer cancel()
	file, mebibytes := filepath.Join(o.dir, "device"), int(min(200*o.duration.Seconds(), 250*o.maxDiskGB))
	defer syncDisk(o.dir)
	defer os.Remove(file)
	before := readActivity(nil)
	if err := harness.Sleep(ctx, min(o.duration, 3*time.Second)); err != nil {
		return r, err
	}
	after := readActivity(nil)
	first, errFirst := measureCachedWrites(file, min(mebibytes/2, 1024))
	second, errSecond := measureCachedWrites(file, min(mebibytes/2, 1024))
	v, err := runFio(ctx, file, mebibytes)
	if err = errors.Join(errFirst, errSecond, err); err != nil {
		return r, err
	}
	v[cachedWrites], v[cachedRewrites], v[pauseCores] = first, second, (after.all-before.all)/after.at.Sub(before.at).Seconds()
	r.Values = v
	return r, nil
}

// runFio measures sequential direct writes and reads of 1 MiB, and 4 KiB writes with fdatasync.
func runFio(ctx context.Context, file string, mebibytes int) (values, error) {
	out, err := output(ctx, "fio", "--output-format=json", "--thread", "--filename="+strings.ReplaceAll(file, ":", `\:`),
		fmt.Sprintf("--size=%dm", mebibytes), "--direct=1", "--ioengine=libaio", "--bs=1m", "--iodepth=8", "--stonewall",
		"--name=write", "--rw=write", "--end_fsync=1",
		"--name=read", "--rw=read",
		"--name=sync", "--rw=write", "--ioengine=psync", "--iodepth=1", "--bs=4k", "--fdatasync=1", "--runtime=1")
	if err != nil {
		return nil, err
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
		return nil, fmt.Errorf("unexpected output of fio: %s", tail([]byte(out)))
	}
	return values{megabytes: report.Jobs[0].Write.Bytes / 1e6, readMegabytes: report.Jobs[1].Read.Bytes / 1e6, syncs: report.Jobs[2].Write.IOPS}, nil
}

// measureCachedWrites returns the CPU seconds per GB of writing a new file through the page cache.
func measureCachedWrites(file string, mebibytes int) (float64, error) {
	f, err := os.Create(file)
	if err != nil {
		return 0, err
	}
	block := make([]byte, 1<<20)
	rand.Read(block)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var start, end unix.Timespec
	err = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &start)
	for i := 0; i < mebibytes && err == nil; i++ {
		_, err = f.Write(block)
	}
	err = errors.Join(err, unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &end), f.Close(), os.Remove(file))
	return float64(end.Nano()-start.Nano()) / float64(mebibytes<<20), err
}

// describeMachine names the cores, the kernel, and the version of Kafka in CLASSPATH.
func describeMachine() string {
	text := fmt.Sprintf("%d cores, Linux %s", runtime.NumCPU(), readLine("/proc/sys/kernel/osrelease"))
	if jars, _ := filepath.Glob(filepath.Join(filepath.Dir(os.Getenv("CLASSPATH")), "kafka_*.jar")); len(jars) == 1 {
		_, version, _ := strings.Cut(strings.TrimSuffix(filepath.Base(jars[0]), ".jar"), "-")
		text += ", Kafka " + version
	}
	return text
}

func readLine(file string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(text))
}
