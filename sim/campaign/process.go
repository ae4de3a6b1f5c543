package campaign

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"barnabas/sim"
)

// Resource is the class of a run that exceeded its time or memory limit. The cause may be in the
// broker or in the simulator.
const Resource sim.Class = "resource"

// The invariants of the findings that the campaign reports itself.
const (
	workerCrash    = "WorkerCrash"
	workerKilled   = "WorkerKilled"
	timeLimit      = "TimeLimit"
	memoryLimit    = "MemoryLimit"
	digestMismatch = "DigestMismatch"
	inconclusive   = "Inconclusive"
)

func newViolation(class sim.Class, invariant, summary, detail string) *Violation {
	return &Violation{Signature: invariant + ": " + summary, Class: class, Invariant: invariant, Detail: truncate(detail, maxDetailBytes)}
}

// maxRequestsPerProcess bounds the memory that aborted runs can leak in one worker.
const maxRequestsPerProcess = 100

// worker runs requests in a child process, which it starts when needed.
type worker struct {
	config  *Config
	environ []string // defaults, which the campaign's own environment overrides
	// counterDir is the GOCOVERDIR of the process, or "" if its branches are not counted.
	counterDir string

	command   *exec.Cmd // nil if no process is running
	stdin     io.WriteCloser
	responses *json.Decoder
	stderr    tailBuffer
	served    int
}

func newWorker(c *Config) *worker {
	return &worker{config: c, environ: []string{"GOMAXPROCS=1", "GOGC=400"}}
}

func (w *worker) start() error {
	path, err := executable()
	if err != nil {
		return err
	}
	command := exec.Command(path, w.config.WorkerArgs...)
	command.Args[0], command.Env, command.Stderr = os.Args[0], append(w.environ, os.Environ()...), &w.stderr
	if w.counterDir != "" {
		if err := os.MkdirAll(w.counterDir, 0o755); err != nil {
			return err
		}
		command.Env = append(command.Env, "GOCOVERDIR="+w.counterDir)
	}
	detach(command)
	w.stderr, w.served = nil, 0
	if w.stdin, err = command.StdinPipe(); err != nil {
		return err
	}
	stdout, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		return err
	}
	w.command = command
	buffered := bufio.NewReader(stdout)
	if line, _ := buffered.ReadString('\n'); line != workerGreeting {
		state := w.stop()
		return fmt.Errorf("%v: %q", state, line+string(w.stderr))
	}
	w.responses = json.NewDecoder(buffered)
	return nil
}

// stop ends the process, if there is one, and returns how it ended.
func (w *worker) stop() *os.ProcessState {
	command := w.command
	if command == nil {
		return nil
	}
	w.command = nil
	_ = command.Process.Kill() // it may have exited already
	_ = command.Wait()         // the state describes the exit
	return command.ProcessState
}

// run returns the response to a request. If the process fails, that is the response's violation.
func (w *worker) run(ctx context.Context, r request) (*response, error) {
	out, err := w.attempt(ctx, r)
	if err == nil && out.Violation != nil && (out.Violation.Invariant == workerKilled || out.Violation.Invariant == memoryLimit) {
		// An operator or an earlier seed may be the cause, so only a second failure counts.
		return w.attempt(ctx, r)
	}
	return out, err
}

func (w *worker) attempt(ctx context.Context, r request) (*response, error) {
	// Counters cannot be reset, so a run whose branches count needs a new process.
	isCounted := w.counterDir != "" && r.Plan == "" && !r.DrawOnly
	if isCounted || w.served >= maxRequestsPerProcess {
		w.stop()
	}
	if w.command == nil {
		if err := w.start(); err != nil {
			return nil, fmt.Errorf("could not start a worker: %w", err)
		}
	}
	w.served++
	r.Spec, r.MemoryLimit = w.config.Spec, w.config.SeedMemory
	out, startTime, done := &response{}, time.Now(), make(chan error, 1)
	go func() {
		_ = json.NewEncoder(w.stdin).Encode(r) // if the process is gone, reading fails too
		done <- w.responses.Decode(out)
	}()
	inTime, err := awaitResponse(ctx, done, w.config.SeedTimeout)
	if inTime && err == nil {
		if isCounted {
			err = w.collectCounters(out)
		}
		return out, err
	}
	state := w.stop()
	if !inTime {
		<-done
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	failure := newViolation(Resource, timeLimit, "the run did not finish",
		fmt.Sprintf("the run did not finish within %v", w.config.SeedTimeout))
	if inTime {
		failure = w.describeExit(state)
	}
	record := seedRecord{Seed: r.Seed, CPU: min(time.Since(startTime), state.UserTime()+state.SystemTime())}
	return &response{Record: record, Violation: failure}, nil
}

// awaitResponse counts ticks instead of reading the clock, so that the time during which the
// process or the machine was suspended does not count against the timeout.
func awaitResponse(ctx context.Context, done <-chan error, timeout time.Duration) (inTime bool, err error) {
	const ticks = 20
	ticker := time.NewTicker(max(timeout/ticks, 1))
	defer ticker.Stop()
	for range ticks {
		select {
		case err := <-done:
			return true, err
		case <-ctx.Done():
			return false, nil
		case <-ticker.C:
		}
	}
	return false, nil
}

// crashStart matches the line with which the Go runtime reports a crash.
var crashStart = regexp.MustCompile(`(?m)^(panic|fatal error): .*`)

// describeExit returns the violation for a process that ended during a run.
func (w *worker) describeExit(state *os.ProcessState) *Violation {
	stderr := string(w.stderr)
	if at := crashStart.FindStringIndex(stderr); at != nil {
		stderr = stderr[at[0]:]
	}
	switch {
	case state.ExitCode() == exitMemoryLimit, strings.Contains(crashStart.FindString(stderr), "out of memory"):
		return newViolation(Resource, memoryLimit, "the run needed too much memory",
			fmt.Sprintf("the run needed more than %d MiB", w.config.SeedMemory>>20))
	case !state.Exited():
		return newViolation(Resource, workerKilled, "the worker was killed",
			fmt.Sprintf("the worker ended twice with %v; the machine may be out of memory", state))
	case !crashStart.MatchString(stderr):
		return newViolation(sim.Harness, workerCrash, "the worker exited", fmt.Sprintf("the worker ended with %v\n%s", state, stderr))
	}
	return newViolation(sim.Harness, workerCrash, "in "+crashedFunction(stderr), stderr)
}

// stackFrame matches a function in a goroutine's stack trace.
var stackFrame = regexp.MustCompile(`(?m)^(\S+\.\S+)\(.*\)\n\t`)

// crashedFunction returns the innermost function outside the runtime and the assertion helpers.
func crashedFunction(stack string) string {
	for _, frame := range stackFrame.FindAllStringSubmatch(stack, -1) {
		if name := frame[1]; !strings.HasPrefix(name, "runtime") && !strings.HasPrefix(name, "internal/") &&
			!strings.HasPrefix(name, "barnabas/core/assert.") {
			return name
		}
	}
	return "the runtime"
}

// tailBuffer keeps the end of what is written to it.
type tailBuffer []byte

func (t *tailBuffer) Write(p []byte) (int, error) {
	const maxBytes = 1 << 20
	*t = append(*t, p...)
	*t = (*t)[max(0, len(*t)-maxBytes):]
	return len(p), nil
}
