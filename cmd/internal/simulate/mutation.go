package simulate

import (
	"errors"
	"fmt"
	"math"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/mutant"
	"barnabas/sim"
)

const mutationPath = "barnabas sim mutation"

const mutationHelp = `Mutation testing: measures how many seeds it takes to detect each mutant. A trial enables the
mutant and runs its own range of seeds until a checker outside the mutated package reports a
violation. Mutants that lose data also get black-box trials (the column LEDGER OFF), which check
only what clients observed. A seed that detects a mutant must pass without it; the first one
that does not is reported in barnabas-failure.html.

--invariant ignores all other invariants, which would often stop the run before this one is
checked. It needs --mutant, and runs no black-box trials.

--checkers tests the simulator instead. It weakens one generator or class of checkers at a time,
which must then miss a canary mutant that depends on it, even with twice the seeds that the full
simulator needs.

--write updates the table between <!-- museum --> and <!-- /museum --> in a file, or with
--checkers the one between <!-- judges --> and <!-- /judges -->. With --mutant it updates only that
row.

Exit codes: 0 all were detected, 6 a trial missed its mutant or a seed also fails without it, 2
usage error, 1 other failure.
`

// mutationCampaign holds the parameters of a mutation testing run.
type mutationCampaign struct {
	campaign
	trials, ledgerOffTrials int
	onlyMutant              string // "" for all mutants
	onlyInvariant           string // "" for all invariants
	tablePath               string
	output                  cli.OutputFormat
	testCheckers            bool     // test the weakened checkers and generators instead
	invariants              []string // if not empty, ignore other invariants
	explicitProfile         bool     // --profile was given, and overrides the simulator profile that each mutant names
}

// optionsFor returns the simulator options for one seed with mutant e.
func (m *mutationCampaign) optionsFor(e mutant.Entry, seed uint64) sim.Options {
	o := m.options(seed)
	o.OnlyInvariant = m.onlyInvariant
	if !m.explicitProfile && e.Profile != "" {
		o.Profile = e.Profile
	}
	return o
}

func prepareMutation(p *runner, flags *pflag.FlagSet) func() int {
	m := mutationCampaign{campaign: campaign{profile: defaultProfile}}
	f := runFlags{set: flags}
	flags.IntVar(&m.trials, "trials", 20, "trials per mutant")
	flags.IntVar(&m.ledgerOffTrials, "black-box-trials", 3, "black-box trials per mutant that loses data")
	flags.StringVar(&m.onlyMutant, "mutant", "", "test only the mutant with this `name` (see barnabas sim mutants)")
	flags.StringVar(&m.onlyInvariant, "invariant", "", "report only the invariant with this `name`")
	flags.Uint64Var(&m.seeds, "seeds", 1000, "maximum seeds per trial")
	flags.Uint64Var(&m.firstSeed, "first-seed", 1_000_001, "first seed of the first trial")
	flags.Float64Var(&f.minutes, "minutes", 1, "virtual minutes per seed")
	flags.StringVar(&m.profile, "profile", defaultProfile, "`name` of the profile for all mutants; without this flag, some use their own")
	flags.IntVar(&f.jobs, "jobs", 1, "trials to run in parallel")
	flags.BoolVar(&m.testCheckers, "checkers", false, "test that a weakened generator or checker misses its canary mutant")
	flags.StringVar(&m.tablePath, "write", "", "update the table in this Markdown `file`")
	output := cli.OutputFlag(flags)
	return func() int {
		m.output = *output
		m.explicitProfile = flags.Changed("profile")
		if err := m.validate(p, &f); err != nil {
			return p.FailUsage(mutationPath, err)
		}
		if m.testCheckers {
			return p.testCheckers(&m)
		}
		return p.testMutants(&m)
	}
}

func (m *mutationCampaign) validate(p *runner, f *runFlags) error {
	err := errors.Join(f.parseMinutes(&m.campaign), f.validateCounts(), p.validateProfile(m.profile), p.resolveMutant(m.onlyMutant, &m.campaign))
	m.jobs, m.onlyInvariant = f.jobs, sim.ReleasedName(m.onlyInvariant)
	switch {
	case err != nil:
		return err
	case !p.HasMutants:
		return cli.Usagef("this binary has no mutants; build it with: go build -tags mutants ./cmd/barnabas")
	case m.onlyInvariant != "" && sim.CheckerPackage(m.onlyInvariant) == "":
		return cli.Usagef("unknown invariant %q; docs/INVARIANTS.md lists them", m.onlyInvariant)
	case m.onlyInvariant != "" && (m.onlyMutant == "" || m.testCheckers || m.tablePath != ""):
		return cli.Usagef("--invariant needs --mutant, and cannot be combined with --checkers or --write")
	case m.trials < 1 || m.trials > maxNodes || m.ledgerOffTrials < 0 || m.ledgerOffTrials > maxNodes:
		return cli.Usagef("--trials must be at least 1, --black-box-trials at least 0, and both at most %d", maxNodes)
	case m.seeds < 1 || m.seeds > maxSeeds || m.firstSeed > math.MaxUint64-m.seeds*uint64(m.trials+m.ledgerOffTrials):
		return cli.Usagef("--seeds %d or --first-seed %d is out of range", m.seeds, m.firstSeed)
	}
	return nil
}

// mutationTrial runs consecutive seeds with a mutant until it is detected.
type mutationTrial struct {
	firstSeed uint64
	ledgerOff bool // check only the client history
	seeds     uint64
	foundBy   string // the violated invariant; "" if not detected
	// seeds whose violations came only from the broker's own assertions or from checkers that do
	// not qualify
	ignoredSeeds uint64
	crash        string // panic of the simulator itself
}

// testMutants tests the mutants one at a time, because the enabled mutant is global to the process.
func (p *runner) testMutants(m *mutationCampaign) int {
	var rows []mutantResult
	failed, hasPage := false, false
	if !m.output.JSON() {
		p.Print(mutantHeader)
	}
	for _, e := range mutant.All() {
		if m.onlyMutant != "" && e.Name != m.onlyMutant {
			continue
		}
		x := mutantResult{entry: e, commit: buildCommit(debug.ReadBuildInfo)}
		p.EnableMutant(e.ID)
		x.trials = m.planTrials(e)
		inParallel(m.jobs, len(x.trials), func(i int) { p.runTrial(m, e, &x.trials[i]) })
		p.EnableMutant(mutant.None)
		x.failingWithout = p.seedsFailingWithoutMutant(m, e, x.trials)
		for _, h := range x.trials {
			if h.crash != "" {
				return p.Fail(mutationPath, fmt.Errorf("mutant %s: the simulator failed: %s", e.Name, h.crash))
			}
		}
		if len(x.failingWithout) > 0 && !hasPage {
			p.reportFailureWithoutMutant(m, e, x.failingWithout[0])
			hasPage = true
		}
		failed = failed || !x.alwaysFound()
		p.Print(m.output.Choose(x.line(), x.view()))
		rows = append(rows, x)
	}
	if m.tablePath != "" {
		if err := writeMutantTable(m.tablePath, rows); err != nil {
			return p.Fail(mutationPath, err)
		}
	}
	if failed {
		return cli.ExitViolation
	}
	return cli.ExitOK
}

// planTrials returns a mutant's trials, with disjoint seed ranges.
func (m *mutationCampaign) planTrials(e mutant.Entry) []mutationTrial {
	count := m.trials
	if e.Loss && m.onlyInvariant == "" {
		count += m.ledgerOffTrials
	}
	trials := make([]mutationTrial, count)
	for i := range trials {
		trials[i] = mutationTrial{firstSeed: m.firstSeed + uint64(i)*m.seeds, ledgerOff: i >= m.trials}
	}
	return trials
}

// runTrial runs seeds until the mutant is detected. In a black-box trial it prefers a violation
// found in the whole history to one found in a single response.
func (p *runner) runTrial(m *mutationCampaign, e mutant.Entry, h *mutationTrial) {
	for h.seeds < m.seeds {
		o := m.optionsFor(e, h.firstSeed+h.seeds)
		o.BlackBox = h.ledgerOff
		h.seeds++
		out := p.runSeedGuarded(o)
		if h.crash = out.crash; h.crash != "" {
			return
		}
		for _, v := range out.result.Violations {
			if v.Invariant == m.onlyInvariant && v.Class != sim.Harness { // even if the broker checks it itself
				h.foundBy = v.Invariant
				return
			}
			if len(m.invariants) > 0 && !slices.Contains(m.invariants, v.Invariant) {
				continue
			}
			if h.ledgerOff && sim.SeenByClients(v.Invariant) || !h.ledgerOff && sim.IsCheckedOutside(v.Invariant, e.Package) {
				h.foundBy = v.Invariant
				if !h.ledgerOff || sim.CheckerPackage(h.foundBy) == "linearizability" {
					return
				}
			}
		}
		if h.foundBy != "" {
			return
		}
		if len(out.result.Violations) > 0 || len(out.result.Ignored) > 0 {
			h.ignoredSeeds++
		}
	}
}

// seedsFailingWithoutMutant returns the detecting seeds that also fail without the mutant. No
// mutant may be enabled.
func (p *runner) seedsFailingWithoutMutant(m *mutationCampaign, e mutant.Entry, trials []mutationTrial) (seeds []uint64) {
	bad := make([]bool, len(trials))
	inParallel(m.jobs, len(trials), func(i int) {
		if h := &trials[i]; h.foundBy != "" {
			bad[i] = !p.runSeedGuarded(m.optionsFor(e, h.firstSeed+h.seeds-1)).clean()
		}
	})
	for i, is := range bad {
		if is {
			seeds = append(seeds, trials[i].firstSeed+trials[i].seeds-1)
		}
	}
	return seeds
}

// inParallel calls do for 0 to count-1 on up to jobs goroutines, and waits for all calls.
func inParallel(jobs, count int, do func(i int)) {
	next := make(chan int)
	var workers sync.WaitGroup
	for range min(jobs, count) {
		workers.Go(func() {
			for i := range next {
				do(i)
			}
		})
	}
	for i := range count {
		next <- i
	}
	close(next)
	workers.Wait()
}
