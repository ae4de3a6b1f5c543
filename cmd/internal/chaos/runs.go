package chaos

import (
	"context"
	"slices"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/delivery"
)

// run runs the experiment, writes its reports, and returns the exit code.
func (e *experiment) run() int {
	stopped, release := e.p.NotifyStop()
	defer release()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		select {
		case <-stopped:
			cancel()
		case <-ctx.Done():
		}
	}()
	e.groups = groupWatcher{inputs: e.inputs, ownsCluster: true}
	var runs []*seedRun
	code := cli.ExitOK
	for r := e.runFirst(ctx); ; r = e.runNth(ctx, len(runs)) {
		isLast := uint64(len(runs)+1) == e.seeds
		if isLast && r.err == nil {
			r = e.completeCoverage(ctx, r)
		}
		if isLast && r.err == nil {
			r.untested = e.listUntested()
		}
		runs, code = append(runs, r), e.report(r)
		if code != cli.ExitOK || isLast {
			break
		}
	}
	return e.conclude(ctx, runs, code)
}

func (e *experiment) runNth(ctx context.Context, n int) *seedRun {
	failsSend := n == 0 && e.givenFaults == nil && e.selects("sends") && e.pace.uses("Produce")
	return e.runSeed(ctx, runPlan{seed: e.firstSeed + uint64(n), fixedFaults: e.givenFaults, failsSend: failsSend})
}

// runFirst runs the baseline, the aimed faults and the first seed, until one of them does not pass.
func (e *experiment) runFirst(ctx context.Context) *seedRun {
	var early *seedRun
	if e.mayRunOnlyOnce() {
		early = e.runNth(ctx, 0)
		if !early.isChecked() {
			return early
		}
		e.hasFedFile = true
	}
	baseline := e.runBaseline(ctx)
	switch {
	case ctx.Err() != nil:
		baseline.err = errInterrupted
		return baseline
	case baseline.err != nil && early != nil && skipsProcessedInputs(early.found, baseline.found):
		e.p.Logf("warning: the service skips the IDs that it has seen, so there is no baseline; %s", freshStateAdvice)
		early.requireCauses()
		early.withdrawPass(hiddenLossDoubt, early.findHiddenLoss())
		return early
	case baseline.err != nil:
		return baseline
	case early != nil && early.isViolated():
		return early
	}
	e.allStruck = nil // only a run that is compared with the baseline covers anything
	e.p.Logf("%s", e.describePace())
	for _, targets := range [][]target{e.aim(), e.stagedTargets()} {
		if aimed := e.runAimed(ctx, e.firstSeed, targets); aimed != nil {
			return aimed
		}
	}
	return e.runNth(ctx, 0)
}

// mayRunOnlyOnce reports whether the flags suit a service that remembers its inputs forever. A file
// has no new IDs for a second run, so the seed must then precede the baseline.
func (e *experiment) mayRunOnlyOnce() bool {
	hasCommands := e.setupCommand+e.inputCommand+e.outputCommand+e.checkCommand != ""
	return e.source.file != "" && e.seeds == 1 && !hasCommands && !e.trustsBaseline
}

// skipsProcessedInputs reports whether the second run had inputs, but none with an output in both.
func skipsProcessedInputs(first, second *snapshot) bool {
	return second != nil && second.input.count > 0 && !slices.ContainsFunc(second.entries, func(e *entry) bool {
		before := first.byID[e.id]
		return len(e.inputs) > 0 && len(e.outputs) > 0 && before != nil && len(before.outputs) > 0
	})
}

// requireCauses keeps a filter or a fan-out from counting as a violation without a baseline.
func (r *seedRun) requireCauses() {
	if countInputs(r.incidents) < r.result.count(delivery.Lost)+r.result.count(delivery.Duplicated) {
		r.result.Verdict, r.result.Cause = inconclusive, ""
		r.result.addDoubt("the service may do the same without faults", "no fault explains some of these records")
	}
}

// conclude shrinks a violation, and writes the files. They are also written before the reruns, in
// case the command is killed meanwhile.
func (e *experiment) conclude(ctx context.Context, runs []*seedRun, code int) int {
	last := runs[len(runs)-1]
	err := e.writeFiles(runs)
	if last.isViolated() && e.hasWorked && e.givenFaults == nil && e.maxReruns > 0 && len(last.struck) > 0 {
		last.shrink(ctx)
		err = e.writeFiles(runs)
	}
	if err != nil {
		code = max(code, e.p.Fail(chaosPath, err))
	}
	if last.err == nil {
		if targets := e.targets(); len(targets) > 0 && e.hasWorked {
			e.p.Logf("tested: %s", describeTargets(targets))
		}
		if len(last.untested) > 0 {
			e.p.Logf("not tested: %s", describeUntested(last.untested))
		}
		e.warnOfHazards()
		if e.sendsWarning != "" {
			e.p.Logf("warning: these runs have passed, but %s", e.sendsWarning)
		}
	} else if last.hasStarted && last.err != errInterrupted {
		if err == nil && last.hasPage() {
			e.p.Logf("Timeline: %s", e.pageFile)
		}
		e.p.Logf("%s:\n%s", last.describeReproduction(), last.repeatCommand())
	}
	return code
}
