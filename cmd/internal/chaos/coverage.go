package chaos

import (
	"context"
	"slices"
	"strings"

	"barnabas/sim/clustertest"
)

// target is something that a pass must have tested.
type target struct {
	name   string
	faults []fault // test it, once each different one has struck
	isKind bool    // name is a word of --faults, and any fault of that kind will do
}

func (t target) isCovered(struck []fault) bool {
	if t.isKind {
		return slices.ContainsFunc(struck, func(f fault) bool { return faultKind(f) == t.name && f != deployment && !isStaged(f) })
	}
	return len(subtract(distinct(t.faults), struck)) == 0
}

// satisfies reports whether a fault that has struck is the wanted one, at whatever time.
func satisfies(struck, wanted fault) bool {
	if wanted.Instance == clustertest.AnyInstance {
		struck.Instance = wanted.Instance
	}
	if wanted.Topic == "" {
		struck.Topic = ""
	}
	struck.Round, struck.At, struck.For = wanted.Round, wanted.At, wanted.For
	return struck == wanted
}

// subtract returns the wanted faults that have not struck. Each strike satisfies only one, so the
// faults that name an instance or a topic choose first.
func subtract(wanted, struck []fault) (missed []fault) {
	struck = slices.Clone(struck)
	wildcards := func(f fault) (count int) {
		for _, isWildcard := range []bool{f.Instance == clustertest.AnyInstance, f.Topic == ""} {
			if isWildcard {
				count++
			}
		}
		return count
	}
	for _, w := range slices.SortedStableFunc(slices.Values(wanted), func(a, b fault) int { return wildcards(a) - wildcards(b) }) {
		if at := slices.IndexFunc(struck, func(f fault) bool { return satisfies(f, w) }); at >= 0 {
			struck = slices.Delete(struck, at, at+1)
		} else {
			missed = append(missed, w)
		}
	}
	return missed
}

func distinct(faults []fault) (all []fault) {
	for _, f := range faults {
		if !slices.ContainsFunc(all, func(earlier fault) bool { return satisfies(earlier, f) }) {
			all = append(all, f)
		}
	}
	return all
}

// targets returns the hazards, the windows, and the selected kinds of faults that can affect the
// service. With --inject there are none, because each run must have all of its faults.
func (e *experiment) targets() []target {
	if e.givenFaults != nil {
		return nil
	}
	all := slices.Concat(e.aim(), e.stagedTargets())
	for _, request := range e.pace.requests {
		if e.selects("instances") {
			kill := fault{For: defaultFaultDuration, Instance: clustertest.AnyInstance, Action: "Kill", After: request}
			all = append(all, target{name: "a kill after " + request, faults: []fault{kill}})
		}
	}
	addKind := func(applies bool, example fault) {
		if kind := faultKind(example); applies && e.selects(kind) {
			all = append(all, target{name: kind, faults: []fault{example}, isKind: true})
		}
	}
	request := e.pace.fetchRequest
	if e.pace.uses("Produce") {
		request = "Produce"
	}
	addKind(true, fault{For: defaultFaultDuration, Broker: 1, Action: "Kill"})
	addKind(len(e.pace.requests) == 0, fault{For: defaultFaultDuration, Instance: instanceName(1), Action: "Kill"})
	addKind(request != "", fault{Instance: clustertest.AnyInstance, Action: request + " error=NOT_LEADER_OR_FOLLOWER times=1"})
	addKind(e.pace.uses("Produce"), failedSend)
	addKind(e.canAbortInput(), fault{Action: "aborts"})
	addKind(true, fault{Action: "redeliveries"})
	if e.selects("instances") {
		all = append(all, e.deploymentTarget())
	}
	return all
}

func (e *experiment) missedTargets() []target {
	return slices.DeleteFunc(e.targets(), func(t target) bool { return t.isCovered(e.allStruck) })
}

func describeTargets(targets []target) string {
	var names []string
	for _, t := range targets {
		names = append(names, t.name)
	}
	return strings.Join(slices.Compact(names), ", ")
}

// completeCoverage follows the last seed, which has passed. It aims further runs at the targets that
// were missed, for as long as that helps. It returns the run that decides the experiment.
func (e *experiment) completeCoverage(ctx context.Context, last *seedRun) *seedRun {
	missed := e.missedTargets()
	for hasProgressed := e.hasWorked; hasProgressed && len(missed) > 0; {
		aimed := missed
		if n := len(missed); n > 1 && missed[n-1].faults[0] == deployment { // it gets a run of its own
			aimed = missed[:n-1]
		}
		if failed := e.runAimed(ctx, last.seed, aimed); failed != nil {
			return failed
		}
		before := len(missed)
		missed = e.missedTargets()
		hasProgressed = len(missed) < before
	}
	switch {
	case len(missed) > 0 && e.hasWorked:
		last.withdrawPass("no fault has tested "+describeTargets(missed), "feed more inputs, or raise --duration")
	case len(e.allStruck) == 0:
		last.withdrawPass("no fault took effect", "select other --faults, or raise --duration")
	}
	return last
}

// withdrawPass makes a run inconclusive after it has ended, unless the reason is "".
func (r *seedRun) withdrawPass(doubt, reason string) {
	if r.err == nil && reason != "" {
		r.result.addDoubt(doubt, reason)
		r.err = r.result
	}
}
