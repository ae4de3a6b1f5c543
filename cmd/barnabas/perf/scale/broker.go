//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// broker is a node across its restarts.
type broker struct {
	id      int32
	address string
	dataDir string // the log and the ready file have this name with a suffix
	args    []string
	cmd     *exec.Cmd     // nil while stopped
	exited  chan struct{} // closed when cmd has exited
	past    usage         // of the processes that have been stopped

	metricsAddress string // set for a single broker
}

// usage is what processes have consumed. The bytes are those of the block device.
type usage struct {
	cpu           time.Duration
	read, written int64
}

func (u usage) plus(v usage) usage {
	return usage{u.cpu + v.cpu, u.read + v.read, u.written + v.written}
}

func (u usage) minus(v usage) usage {
	return usage{u.cpu - v.cpu, u.read - v.read, u.written - v.written}
}

func (b *broker) start(binary string) error {
	if err := os.Remove(b.dataDir + ".ready"); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	log, err := os.OpenFile(b.dataDir+".log", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(binary, append([]string{"start", "--data", b.dataDir, "--ready-file", b.dataDir + ".ready"}, b.args...)...)
	// These variables would override default configs and the tuning of the garbage collector.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "BARNABAS_") || strings.HasPrefix(v, "GOGC=") || strings.HasPrefix(v, "GOMEMLIMIT=")
	})
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return err
	}
	exited := make(chan struct{})
	b.cmd, b.exited = cmd, exited
	go func() {
		_ = cmd.Wait() // the status is in ProcessState
		close(exited)
	}()
	return nil
}

func (b *broker) checkReady() error {
	if info, err := os.Stat(b.dataDir + ".ready"); err != nil || info.Size() == 0 {
		return fmt.Errorf("broker %d is not ready", b.id)
	}
	return nil
}

// checkAlive returns an error if the process has exited without a call of stop.
func (b *broker) checkAlive() error {
	select {
	case <-b.exited:
		return fmt.Errorf("broker %d exited unexpectedly: %v", b.id, b.cmd.ProcessState)
	default:
		return nil
	}
}

// stop sends SIGKILL or SIGTERM and waits for the exit. After the timeout it kills the process.
func (b *broker) stop(signal syscall.Signal, timeout time.Duration) error {
	err := b.checkAlive()
	_ = b.cmd.Process.Signal(signal) // fails only after an exit
	select {
	case <-b.exited:
	case <-time.After(timeout):
		err = fmt.Errorf("broker %d has not exited after %v", b.id, timeout)
		_ = b.cmd.Process.Kill()
		<-b.exited
	}
	state := b.cmd.ProcessState
	if err == nil && signal == syscall.SIGTERM && !state.Success() {
		err = fmt.Errorf("broker %d after SIGTERM: %v", b.id, state)
	}
	blocks := state.SysUsage().(*syscall.Rusage)
	b.past = b.past.plus(usage{state.UserTime() + state.SystemTime(), 512 * int64(blocks.Inblock), 512 * int64(blocks.Oublock)})
	b.cmd, b.exited = nil, nil
	return err
}

// usage returns the total of all the broker's processes so far.
func (b *broker) usage() usage {
	if b.cmd == nil {
		return b.past
	}
	// The ID of a process's CPU clock, as clock_getcpuclockid(3) computes it.
	var cpu unix.Timespec
	_ = unix.ClockGettime(int32(^b.cmd.Process.Pid<<3|2), &cpu) // fails only after an exit
	return b.past.plus(usage{time.Duration(cpu.Nano()), b.procValue("io", "read_bytes"), b.procValue("io", "write_bytes")})
}

// memory returns a field of /proc/PID/status in bytes, or 0 while the broker is stopped.
func (b *broker) memory(field string) int64 {
	if b.cmd == nil {
		return 0
	}
	return b.procValue("status", field) << 10
}

// procValue returns 0 if the process has exited, which checkAlive reports.
func (b *broker) procValue(file, field string) int64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", b.cmd.Process.Pid, file))
	_, rest, _ := strings.Cut("\n"+string(text), "\n"+field+":")
	number, _, _ := strings.Cut(rest, "\n")
	value, _ := strconv.ParseInt(strings.Trim(number, " \tkB"), 10, 64)
	return value
}

func (b *broker) printLogTail() {
	text, _ := os.ReadFile(b.dataDir + ".log") // absent if the broker never started
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	fmt.Fprintf(os.Stderr, "== log of broker %d\n%s\n", b.id, strings.Join(lines[max(0, len(lines)-40):], "\n"))
}
