package simulate

import (
	"fmt"
	"runtime/debug"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/linearizability"
	"barnabas/sim"
	"barnabas/sim/page"
	"barnabas/sim/plan"
)

// seedOutcome is the result of one seed.
type seedOutcome struct {
	result sim.Result
	crash  string // panic of the simulator itself, with its stack
}

func (o *seedOutcome) clean() bool { return len(o.result.Violations) == 0 && o.result.Unknown == 0 }

// exitCode returns the exit code for a seed that is not clean.
func (o *seedOutcome) exitCode() int {
	if o.result.Verdict() == sim.VerdictHarness {
		return cli.ExitFailure
	}
	return cli.ExitViolation
}

// totals aggregates the results of all reported seeds.
type totals struct {
	seeds, violations, events, unknown uint64
	operations, acked                  uint64
	checked                            linearizability.Checked
	vacuous, incomplete                uint64
	classes                            map[sim.Class]uint64 // violations by class
	failures                           map[sim.Class]uint64 // seeds by the class of their first violation
	virtual, wall                      time.Duration
	probesHit                          map[string]bool
	pairs                              pairCoverage // nil without --pairs
	checks                             checkTotals
	showChecks                         bool // the table ends with checks
}

func (t *totals) add(r *sim.Result) {
	if t.classes == nil {
		t.classes, t.failures = make(map[sim.Class]uint64), make(map[sim.Class]uint64)
		t.probesHit = make(map[string]bool)
	}
	t.seeds++
	t.checks.add(r)
	t.violations += uint64(len(r.Violations))
	for _, v := range r.Violations {
		t.classes[v.Class]++
	}
	if len(r.Violations) > 0 {
		t.failures[r.Violations[0].Class]++
	}
	switch r.Verdict() {
	case sim.VerdictVacuous:
		t.vacuous++
	case sim.VerdictIncomplete:
		t.incomplete++
	}
	t.events += r.Events
	t.operations += r.Operations
	t.acked += r.Acked
	t.unknown += r.Unknown
	t.checked.Add(r.Checked)
	t.virtual += r.Virtual
	for _, name := range r.ProbesHit {
		t.probesHit[name] = true
	}
	if t.pairs != nil {
		for _, met := range r.Overlaps {
			t.pairs[met]++
		}
	}
}

// missedProbes returns the names of the coverage probes that no seed hit.
func (t *totals) missedProbes() []string {
	names := []string{}
	for _, name := range sim.Probes() {
		if !t.probesHit[name] {
			names = append(names, name)
		}
	}
	return names
}

// reporter prints each seed's result and the campaign's summary.
type reporter interface {
	seed(r *sim.Result) error
	legend() error // explains the fault codes printed so far
	summary(t *totals) error
}

// runCampaign runs the seeds and reports them in seed order, regardless of which finishes first.
func (p *runner) runCampaign(c campaign) int {
	if err := c.createSaveDir(); err != nil {
		return p.Fail(p.path("run"), err)
	}
	p.EnableMutant(c.mutant.ID)
	out := newReporter(p.Stdout, c.json, c.showMissed)
	startTime := time.Now()
	sum := totals{showChecks: c.showChecks}
	if c.showPairs {
		sum.pairs = make(pairCoverage)
	}
	var firstFailing *uint64
	var firstPage *page.Page
	code := cli.ExitOK
	for o := range p.runSeeds(&c) {
		if o.crash != "" {
			p.Logf("%s: seed %d: the simulator failed: %s", p.path("run"), o.result.Seed, o.crash)
			p.Logf("%s", c.replayCommand(p.simInvocation(), o.result.Seed))
			return cli.ExitFailure
		}
		if v := o.result.Violations; len(c.overrides) > 0 && len(v) > 0 && v[0].Invariant == sim.BadOptions {
			return p.FailUsage(p.path("run"), cli.Usagef("--set: %s", v[0].Detail))
		}
		sum.add(&o.result)
		if err := out.seed(&o.result); err != nil {
			return p.Fail(p.path("run"), err)
		}
		failing := failure{
			&o.result, c.options(o.result.Seed), p.RunSeed,
			c.replayCommand(p.simInvocation(), o.result.Seed), c.viewCommand(p.simInvocation(), o.result.Seed), c.mutant,
		}
		failurePage, err := p.pageForSeed(&c, &failing, firstFailing == nil)
		if err != nil {
			p.Logf("%s: %v", p.path("run"), err)
		}
		if err := p.saveRun(&c, &o.result, failurePage); err != nil {
			p.Logf("%s: %v", p.path("run"), err)
		}
		if c.history != "" {
			if err := writeHistory(c.history, o.result.History); err != nil {
				return p.Fail(p.path("run"), err)
			}
		}
		if o.clean() {
			continue
		}
		if code != cli.ExitFailure {
			code = o.exitCode()
		}
		if firstFailing == nil {
			firstFailing, firstPage = &o.result.Seed, failurePage
		}
		if !c.keepGoing {
			break
		}
	}
	sum.wall = time.Since(startTime)
	err := out.legend()
	if err == nil {
		err = out.summary(&sum)
	}
	if err != nil {
		return p.Fail(p.path("run"), err)
	}
	if firstFailing != nil {
		if err := p.writeFailurePage(c.page, p.pagePath(c.page, c.json), firstPage); err != nil {
			p.Logf("%s: %v", p.path("run"), err)
		}
		p.Logf("viewer: %s", c.viewCommand(p.simInvocation(), *firstFailing))
		p.Logf("%s", c.replayCommand(p.simInvocation(), *firstFailing))
	}
	return code
}

// slowSeedInterval is the interval between log lines about a seed that is still running.
const slowSeedInterval = 2 * time.Minute

// maxBufferedOutcomes is how far a worker may run ahead of a slower one: enough to keep it busy,
// while bounding memory.
const maxBufferedOutcomes = 64

// runSeeds runs the seeds concurrently and yields their outcomes in seed order. If the caller stops
// early, running seeds are abandoned, because the process is about to exit.
func (p *runner) runSeeds(c *campaign) func(yield func(*seedOutcome) bool) {
	return func(yield func(*seedOutcome) bool) {
		stopped := make(chan struct{})
		defer close(stopped)
		jobs := min(uint64(c.jobs), c.seeds)
		// Worker w runs seeds w, w+jobs, ... and has its own channel. The reader takes from the
		// channels in rotation.
		results := make([]chan *seedOutcome, jobs)
		for w := range jobs {
			results[w] = make(chan *seedOutcome, maxBufferedOutcomes)
			go func() {
				for i := w; i < c.seeds; i += jobs {
					select {
					case results[w] <- p.runSeedGuarded(c.options(c.firstSeed + i)):
					case <-stopped:
						return
					}
				}
			}()
		}
		for i := range c.seeds {
			if !yield(<-results[i%jobs]) {
				return
			}
		}
	}
}

// runSeedGuarded runs a seed and recovers from a simulator panic. It logs a slow seed periodically,
// so that the output of a killed campaign names it.
func (p *runner) runSeedGuarded(o sim.Options) *seedOutcome {
	done := make(chan struct{})
	defer close(done)
	go func() {
		for elapsed := slowSeedInterval; ; elapsed += slowSeedInterval {
			select {
			case <-done:
				return
			case <-time.After(slowSeedInterval):
				p.Logf("%s: seed %d has been running for %v", p.path("run"), o.Seed, elapsed)
			}
		}
	}()
	return runRecovering(o.Seed, func() sim.Result { return p.RunSeed(o) })
}

// runPlanGuarded runs a plan and recovers from a simulator panic.
func (p *runner) runPlanGuarded(loaded *plan.Plan, o sim.Options) *seedOutcome {
	return runRecovering(loaded.Seed, func() sim.Result { return p.runPlan(loaded, o) })
}

func runRecovering(seed uint64, run func() sim.Result) (out *seedOutcome) {
	defer func() {
		if cause := recover(); cause != nil {
			out = &seedOutcome{result: sim.Result{Seed: seed}, crash: fmt.Sprintf("%v\n%s", cause, debug.Stack())}
		}
	}()
	return &seedOutcome{result: run()}
}
