//go:build unix

package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"time"

	"barnabas/fuzz/harness"
)

const (
	maxStressRate = 100
	// A longer run has a lower rate, which bounds the history to a few million lines.
	maxStressRecords = 300_000
	// In a shorter run, restarts can keep the log cleaner from ever running.
	minCompactionTime = 2 * time.Minute
	// A member whose leave was lost keeps its partitions for group.consumer.session.timeout.ms. The
	// classic members have shorter timeouts.
	memberSession = 45 * time.Second
)

// stress is a process of "barnabas stress", which runs throughout all rounds.
type stress struct {
	cmd      *exec.Cmd
	output   bytes.Buffer
	stopping atomic.Bool
	exited   chan struct{}
}

func (r *runner) stressArguments() []string {
	duration := time.Until(r.deadline)
	workloads := "classic-groups,consumer-groups,transactions,share-groups"
	if duration >= minCompactionTime && r.cluster.topicConfigs == nil {
		workloads += ",compaction"
	}
	rate := min(maxStressRate, 1+int(maxStressRecords/max(1, duration.Seconds())))
	arguments := []string{
		"stress", "-b", strings.Join(r.cluster.Addresses(), ","), "--duration=0", "--workloads", workloads,
		"--rate", fmt.Sprint(rate), "--timeout", (memberSession + recoveryLimit).String(),
		"--keep", "--json", "--history", r.historyFile, "--report=none", "--junit=none",
	}
	for name, value := range r.cluster.topicConfigs {
		arguments = append(arguments, "--config", name+"="+*value)
	}
	return arguments
}

// startStress returns once the workloads run. If ctx ends, the process skips its final reads, but
// still writes its history.
func (r *runner) startStress(ctx context.Context) error {
	s := &stress{cmd: exec.Command(cmp.Or(r.stressBinary, r.binary), r.stressArguments()...), exited: make(chan struct{})}
	s.cmd.Stdout, s.cmd.SysProcAttr = &s.output, harness.ChildAttributes()
	progress, err := s.cmd.StderrPipe()
	if err == nil {
		err = s.cmd.Start()
	}
	if err != nil {
		return err
	}
	r.stress = s
	running := make(chan struct{})
	context.AfterFunc(ctx, s.stop)
	go func() {
		defer close(s.exited)
		for lines := bufio.NewScanner(progress); lines.Scan(); {
			r.log.Print("stress: ", lines.Text())
			switch {
			case strings.HasPrefix(lines.Text(), "running "):
				close(running)
			case strings.HasSuffix(lines.Text(), "reading all records again"):
				context.AfterFunc(ctx, s.interrupt)
			}
		}
		if err := s.cmd.Wait(); err != nil || !s.stopping.Load() {
			r.fail(fmt.Errorf("barnabas stress has ended with %v: %s", s.cmd.ProcessState, &s.output))
		}
	}()
	return harness.Await(ctx, running, recoveryLimit, "stall: barnabas stress has not started")
}

func (s *stress) interrupt() { _ = s.cmd.Process.Signal(os.Interrupt) }

// stop ends the load. Another interrupt would skip the final reads.
func (s *stress) stop() {
	if !s.stopping.Swap(true) {
		s.interrupt()
	}
}

// finish waits for the verdict, and returns the origin of the history's clock.
func (s *stress) finish(ctx context.Context) (time.Time, error) {
	s.stop()
	<-s.exited
	var result struct {
		Began          time.Time `json:"began"`
		ProducerErrors int       `json:"producer_errors"`
	}
	err := cmp.Or(context.Cause(ctx), json.Unmarshal(s.output.Bytes(), &result))
	if err == nil && result.ProducerErrors > 0 { // they retry without limit, so no process fault justifies an error
		err = fmt.Errorf("%d producers of barnabas stress have failed", result.ProducerErrors)
	}
	return result.Began, err
}
