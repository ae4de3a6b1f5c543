package bench

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// ProcessUsage is the resource usage of a process, from Linux's /proc.
type ProcessUsage struct {
	CPU         time.Duration // user and system time since the process started
	RSS, MaxRSS int64         // current and peak, in bytes
}

// clockTicksPerSecond is USER_HZ, the unit of CPU times in /proc on every architecture that Go
// supports.
const clockTicksPerSecond = 100

// ReadProcessUsage fails if the process does not exist or the system has no /proc.
func ReadProcessUsage(pid int) (ProcessUsage, error) {
	var p ProcessUsage
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return p, fmt.Errorf("cannot read the resource usage of process %d: %w", pid, err)
	}
	// The command name in parentheses may contain anything, so count fields from its end.
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	if len(fields) < 13 {
		return p, fmt.Errorf("unexpected format of /proc/%d/stat: %q", pid, stat)
	}
	for _, field := range fields[11:13] {
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return p, err
		}
		p.CPU += time.Duration(n) * time.Second / clockTicksPerSecond
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return p, err
	}
	p.RSS, p.MaxRSS = parseStatusBytes(string(status), "VmRSS:"), parseStatusBytes(string(status), "VmHWM:")
	return p, nil
}

func parseStatusBytes(status, name string) int64 {
	_, after, found := strings.Cut(status, name)
	if !found {
		return 0
	}
	n, _ := strconv.ParseInt(strings.Fields(after)[0], 10, 64)
	return n << 10
}
