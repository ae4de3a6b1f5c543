package harness

import (
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// ChildAttributes gives a child its own process group, so that Ctrl-C reaches only this program,
// and has the kernel kill the child if this program dies without cleaning up.
func ChildAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

func deviceBytes(state *os.ProcessState) (read, written int64) {
	blocks := state.SysUsage().(*syscall.Rusage)
	return 512 * int64(blocks.Inblock), 512 * int64(blocks.Oublock)
}

func cpuTime(pid int) time.Duration {
	// The ID of a process's CPU clock, as clock_getcpuclockid(3) computes it.
	var cpu unix.Timespec
	_ = unix.ClockGettime(int32(^pid<<3|2), &cpu) // fails only after an exit
	return time.Duration(cpu.Nano())
}
