//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"barnabas/fuzz/harness"
)

// run is a measurement at one size. After the first error, steps and results are skipped.
type run struct {
	*options
	table   *table
	cluster harness.Cluster
	brokers []*broker
	ctx     context.Context // ends when a broker logs an alarming line or exits unexpectedly
	fail    context.CancelCauseFunc
	err     error
}

// usage is what the brokers have consumed. The bytes are those of the block device.
type usage struct {
	cpu           time.Duration
	read, written int64
}

func (u usage) plus(v usage) usage {
	return usage{u.cpu + v.cpu, u.read + v.read, u.written + v.written}
}

func (u usage) minus(v usage) usage {
	return usage{u.cpu - v.cpu, u.read - v.read, u.written - v.written}
}

// cost is what a step took, summed over the brokers.
type cost struct {
	usage
	elapsed time.Duration
}

// step runs the actions in order.
func (r *run) step(name string, actions ...func() error) cost {
	before, began := r.usage(), time.Now()
	for _, action := range actions {
		if r.err != nil {
			break
		}
		if err := action(); err != nil {
			r.err = fmt.Errorf("%s: %w", name, err)
		}
	}
	return cost{r.usage().minus(before), time.Since(began)}
}

func (r *run) report(name string, value float64) {
	if r.err == nil {
		r.table.add(name, value)
	}
}

func (r *run) reportTimes(name string, c cost) {
	r.report(name+": s", c.elapsed.Seconds())
	r.report(name+": CPU s", c.cpu.Seconds())
}

// reportMemory reports the largest broker. Resident memory includes mapped files.
func (r *run) reportMemory(name string) {
	var peak, anonymous int64
	for _, b := range r.brokers {
		peak, anonymous = max(peak, b.Memory("VmHWM")), max(anonymous, b.Memory("RssAnon"))
	}
	r.report(name+": peak resident MiB", float64(peak)/(1<<20))
	r.report(name+": anonymous MiB", float64(anonymous)/(1<<20))
}

func (r *run) usage() (total usage) {
	for _, b := range r.brokers {
		u := b.Usage()
		total = total.plus(usage{u.CPU, u.Read, u.Written})
	}
	return total
}

// permanent wraps an error that retry returns at once.
type permanent struct{ error }

// retry repeats try until it succeeds, the timeout expires or a broker fails.
func (r *run) retry(pause time.Duration, try func() error) error {
	ctx, abort := context.WithCancelCause(r.ctx)
	defer abort(nil)
	return harness.Poll(ctx, pause, r.timeout, func() error {
		err := try()
		if errors.As(err, new(permanent)) {
			abort(err)
		}
		return err
	})
}

// awaitIdle waits for a period of --idle without disk writes and with less than 3% of a core.
func (r *run) awaitIdle() error {
	since, before := time.Now(), r.usage()
	return r.retry(20*time.Millisecond, func() error {
		if used := r.usage().minus(before); used.written > 0 || used.cpu > r.idle*3/100 {
			since, before = time.Now(), before.plus(used)
		}
		if time.Since(since) < r.idle {
			return errors.New("the broker is not idle")
		}
		return nil
	})
}
