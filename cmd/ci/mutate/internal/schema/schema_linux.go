// Package schema is what instrumented code calls. MUTATE_ID enables one mutant. MUTATE_HITS names a
// file with one counter per mutant, which is mapped so that the process needs no hook at its exit.
package schema

import (
	"math"
	"os"
	"strconv"
	"syscall"
)

var (
	enabled, _ = strconv.Atoi(os.Getenv("MUTATE_ID"))
	hits       = mapFile(os.Getenv("MUTATE_HITS"))
)

func mapFile(path string) []byte {
	if path == "" {
		return nil
	}
	file := must(os.OpenFile(path, os.O_RDWR, 0))
	defer file.Close()
	size := int(must(file.Stat()).Size())
	return must(syscall.Mmap(int(file.Fd()), 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED))
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// On counts a hit, and reports whether the mutant is enabled.
//
//go:noinline
func On(id int) bool {
	if id < len(hits) {
		hits[id] = min(hits[id], math.MaxUint8-1) + 1
	}
	return id == enabled
}

// False returns v, or false if the mutant is enabled. Only a true v is a hit.
func False(id int, v bool) bool { return v && !On(id) }

// True returns v, or true if the mutant is enabled. Only a false v is a hit.
func True(id int, v bool) bool { return v || On(id) }
