package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// trial is one simulation or test. It runs in a process of its own, because a mutant may crash, spin
// or exhaust the memory.
type trial struct {
	group    string // groups share a mutant's budget
	family   string // its trials are similar
	dir      string // within the checkout
	command  []string
	baseline execution // without a mutant
	hits     []byte    // by site ID: how often the mutant would have made a difference, up to 255
}

func (t *trial) String() string {
	return filepath.Base(t.command[0]) + " " + strings.Join(t.command[1:], " ")
}

func (t *trial) reaches(s site) bool { return t.baseline.failure == "" && t.hits[s.id] > 0 }

type execution struct {
	cpu     time.Duration
	output  string // its beginning
	failure string // "" if the trial passed
}

const baselineCPULimit = 5 * time.Minute

// measure runs the trial without a mutant.
func (o *options) measure(t *trial, sites int) error {
	file, err := os.CreateTemp(o.out, "hits")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	if err := errors.Join(file.Truncate(int64(sites+1)), file.Close()); err != nil {
		return err
	}
	t.baseline, err = o.execute(t, "MUTATE_HITS="+file.Name(), baselineCPULimit)
	if err == nil {
		t.hits, err = os.ReadFile(file.Name())
	}
	return err
}

// execute runs the trial with an environment variable. It returns an error only if it cannot tell
// the result.
func (o *options) execute(t *trial, variable string, cpuLimit time.Duration) (execution, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 100*cpuLimit) // for a deadlock, which takes no CPU
	defer cancel()
	const cannotRun = 125 // the shell's own exit codes are higher
	script := fmt.Sprintf(`ulimit -c 0 && ulimit -t %.0f && ulimit -d %d && exec "$@"; exit %d`,
		cpuLimit.Seconds(), o.memoryMiB<<10, cannotRun)
	c := exec.CommandContext(ctx, "sh", append([]string{"-c", script, "sh"}, t.command...)...)
	var output prefixWriter
	c.Dir, c.Stdout, c.Stderr = filepath.Join(o.checkout, t.dir), &output, &output
	c.Env = append(os.Environ(), "MUTATE_ID=", variable,
		"GOMAXPROCS=1", "GOGC=400", fmt.Sprintf("GOMEMLIMIT=%dMiB", o.memoryMiB/2))
	err := c.Run()
	state := c.ProcessState
	if state == nil || state.ExitCode() >= cannotRun {
		return execution{}, fmt.Errorf("%s: %w: %s", t, err, output)
	}
	e := execution{cpu: state.UserTime() + state.SystemTime(), output: string(output)}
	switch {
	case !state.Exited():
		e.failure = fmt.Sprintf("killed after %v of CPU time", e.cpu.Round(time.Second))
	case err != nil:
		e.failure = fmt.Sprintf("%v: %.200s", err, strings.Join(strings.Fields(e.output), " "))
	}
	return e, nil
}

// prefixWriter keeps the first 4 KiB.
type prefixWriter []byte

func (w *prefixWriter) Write(p []byte) (int, error) {
	*w = append(*w, p[:min(len(p), 4096-len(*w))]...)
	return len(p), nil
}

func baselineFailures(trials []*trial) (err error) {
	for _, t := range trials {
		if t.baseline.failure != "" {
			err = errors.Join(err, fmt.Errorf("%s fails without a mutant, and was left out: %s", t, t.baseline.failure))
		}
	}
	return err
}

func inParallel[T any](jobs int, items []T, do func(T) error) error {
	var running sync.WaitGroup
	slots, errs := make(chan struct{}, jobs), make([]error, len(items))
	for i, item := range items {
		slots <- struct{}{}
		running.Go(func() {
			errs[i] = do(item)
			<-slots
		})
	}
	running.Wait()
	return errors.Join(errs...)
}
