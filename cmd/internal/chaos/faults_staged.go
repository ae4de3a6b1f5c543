package chaos

import (
	"slices"
	"sync/atomic"
	"time"

	"barnabas/sim/clustertest"
)

// A staged fault tests nothing unless the service is healthy when it strikes, and is left alone
// afterward. So each of them has a period of its own.
const (
	zombieAction      = "PauseAndEvict"
	delayedSendAction = "DelayAndKill"
)

func isZombie(f fault) bool      { return f.Action == zombieAction }
func isDelayedSend(f fault) bool { return f.Action == delayedSendAction }
func isStaged(f fault) bool      { return isZombie(f) || isDelayedSend(f) }

const (
	// minSendDelay is how long a service that commits promptly gets to pass a delayed send.
	minSendDelay = 2 * time.Second

	// burstPerPartition is the number of inputs that arrive together with a delayed send. At the usual
	// rate, a poll rarely has a second record of a partition, so no commit could pass the first.
	burstPerPartition = 25
)

// stagedTargets returns the delayed send and the zombies, as far as the service can have them.
func (e *experiment) stagedTargets() (all []target) {
	if !e.selects("instances") {
		return nil
	}
	if e.commitsBesideSends() && e.whyNoDelayedSend() == "" {
		delay := fault{Instance: clustertest.AnyInstance, Action: delayedSendAction, Before: "Produce"}
		delay.For = minSendDelay + (e.pace.commitInterval * 6 / 5).Round(time.Second)
		// Workers also commit out of order, so one instance's last commit may precede the delayed records.
		all = append(all, target{name: "a delayed send", faults: slices.Repeat([]fault{delay}, min(max(e.pace.consumers, 1), 2))})
	}
	if e.whyNoZombie() != "" {
		return all
	}
	// A transaction has two fences: the generation rejects offsets that follow the takeover, and
	// RequireStable lets the new owner wait for those that precede it.
	pauses := []fault{{After: "Fetch"}}
	if e.pace.uses("TxnOffsetCommit") && e.pace.uses("Produce") {
		pauses = []fault{{Before: "TxnOffsetCommit"}, {After: "TxnOffsetCommit"}}
	}
	for _, pause := range pauses {
		pause.Action, pause.Instance, pause.For = zombieAction, clustertest.AnyInstance, e.stallTimeout()
		all = append(all, target{name: "a zombie " + describeWindow(pause), faults: []fault{pause}})
	}
	return all
}

// commitsBesideSends reports whether a commit can pass a send. That of a transaction waits for it.
func (e *experiment) commitsBesideSends() bool {
	return e.pace.uses("Produce") && e.pace.uses("OffsetCommit")
}

// whyNoDelayedSend returns what keeps later sends from passing a delayed one, or "".
func (e *experiment) whyNoDelayedSend() string {
	switch {
	case e.brokers < 2 || e.partitions < 2:
		return "needs 2 brokers and 2 partitions"
	case e.pace.spread == notSpread:
		return "the outputs of each input partition go to one partition"
	}
	return ""
}

// whyNoZombie returns what keeps another instance from taking over a paused one's partitions, or "".
func (e *experiment) whyNoZombie() string {
	switch {
	case e.instances < 2:
		return "needs --instances 2"
	case !e.hasWorked:
		return "there is no baseline"
	case !e.pace.sharesInput:
		return "the instances share no consumer group"
	}
	return ""
}

// injectStaged injects the delayed sends together, and then one zombie at a time. It feeds inputs
// until at most count have been sent.
func (r *seedRun) injectStaged(count int, faults []fault) (err error) {
	delays := slices.DeleteFunc(slices.Clone(faults), isZombie)
	zombies := slices.DeleteFunc(slices.Clone(faults), isDelayedSend)
	if len(delays) > 0 {
		err = r.delaySends(r.share(count, 1/float64(1+len(zombies))), delays)
	}
	for at := 0; at < len(zombies) && err == nil; at++ {
		r.showFeeding("injecting " + formatFault(zombies[at]))
		share := r.share(count, 1/float64(len(zombies)-at))
		err = r.feedThroughout(share, usualRestart+r.pace.startTime+zombies[at].At, func() { r.leaveZombie(zombies[at]) })
	}
	return err
}

// windowWait is how long a healthy service that gets inputs may take to reach a window.
func (r *seedRun) windowWait() time.Duration { return briefWait + 2*r.pace.cycle() }

// delaySends arms the faults while no input flows, so that they strike a send of the burst.
func (r *seedRun) delaySends(count int, delays []fault) error {
	r.showFeeding("delaying a send")
	r.await(r.stallTimeout(), r.hasRecovered)
	var wait time.Duration
	for at := range delays {
		wait, delays[at].At = max(wait, delays[at].At), 0
	}
	sleep(r.ctx, pollInterval+wait)
	burst := min(r.share(count, 0.5), int(r.feeder.sent.Load())+burstPerPartition*r.partitions*max(1, len(r.inputs)))
	inject := func() { r.cluster.InjectFaults(r.windowWait(), delays...) }
	err := runBeside(inject, func(isOver *atomic.Bool) error {
		if err := r.feeder.run(r.ctx, burst, feedInterval, isOver); err != nil {
			return err
		}
		return r.feeder.run(r.ctx, count, r.windowWait(), isOver)
	})
	r.await(r.stallTimeout(), r.hasRecovered)
	return err
}

// leaveZombie injects the fault, and waits until the zombie has rejoined its group or has been
// restarted. Most clients rejoin only once the service has finished with the records that it holds.
func (r *seedRun) leaveZombie(pause fault) {
	start, before := time.Now(), len(r.cluster.InjectedFaults())
	r.cluster.InjectFaults(pause.At+r.windowWait(), pause)
	struck, resumedAt := r.cluster.InjectedFaults(), time.Now()
	if len(struck) == before {
		return
	}
	name := struck[len(struck)-1].Instance
	i := r.service.instances[slices.IndexFunc(r.service.instances, func(i *instance) bool { return i.name == name })]
	hasRejoined := func() bool {
		acknowledged := i.Activity().Acknowledged
		return hasAnySince(acknowledged, resumedAt, "SyncGroup") || hasAnySince(acknowledged, resumedAt, assigningHeartbeats...)
	}
	limit := r.windowWait() + 2*resumedAt.Sub(start) // the takeover has shown how long a rebalance takes
	if r.await(limit, hasRejoined); !hasRejoined() && r.ctx.Err() == nil {
		// The other instances hide such a failure, and a liveness probe may be meant to handle it.
		r.p.Logf("warning: %s was restarted, because it has neither rejoined its group nor exited within %.0fs of its eviction",
			i.name, limit.Seconds())
		i.Kill()
		i.Restart()
		r.await(r.stallTimeout(), r.hasRecovered)
	}
}
