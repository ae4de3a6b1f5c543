package simulate

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/config"
	"barnabas/core/mutant"
	"barnabas/sim"
)

const (
	runPath = "barnabas sim run"

	defaultProfile = "swarm"

	maxMinutes = 1e6 // almost two years, far from overflowing virtual nanoseconds

	microsecondsPerMinute = 60e6

	maxSeeds = 1 << 40
	maxNodes = 1000
)

const runIntroHelp = `Every seed is one run of one simulated cluster, a function of the flags and the commit alone. It stops after the
first seed with a violation, unless --keep-going.

With --output json there is one object a line a seed, in the order of seeds, and a summary as the last line.

Exit codes: 0 clean, 6 a violation or a check that could not decide (the last line of stderr is then the command that
replays the first one), 2 wrong usage, 1 anything else.
`

const runColumnsHelp = `
What the columns of the table mean:
  DIGEST      a checksum of everything that happened: two runs with the same digest were the same
  VIRTUAL     how long the run lasted on the simulated clocks
  WALL        how long it took here
  EVENTS      what brokers and clients were given to handle: messages, timers, ends of disk operations
  OPERATIONS  requests of clients that ended, well or badly
  ACKED       batches of records that brokers acknowledged
  VERDICT     ok, VIOLATED (a promise was broken; the lines below say which), or UNKNOWN (a check could not decide)
  FAULTS      what the simulator did to the cluster, and how often: P1×8 is eight times P1

The faults:
`

// runHelp returns the command's help, including the table's columns and fault codes.
func runHelp() string {
	return runIntroHelp + runColumnsHelp + faultLegend(func(string) bool { return true })
}

// campaign holds the validated parameters of "barnabas sim run".
type campaign struct {
	firstSeed, seeds uint64
	virtual          time.Duration
	brokers, clients int
	profile          string
	scenario         string
	mutant           mutant.Entry // ID is mutant.None if there is none
	jobs             int
	keepGoing        bool
	save             string
	history          string
	page             string // flag value; see pagePath
	json             bool
	showMissed       bool // print the coverage probes that no seed hit
	showPairs        bool // print the feature and fault coverage matrix
	twice            bool
	nondeterminism   string
	ledgerOff        bool
	weakness         string // checker or generator to weaken
}

// runFlags are the raw flags of "barnabas sim run".
type runFlags struct {
	set                          *pflag.FlagSet
	seed, seeds, firstSeed       uint64
	minutes                      float64
	brokers, clients, jobs       int
	profile, mutant              string
	scenario                     string
	keepGoing                    bool
	save, output, nondeterminism string
	history, page                string
	twice, ledger, missed        bool
	pairs                        bool
}

func prepareRun(p *runner, flags *pflag.FlagSet) func() int {
	f := runFlags{set: flags}
	flags.Uint64Var(&f.seed, "seed", 1, "run this one seed")
	flags.Uint64Var(&f.seeds, "seeds", 1, "run this many seeds")
	flags.Uint64Var(&f.firstSeed, "first-seed", 1, "the first one of them")
	flags.Float64Var(&f.minutes, "minutes", 1, "how many virtual minutes each runs, fractions allowed")
	flags.IntVar(&f.brokers, "brokers", 0, "how many brokers (default: drawn by the seed)")
	flags.IntVar(&f.clients, "clients", 0, "how many clients (default: drawn by the seed)")
	flags.StringVar(&f.profile, "profile", defaultProfile, "how worlds are drawn; help lists the profiles")
	flags.StringVar(&f.scenario, "scenario", "", "play only this scenario, or those whose names begin with this word, one for each seed; help lists them")
	flags.StringVar(&f.mutant, "mutant", "",
		"put this historic bug into the brokers (barnabas sim mutants lists them; needs a build with -tags mutants)")
	flags.IntVar(&f.jobs, "jobs", 1, "how many seeds to run at once")
	flags.BoolVar(&f.keepGoing, "keep-going", false, "go on after a seed with a violation")
	flags.StringVar(&f.save, "save", "",
		"write the plan of every failing seed into this `folder`, with a page for people, and a history where clients saw it; or, with a name that ends in .plan, that of the one seed")
	flags.StringVar(&f.history, "history", "", "write what clients did and saw to this `FILE`, for barnabas check (one seed)")
	flags.StringVar(&f.page, "picture", "", pageFlagUsage)
	flags.StringVar(&f.output, "output", "table", "table or json")
	flags.BoolVar(&f.missed, "missed", false, "end the table with the states worth testing that no seed reached (json always has them)")
	flags.BoolVar(&f.pairs, "pairs", false, "end with the number of seeds in which each feature was at work when a fault happened")
	flags.BoolVar(&f.twice, "twice", false, "run every seed twice; different digests are a violation")
	flags.StringVar(&f.nondeterminism, "plant", "",
		"plant a nondeterminism ("+strings.Join(sim.Plants(), ", ")+"), to see the determinism check fail")
	flags.BoolVar(&f.ledger, "ledger", true,
		"judge with all that the simulator knows; --ledger=false judges only by what clients saw")

	return func() int {
		if f.profile == "help" {
			return p.listProfiles()
		}
		if f.scenario == "help" {
			return p.listScenarios()
		}
		c, err := f.campaign(p)
		if err != nil {
			return p.FailUsage(runPath, err)
		}
		return p.runCampaign(c)
	}
}

// campaign validates the flags and converts them.
func (f *runFlags) campaign(p *runner) (campaign, error) {
	c := campaign{
		firstSeed: f.firstSeed, seeds: f.seeds, brokers: f.brokers, clients: f.clients, profile: f.profile, scenario: f.scenario, jobs: f.jobs,
		keepGoing: f.keepGoing, save: f.save, history: f.history, page: f.page, json: f.output == "json", showMissed: f.missed, showPairs: f.pairs,
		twice: f.twice, nondeterminism: f.nondeterminism, ledgerOff: !f.ledger,
	}
	err := errors.Join(f.parseSeeds(&c), f.parseMinutes(&c), f.validateCounts(), p.validateProfile(f.profile), f.validateScenario(),
		p.resolveMutant(f.mutant, &c), cli.OneOf("output", f.output, "table", "json"),
		cli.OneOf("plant", f.nondeterminism, append([]string{""}, sim.Plants()...)...))
	if err == nil && c.savesSinglePlan() && c.seeds > 1 {
		err = cli.Usagef("--save %s is one plan, and there are %d seeds; name a folder", c.save, c.seeds)
	}
	if err == nil && c.history != "" && c.seeds > 1 {
		err = cli.Usagef("--history %s is of one run, and there are %d seeds; take --seed S", c.history, c.seeds)
	}
	return c, err
}

func (f *runFlags) parseSeeds(c *campaign) error {
	switch {
	case f.set.Changed("seed") && (f.set.Changed("seeds") || f.set.Changed("first-seed")):
		return cli.Usagef("--seed S is one seed; for several take --seeds N and --first-seed S")
	case f.set.Changed("seed"):
		c.firstSeed, c.seeds = f.seed, 1
	case f.seeds == 0 || f.seeds > maxSeeds:
		return cli.Usagef("--seeds %d is out of bounds: take 1 to %d", f.seeds, uint64(maxSeeds))
	case f.firstSeed > math.MaxUint64-(f.seeds-1):
		return cli.Usagef("--first-seed %d with --seeds %d goes beyond the last seed, %d", f.firstSeed, f.seeds, uint64(math.MaxUint64))
	}
	return nil
}

func (f *runFlags) parseMinutes(c *campaign) error {
	if !(f.minutes <= maxMinutes) { // negated, so that NaN is rejected too
		return cli.Usagef("--minutes %v is out of bounds: take at most %d", f.minutes, int(maxMinutes))
	}
	c.virtual = time.Duration(math.Round(f.minutes*microsecondsPerMinute)) * time.Microsecond
	if c.virtual <= 0 {
		return cli.Usagef("--minutes %v is out of bounds: take a microsecond or more", f.minutes)
	}
	return nil
}

func (f *runFlags) validateCounts() error {
	var errs []error
	for _, n := range []struct {
		flag  string
		count int
	}{{"brokers", f.brokers}, {"clients", f.clients}, {"jobs", f.jobs}} {
		if f.set.Changed(n.flag) && (n.count < 1 || n.count > maxNodes) {
			errs = append(errs, cli.Usagef("--%s %d is out of bounds: take 1 to %d", n.flag, n.count, maxNodes))
		}
	}
	return errors.Join(errs...)
}

func (p *runner) validateProfile(name string) error {
	var names []string
	for _, known := range p.Profiles() {
		names = append(names, known.Name)
	}
	if slices.Contains(names, name) {
		return nil
	}
	return cli.Usagef("there is no profile %q; the nearest is %s (--profile help lists them)", name, config.Nearest(name, names))
}

func (p *runner) resolveMutant(name string, c *campaign) error {
	if name == "" {
		return nil
	}
	var names []string
	for _, m := range mutant.All() {
		names = append(names, m.Name)
	}
	m, found := mutant.Find(name)
	switch {
	case !found:
		return cli.Usagef("there is no mutant %q; the nearest is %s (barnabas sim mutants lists them)", name, config.Nearest(name, names))
	case !p.HasMutants:
		return cli.Usagef("mutant %s is not in this binary; build one that has it: go build -tags mutants ./cmd/barnabas", name)
	}
	c.mutant = m
	return nil
}

// options returns the simulator options for a seed.
func (c *campaign) options(seed uint64) sim.Options {
	return sim.Options{Seed: seed, Virtual: c.virtual, Brokers: c.brokers, Clients: c.clients, Profile: c.profile, Scenario: c.scenario, Twice: c.twice, Plant: c.nondeterminism, LedgerOff: c.ledgerOff, KeepHistory: c.history != "", Weakness: c.weakness}
}

// replayCommand returns the command line that reruns one seed. It spells out every relevant flag,
// so that a changed default does not alter the run.
func (c *campaign) replayCommand(program string, seed uint64) string {
	words := []string{
		program, "sim run --seed", strconv.FormatUint(seed, 10), "--minutes", formatMinutes(c.virtual), "--profile", c.profile,
	}
	if c.scenario != "" {
		words = append(words, "--scenario", c.scenario)
	}
	if c.brokers > 0 {
		words = append(words, "--brokers", strconv.Itoa(c.brokers))
	}
	if c.clients > 0 {
		words = append(words, "--clients", strconv.Itoa(c.clients))
	}
	if c.mutant.ID != mutant.None {
		words = append(words, "--mutant", c.mutant.Name)
	}
	if c.ledgerOff {
		words = append(words, "--ledger=false")
	}
	if c.twice {
		words = append(words, "--twice")
	}
	if c.nondeterminism != "" {
		words = append(words, "--plant", c.nondeterminism)
	}
	return strings.Join(words, " ")
}

// formatMinutes formats d for --minutes, so that it parses back to the same microsecond.
func formatMinutes(d time.Duration) string {
	return strconv.FormatFloat(float64(d/time.Microsecond)/microsecondsPerMinute, 'f', -1, 64)
}

func (p *runner) listProfiles() int {
	var b strings.Builder
	for _, known := range p.Profiles() {
		fmt.Fprintf(&b, "%-12s %s\n", known.Name, known.Doc)
	}
	return p.Print(b.String())
}
