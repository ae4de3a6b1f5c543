//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"barnabas/cmd/perf/internal/scratch"
)

// trialWindows estimates the time of a load with its setup, in measurement windows.
const trialWindows = 3

// run measures the phases in turn.
func (o *options) run() (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a closed output must not prevent the cleanup
	debug.SetGCPercent(400)
	start := time.Now()
	if o.cores, err = chooseCores(); err != nil {
		return err
	}
	setCores(os.Getpid(), o.cores) // the brokers inherit them
	var remove func()
	if o.dir, remove, err = scratch.Create(o.dir); err != nil {
		return err
	}
	defer remove()
	defer func() { err = errors.Join(err, o.closeVolumes()) }()
	if err := o.recordSetup(ctx); err != nil {
		return err
	}
	for _, p := range o.phases(start) {
		if p.onVolume {
			if errVolumes := p.prepareVolumes(ctx); errVolumes != nil {
				return errors.Join(err, cmp.Or(context.Cause(ctx), errVolumes))
			}
		}
		err = errors.Join(err, p.measure(ctx))
	}
	return err
}

// recordSetup records the descriptions of only those tables that the run changes.
func (o *options) recordSetup(ctx context.Context) error {
	onVolume := len(filter(o.loads, func(l load) bool { return l.onVolume }))
	if onVolume > 0 {
		if err := o.noteVolumeSystems(ctx); err != nil {
			return err
		}
	}
	if onVolume == len(o.loads) {
		return nil
	}
	machine, err := o.describeMachine(ctx)
	if err != nil {
		return err
	}
	enduring := len(filter(o.loads, func(l load) bool { return l.isEndurance }))
	if enduring > 0 {
		text, _, _ := strings.Cut(machine, " Windows of") // the table has their length
		err = appendResult(o.rowsFile, result{Row: enduranceSet, Machine: text + "\n"})
	}
	if err != nil || onVolume+enduring == len(o.loads) {
		return err
	}
	return appendResult(o.rowsFile, result{Machine: machine})
}

// phases divides the loads and --limit. Volumes stay mounted until the run ends, so the phases are
// ordered by their number of volumes.
func (o *options) phases(start time.Time) (phases []*phase) {
	total := 0
	for _, p := range []*phase{
		{brokers: 1, weight: 2},
		{brokers: 3, weight: 1},
		{brokers: 1, weight: 1, onVolume: true},
		{brokers: 3, weight: 1, onVolume: true},
	} {
		p.options = o
		p.selected = filter(o.loads, func(l load) bool { return l.isCluster == (p.brokers > 1) && l.onVolume == p.onVolume })
		if len(p.selected) > 0 {
			phases, total = append(phases, p), total+p.weight
		}
	}
	for _, p := range phases {
		p.deadline = start.Add(o.limit / time.Duration(total) * time.Duration(p.weight))
		start = p.deadline
	}
	return phases
}

// phase is the part of a run with one number of brokers and one kind of device.
type phase struct {
	*options
	brokers  int
	onVolume bool
	weight   int // its share of --limit; it also gets the time that earlier phases leave
	selected []load
	deadline time.Time
	kafka    *cluster // keeps running between rounds, to stay warm
	failures []error
}

// measure runs the rounds, each with the systems in another order. The binaries of --also get their
// later rounds only from the time that is left.
func (p *phase) measure(ctx context.Context) error {
	ctx, cancel := context.WithDeadlineCause(ctx, p.deadline, errors.New("--limit is reached"))
	defer cancel()
	for round := 1; round <= p.rounds; round++ {
		first := (round - 1) % len(p.systems)
		for _, s := range slices.Concat(p.systems[first:], p.systems[:first]) {
			if round == 1 || !s.onlyMain {
				p.measureSystem(ctx, s, round)
			}
		}
	}
	for round := 2; round <= p.rounds; round++ {
		for _, s := range p.systems {
			if s.onlyMain && ctx.Err() == nil {
				p.measureSystem(ctx, s, round)
			}
		}
	}
	return errors.Join(p.failures...)
}

// measureSystem runs one round of a system's loads. Brokers that have failed are replaced.
func (p *phase) measureSystem(ctx context.Context, s system, round int) {
	var c *cluster
	if s.mode == kafka {
		c, p.kafka = p.kafka, nil
	}
	for _, l := range filter(p.selected, s.runs) {
		var results []result
		err := context.Cause(ctx)
		if err == nil && (c == nil || c.ctx.Err() != nil) {
			c.kill()
			c, err = p.start(ctx, s, round)
		}
		if err == nil {
			results, err = p.measureLoad(c, l)
		}
		isOptional := s.onlyMain && round > 1
		if err != nil && (ctx.Err() == nil || !isOptional) {
			p.failures = append(p.failures, fmt.Errorf("round %d: %s, %s: %w", round, l.id, s.name(), err))
		}
		if err != nil && ctx.Err() == nil { // an interrupted load has not failed
			for _, r := range l.rows()[len(results):] {
				results = append(results, result{Row: r.id, System: s.name(), Error: err.Error()})
			}
		}
		for _, r := range results {
			r.Round = round
			log.Printf("round %d: %v", round, r)
			p.failures = append(p.failures, appendResult(p.rowsFile, r))
		}
	}
	if s.mode == kafka && round < p.rounds {
		p.kafka = c
	} else {
		c.kill()
	}
}

// start starts a system. Kafka's warm-up leaves time for the remaining rounds, but may always take a
// fifth of the time, because its results are useless otherwise.
func (p *phase) start(ctx context.Context, s system, round int) (*cluster, error) {
	c, err := startCluster(ctx, p.options, s, p.brokers)
	if err != nil {
		c.kill()
		return nil, err
	}
	if s.mode == kafka {
		trials, left, most := 0, time.Until(p.deadline), p.maxWarmup
		for _, other := range p.systems {
			trials += len(filter(p.selected, other.runs)) * (p.rounds - round + 1)
		}
		if p.brokers == 1 {
			most /= 2
		}
		if p.onVolume { // these loads run less of Kafka's code
			most /= 3
		}
		short := filter(p.selected, func(l load) bool { return !l.isEndurance }) // the others warm up themselves
		c.warmUp(short, min(most, max(left/5, left-time.Duration(trials*trialWindows)*p.duration)))
	}
	return c, nil
}

// measureLoad runs a load. If Kafka was compiling, that counts as warm-up, and the load runs again.
func (p *phase) measureLoad(c *cluster, l load) ([]result, error) {
	if c.system.mode != kafka && !c.isPrimed && !l.unprimed && !l.onVolume && !l.isEndurance {
		c.isPrimed = true
		priming := primingLoad
		if l.isCluster {
			priming = clusterPrimingLoad
		}
		if _, err := c.rehearse(priming, p.duration); err != nil {
			return nil, err
		}
	}
	if l.rate > 0 && !l.onVolume {
		if err := awaitQuietDevice(c.ctx, c.dir); err != nil {
			return nil, err
		}
	}
	c.waiting = p.kafka
	results, err := c.newTrial(l, p.duration).execute()
	retries := 1
	if l.onVolume { // the warm-up is shorter, and there is usually no other round
		retries = 2
	}
	if l.isEndurance { // it has warmed up for as long as it may
		retries = 0
	}
	for ; retries > 0 && err == nil && p.maxWarmup > 0 && slices.ContainsFunc(results, result.isCold); retries-- {
		log.Printf("%s: Kafka is not warm, so the load runs again", l.id)
		results, err = c.newTrial(l, p.duration).execute()
	}
	return results, err
}
