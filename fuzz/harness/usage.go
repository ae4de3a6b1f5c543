package harness

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// Usage is what processes have consumed. The bytes are those of the block device.
type Usage struct {
	CPU           time.Duration
	Read, Written int64
}

// Plus returns the sum.
func (u Usage) Plus(v Usage) Usage {
	return Usage{u.CPU + v.CPU, u.Read + v.Read, u.Written + v.Written}
}

// Usage returns what the process has consumed so far. The bytes need Linux, and before the exit so
// does the CPU time.
func (p *Process) Usage() Usage {
	if !p.HasExited() {
		return Usage{cpuTime(p.Cmd.Process.Pid), p.ProcValue("io", "read_bytes"), p.ProcValue("io", "write_bytes")}
	}
	state := p.Cmd.ProcessState
	read, written := deviceBytes(state)
	return Usage{state.UserTime() + state.SystemTime(), read, written}
}

// Memory returns a field of /proc/PID/status in bytes, such as VmRSS, or VmHWM for its peak.
func (p *Process) Memory(field string) int64 { return p.ProcValue("status", field) << 10 }

// ProcValue returns a field of a file in /proc/PID, or 0 after the exit or without /proc.
func (p *Process) ProcValue(file, field string) int64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", p.Cmd.Process.Pid, file))
	_, rest, _ := strings.Cut("\n"+string(text), "\n"+field+":")
	number, _, _ := strings.Cut(rest, "\n")
	value, _ := strconv.ParseInt(strings.Trim(number, " \tkB"), 10, 64)
	return value
}
