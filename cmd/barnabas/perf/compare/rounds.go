//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"runtime/debug"
	"syscall"
)

// measuresDevice is false in a run that only checks counts.
func (o *options) measuresDevice() bool { return len(o.bounds) == 0 }

// checkTools reports a missing program before the run instead of in the middle of it.
func (o *options) checkTools() (err error) {
	needed := map[string]bool{"fio": o.measuresDevice(), o.before: o.before != ""}
	for _, t := range o.schedule() {
		if t.system == kafka {
			needed["java"] = true
		} else {
			needed[o.binary] = true
		}
		for _, s := range t.selected {
			needed[s.tool] = s.tool != ""
		}
	}
	for program, isNeeded := range needed {
		if _, errMissing := exec.LookPath(program); isNeeded {
			err = errors.Join(err, errMissing)
		}
	}
	return err
}

// runner is the state of a run.
type runner struct {
	*options
	ctx      context.Context
	kept     *cluster // waits for its next turn
	failures error
	// pauseCores is from the latest measurement of the device. Every row repeats it, because it is
	// the only sign of load from outside this container.
	pauseCores float64
}

// run measures all turns, and appends each row to the file as soon as it is known.
func (o *options) run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	debug.SetGCPercent(400) // as in barnabas bench --prepared
	if err := os.MkdirAll(o.dir, 0o755); err != nil {
		return err
	}
	defer os.RemoveAll(o.dir)
	o.freeAtStart = freeGB(o.dir)
	if o.maxDiskGB = min(o.maxDiskGB, o.freeAtStart-reservedGB); o.maxDiskGB < 1 {
		return fmt.Errorf("%s has only %.1f GB free", o.dir, o.freeAtStart)
	}
	r := &runner{options: o, ctx: ctx}
	deviceRounds := 0
	measureDeviceUpTo := func(rounds int) {
		for ; o.measuresDevice() && deviceRounds < rounds && ctx.Err() == nil; deviceRounds++ {
			r.record(deviceRounds, func() (row, error) { return measureDevice(ctx, o) })
		}
	}
	for _, t := range o.schedule() {
		if measureDeviceUpTo(t.round + 1); ctx.Err() == nil {
			r.measureTurn(t)
		}
	}
	measureDeviceUpTo(o.rounds)
	if r.kept != nil {
		r.kept.kill()
	}
	log.Printf("the raw rows are in %s", o.rowsFile)
	return errors.Join(r.failures, context.Cause(ctx))
}

// measureTurn records a row for each load and column of a turn, on a warm cluster.
func (r *runner) measureTurn(t turn) {
	var c *cluster
	var errStart error
	if r.kept != nil && r.kept.system == t.system {
		c, r.kept = r.kept, nil
	} else if c, errStart = startCluster(r.ctx, r.options, t.system, t.layout); errStart == nil && r.maxWarmup > 0 {
		r.record(t.round, func() (row, error) { return c.warmUp(t.selected) })
	}
	c.round = t.round
	for _, s := range t.selected {
		for _, column := range s.columns {
			r.record(t.round, func() (result row, err error) {
				if err = errStart; err == nil {
					result, err = c.measure(s.load, column == kafkaFlush)
				}
				result.Load, result.Column = s.title(), column
				return result, err
			})
		}
	}
	if t.keepRunning && errStart == nil && c.ctx.Err() == nil {
		r.kept = c
	} else {
		c.kill()
	}
}

// record runs a measurement, and appends its row with what else the machine did meanwhile.
func (r *runner) record(round int, measure func() (row, error)) {
	if r.ctx.Err() != nil {
		return
	}
	before := readActivity(r.kept)
	result, err := measure()
	if r.ctx.Err() != nil {
		return
	}
	if result.Round = round + 1; err != nil {
		result.Values, result.Error, result.TimedOut = nil, err.Error(), errors.Is(err, context.DeadlineExceeded)
		err = fmt.Errorf("%s, %s: %w", result.Load, result.Column, err)
	} else {
		maps.Copy(result.Values, readActivity(r.kept).since(before))
		if result.Load == deviceLoad {
			r.pauseCores = result.Values[pauseCores]
		}
		result.Values[pauseCores] = r.pauseCores
	}
	r.failures = errors.Join(r.failures, err, appendRow(r.rowsFile, result))
}
