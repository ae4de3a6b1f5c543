package chaos

import (
	"context"
	"slices"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
)

// The names of the hazards that also decide between causes.
const (
	earlyCommits     = "early commits"
	uncommittedReads = "uncommitted reads"
)

// findHazards returns the hazards of a baseline that could violate the expectation.
func (r *seedRun) findHazards() []clustertest.Hazard {
	all := r.cluster.Hazards(r.deliveries(r.found.entries))
	for at := range all {
		if all[at].Name == uncommittedReads && r.canAbortInput() {
			all[at].Faults = []fault{{Action: "aborts"}}
		}
	}
	// No baseline shows how the service handles the remaining two.
	if r.selects("rejects") && r.service.countSenders("Produce") > 0 {
		faults := []fault{{Instance: clustertest.AnyInstance, Action: "Produce error=INVALID_RECORD times=1"}}
		afterCommit := 2*time.Second + r.pace.commitInterval.Round(time.Second)
		faults = append(faults, r.killAll(afterCommit)...) // ends any retry from memory; see mayHoldInputs
		all = append(all, clustertest.Hazard{Name: "rejected sends", Kind: delivery.Lost, Faults: faults})
	}
	all = append(all, clustertest.Hazard{Name: "redeliveries", Kind: delivery.Duplicated, Faults: []fault{{Action: "redeliveries"}}})
	allowsDuplicates := !r.expects(delivery.ExactlyOnce) && r.checkCommand == ""
	return slices.DeleteFunc(all, func(h clustertest.Hazard) bool { return h.Kind == delivery.Duplicated && allowsDuplicates })
}

func (e *experiment) hasHazard(name string) bool {
	return slices.ContainsFunc(e.hazards, func(h clustertest.Hazard) bool { return h.Name == name })
}

// aim returns the hazards with their faults, as far as --faults and the fault period allow.
func (e *experiment) aim() (all []target) {
	period := e.faultPeriod()
	for _, h := range e.hazards {
		t := target{name: h.Name}
		for _, f := range h.Faults {
			if e.selects(faultKind(f)) && f.At < period {
				f.For = min(f.For, period-f.At)
				t.faults = append(t.faults, f)
			}
		}
		if len(t.faults) > 0 {
			all = append(all, t)
		}
	}
	return all
}

// runAimed runs a seed with only the faults of the targets. It returns that run unless it has passed.
func (e *experiment) runAimed(ctx context.Context, seed uint64, targets []target) *seedRun {
	if len(targets) == 0 || e.givenFaults != nil {
		return nil
	}
	plan := runPlan{seed: seed, fixedFaults: []fault{}, label: "aimed faults"}
	for _, t := range targets {
		if t.faults[0] == failedSend {
			plan.failsSend = true
		} else {
			plan.fixedFaults = append(plan.fixedFaults, t.faults...)
		}
	}
	e.p.Logf("aiming at: %s", describeTargets(targets))
	r := e.runSeed(ctx, plan)
	if r.err != nil {
		return r
	}
	e.p.Logf("aimed faults: %s; %s in %.0fs", r.result.summary(), cli.Pluralize(len(r.struck), "fault"), r.took.Seconds())
	return nil
}

func (e *experiment) warnOfHazards() {
	for _, h := range e.hazards {
		if h.Warning != "" {
			e.p.Logf("warning: these runs have passed, but %s", h.Warning)
		}
	}
}
