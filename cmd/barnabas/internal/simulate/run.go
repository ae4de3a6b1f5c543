package simulate

import (
	"fmt"
	"runtime/debug"
	"time"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/sim"
	"barnabas/sim/page"
	"barnabas/sim/plan"
)

// seedOutcome is what became of one seed.
type seedOutcome struct {
	result sim.Result
	crash  string // the simulator itself failed: the cause and its stack
}

func (o *seedOutcome) clean() bool { return len(o.result.Violations) == 0 && o.result.Unknown == 0 }

// totals is what all printed seeds found together.
type totals struct {
	seeds, violations, events, unknown uint64
	operations, acked                  uint64
	virtual, wall                      time.Duration
	probesHit                          [sim.MarksMax]bool
	pairs                              pairCoverage // nil: nobody wants to know
}

func (t *totals) add(r *sim.Result) {
	t.seeds++
	t.violations += uint64(len(r.Violations))
	t.events += r.Events
	t.operations += r.Operations
	t.acked += r.Acked
	t.unknown += r.Unknown
	t.virtual += r.Virtual
	for probe, seen := range r.Seen {
		t.probesHit[probe] = t.probesHit[probe] || seen
	}
	if t.pairs != nil {
		for _, met := range r.Met {
			t.pairs[met]++
		}
	}
}

// missedProbes returns the names of the marks that no seed reached.
func (t *totals) missedProbes() []string {
	names := []string{}
	for probe, name := range sim.Marks() {
		if !t.probesHit[probe] {
			names = append(names, name)
		}
	}
	return names
}

// reporter prints seeds and the end of a campaign.
type reporter interface {
	seed(r *sim.Result) error
	legend() error // explains the faults of the seeds so far
	summary(t *totals) error
}

// runCampaign runs the campaign. What it prints depends on the order of seeds alone, not on which one ends first.
func (p *runner) runCampaign(c campaign) int {
	if err := c.createSaveDir(); err != nil {
		return p.Fail(runPath, err)
	}
	p.EnableMutant(c.mutant.ID)
	out := newReporter(p.Stdout, c.json, c.showMissed)
	startTime := time.Now()
	var sum totals
	if c.showPairs {
		sum.pairs = make(pairCoverage)
	}
	var firstFailing *uint64
	var firstPage *page.Page
	for o := range p.runSeeds(&c) {
		if o.crash != "" {
			p.Logf("%s: seed %d: the simulator failed: %s", runPath, o.result.Seed, o.crash)
			p.Logf("%s", c.replayCommand(p.Invocation, o.result.Seed))
			return cli.ExitFailure
		}
		sum.add(&o.result)
		if err := out.seed(&o.result); err != nil {
			return p.Fail(runPath, err)
		}
		failing := failure{&o.result, c.options(o.result.Seed), p.RunSeed, c.replayCommand(p.Invocation, o.result.Seed), c.mutant}
		failurePage, err := p.pageForSeed(&c, &failing, firstFailing == nil)
		if err != nil {
			p.Logf("%s: %v", runPath, err)
		}
		if err := p.saveRun(&c, &o.result, failurePage); err != nil {
			p.Logf("%s: %v", runPath, err)
		}
		if c.history != "" {
			if err := writeHistory(c.history, o.result.History); err != nil {
				return p.Fail(runPath, err)
			}
		}
		if o.clean() {
			continue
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
		return p.Fail(runPath, err)
	}
	if firstFailing != nil {
		if err := p.writeFailurePage(c.page, p.pagePath(c.page, c.json), firstPage); err != nil {
			p.Logf("%s: %v", runPath, err)
		}
		p.Logf("%s", c.replayCommand(p.Invocation, *firstFailing))
		return cli.ExitViolation
	}
	return cli.ExitOK
}

// slowSeedInterval is how long a seed may take before it is spoken of.
const slowSeedInterval = 2 * time.Minute

// maxBufferedOutcomes is how many results a worker holds for a slower one: enough that none idles, no more than fit in memory.
const maxBufferedOutcomes = 64

// runSeeds runs the seeds, several at once, and yields what became of them in the order of seeds. When the caller stops,
// seeds that still run are left to themselves: the process is about to end, and a long one is not worth waiting for.
func (p *runner) runSeeds(c *campaign) func(yield func(*seedOutcome) bool) {
	return func(yield func(*seedOutcome) bool) {
		stopped := make(chan struct{})
		defer close(stopped)
		jobs := min(uint64(c.jobs), c.seeds)
		// One channel a worker: worker w runs the seeds w, w+jobs, … and the reader goes round.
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

// runSeedGuarded runs a seed. Of one that takes long it says so, again and again: when a campaign is ended from outside, its last words name the seed.
func (p *runner) runSeedGuarded(o sim.Options) *seedOutcome {
	done := make(chan struct{})
	defer close(done)
	go func() {
		for elapsed := slowSeedInterval; ; elapsed += slowSeedInterval {
			select {
			case <-done:
				return
			case <-time.After(slowSeedInterval):
				p.Logf("%s: seed %d has been running for %v", runPath, o.Seed, elapsed)
			}
		}
	}()
	return runRecovering(o.Seed, func() sim.Result { return p.RunSeed(o) })
}

// runPlanGuarded runs a plan.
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
