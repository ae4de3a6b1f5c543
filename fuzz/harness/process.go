package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// ErrUnexpectedExit marks an exit other than by SIGKILL, or with code 0 after SIGTERM, from End.
var ErrUnexpectedExit = errors.New("exited unexpectedly")

// Options says how a process is run and checked.
type Options struct {
	Name      string // the subject of errors, such as "broker 1"
	LogFile   string // stderr is appended to it, and so is stdout unless the command has its own
	ReadyFile string // if set, it is passed as --ready-file

	// Fail receives each alarming log line and an unexpected exit. If it is nil, neither is checked.
	Fail func(error)
	// Expects, if set, reports whether an alarming line is explained by an injected fault.
	Expects func(line string) bool
}

// Process is one run of a program. On Linux it is killed if this process dies.
type Process struct {
	Cmd    *exec.Cmd
	Exited chan struct{} // closed after the last call of Options.Fail

	options  Options
	logStart int64        // earlier runs wrote the log file up to here
	signal   atomic.Int32 // the last one that End sent
}

// Start starts the command without waiting for it to be ready.
func Start(cmd *exec.Cmd, o Options) (*Process, error) {
	if o.ReadyFile != "" {
		if err := os.Remove(o.ReadyFile); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
		cmd.Args = append(cmd.Args, "--ready-file", o.ReadyFile)
	}
	// Unlike a pipe, a file has every line as soon as the process has written it.
	log, err := os.OpenFile(o.LogFile, os.O_APPEND|os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	p := &Process{Cmd: cmd, Exited: make(chan struct{}), options: o}
	p.logStart, _ = log.Seek(0, io.SeekEnd) // cannot fail on a regular file
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = cmp.Or[io.Writer](cmd.Stdout, log), log, ChildAttributes()
	started, waited := make(chan error), make(chan struct{})
	go func() {
		runtime.LockOSThread() // the parent-death signal is sent when the starting thread exits
		defer runtime.UnlockOSThread()
		started <- cmd.Start()
		_ = cmd.Wait() // the status is in ProcessState
		close(waited)
	}()
	if err := <-started; err != nil {
		log.Close()
		return nil, fmt.Errorf("starting %s: %w", o.Name, err)
	}
	go func() {
		defer close(p.Exited)
		defer log.Close()
		if o.Fail != nil {
			p.checkExit(p.checkLog(log, waited))
		}
		<-waited
	}()
	return p, nil
}

func (p *Process) checkExit(lastLine string) {
	sent, state := syscall.Signal(p.signal.Load()), p.Cmd.ProcessState
	wasKilled := state.Sys().(syscall.WaitStatus).Signal() == syscall.SIGKILL
	if !(sent == syscall.SIGTERM && state.Success() || sent == syscall.SIGKILL && wasKilled) {
		p.options.Fail(fmt.Errorf("%s %w (%v); last line: %.500q", p.options.Name, ErrUnexpectedExit, state, lastLine))
	}
}

// AwaitReady returns the addresses in the ready file. It fails as soon as the process has exited.
func (p *Process) AwaitReady(ctx context.Context, timeout time.Duration) ([]string, error) {
	// The interval grows, so that a measured startup time is off by at most 2% or a millisecond.
	for began := time.Now(); ; {
		text, err := os.ReadFile(p.options.ReadyFile)
		switch {
		case err == nil && !strings.HasSuffix(string(text), "\n"): // the file must appear atomically
			return nil, fmt.Errorf("%s has an incomplete ready file: %q", p.options.Name, text)
		case err == nil:
			return strings.Fields(string(text)), nil
		case p.HasExited():
			return nil, fmt.Errorf("%s exited before it was ready (%v)", p.options.Name, p.Cmd.ProcessState)
		case time.Since(began) > timeout:
			return nil, fmt.Errorf("%s is not ready after %v", p.options.Name, timeout)
		}
		if err := Sleep(ctx, max(time.Millisecond, time.Since(began)/50)); err != nil {
			return nil, err
		}
	}
}

// HasExited reports whether Exited is closed.
func (p *Process) HasExited() bool { return IsClosed(p.Exited) }

// Signal sends a signal. That fails only after an exit, which is reported separately.
func (p *Process) Signal(signal os.Signal) { _ = p.Cmd.Process.Signal(signal) }

// End sends SIGKILL or SIGTERM, unless it just did, and does not wait for the exit.
func (p *Process) End(signal syscall.Signal) {
	if p.signal.Swap(int32(signal)) != int32(signal) {
		p.Signal(signal)
	}
}

// IsEnding reports whether End was called.
func (p *Process) IsEnding() bool { return p.signal.Load() != 0 }

// Kill sends SIGKILL, which also ends a paused process, and waits for the exit.
func (p *Process) Kill() {
	p.End(syscall.SIGKILL)
	<-p.Exited
}
