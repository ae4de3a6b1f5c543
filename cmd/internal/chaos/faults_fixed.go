package chaos

import (
	"math"
	"slices"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
)

// maxWindowWait is how long a fast service may take to reach a window that it has missed so far.
const maxWindowWait = 30 * time.Second

// injectFixedFaults injects the deployment, the concurrent faults and the staged ones. The staged ones
// come last, because a kill would end a zombie before it has written.
func (r *seedRun) injectFixedFaults(count int) (err error) {
	staged := slices.DeleteFunc(slices.Clone(r.fixedFaults), func(f fault) bool { return !isStaged(f) })
	concurrent := slices.DeleteFunc(slices.Clone(r.fixedFaults), func(f fault) bool { return isStaged(f) || f == deployment })
	if slices.Contains(r.fixedFaults, deployment) {
		err = r.deploy(r.share(count, 1/float64(len(r.fixedFaults))))
	}
	if err == nil && len(concurrent) > 0 {
		err = r.injectConcurrently(r.share(count, float64(len(concurrent))/float64(len(concurrent)+len(staged))), concurrent)
	}
	if err == nil {
		err = r.injectStaged(count, staged)
	}
	return err
}

// injectConcurrently injects the faults, and then again those that were missed, for as long as any of
// them strikes. Each round leaves inputs for the next, because an idle service reaches no window.
func (r *seedRun) injectConcurrently(count int, faults []fault) error {
	period := r.faultPeriod()
	if r.givenFaults == nil && !r.isRerun { // an aimed kill that has struck is not worth further slow starts
		period = max(r.duration, 2*r.pace.commitInterval)
	}
	wanted := slices.DeleteFunc(slices.Clone(faults), isOwnFault)
	for _, f := range wanted {
		period = max(period, f.At+max(f.For, defaultFaultDuration))
	}
	r.showFeeding("injecting " + cli.Pluralize(len(faults), "fault"))
	err := r.feedDuring(r.share(count, 0.9), period, func() {
		endOfInputFaults := time.Now().Add(r.duration / baselineSpeedup)
		r.cluster.InjectFaults(period, wanted...)
		if len(wanted) < len(faults) {
			sleep(r.ctx, time.Until(endOfInputFaults))
		}
	})
	if r.givenFaults == nil { // a repeated fault only raises the odds
		wanted = distinct(wanted)
	}
	limit := max(period, r.faultPeriod(), min(r.timeout, maxWindowWait))
	for before := math.MaxInt; err == nil && !r.isRerun; {
		missed := subtract(wanted, r.cluster.InjectedFaults())
		canUseNewRun := r.givenFaults == nil && int(r.feeder.sent.Load()) >= count
		if len(missed) == 0 || len(missed) == before || canUseNewRun {
			break
		}
		before = len(missed)
		for at, f := range missed {
			missed[at].At = 0
			if strings.Contains(f.Action, "times=") {
				missed[at].For = 0
			}
		}
		r.showFeeding("waiting for " + formatFault(missed[0]))
		r.await(limit, func() bool { return hasWindow(missed[0]) || r.hasRecovered() })
		err = r.feedDuring(r.share(count, 0.7), limit, func() { r.cluster.InjectFaults(limit, missed...) })
	}
	return err
}
