package simulate

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
	"barnabas/sim/shrink"
)

const shrinkHelp = `Minimizes a failing plan by delta debugging. It removes clients, faults, batches, brokers, configs
and time for as long as the run's first violation keeps its signature: the invariant, and the
message without names and numbers. A plan that needs its mutant to fail keeps needing it. The result
is written to --out, with comments on its size and violation.

Exit codes: 0 a plan was written, 1 the plan does not fail or another failure, 2 usage error.
`

func prepareShrink(p *runner, flags *pflag.FlagSet) func() int {
	var budget time.Duration
	cli.DurationVar(flags, &budget, "budget", 5*time.Minute, "maximum time to spend")
	out := flags.String("out", "", "write the plan to this `file` (default: FILE with the extension .small.plan)")
	jobs := flags.Int("jobs", 2, "runs in parallel")
	output := cli.OutputFlag(flags)
	return func() int {
		switch {
		case budget <= 0:
			return p.FailUsage(p.path("shrink"), cli.Usagef("--budget %v is out of range: must be positive", budget))
		case *jobs < 1 || *jobs > maxNodes:
			return p.FailUsage(p.path("shrink"), cli.Usagef("--jobs %d is out of range: must be 1 to %d", *jobs, maxNodes))
		}
		loaded, code := p.loadPlan(p.path("shrink"), flags.Args(), false)
		if loaded == nil {
			return code
		}
		if *out == "" {
			*out = strings.TrimSuffix(flags.Arg(0), planSuffix) + ".small" + planSuffix
		}
		return p.shrink(loaded, flags.Arg(0), *out, budget, *jobs, output)
	}
}

func (p *runner) shrink(loaded *plan.Plan, from, to string, budget time.Duration, jobs int, output *cli.OutputFormat) int {
	startTime, options := time.Now(), sim.Options{UntilViolation: true, Extensions: p.extensions}
	first := p.runPlanGuarded(loaded, options)
	switch {
	case first.crash != "":
		return p.Fail(p.path("shrink"), fmt.Errorf("%s: the simulator failed: %s", from, first.crash))
	case len(first.result.Violations) == 0:
		return p.Fail(p.path("shrink"), fmt.Errorf("%s: the plan has no violation, so there is nothing to shrink", from))
	}
	invariant, at := first.result.Violations[0].Invariant, time.Duration(first.result.Violations[0].At)
	p.Logf("%s violates %s at %v", from, invariant, at)
	fails := func(candidate *plan.Plan) bool {
		if p.extensions.Check(candidate) != nil {
			return false
		}
		o := p.runPlanGuarded(candidate, options)
		if o.crash != "" || len(o.result.Violations) == 0 {
			return false
		}
		v := o.result.Violations[0]
		return v.Invariant == invariant && v.Signature == first.result.Violations[0].Signature
	}
	m, _ := mutant.Find(loaded.Mutant)
	needsMutant := func(candidate *plan.Plan) bool {
		p.EnableMutant(mutant.None)
		defer p.EnableMutant(m.ID)
		o := p.runPlanGuarded(candidate, options)
		return o.crash == "" && len(o.result.Violations) == 0
	}
	if m.ID == mutant.None {
		needsMutant = nil
	} else if !needsMutant(loaded) {
		p.Logf("%s also fails without the mutant %s", from, m.Name)
		needsMutant = nil
	}
	small, runs := shrink.Minimize(loaded, at, shrink.Options{
		Jobs: jobs, Fails: fails, Confirm: needsMutant,
		Expired: func() bool { return time.Since(startTime) > budget },
		Progress: func(what string, best *plan.Plan, runs int) {
			p.Logf("%6d runs, %8s: %-10s %s", runs, time.Since(startTime).Round(time.Second), what, formatPlanSize(best))
		},
	})
	small.Expect = invariant
	last := p.runPlanGuarded(small, options)
	comments := []string{fmt.Sprintf("shrunk from %s in %s, %d runs: %s", from, time.Since(startTime).Round(time.Second), runs, formatPlanSize(small))}
	if len(last.result.Violations) > 0 {
		v := last.result.Violations[0]
		comments = append(comments, fmt.Sprintf("%s at %v ms: %s", v.Invariant, instantMs(v.At), v.Detail))
	}
	if err := writePlan(to, small, comments); err != nil {
		return p.Fail(p.path("shrink"), fmt.Errorf("could not write the plan: %w", err))
	}
	command := p.simInvocation() + " replay " + cli.ShellQuoteIfNeeded(to)
	if m.ID != mutant.None {
		p.Logf("the plan enables the mutant %s", m.Name)
	}
	text := fmt.Sprintf("%s: %s, %d runs in %s\n", to, formatPlanSize(small), runs, time.Since(startTime).Round(time.Second))
	view := map[string]any{
		"plan": to, "invariant": invariant, "runs": runs,
		"faults": len(small.Faults), "operations": small.Operations(), "clients": len(small.Clients), "brokers": small.Brokers(),
	}
	if code := p.Print(output.Choose(text, view)); code != cli.ExitOK {
		return code
	}
	p.Logf("%s", command)
	return cli.ExitOK
}

func formatPlanSize(p *plan.Plan) string {
	return fmt.Sprintf("%d faults, %d operations, %d clients, %d brokers, %s", len(p.Faults), p.Operations(), len(p.Clients), p.Brokers(), formatDuration(p.Virtual))
}
