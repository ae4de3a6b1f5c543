//go:build linux

package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"barnabas/fuzz/harness"
)

// countIOCalls returns the system calls on files and sockets that the first broker makes during
// work. Unlike the total, their number does not depend on how threads are scheduled.
func (c *cluster) countIOCalls(ctx context.Context, work func() error) (float64, error) {
	file := filepath.Join(c.root, "strace.log")
	command := exec.CommandContext(ctx, "strace", "-f", "-y", "-s0", "-e", "trace=%desc,%network,%file", "-o", file,
		"-p", strconv.Itoa(c.processes[0].Cmd.Process.Pid))
	command.SysProcAttr = harness.ChildAttributes()
	stderr, err := command.StderrPipe()
	if err != nil {
		return 0, err
	}
	if err := command.Start(); err != nil {
		return 0, err
	}
	if line, _ := bufio.NewReader(stderr).ReadString('\n'); strings.Contains(line, " attached") {
		err = work()
	} else {
		err = fmt.Errorf("strace did not attach: %s", line)
	}
	_ = command.Process.Signal(os.Interrupt) // fails only if strace has exited
	_, _ = io.Copy(io.Discard, stderr)
	_ = command.Wait() // strace ends by the signal
	if err != nil {
		return 0, err
	}
	trace, err := os.ReadFile(file)
	return parseIOCalls(string(trace)), err
}

var (
	tracedCall = regexp.MustCompile(`^\d+ +\w+\(`)
	// schedulerCall matches how Go's runtime waits for sockets, and how it interrupts a wait.
	schedulerCall = regexp.MustCompile(`^\d+ +\w+\(\d+<anon_inode:\[event(poll|fd)\]>`)
)

func parseIOCalls(trace string) (calls float64) {
	for line := range strings.Lines(trace) {
		if tracedCall.MatchString(line) && !schedulerCall.MatchString(line) {
			calls++
		}
	}
	return calls
}
