//go:build !linux

package harness

import (
	"os"
	"syscall"
	"time"
)

// ChildAttributes leaves a child in this program's process group, so that Ctrl-C ends it too.
func ChildAttributes() *syscall.SysProcAttr { return nil }

func deviceBytes(*os.ProcessState) (read, written int64) { return 0, 0 }

func cpuTime(int) time.Duration { return 0 }
