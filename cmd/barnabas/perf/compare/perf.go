//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"time"

	"barnabas/fuzz/harness"
)

// The events that perf counts. A tracepoint needs root.
const (
	systemCallEvent    = "raw_syscalls:sys_enter"
	contextSwitchEvent = "context-switches"
)

// startPerf attaches Linux's perf to the first broker, until stop returns perf's report. perf
// measures for as long as its command runs. That command is cat, which echoes a byte once perf has
// started it, and exits when its input is closed.
func (c *cluster) startPerf(ctx context.Context, args ...string) (stop func() (string, error), err error) {
	command := exec.CommandContext(ctx, "perf", append(args, "-p", strconv.Itoa(c.processes[0].Cmd.Process.Pid), "--", "cat")...)
	var report bytes.Buffer
	command.Stderr, command.SysProcAttr, command.WaitDelay = &report, harness.ChildAttributes(), time.Second
	command.Env = append(command.Environ(), "LC_ALL=C")
	in, errIn := command.StdinPipe()
	out, errOut := command.StdoutPipe()
	if err := errors.Join(errIn, errOut, command.Start()); err != nil {
		return nil, err
	}
	stop = func() (string, error) {
		in.Close()
		if err := command.Wait(); err != nil {
			return "", fmt.Errorf("perf %s: %w: %s", args[0], err, tail(report.Bytes()))
		}
		return report.String(), nil
	}
	echo := []byte{'\n'}
	if _, err = in.Write(echo); err == nil {
		_, err = io.ReadFull(out, echo)
	}
	if err != nil {
		_, errPerf := stop()
		return nil, errors.Join(errPerf, err)
	}
	return stop, nil
}

// parsePerfCount returns an event's count in the report of perf stat -x,. It rejects an event that
// perf restricted to user space for lack of privileges, which has a suffix.
func parsePerfCount(report, event string) (float64, error) {
	match := regexp.MustCompile(`(?m)^(\d+),,` + event + `,`).FindStringSubmatch(report)
	if match == nil {
		return 0, fmt.Errorf("perf did not count %s: %s", event, tail([]byte(report)))
	}
	return strconv.ParseFloat(match[1], 64)
}

// loopFrame matches a step of the host or a task. Tasks have their own stacks, but run on the
// loop's time.
var loopFrame = regexp.MustCompile(`host\.\(\*Host\)\.step|task\.\(\*Task\)\.run`)

// parseLoopPercent returns the event loop's share of the stacks that perf script printed.
func parseLoopPercent(stacks string) (float64, error) {
	var loop, all float64
	for stack := range strings.SplitSeq(strings.TrimSpace(stacks), "\n\n") {
		if all++; loopFrame.MatchString(stack) {
			loop++
		}
	}
	if loop == 0 {
		return 0, errors.New("no sampled stack has the event loop: the binary must have symbols")
	}
	return 100 * loop / all, nil
}
