package simulate

import (
	"errors"
	"fmt"
	"math"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/mutant"
	"barnabas/sim"
)

const mutationPath = "barnabas sim museum"

const mutationHelp = `Measures how soon each historic bug is found. A trial puts the bug into the brokers and runs fresh seeds, each trial
its own, until an oracle outside the changed package reports a violation. Bugs that lose data are also hunted with the
ledger off, where only what clients saw counts. The seeds that found a bug must be clean without it.

--judges turns it round: a generator that leaves something out must miss the bug that takes just that, in twice as many
seeds as the sound judge takes to find it; and a class of checkers must report a bug of its own, so that it is missed when
it goes blind.

--write rewrites the table between <!-- museum --> and <!-- /museum --> in a file, or with --judges the one between
<!-- judges --> and <!-- /judges -->; with --mutant only that row.

Exit codes: 0 all found, 6 a bug was not found in a trial or a seed was not clean without it, 2 wrong usage, 1 anything
else.
`

// mutationCampaign holds the parameters of a mutation testing run.
type mutationCampaign struct {
	campaign
	trials, ledgerOffTrials int
	onlyMutant              string // "" for all mutants
	tablePath               string
	testCheckers            bool     // test the weakened checkers and generators instead
	invariants              []string // if not empty, ignore other invariants
	explicitProfile         bool     // --profile overrides the mutants' own profiles
}

// optionsFor returns the simulator options for one seed with mutant e.
func (m *mutationCampaign) optionsFor(e mutant.Entry, seed uint64) sim.Options {
	o := m.options(seed)
	if !m.explicitProfile && e.Profile != "" {
		o.Profile = e.Profile
	}
	return o
}

func prepareMutation(p *runner, flags *pflag.FlagSet) func() int {
	m := mutationCampaign{campaign: campaign{profile: defaultProfile}}
	f := runFlags{set: flags}
	flags.IntVar(&m.trials, "trials", 20, "how many trials of each mutant")
	flags.IntVar(&m.ledgerOffTrials, "off-trials", 3, "how many trials with the ledger off of each mutant that loses data")
	flags.StringVar(&m.onlyMutant, "mutant", "", "measure this mutant only (barnabas sim mutants lists them)")
	flags.Uint64Var(&m.seeds, "seeds", 1000, "how many seeds a trial runs before it gives up")
	flags.Uint64Var(&m.firstSeed, "first-seed", 1_000_001, "the first seed of the first trial; the others follow")
	flags.Float64Var(&f.minutes, "minutes", 1, "how many virtual minutes each seed runs")
	flags.StringVar(&m.profile, "profile", defaultProfile, "how worlds are drawn (if not given, some mutants have one of their own)")
	flags.IntVar(&f.jobs, "jobs", 1, "how many trials to run at once")
	flags.BoolVar(&m.testCheckers, "judges", false, "see whether a weak generator or a blind checker is noticed")
	flags.StringVar(&m.tablePath, "write", "", "write the table into this `file`")
	return func() int {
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
	m.jobs = f.jobs
	switch {
	case err != nil:
		return err
	case !p.HasMutants:
		return cli.Usagef("no mutant is in this binary; build one that has them: go build -tags mutants ./cmd/barnabas")
	case m.trials < 1 || m.trials > maxNodes || m.ledgerOffTrials < 0 || m.ledgerOffTrials > maxNodes:
		return cli.Usagef("--trials and --off-trials are counts up to %d", maxNodes)
	case m.seeds < 1 || m.seeds > maxSeeds || m.firstSeed > math.MaxUint64-m.seeds*uint64(m.trials+m.ledgerOffTrials):
		return cli.Usagef("--seeds %d or --first-seed %d is out of bounds", m.seeds, m.firstSeed)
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
	failed := false
	p.Print(mutantHeader)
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
		failed = failed || !x.alwaysFound()
		p.Print(x.line())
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
	if e.Loss {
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
		o.LedgerOff = h.ledgerOff
		h.seeds++
		out := p.runSeedGuarded(o)
		if h.crash = out.crash; h.crash != "" {
			return
		}
		for _, v := range out.result.Violations {
			if len(m.invariants) > 0 && !slices.Contains(m.invariants, v.Invariant) {
				continue
			}
			if h.ledgerOff && sim.SeenByClients(v.Invariant) || !h.ledgerOff && sim.Outside(v.Invariant, e.Package) {
				h.foundBy = v.Invariant
				if !h.ledgerOff || sim.OracleIn(h.foundBy) == "linearizability" {
					return
				}
			}
		}
		if h.foundBy != "" {
			return
		}
		if len(out.result.Violations) > 0 {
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
