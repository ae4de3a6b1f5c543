package chaos

import (
	"context"
	"slices"
	"strings"
	"time"

	"barnabas/cmd/barnabas/internal/cli"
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
		for n := 1; n <= r.instances; n++ { // ends any retry from memory; see mayHoldInputs
			faults = append(faults, fault{At: 2 * time.Second, For: defaultFaultDuration, Instance: instanceName(n), Action: "Kill"})
		}
		all = append(all, clustertest.Hazard{Name: "rejected sends", Kind: delivery.Lost, Faults: faults})
	}
	all = append(all, clustertest.Hazard{Name: "redeliveries", Kind: delivery.Duplicated, Faults: []fault{{Action: "redeliveries"}}})
	allowsDuplicates := !r.expects(delivery.ExactlyOnce) && r.checkCommand == ""
	return slices.DeleteFunc(all, func(h clustertest.Hazard) bool { return h.Kind == delivery.Duplicated && allowsDuplicates })
}

func (e *experiment) hasHazard(name string) bool {
	return slices.ContainsFunc(e.hazards, func(h clustertest.Hazard) bool { return h.Name == name })
}

// aim returns the faults that aim at the hazards, as far as --faults and --duration allow.
func (e *experiment) aim() (faults []fault, targets []string) {
	for _, h := range e.hazards {
		for _, f := range h.Faults {
			if e.selects(faultKind(f)) && f.At < e.duration {
				f.For = min(f.For, e.duration-f.At)
				faults, targets = append(faults, f), append(targets, h.Name)
			}
		}
	}
	return faults, slices.Compact(targets)
}

// runAimed runs the first seed with only aimed faults. It returns that run unless it has passed.
func (e *experiment) runAimed(ctx context.Context) *seedRun {
	faults, targets := e.aim()
	if len(faults) == 0 || e.givenFaults != nil {
		return nil
	}
	e.p.Logf("aiming at: %s", strings.Join(targets, ", "))
	r := e.runSeed(ctx, runPlan{seed: e.firstSeed, fixedFaults: faults, label: "aimed faults"})
	if r.err != nil {
		return r
	}
	e.p.Logf("aimed faults: %s; %s in %.0fs", r.result.summary(), cli.Pluralize(len(r.struck), "fault"), r.took.Seconds())
	return nil
}

func (e *experiment) warnOfHazards() {
	for _, h := range e.hazards {
		if h.Warning != "" {
			e.p.Logf("warning: nothing was %s in these runs, but %s", h.Kind, h.Warning)
		}
	}
}
