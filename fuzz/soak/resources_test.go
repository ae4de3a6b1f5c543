//go:build unix

package main

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"testing"
)

func TestResourceLimits(t *testing.T) {
	r := resources{dir: t.TempDir(), diskLimit: 512 << 10}
	checkError(t, r.check(), "")
	if r.peakMemory == 0 {
		t.Error("memory use was not measured")
	}
	checkError(t, r.record(0, memoryLimit+1), "memory")

	data := make([]byte, 1<<20)
	rand.Read(data) // a file system may compress zeros
	if err := os.WriteFile(filepath.Join(r.dir, "segment"), data, 0o644); err != nil {
		t.Fatal(err)
	}
	checkError(t, r.check(), "disk use")
}
