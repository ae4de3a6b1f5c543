//go:build unix

package net

import (
	"os"
	"syscall"
	"testing"
)

// A response may reference a mapped part of a file that has since been truncated.
func TestAPartThatIsGone(t *testing.T) {
	file, err := os.Create(t.TempDir() + "/f")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := file.Truncate(100); err != nil {
		t.Fatal(err)
	}
	shown, err := syscall.Mmap(int(file.Fd()), 0, 100, syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Munmap(shown) }()
	a := directWrite{parts: [][]byte{[]byte("head"), shown}}
	if err := a.coalesce(); err != nil || len(a.coalesced) != 104 {
		t.Errorf("%d bytes, %v", len(a.coalesced), err)
	}
	if err := file.Truncate(0); err != nil {
		t.Fatal(err)
	}
	if err := a.coalesce(); err != syscall.EFAULT {
		t.Errorf("got %v", err)
	}
}
