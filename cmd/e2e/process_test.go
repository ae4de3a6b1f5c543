//go:build e2e

package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/harness"
)

// process is one run of the binary.
type process struct {
	*harness.Process
	stdoutPath string
	isAwaited  bool // the test has asked for the exit code, and checks it itself
}

// startCLI starts the binary with the arguments. The process is killed when the test ends.
func startCLI(t testing.TB, args ...string) *process {
	t.Helper()
	return startProcess(t, exec.Command(binaryPath(t), args...), harness.Options{})
}

// runCLI runs the binary until it exits, and returns its output and exit code.
func runCLI(t testing.TB, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	return startCLI(t, args...).result(t)
}

// requireCLI runs the binary, requires an exit code and a part of its output, and returns stdout.
func requireCLI(t testing.TB, wantCode int, want string, args ...string) string {
	t.Helper()
	stdout, stderr, code := runCLI(t, args...)
	if code != wantCode || !strings.Contains(stdout+stderr, want) {
		t.Fatalf("%q: got exit code %d, want %d and %q:\n%s%s", args, code, wantCode, want, stdout, stderr)
	}
	return stdout
}

// startProcess starts a prepared command in a new directory. It is killed when the test ends.
func startProcess(t testing.TB, command *exec.Cmd, options harness.Options) *process {
	t.Helper()
	dir := t.TempDir()
	stdout, err := os.Create(filepath.Join(dir, "stdout"))
	must(t, err)
	defer stdout.Close() // the child has its own descriptor
	command.Stdout, command.Dir, options.LogFile = stdout, dir, filepath.Join(dir, "stderr")
	p, err := harness.Start(command, options)
	must(t, err)
	t.Cleanup(p.Kill)
	return &process{Process: p, stdoutPath: stdout.Name()}
}

func (p *process) stdout() string { return readFile(p.stdoutPath) }
func (p *process) stderr() string { return p.Log() }

// signal sends a signal to the process, which must still be running.
func (p *process) signal(t testing.TB, signal os.Signal) {
	t.Helper()
	must(t, p.Cmd.Process.Signal(signal))
}

// waitExit waits for the process to exit and returns its exit code.
func (p *process) waitExit(t testing.TB) int {
	t.Helper()
	p.isAwaited = true
	if err := harness.Await(context.Background(), p.Exited, waitTimeout, "no exit"); err != nil {
		t.Fatalf("%v: %v:\n%s", p.Cmd.Args, err, p.stderr())
	}
	return p.Cmd.ProcessState.ExitCode()
}

// result waits for the process to exit, and returns its output and exit code.
func (p *process) result(t testing.TB) (stdout, stderr string, code int) {
	t.Helper()
	code = p.waitExit(t)
	return p.stdout(), p.stderr(), code
}

// waitFor waits until the condition holds. A failure shows the stderr of a process or a cluster.
func waitFor(t testing.TB, of interface{ stderr() string }, what string, condition func() bool) {
	t.Helper()
	for start := time.Now(); !condition(); pollSleep(start) {
		if time.Since(start) > waitTimeout {
			t.Fatalf("%s: not within %v:\n%s", what, waitTimeout, of.stderr())
		}
	}
}

// pollSleep is the delay between two checks of a condition. It grows with the time since the first,
// because many checks cost a request or a process.
func pollSleep(start time.Time) {
	time.Sleep(min(time.Millisecond+time.Since(start)/4, 100*time.Millisecond))
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func readFile(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	return string(text)
}
