package chaos

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/cmd/barnabas/internal/cli"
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
	r.setStatusFunc(func() string {
		return fmt.Sprintf("%d of %d inputs, %s", r.feeder.sent.Load(), total, cli.Pluralize(sum(r.cluster.Faults()), "fault"))
	})
	if r.isBaseline {
		return r.feeder.run(r.ctx, total, r.duration/baselineSpeedup, nil)
	}
	if r.commitsOffsets { // early kills would keep an automatic commit, and its windows, from ever occurring
		r.awaitBriefly(func() bool { return r.service.countSenders("OffsetCommit") > 0 })
	}
	r.hasStarted = true
	if err := r.injectFaults(total - max(1, total/tailShare)); err != nil {
		return err
	}
	if r.checkCommand != "" {
		if found, err := r.takeSnapshot(); err == nil {
			r.digestWhenHealed = found.digest
		}
	}
	r.feeder.command.patientUntil = time.Now().Add(r.timeout)
	rest := r.duration / time.Duration(total) * time.Duration(total-int(r.feeder.sent.Load()))
	return r.feeder.run(r.ctx, total, max(r.duration/tailShare, rest/baselineSpeedup), nil)
}

// injectFaults feeds inputs under faults, until count have been sent or the fixed faults are over.
func (r *seedRun) injectFaults(count int) error {
	var writers sync.WaitGroup
	var feedErr, abortErr error
	var isOver atomic.Bool
	aborts := r.injects("aborts") && r.canAbortInput()
	r.feeder.redelivers = r.injects("redeliveries")
	writers.Go(func() { feedErr = r.feeder.run(r.ctx, count, r.duration, &isOver) })
	if aborts {
		writers.Go(func() { abortErr = r.feeder.runAborts(r.ctx, &isOver) })
	}
	if r.fixedFaults != nil {
		r.injectFixedFaults()
		isOver.Store(true)
	} else if kinds := r.clusterFaults(); len(kinds) > 0 {
		r.cluster.RandomFaults(r.duration, kinds...)
	}
	writers.Wait()
	r.struck = r.cluster.InjectedFaults()
	r.injected, r.windows = make(map[string]int), countWindows(r.struck)
	maps.Copy(r.injected, r.cluster.Faults())
	if aborts {
		r.injected[abortedInput], r.struck = len(r.feeder.aborted), append(r.struck, fault{Action: "aborts"})
	}
	if r.feeder.redelivers {
		r.injected[redeliveredInput], r.struck = len(r.feeder.redelivered), append(r.struck, fault{Action: "redeliveries"})
	}
	r.feeder.redelivers = false
	return errors.Join(feedErr, abortErr)
}

func (r *seedRun) injectFixedFaults() {
	endOfInputFaults := time.Now().Add(r.duration / baselineSpeedup)
	r.cluster.InjectFaults(r.duration, slices.DeleteFunc(slices.Clone(r.fixedFaults), isInputFault)...)
	if slices.ContainsFunc(r.fixedFaults, isInputFault) {
		sleep(r.ctx, time.Until(endOfInputFaults))
	}
}

func sum(counts map[string]int) (total int) {
	for _, n := range counts {
		total += n
	}
	return total
}
