package chaos

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
)

func (e *experiment) selects(kind string) bool {
	return slices.Contains(e.faults, kind) || slices.Contains(e.faults, "all")
}

func (e *experiment) abortsInput() bool {
	return e.selects("aborts") && e.expects(delivery.ExactlyOnce) && e.inputCommand == ""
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
func (r *seedRun) feed(c *clustertest.Cluster) error {
	total := r.source.total(r.duration)
	r.setStatusFunc(func() string {
		return fmt.Sprintf("%d of %d inputs, %s", r.feeder.sent.Load(), total, cli.Pluralize(sum(c.Faults()), "fault"))
	})
	if r.isBaseline {
		return r.feeder.run(r.ctx, total, r.duration/baselineSpeedup)
	}
	if r.commitsOffsets { // early kills would keep an automatic commit, and its windows, from ever occurring
		r.awaitBriefly(func() bool { return r.service.countSenders("OffsetCommit") > 0 })
	}
	r.hasStarted = true
	if err := r.injectFaults(c, total-max(1, total/tailShare)); err != nil {
		return err
	}
	if r.checkCommand != "" {
		if found, err := r.takeSnapshot(); err == nil {
			r.digestWhenHealed = found.digest
		}
	}
	r.feeder.command.patientUntil = time.Now().Add(r.timeout)
	return r.feeder.run(r.ctx, total, r.duration/tailShare)
}

// injectFaults feeds inputs under faults, until count have been sent.
func (r *seedRun) injectFaults(c *clustertest.Cluster, count int) error {
	var writers sync.WaitGroup
	var feedErr, abortErr error
	r.feeder.redelivers = r.selects("redeliveries")
	writers.Go(func() { feedErr = r.feeder.run(r.ctx, count, r.duration) })
	if r.abortsInput() {
		writers.Go(func() { abortErr = r.feeder.runAborts(r.ctx) })
	}
	if kinds := r.clusterFaults(); len(kinds) > 0 {
		c.RandomFaults(r.duration, kinds...)
	}
	writers.Wait()
	r.injected, r.windows = make(map[string]int), countWindows(c.InjectedFaults())
	maps.Copy(r.injected, c.Faults())
	if r.abortsInput() {
		r.injected[abortedInput] = len(r.feeder.aborted)
	}
	if r.feeder.redelivers {
		r.injected[redeliveredInput], r.feeder.redelivers = len(r.feeder.redelivered), false
	}
	return errors.Join(feedErr, abortErr)
}

func sum(counts map[string]int) (total int) {
	for _, n := range counts {
		total += n
	}
	return total
}
