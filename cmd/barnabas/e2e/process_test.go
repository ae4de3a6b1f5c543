package e2e

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// process is one run of the binary.
type process struct {
	cmd        *exec.Cmd
	stderrPath string
	stdoutPath string
	exited     chan struct{}
}

// startCLI starts the binary with the arguments. The process is killed when the test ends.
func startCLI(t testing.TB, args ...string) *process {
	t.Helper()
	path := binaryPath(t)
	return startProcess(t, exec.Command(path, args...))
}

// runCLI runs the binary until it exits, and returns its output and exit code.
func runCLI(t testing.TB, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	p := startCLI(t, args...)
	code = p.waitExit(t)
	return readFile(p.stdoutPath), p.stderr(), code
}

// startProcess starts a prepared command. The process is killed when the test ends.
func startProcess(t testing.TB, command *exec.Cmd) *process {
	t.Helper()
	dir := t.TempDir()
	p := &process{
		cmd: command, exited: make(chan struct{}),
		stderrPath: filepath.Join(dir, "stderr"), stdoutPath: filepath.Join(dir, "stdout"),
	}
	stderr, err := os.Create(p.stderrPath)
	out, errOut := os.Create(p.stdoutPath)
	if err = errors.Join(err, errOut); err != nil {
		t.Fatal(err)
	}
	p.cmd.Stderr, p.cmd.Stdout, p.cmd.Dir = stderr, out, dir
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = stderr.Close(), out.Close() // the child has its own descriptors
	go func() {
		_ = p.cmd.Wait()
		close(p.exited)
	}()
	t.Cleanup(func() { p.kill() })
	return p
}

// stderr returns what the process has written to stderr so far.
func (p *process) stderr() string { return readFile(p.stderrPath) }

func readFile(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// kill sends SIGKILL and waits for the process to exit.
func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	<-p.exited
}

// waitExit waits for the process to exit and returns its exit code.
func (p *process) waitExit(t testing.TB) int {
	t.Helper()
	select {
	case <-p.exited:
	case <-time.After(waitTimeout):
		t.Fatalf("%v did not exit:\n%s", p.cmd.Args, p.stderr())
	}
	return p.cmd.ProcessState.ExitCode()
}

// pollSleep is the delay between two checks of a polled condition.
func pollSleep() { time.Sleep(time.Millisecond) }

// waitFor waits until the condition holds.
func waitFor(t *testing.T, p *process, what string, condition func() bool) {
	t.Helper()
	for start := time.Now(); !condition(); pollSleep() {
		if time.Since(start) > waitTimeout {
			t.Fatalf("%s: not within %v:\n%s", what, waitTimeout, p.stderr())
		}
	}
}
