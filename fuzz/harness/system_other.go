//go:build !linux

package harness

import (
	"syscall"
	"time"
)

// ChildAttributes leaves a child in this program's process group, so that Ctrl-C ends it too.
func ChildAttributes() *syscall.SysProcAttr { return nil }

func cpuTime(int) time.Duration { return 0 }
