//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/bench"
	"barnabas/fuzz/harness"
)

const (
	warmJITPercent   = 10  // share of a JVM's CPU below which compilation counts as finished
	warmupNice       = -10 // priority of the compiler threads during a warm-up
	minWarmup        = 6 * time.Second
	defaultMaxWarmup = 150 * time.Second
)

// processes are brokers, or a client.
type processes []*harness.Process

func (o *options) warmupLimit(brokers int) time.Duration {
	if brokers == 1 {
		return o.maxWarmup / 2
	}
	return o.maxWarmup
}

// warmUp runs a mix of the loads' requests until isSteady holds and the JIT compilers are nearly
// idle, or until the cap. A rate alone can look steady while the compilers still take a large share
// of a small machine.
func (c *cluster) warmUp(selected []selection) (row, error) {
	limit := c.warmupLimit(c.brokers)
	timeout := limit + setupTimeout
	var mix []*trial
	for i := range 5 {
		t := c.newTrial(load{partitions: 6, encrypted: i == 2}, i == 3)
		t.retained = c.retainedBytes() / 8
		defer t.deleteTopic()
		mix = append(mix, t)
	}
	c.processes.setCompilerNice(warmupNice)
	v, err := c.bounded(timeout, func(ctx context.Context) (values, error) {
		for _, t := range mix {
			if err := t.createTopic(ctx); err != nil {
				return nil, err
			}
		}
		ctx, cancel := context.WithCancelCause(ctx)
		var rehearsal sync.WaitGroup
		defer rehearsal.Wait()
		defer cancel(nil)
		plans := []bench.Plan{
			mix[0].preparedPlan(ctx, 4, 5, 4<<10), mix[1].endToEndPlan(ctx), mix[2].endToEndPlan(ctx), mix[3].preparedPlan(ctx, 1, 1, 1_000_000),
		}
		plans[3].Rate = 5000 // unlimited, the large batches would fill the disk
		var records atomic.Int64
		for _, p := range plans {
			var counted int64
			p.Duration, p.Progress = timeout, func(n int64, _ string) { records.Add(n - counted); counted = n }
			go func() {
				result, err := bench.Run(ctx, p)
				cancel(errors.Join(err, result.FirstError))
			}()
		}
		if slices.ContainsFunc(selected, func(s selection) bool { return slices.Contains(s.shown, commits) }) {
			go func() {
				client, err := mix[4].newClient(ctx, kgo.TransactionalID(mix[4].topic))
				if err == nil {
					_, err = mix[4].commitFor(ctx, client, timeout)
				}
				cancel(err)
			}()
		}
		var rehearsed atomic.Bool
		rehearsal.Go(func() { c.rehearse(ctx, selected); rehearsed.Store(true) })
		return c.processes.awaitSteady(ctx, limit, records.Load, rehearsed.Load)
	})
	return row{Load: warmupLoad(c.brokers), Column: c.system, Values: v}, err
}

// rehearse briefly runs the loads with pre-built batches and few partitions. The JVM discards
// compiled code when it first takes a rare branch, as for a deleted topic or a closed connection,
// so those must occur early in the warm-up.
func (c *cluster) rehearse(ctx context.Context, selected []selection) {
	for i, l := range selected {
		if l.partitions == 6 && slices.Contains(l.shown, cpuPerGB) && ctx.Err() == nil {
			t := c.newTrial(l.load, i%2 == 1)
			t.duration = min(t.duration, 100*time.Millisecond)
			_, _ = c.runTrial(t) // too short to measure; a real failure recurs in the load itself
		}
	}
}

// endToEndPlan sends small idempotent batches and consumes them.
func (t *trial) endToEndPlan(ctx context.Context) bench.Plan {
	p := t.newPlan(ctx)
	p.Mode, p.Producers, p.Consumers, p.Outstanding = bench.EndToEnd, 2, 1, 64
	return p
}

// awaitSteady samples the number of acknowledged records once per second.
func (ps processes) awaitSteady(ctx context.Context, limit time.Duration, records func() int64, isReady func() bool) (values, error) {
	var totals, cpu, jit []float64
	v := values{}
	err := poll(ctx, time.Second, func() bool {
		totals, cpu, jit = append(totals, float64(records())), append(cpu, ps.cpuSeconds()), append(jit, ps.compilerSeconds())
		now := len(totals) - 1
		from := max(0, now-3)
		v[seconds], v[jitPercent] = float64(now), 100*(jit[now]-jit[from])/max(cpu[now]-cpu[from], 0.01)
		if isReady() && isSteady(totals) && v[jitPercent] < warmJITPercent {
			return true
		}
		if float64(now) >= limit.Seconds() {
			v[capped] = 1
		}
		return v[capped] == 1
	})
	return v, err
}

// isSteady reports whether, after minWarmup, the rate in the last third of the time is at most
// 5% above that in the third before it. totals are the cumulative records at each second, from 0.
func isSteady(totals []float64) bool {
	now := len(totals) - 1
	third := now / 3
	last, previous := totals[now]-totals[now-third], totals[now-third]-totals[now-2*third]
	return float64(now) >= minWarmup.Seconds() && last > 0 && last <= 1.05*previous
}

func (ps processes) cpuSeconds() (sum float64) {
	for _, p := range ps {
		sum += p.Usage().CPU.Seconds()
	}
	return sum
}

// compilerThreads returns the IDs of HotSpot's compiler threads.
func (ps processes) compilerThreads() (ids []int) {
	for _, p := range ps {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", p.Cmd.Process.Pid))
		for _, thread := range threads {
			name, _ := os.ReadFile(thread + "/comm") // empty if the thread has just exited
			if id, err := strconv.Atoi(filepath.Base(thread)); err == nil && strings.Contains(string(name), "CompilerThre") {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// compilerSeconds returns the CPU time of the compiler threads.
func (ps processes) compilerSeconds() (sum float64) {
	for _, id := range ps.compilerThreads() {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/schedstat", id)) // a thread that has exited counts as zero
		var nanoseconds float64
		_, _ = fmt.Sscan(string(stat), &nanoseconds)
		sum += nanoseconds / 1e9
	}
	return sum
}

// setCompilerNice sets the priority of the compiler threads. On a saturated machine, they finish
// several times sooner with a higher one. Without the privilege, the warm-up only takes longer.
func (ps processes) setCompilerNice(nice int) {
	for _, id := range ps.compilerThreads() {
		_ = syscall.Setpriority(syscall.PRIO_PROCESS, id, nice)
	}
}
