//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// chooseCores returns two cores that the process may use. They are the same if it has only one.
func chooseCores() ([]int, error) {
	var allowed unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil {
		return nil, err
	}
	var cores []int
	for core := 0; len(cores) < allowed.Count(); core++ {
		if allowed.IsSet(core) {
			cores = append(cores, core)
		}
	}
	return []int{cores[0], cores[len(cores)-1]}, nil
}

func setCores(pid int, cores []int) {
	var set unix.CPUSet
	for _, core := range cores {
		set.Set(core)
	}
	for range 2 { // a thread may start during the first pass
		threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
		for _, thread := range threads {
			id, _ := strconv.Atoi(thread.Name())
			_ = unix.SchedSetaffinity(id, &set) // the thread may have exited
		}
	}
}

func (c *cluster) pin(clients, brokers []int) {
	runtime.GOMAXPROCS(len(clients))
	setCores(os.Getpid(), clients)
	for _, p := range c.processes {
		setCores(p.Cmd.Process.Pid, brokers)
	}
}

// supplyPages touches memory, and frees it just ahead of the bytes that the load moves. A virtual
// machine that returns free pages to its host otherwise charges every cache for getting them back,
// which costs ten times as much as filling them.
func (t *trial) supplyPages(size int64) (stop func()) {
	const lead, step = 192 << 20, 16 << 20
	if t.newPages || size == 0 {
		return func() {}
	}
	needed := func(moved int64) int { return lead + int(moved)/8*9*t.brokers }
	p, err := mapMemory(needed(size))
	if err != nil {
		t.fail(err)
		return func() {}
	}
	var isStopped atomic.Bool
	var running sync.WaitGroup
	first := t.bytes.Load()
	running.Go(func() {
		for freed := 0; !isStopped.Load(); time.Sleep(10 * time.Millisecond) {
			for ; freed+step <= min(len(p), needed(t.bytes.Load()-first)); freed += step {
				_ = unix.Madvise(p[freed:freed+step], unix.MADV_DONTNEED)
			}
		}
		_ = unix.Munmap(p)
	})
	return func() { isStopped.Store(true); running.Wait() }
}

// supplyProducers is supplyPages for produced bytes. Synced writes bypass the page cache, so they get
// none: the host would take the unused pages back, and stall the device meanwhile.
func (t *trial) supplyProducers(size int64) (stop func()) {
	if t.system.mode == fsync {
		size = 0
	}
	return t.supplyPages(size)
}

// mapMemory returns aligned memory whose pages are present.
func mapMemory(size int) ([]byte, error) {
	p, err := unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		return nil, err
	}
	_ = unix.Madvise(p, unix.MADV_HUGEPAGE) // small pages are only slower
	for page := range slices.Chunk(p, os.Getpagesize()) {
		page[0] = 1
	}
	return p, nil
}

func describeHardware() string {
	_, model, _ := strings.Cut(readText("/proc/cpuinfo"), "model name\t: ")
	model, _, _ = strings.Cut(model, "\n")
	return fmt.Sprintf("Machine: %d cores (%s), %.0f GiB of memory, Linux %s, TCP %s.\n",
		runtime.NumCPU(), cmp.Or(model, runtime.GOARCH), sumFields("/proc/meminfo", "MemTotal:")/(1<<20),
		regexp.MustCompile(`^\d+\.\d+`).FindString(readText("/proc/sys/kernel/osrelease")),
		readText("/proc/sys/net/ipv4/tcp_congestion_control"))
}

// describeMachine names the hardware and the versions. It fails if a binary does not run.
func (o *options) describeMachine(ctx context.Context) (string, error) {
	text := describeHardware()
	if rates, err := measureDevice(filepath.Join(o.dir, "device"), int(16*o.duration.Seconds())); err == nil {
		text += fmt.Sprintf("The device writes %s MB/s and reads %s MB/s.\n", formatNumber(rates[0]), formatNumber(rates[1]))
	} else {
		log.Printf("cannot measure the device: %v", err)
	}
	var versions []string
	for _, s := range o.systems {
		version, err := s.version(ctx)
		if err != nil {
			return "", err
		}
		if s.label == "" && !slices.Contains(versions, version) {
			versions = append(versions, version)
		}
	}
	return text + fmt.Sprintf("Brokers: %s. Windows of %v.\n", strings.Join(versions, " and "), o.duration), nil
}

func (s system) version(ctx context.Context) (string, error) {
	if s.mode != kafka {
		text, err := output(ctx, s.binary, "version")
		version, _, _ := strings.Cut(strings.TrimSpace(text), " (")
		return version, err
	}
	jars, _ := filepath.Glob(filepath.Join(filepath.Dir(os.Getenv("CLASSPATH")), "kafka_*.jar"))
	if len(jars) != 1 {
		return "", errors.New("CLASSPATH does not have Kafka's jars; use the script run")
	}
	_, version, _ := strings.Cut(strings.TrimSuffix(filepath.Base(jars[0]), ".jar"), "-")
	return "Apache Kafka " + version, nil
}

// measureDevice returns the MB/s of synced direct writes of 8 MiB, and of reading them back.
func measureDevice(path string, blocks int) (rates []float64, err error) {
	block, err := mapMemory(8 << 20)
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Munmap(block) }()
	_, _ = rand.NewChaCha8([32]byte{}).Read(block)
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|unix.O_DIRECT|unix.O_DSYNC, 0o600)
	if err != nil {
		return nil, err
	}
	defer os.Remove(path)
	defer f.Close()
	for _, transfer := range []func([]byte, int64) (int, error){f.WriteAt, f.ReadAt} {
		start := time.Now()
		for i := range blocks {
			if _, err := transfer(block, int64(i)*int64(len(block))); err != nil {
				return nil, err
			}
		}
		rates = append(rates, float64(blocks)*float64(len(block))/1e6/time.Since(start).Seconds())
	}
	return rates, nil
}

func readText(file string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(text))
}
