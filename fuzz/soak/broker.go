package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

var (
	// alarmingLine matches log lines that no process fault justifies.
	alarmingLine = regexp.MustCompile(`\b(DAMAGED|LOST|MISSING|STRAY|CUT|NO COPY|SIGSEGV|SIGBUS)\b|` +
		`(?i:panic|fatal error|data loss|corrupt|is damaged|below its high watermark|` +
		`rejecting fetched batches|can't be replayed|is passed over|cannot replay offset|skipping a record)`)

	// recoveredLine matches the first line after recovery. In a cluster, a broker looks for the
	// quorum between recovery and becoming ready.
	recoveredLine = regexp.MustCompile(`looking for |^ready in `)
)

// broker is a node of the cluster across its restarts.
type broker struct {
	id           int
	address      string
	args         []string
	dataDir      string
	logFile      string
	readyFile    string
	process      *process      // nil while stopped
	paused       atomic.Bool   // by SIGSTOP
	damaged      sync.Map      // the names of the partitions that a disk fault may have hit
	recoveryTime time.Duration // recovery time of the last stopped process that finished recovery
}

// process is one run of a broker.
type process struct {
	cmd          *exec.Cmd
	signal       atomic.Int32  // the last signal sent to end the process; 0 if none
	running      chan struct{} // closed at the first log line, which precedes recovery
	recovered    chan struct{} // closed when recovery has finished
	exited       chan struct{} // closed when the log and the exit status have been checked
	recoveryTime time.Duration // valid once recovered is closed
}

// start starts a process, which reports alarming log lines and an unexpected exit to fail.
func (b *broker) start(binary string, fail func(error)) error {
	if err := os.Remove(b.readyFile); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	log, err := os.OpenFile(b.logFile, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	cmd := exec.Command(binary, b.args...)
	// BARNABAS_* variables would override default configs.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "BARNABAS_") })
	cmd.SysProcAttr = childAttributes()
	output, err := cmd.StdoutPipe()
	if err == nil {
		cmd.Stderr = cmd.Stdout
		err = cmd.Start()
	}
	if err != nil {
		log.Close()
		return fmt.Errorf("starting broker %d: %w", b.id, err)
	}
	p := &process{cmd: cmd, running: make(chan struct{}), recovered: make(chan struct{}), exited: make(chan struct{})}
	b.process = p
	go func() {
		defer close(p.exited)
		defer log.Close()
		last := p.scan(io.TeeReader(output, log), func(line string) {
			if b.isAlarming(line) {
				fail(fmt.Errorf("broker %d logged: %.500q", b.id, line))
			}
		})
		cmd.Wait() // the status is in ProcessState
		if !isExpectedExit(syscall.Signal(p.signal.Load()), cmd.ProcessState) {
			fail(fmt.Errorf("broker %d exited unexpectedly (%v); last line: %.500q", b.id, cmd.ProcessState, last))
		}
	}()
	return nil
}

// scan reads the process's output to its end, and returns the last line.
func (p *process) scan(output io.Reader, alarm func(line string)) (last string) {
	var began time.Time
	for lines := bufio.NewReader(output); ; {
		line, _ := lines.ReadString('\n')
		if line == "" {
			return last
		}
		last = strings.TrimSpace(line)
		if began.IsZero() {
			began = time.Now()
			close(p.running)
		}
		if !isClosed(p.recovered) && recoveredLine.MatchString(line) {
			p.recoveryTime = time.Since(began)
			close(p.recovered)
		}
		if alarmingLine.MatchString(line) {
			alarm(last)
		}
	}
}

func isExpectedExit(sent syscall.Signal, state *os.ProcessState) bool {
	if state == nil {
		return false
	}
	status := state.Sys().(syscall.WaitStatus)
	return sent == syscall.SIGTERM && state.Success() || sent == syscall.SIGKILL && status.Signal() == syscall.SIGKILL
}

// end sends SIGKILL or SIGTERM. It does not wait for the exit.
func (p *process) end(signal syscall.Signal) {
	p.signal.Store(int32(signal))
	p.cmd.Process.Signal(signal) // fails only after an exit, which start's goroutine reports
}

func (b *broker) checkReady() error {
	if info, err := os.Stat(b.readyFile); err != nil || info.Size() == 0 {
		return fmt.Errorf("broker %d is not ready", b.id)
	}
	return nil
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// await waits until c is closed. After the limit it returns an error that names the problem.
func await(ctx context.Context, c <-chan struct{}, limit time.Duration, problem string) error {
	select {
	case <-c:
	case <-ctx.Done():
	case <-time.After(limit):
		return fmt.Errorf("%s after %v", problem, limit)
	}
	return context.Cause(ctx)
}
