package sim

import (
	"slices"
	"strings"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/plan"
)

// Run generates the plan for a seed and runs it. Invalid options yield violations of BadOptions.
func Run(o Options) Result {
	if violations := validateOptions(o); len(violations) > 0 {
		return Result{Seed: o.Seed, Wall: 1, Violations: violations}
	}
	return RunPlan(Generate(o), o)
}

// RunPlan runs a plan, twice if Options.Twice is set, and returns the result. It ignores the
// options that only affect plan generation. The plan must pass Options.Extensions.Check. Invalid
// options and missing extensions yield violations of BadOptions.
func RunPlan(p *plan.Plan, o Options) Result {
	if violations := validatePlanOptions(p, o); len(violations) > 0 {
		return Result{Seed: p.Seed, Wall: 1, Violations: violations}
	}
	r := run(p, o)
	if o.Twice {
		if again := run(p, o); again.Digest != r.Digest {
			r.Violations = append(r.Violations, newViolation("DigestMismatch", "two runs of the same seed have different digests", task.Instant(r.Virtual), nil))
		}
	}
	return r
}

// run runs the plan's cluster and then its scenarios, until one of them has a violation.
func run(p *plan.Plan, o Options) Result {
	began, r := wallClock(), Result{Seed: p.Seed, OnlyScenarios: p.HasOnlyScenarios()}
	if !p.HasOnlyScenarios() {
		r = runCluster(p, o)
	}
	for _, one := range p.Scenarios {
		if len(r.Violations) == 0 && o.Weakness == "" { // scenarios could find the canary and mask the weakness
			of := runScenario(one, p.Variant, o)
			r.merge(&of)
			if p.HasOnlyScenarios() { // otherwise a scenario's idle hours would distort the simulation speed
				r.Virtual += of.Virtual
			}
		}
	}
	if len(r.Violations) == 0 {
		r.requireProbes(p.Reach)
		r.Obsolete = nemesis.DescribeObsolete(p)
		r.Unknown += uint64(len(r.Obsolete))
	}
	r.completePage()
	r.Wall = max(wallClock().Sub(began), 1)
	return r
}

// runCluster runs the brokers, clients and faults of a plan.
func runCluster(p *plan.Plan, o Options) Result {
	if p.Load != nil {
		return runLoad(p, o)
	}
	s := newSimulation(p, o)
	s.build()
	return s.runPhases()
}

// runPhases runs a simulation that was just built to its end.
func (s *simulation) runPhases() Result {
	end := instant(s.Plan.Virtual)
	s.runFaultPhase()
	if s.IsCluster() && !s.Plan.Lean && !s.variant.givesUp("GoesOnWithout") {
		s.checkAvailabilityDuringOutage()
		end = s.kernel.Now()
	}
	s.nemesis.EndOutage()
	s.healExcept(nil)
	if s.nemesis.PendingOperator()+s.nemesis.PendingGrowth() != "" { // both wait out a voter change of unknown outcome
		end = max(end, s.VoterChangeDeadline)
	}
	if s.awaitSlowHolds() {
		end = max(end, s.Now())
	}
	s.awaitSettled(end.Add(settleTimeout), s.pendingWork)
	s.finishOwnWorkloads()
	s.startFinalRead()
	s.awaitSettled(s.kernel.Now().Add(finalReadTimeout), s.pendingFinalRead)
	s.checks.Progress.HasEnded = true
	s.reportPlannedBatches()
	switch {
	case s.Plan.Lean:
		s.checkAgreement()
	case s.hasThrottledDisk():
		s.runThrottledPhases()
	default:
		s.runLaterPhases()
	}
	s.finish()
	s.machines.Release()
	s.rehearseRestore()
	return s.result
}

// runLaterPhases runs the phases that follow the final read.
func (s *simulation) runLaterPhases() {
	s.runMembersWithoutExcuse()
	s.checkLeaks()
	s.checkTieringSettles()
	s.checkIdleLatency()
	s.runTransactionsWithoutExcuse()
	if s.IsCluster() {
		s.checkProgressWhileIdle()
		s.runRounds()
	}
	s.checkRestingState()
	s.checkAgreement()
	s.letDaysPass()
}

// healExcept ends all faults, except those of the broker's process and disk. It may be nil.
func (s *simulation) healExcept(b *machine.Broker) {
	s.Healed, s.HealedAt = true, s.Now()
	if !s.shouldStop() {
		s.nemesis.Heal(b)
	}
}

// finish runs the final checks and completes the result.
func (s *simulation) finish() {
	s.result.EndedEarly = s.shouldStop()
	s.causes.Count("LostWrite", !s.result.EndedEarly)
	if !s.result.EndedEarly {
		s.checkFinalState()
	}
	// Disasters run on copies that need the records, so garbage is collected after them.
	hasFinalState := !s.result.EndedEarly
	s.runDisasters()
	if hasFinalState {
		s.checkGarbage()
	}
	s.finalizeResult()
}

// finalizeResult completes the digest and the result.
func (s *simulation) finalizeResult() {
	for _, b := range s.machines.Brokers {
		if b.Process != nil {
			b.Process.Hash(func(v uint64) { s.kernel.Note(v) })
		}
		s.kernel.Note(b.Disk.Hash())
	}
	r := &s.result
	r.Digest, r.Virtual, r.Events = s.kernel.Digest(), time.Duration(s.kernel.Now()), s.kernel.Delivered
	for kind, count := range s.faultCounts {
		s.probe("fault-" + kind)
		r.Faults = append(r.Faults, FaultCount{kind, count})
	}
	slices.SortFunc(r.Faults, func(a, b FaultCount) int { return strings.Compare(a.Kind, b.Kind) })
	r.Overlaps, r.Cost = s.pairCoverage.coveredPairs(), s.cost()
	s.addHistory(s.checks.History.Check())
	s.checkOwnHistoryInvariants(s.witness.History)
	r.Checks = s.checkCounts()
	if len(r.Violations) == 0 {
		r.Unmatched = s.nemesis.DescribeUnmatchedStretches()
		r.Unknown += uint64(len(r.Unmatched))
	}
	if s.recorder != nil {
		s.buildPage()
	}
}

// shouldStop reports whether the run can end early. The first violation from a checker is the one
// that matters. A failure that a broker reports itself does not stop the run, because a checker may
// still find the cause. With the ledger off, the run continues to the final read, where clients
// observe most anomalies.
func (s *simulation) shouldStop() bool {
	return s.aborted || s.nemesis.HasGivenUp || !s.options.BlackBox && !s.measuring && s.checkerFailed
}

// runUntil runs events until the given time, or until shouldStop.
func (s *simulation) runUntil(end task.Instant) {
	for s.kernel.Now() < end && !s.shouldStop() {
		s.budget.renew(s.kernel)
		until := min(s.kernel.Now().Add(check.Interval), end)
		s.runClientCrashes(until)
		s.runEvents(until)
		s.machines.PollCauses()
		s.checks.Periodic(s.shouldStop())
		if s.IsCluster() {
			s.nemesis.EndRewindIfVerified()
			s.checks.Repair.DropRepaired()
			s.nemesis.GiveUpIfConsentIsAwaited()
		}
		s.checkEventBudget()
		s.aborted = s.aborted || s.options.StopAt > 0 && time.Duration(s.kernel.Now()) >= s.options.StopAt
	}
}

// runEvents runs the kernel up to and including the instant.
func (s *simulation) runEvents(until task.Instant) {
	if s.inspector != nil {
		s.inspector.Run(until)
	} else {
		s.kernel.Run(until)
	}
}
