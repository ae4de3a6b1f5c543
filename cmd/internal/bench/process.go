package bench

import (
	"cmp"
	"fmt"
	"time"

	"github.com/prometheus/procfs"
)

// ProcessUsage is the resource usage of a process, from Linux's /proc.
type ProcessUsage struct {
	CPU         time.Duration // user and system time since the process started
	RSS, MaxRSS int64         // current and peak, in bytes
}

// ReadProcessUsage fails if the process does not exist or the system has no /proc.
func ReadProcessUsage(pid int) (ProcessUsage, error) {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return ProcessUsage{}, fmt.Errorf("cannot read the resource usage of process %d: %w", pid, err)
	}
	stat, statErr := process.Stat()
	status, statusErr := process.NewStatus()
	cpu := time.Duration(stat.CPUTime() * float64(time.Second)).Round(time.Millisecond)
	return ProcessUsage{CPU: cpu, RSS: int64(status.VmRSS), MaxRSS: int64(status.VmHWM)}, cmp.Or(statErr, statusErr)
}
