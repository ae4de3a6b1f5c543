//go:build unix

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"barnabas/fuzz/harness"
	"barnabas/linearizability"
)

// runner runs one configuration.
type runner struct {
	options
	cluster   *cluster
	schedule  *schedule
	stalls    *stallDetector
	resources *resources
	log       *log.Logger
	fail      context.CancelCauseFunc // ends the run; the first error is reported
	deadline  time.Time               // no optional fault starts after it

	stress      *stress // nil until it has started
	historyFile string

	faults, rounds int
	verified       totals
	evicted        int64 // offsets that were only in the object store when they were verified
}

// soak runs one configuration in dir and returns its summary. No broker is running when it returns.
func soak(ctx context.Context, o options, c configuration, dir string, out io.Writer) (string, error) {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return "", err
	}
	file, err := os.Create(filepath.Join(dir, "soak.log"))
	if err != nil {
		return "", err
	}
	defer file.Close()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	r := &runner{
		options:   o,
		schedule:  newSchedule(o.seed, c),
		stalls:    &stallDetector{},
		resources: &resources{dir: dir, diskLimit: o.diskLimit},
		// UTC, as in the brokers' logs.
		log:      log.New(io.MultiWriter(out, file), c.String()+" ", log.Ltime|log.Lmicroseconds|log.LUTC|log.Lmsgprefix),
		fail:     fail,
		deadline: time.Now().Add(o.duration / time.Duration(len(o.configurations))),
	}
	r.historyFile = filepath.Join(cmp.Or(o.historyDir, dir), c.String()+".history")
	if r.cluster, err = newCluster(o.binary, dir, c, r.stalls, fail); err != nil {
		return "", err
	}
	if o.auditInterval > 0 {
		for _, b := range r.cluster.brokers {
			b.Command = append(b.Command, "--audit-interval", o.auditInterval.String())
		}
	}
	if o.isTiered(c) {
		if err := r.cluster.enableTiering(filepath.Join(dir, "store")); err != nil {
			return "", err
		}
	}
	r.log.Printf("seed %d, brokers %v", o.seed, r.cluster.Addresses())

	var monitor sync.WaitGroup
	monitor.Go(func() { r.monitor(ctx) })
	if err := r.run(ctx); err != nil {
		fail(err)
	}
	r.cluster.close() // also checks the brokers' last log lines
	err = context.Cause(ctx)
	fail(nil)
	monitor.Wait()
	if r.stress != nil {
		<-r.stress.exited
	}
	var checked linearizability.Checked
	if err == nil {
		checked, err = checkHistoryFile(r.historyFile)
	}
	if err != nil {
		fmt.Fprintln(file, "FAILED:", err)
		return "", err
	}
	return fmt.Sprintf("%d faults in %d rounds; verified %v; longest stall %.1f s; peak disk %s, memory %s; history: %v",
		r.faults, r.rounds, r.verified, r.stalls.longestStall().Seconds(),
		mib(r.resources.peakDisk), mib(r.resources.peakMemory), checked), nil
}

func (r *runner) run(ctx context.Context) error {
	if err := r.cluster.startAll(ctx); err != nil {
		return err
	}
	if err := r.startStress(ctx); err != nil {
		return err
	}
	finishWide, err := r.startWideTopic(ctx)
	if err != nil {
		return err
	}
	for r.needsFault() {
		if err := r.runRound(ctx); err != nil {
			return err
		}
		if err := r.awaitDiskSpace(ctx); err != nil {
			return err
		}
	}
	if r.verified.commits == 0 || r.verified.aborts == 0 {
		return fmt.Errorf("the load did not both commit and abort transactions: %v", r.verified)
	}
	if r.cluster.topicConfigs != nil && r.evicted == 0 {
		return errors.New("tiered storage was not tested: no record was evicted")
	}
	if err := finishWide(); err != nil {
		return err
	}
	began, err := r.stress.finish(ctx)
	if err != nil {
		return err
	}
	if err := r.cluster.stop(ctx, syscall.SIGTERM, r.cluster.brokers...); err != nil {
		return err
	}
	return r.cluster.appendPartitionStates(r.historyFile, began)
}

func (r *runner) needsFault() bool { return r.faults < requiredFaults || time.Now().Before(r.deadline) }

// awaitDiskSpace waits until the next round has room. Brokers remove the files of a deleted topic
// after log.segment.delete.delay.ms, 60 seconds by default.
func (r *runner) awaitDiskSpace(ctx context.Context) error {
	check := func() error {
		if used := r.resources.disk.Load(); r.needsFault() && used > r.diskLimit/2 {
			return fmt.Errorf("the data directories hold %s, more than half of the disk limit", mib(used))
		}
		return nil
	}
	if err := check(); err != nil {
		r.log.Printf("waiting for deleted topics to be removed: %v", err)
	}
	return poll(ctx, time.Minute+recoveryLimit, "after deleting all topics", check)
}

// monitor runs the checks that apply at all times.
func (r *runner) monitor(ctx context.Context) {
	for harness.Sleep(ctx, 250*time.Millisecond) == nil {
		if err := errors.Join(r.stalls.check(time.Now()), r.resources.check()); err != nil {
			r.fail(err)
		}
	}
}

// poll calls check until it returns nil, and returns its last error once the limit has passed.
func poll(ctx context.Context, limit time.Duration, since string, check func() error) error {
	err := harness.Poll(ctx, 50*time.Millisecond, limit, check)
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("%v %s: %w", limit, since, errors.Unwrap(err))
	}
	return err
}
