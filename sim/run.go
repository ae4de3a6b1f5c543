package sim

import (
	"slices"
	"strings"
	"time"

	"barnabas/core/task"
	"barnabas/sim/plan"
)

// Run draws a seed's plan and runs it. Options that name no world to simulate are answered with violations called BadOptions.
func Run(o Options) Result {
	if wrong := refuse(o); len(wrong) > 0 {
		return Result{Seed: o.Seed, Wall: 1, Violations: wrong}
	}
	return RunPlan(Draw(o), o)
}

// RunPlan runs a plan once, or twice, and returns what it found. Of the options those count that say how to look at it.
// Requires: Check has nothing against the plan.
func RunPlan(p *plan.Plan, o Options) Result {
	r := run(p, o)
	if o.Twice {
		if again := run(p, o); again.Digest != r.Digest {
			r.Violations = append(r.Violations, Violation{
				"DigestMismatch", "the same seed ran differently the second time", task.Instant(r.Virtual),
			})
		}
	}
	return r
}

// run runs the plan's cluster, and then its scenarios, until one of them finds something.
func run(p *plan.Plan, o Options) Result {
	began, r := wallClock(), Result{Seed: p.Seed}
	if !p.HasOnlyScenarios() {
		r = runCluster(p, o)
	}
	for _, one := range p.Scenarios {
		if len(r.Violations) == 0 && o.Weakness == "" { // a weakness shows only if no other check steps in
			of := play(one, o)
			r.add(&of)
			if p.HasOnlyScenarios() { // else idle hours of a scenario would hide how fast the cluster was simulated
				r.Virtual += of.Virtual
			}
		}
	}
	r.Wall = max(wallClock().Sub(began), 1)
	return r
}

// runCluster runs the brokers, clients and faults of a plan.
func runCluster(p *plan.Plan, o Options) Result {
	w := newWorld(p, o)
	w.build()
	end := task.Instant(0).Add(p.Virtual)
	w.runUntil(end)
	if w.cluster != nil {
		w.cluster.goOnWithout()
		end = w.kernel.Now()
	}
	w.heal()
	w.settle(end.Add(settleTime), w.unsettled)
	w.audit()
	w.settle(w.kernel.Now().Add(auditTime), w.unaudited)
	w.takeStock()
	w.checkUp()
	if w.cluster != nil {
		w.cluster.doOneThing()
	}
	w.finish()
	w.kernel.End()
	return w.result
}

// finish judges the end.
func (w *world) finish() {
	if !w.over() {
		w.judgeEnd()
	}
	w.conclude()
}

// conclude completes the digest and the result.
func (w *world) conclude() {
	for _, b := range w.brokers {
		if b.process != nil {
			b.process.Hash(func(v uint64) { w.kernel.Note(v) })
		}
		w.kernel.Note(b.machine.Hash())
	}
	r := &w.result
	r.Digest, r.Virtual, r.Events = w.kernel.Digest(), time.Duration(w.kernel.Now()), w.kernel.Delivered
	for kind, count := range w.faults {
		w.sometimes("fault-" + kind)
		r.Faults = append(r.Faults, FaultCount{kind, count})
	}
	slices.SortFunc(r.Faults, func(a, b FaultCount) int { return strings.Compare(a.Kind, b.Kind) })
	r.Met, r.Cost = w.meetings.all(), w.cost()
	w.judgeHistory()
	if w.story != nil {
		w.endStory()
	}
}

// over says whether the run need not go on: the first violation that an oracle reports is what matters. What a broker says of
// itself is no reason to stop, as somebody else may still see what is wrong. With the ledger off the run goes on to the final
// reading, where most of what clients can see is seen.
func (w *world) over() bool {
	return w.broken || w.refused || !w.options.LedgerOff && w.told
}

// runUntil runs events until the instant, unless something is broken beyond use.
func (w *world) runUntil(end task.Instant) {
	const slice = 100 * time.Millisecond
	for w.kernel.Now() < end && !w.over() {
		w.budget.renew(w.kernel)
		w.kernel.Run(min(w.kernel.Now().Add(slice), end))
		w.judgeStanding()
		w.judgeBudget()
	}
}
