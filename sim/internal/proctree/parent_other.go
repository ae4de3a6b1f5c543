//go:build unix && !linux

package proctree

import "syscall"

// dieWithParent does nothing, because the kernel cannot tie a program to its parent.
func dieWithParent(*syscall.SysProcAttr) {}
