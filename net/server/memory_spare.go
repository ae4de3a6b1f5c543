package server

import (
	"fmt"
	"math"
	"os"
	"strings"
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
	spare, machine := int64(math.MaxInt), readMemoryFile("/proc/meminfo")
	if available := machine.bytes("MemAvailable"); available > 0 {
		spare = min(spare, available-machine.bytes("MemTotal")/8)
	}
	if budget > 0 {
		spare = min(spare, budget-budget/4-readMemoryFile("/proc/self/status").bytes("RssAnon"))
	}
	return int(spare)
}

// memoryFile has lines such as "MemTotal: 1024 kB". It is empty if the system has no such file.
type memoryFile string

func readMemoryFile(path string) memoryFile {
	text, _ := os.ReadFile(path)
	return memoryFile(text)
}

// bytes returns the value of a line, or 0.
func (f memoryFile) bytes(name string) (n int64) {
	_, rest, _ := strings.Cut(string(f), name+":")
	_, _ = fmt.Sscan(rest, &n)
	return n << 10
}
