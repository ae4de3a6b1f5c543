package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
)

func (e *experiment) selects(kind string) bool {
	return slices.Contains(e.faults, kind) || slices.Contains(e.faults, "all")
}

func (e *experiment) canAbortInput() bool {
	return e.expects(delivery.ExactlyOnce) && e.inputCommand == ""
}

func (e *experiment) abortsInput() bool { return e.selects("aborts") && e.canAbortInput() }

// injects reports whether the run has one of inputFaults.
func (r *seedRun) injects(kind string) bool {
	if r.fixedFaults != nil {
		return slices.Contains(r.fixedFaults, fault{Action: kind})
	}
	return r.selects(kind)
}

func (e *experiment) clusterFaults() (selected []clustertest.FaultKind) {
	for name, kind := range map[string]clustertest.FaultKind{
		"brokers": clustertest.BrokerFaults, "instances": clustertest.InstanceFaults,
		"requests": clustertest.RequestFaults, "rejects": clustertest.RejectedSends,
	} {
		if e.selects(name) {
			selected = append(selected, kind)
		}
	}
	return selected
}

const (
	// baselineSpeedup is how much faster than a seed the baseline is fed.
	baselineSpeedup = 5

	// One in tailShare inputs is fed after the faults have healed. They show that the service has
	// recovered, and make it repeat a commit that has failed.
	tailShare = 20

	abortedInput     = "AbortedInput"
	redeliveredInput = "RedeliveredInput"
)

// feed sends the remaining inputs, and returns when they are acknowledged and all faults have healed.
func (r *seedRun) feed() error {
	total := r.source.total(r.duration)
	if r.isBaseline {
		r.showFeeding("feeding")
		return r.feeder.run(r.ctx, total, r.duration/baselineSpeedup, nil)
	}
	r.awaitFirstCommit()
	r.hasStarted = true
	beforeTail := total - max(1, total/tailShare)
	if err := r.injectFaults(beforeTail); err != nil {
		return err
	}
	r.showFeeding("waiting for the instances to recover")
	r.feeder.command.patientUntil = time.Now().Add(r.timeout)
	rest := r.duration / time.Duration(total) * time.Duration(beforeTail-int(r.feeder.sent.Load()))
	if err := r.feeder.run(r.ctx, beforeTail, max(feedInterval, rest/baselineSpeedup), nil); err != nil {
		return err
	}
	// Without a committed offset, a consumer that is still starting may skip the tail.
	r.await(r.stallTimeout(), func() bool { return r.hasRecovered() || r.hasCommitted(func(topicPartition) int64 { return 1 }) })
	if r.checkCommand != "" {
		if found, err := r.takeSnapshot(); err == nil {
			r.digestWhenHealed = found.digest
		}
	}
	r.tailAt = time.Now()
	return r.feeder.run(r.ctx, total, r.duration/tailShare, nil)
}

func (r *seedRun) showFeeding(phase string) {
	r.setStatusFunc(func() string {
		return fmt.Sprintf("%d of %d inputs, %s, %s",
			r.feeder.sent.Load(), r.source.total(r.duration), cli.Pluralize(sum(r.cluster.Faults()), "fault"), phase)
	})
}

// awaitFirstCommit keeps early kills from preventing every commit. Fixed faults and the failed send
// wait for a rare commit themselves, if they need one.
func (r *seedRun) awaitFirstCommit() {
	isRare := r.pace.commitInterval > briefWait
	if !r.pace.uses("OffsetCommit") || isRare && (r.fixedFaults != nil || r.failsSend) {
		return
	}
	r.setStatus("waiting for the service's first commit")
	r.await(briefWait+r.pace.commitInterval, func() bool { return r.service.countSenders("OffsetCommit") > 0 })
}

// hasRecovered reports whether as many processes fetch as in the baseline.
func (r *seedRun) hasRecovered() bool {
	consumers := 0
	for _, a := range r.service.activities() {
		if hasAnySince(a.Sent, time.Time{}, fetchRequests...) {
			consumers++
		}
	}
	return consumers >= r.pace.consumers
}

// injectFaults feeds inputs under faults, until at most count have been sent.
func (r *seedRun) injectFaults(count int) error {
	period, start := r.randomPeriod(), time.Now()
	if r.failsSend {
		if err := r.failSend(count); err != nil {
			return err
		}
	}
	var aborter sync.WaitGroup
	var feedErr, abortErr error
	faults, endFaults := context.WithCancel(r.ctx)
	defer endFaults()
	r.feeder.redelivers = r.injects("redeliveries")
	if r.injects("aborts") && r.canAbortInput() {
		aborter.Go(func() { abortErr = r.feeder.runAborts(r.ctx, faults) })
	}
	if r.fixedFaults != nil {
		feedErr = r.injectFixedFaults(count)
	} else {
		feedErr = r.injectRandomFaults(count, max(period*2/3, period-time.Since(start)))
	}
	endFaults()
	aborter.Wait()
	r.feeder.redelivers = false
	r.countFaults()
	return errors.Join(feedErr, abortErr)
}

func (r *seedRun) countFaults() {
	r.struck = r.cluster.InjectedFaults()
	if r.hasDeployed {
		r.struck = append(r.struck, deployment)
	}
	r.injected, r.windows = make(map[string]int), countWindows(r.struck)
	maps.Copy(r.injected, r.cluster.Faults())
	if n := len(r.feeder.aborted); n > 0 {
		r.injected[abortedInput], r.struck = n, append(r.struck, fault{Action: "aborts"})
	}
	if n := len(r.feeder.redelivered); n > 0 {
		r.injected[redeliveredInput], r.struck = n, append(r.struck, fault{Action: "redeliveries"})
	}
	r.allStruck = append(r.allStruck, r.struck...)
}

func (r *seedRun) injectRandomFaults(count int, period time.Duration) error {
	r.showFeeding(fmt.Sprintf("random faults for %.0fs", period.Seconds()))
	kinds := r.clusterFaults()
	if len(kinds) == 0 {
		return r.feeder.run(r.ctx, count, period, nil)
	}
	return r.feedDuring(count, period, func() { r.cluster.RandomFaults(period, kinds...) })
}

// share returns the number of inputs that are sent after a fraction of the way to count.
func (r *seedRun) share(count int, fraction float64) int {
	sent := int(r.feeder.sent.Load())
	return sent + int(math.Ceil(float64(count-sent)*fraction))
}

// feedDuring feeds inputs while inject runs, at the rate that reaches count after the period.
func (r *seedRun) feedDuring(count int, period time.Duration, inject func()) error {
	return runBeside(inject, func(isOver *atomic.Bool) error { return r.feeder.run(r.ctx, count, period, isOver) })
}

// feedThroughout is feedDuring if inject may take longer than the period. The rate then falls.
func (r *seedRun) feedThroughout(count int, period time.Duration, inject func()) error {
	return runBeside(inject, func(isOver *atomic.Bool) (err error) {
		for err == nil && r.ctx.Err() == nil && !isOver.Load() && int(r.feeder.sent.Load()) < count {
			err = r.feeder.run(r.ctx, r.share(count, 0.6), period, isOver)
		}
		return err
	})
}

// runBeside runs feed until inject returns.
func runBeside(inject func(), feed func(isOver *atomic.Bool) error) (err error) {
	var writer sync.WaitGroup
	var isOver atomic.Bool
	var feedErr error
	writer.Go(func() { feedErr = feed(&isOver) })
	defer func() { // also if the cluster ends this goroutine
		isOver.Store(true)
		writer.Wait()
		err = feedErr
	}()
	inject()
	return nil
}

func sum(counts map[string]int) (total int) {
	for _, n := range counts {
		total += n
	}
	return total
}
