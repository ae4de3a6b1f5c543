package server

import (
	"fmt"
	"math"
	"os"
	"strings"
	"time"
)

const (
	tailCacheConfig = "tail.cache.bytes"
	// maxTailCacheBytes is the largest size that the tail cache gets automatically.
	maxTailCacheBytes = 2 << 30
	// minTailCacheMemory is the memory that a busy broker needs for everything else.
	minTailCacheMemory = 512 * mib
)

// tailCacheBytes returns the automatic size of the tail cache. A limit of 0 or less is unknown.
func tailCacheBytes(budget, machine int64) int64 {
	if budget <= 0 || machine > 0 && machine < budget {
		budget = machine
	}
	return max(min(maxTailCacheBytes, budget/4, (budget-minTailCacheMemory)/2, math.MaxInt/4), 0) &^ (mib - 1)
}

// spareMemory returns by how many bytes a cache may grow. It is negative if less than an eighth of
// the machine or a quarter of the budget is free. Only Linux reports those sizes.
func spareMemory(budget int64) int {
	spare, machine := int64(math.MaxInt), readProcFile("/proc/meminfo")
	if available := machine.bytes("MemAvailable"); available > 0 {
		spare = min(spare, available-machine.bytes("MemTotal")/8)
	}
	if budget > 0 {
		spare = min(spare, budget-budget/4-readProcFile("/proc/self/status").bytes("RssAnon"))
	}
	return int(spare)
}

// growthGate lets a cache grow only while processors are idle. New pages can cost 2 CPU s/GB in a
// virtual machine, which would take a third of the throughput from producers that saturate it.
type growthGate struct {
	idle time.Duration // of all processors since the machine started, as of at
	at   time.Time
}

// limit returns the spare bytes, or at most 0 if less than half a processor was idle since the last
// call. stat is the text of /proc/stat, or empty.
func (g *growthGate) limit(spare int, now time.Time, stat procFile) int {
	const tick = 10 * time.Millisecond
	var busy, idle, waiting int64
	if _, err := fmt.Sscanf(string(stat), "cpu %d %d %d %d %d", &busy, &busy, &busy, &idle, &waiting); err != nil {
		return spare
	}
	before := *g
	*g = growthGate{time.Duration(idle+waiting) * tick, now}
	if !before.at.IsZero() && g.idle-before.idle < now.Sub(before.at)/2 {
		return min(spare, 0)
	}
	return spare
}

// newSpareMemory returns core.Options.SpareMemory.
func newSpareMemory(budget int64) func() int {
	var gate growthGate
	return func() int { return gate.limit(spareMemory(budget), time.Now(), readProcFile("/proc/stat")) }
}

// procFile is the text of a file in /proc. It is empty if the system has no such file.
type procFile string

func readProcFile(path string) procFile {
	text, _ := os.ReadFile(path)
	return procFile(text)
}

// bytes returns the value of a line such as "MemTotal: 1024 kB", or 0.
func (f procFile) bytes(name string) (n int64) {
	_, rest, _ := strings.Cut(string(f), name+":")
	_, _ = fmt.Sscan(rest, &n)
	return n << 10
}
