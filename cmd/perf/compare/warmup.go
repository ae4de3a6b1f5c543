//go:build linux

package main

import (
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"barnabas/fuzz/harness"
)

const (
	warmJITPercent = 10  // share of a JVM's CPU from which a result is not published
	warmupNice     = -10 // priority of the compiler threads during a warm-up
)

// processes are the brokers of a cluster.
type processes []*harness.Process

// warmUp repeats each load until the JIT compilers are nearly idle during it, or until the limit.
// All loads first run briefly, because the JVM discards compiled code when it takes a new branch.
func (c *cluster) warmUp(loads []load, limit time.Duration) {
	c.processes.setCompilerNice(warmupNice)
	defer c.processes.setCompilerNice(0)
	queue, deadline := slices.Concat(loads, loads), time.Now().Add(limit)
	for i := 0; i < len(queue) && time.Now().Before(deadline) && c.ctx.Err() == nil; i++ {
		l, duration, isBrief := queue[i], c.duration, i < len(loads)
		switch {
		case isBrief:
			duration /= 8
		case l.metric == operations: // these loads take the most code, and run it least often
			duration *= 3
		case l.megabytes >= 1000 || l.onVolume && l.rate == 0:
			duration /= 4
		}
		results, err := c.rehearse(l, duration)
		if err != nil {
			log.Printf("warm-up: %s: %v", l.id, err)
		}
		jit := 0.0
		for _, r := range results {
			log.Printf("warm-up: %v", r)
			jit = max(jit, r.Values[jitPercent])
		}
		if !isBrief && jit >= warmJITPercent/2 {
			queue = append(queue, l)
		}
	}
}

// rehearse runs a load without the preparations that only a measurement needs.
func (c *cluster) rehearse(l load, duration time.Duration) ([]result, error) {
	l.sharesCores, l.newPages = true, true
	return c.newTrial(l, duration).execute()
}

// compilerThreads returns the IDs of HotSpot's compiler threads.
func (ps processes) compilerThreads() (ids []int) {
	for _, p := range ps {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", p.Cmd.Process.Pid))
		for _, thread := range threads {
			name, _ := os.ReadFile(thread + "/comm") // empty if the thread has just exited
			if id, err := strconv.Atoi(filepath.Base(thread)); err == nil && strings.Contains(string(name), "CompilerThre") {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// compilerSeconds returns the CPU time of the compiler threads.
func (ps processes) compilerSeconds() (sum float64) {
	for _, id := range ps.compilerThreads() {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/schedstat", id)) // a thread that has exited counts as zero
		var nanoseconds float64
		_, _ = fmt.Sscan(string(stat), &nanoseconds)
		sum += nanoseconds / 1e9
	}
	return sum
}

// setCompilerNice sets the priority of the compiler threads. On a saturated machine, they finish
// several times sooner with a higher one. Without the privilege, the warm-up only takes longer.
func (ps processes) setCompilerNice(nice int) {
	for _, id := range ps.compilerThreads() {
		_ = syscall.Setpriority(syscall.PRIO_PROCESS, id, nice)
	}
}
