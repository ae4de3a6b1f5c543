package simulate

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

const (
	defaultProfile = "swarm"

	maxMinutes = 1e6 // almost two years, far from overflowing virtual nanoseconds

	microsecondsPerMinute = 60e6

	maxSeeds = 1 << 40
	maxNodes = 1000
)

const runIntroHelp = `Each seed is one run of a simulated cluster, determined only by the flags and the commit. The
command stops after the first seed with a violation, unless --keep-going is given.

--output json prints one object per seed, in seed order, followed by a summary.

Exit codes: 0 no violation, 6 a violation or an inconclusive check (the last line of stderr is then
the command that replays the first one), 2 usage error, 1 a harness failure or another error.
`

const runColumnsHelp = `
Columns:

  DIGEST      checksum of all events: runs with the same digest are identical
  VIRTUAL     simulated time
  WALL        real time
  EVENTS      messages, timers and disk completions that brokers and clients handled
  OPERATIONS  client requests that completed, successfully or not
  ACKED       record batches that brokers acknowledged
  VERDICT     ok, VIOLATED (the invariants are listed below it), UNKNOWN (inconclusive), vacuous
              (no record was acknowledged), incomplete (a fault ended the run before its final
              read), or HARNESS (the simulator failed, not the broker)
  FAULTS      injected faults and their counts: P1×8 means fault P1, eight times

Faults:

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
	showChecks       bool // print how often each check was active
	twice            bool
	nondeterminism   string
	ledgerOff        bool
	weakness         string         // checker or generator to weaken
	overrides        []plan.Setting // broker configs from --set
	variant          string
	extensions       sim.Extensions
}

// runFlags are the raw flags of "barnabas sim run".
type runFlags struct {
	set                          *pflag.FlagSet
	seed, seeds, firstSeed       uint64
	minutes                      float64
	brokers, clients, jobs       int
	profile, mutant              string
	scenario, variant            string
	keepGoing                    bool
	save, output, nondeterminism string
	history, page                string
	twice, missed                bool
	blackBox                     bool
	overrides                    []string
	pairs, checks                bool
}

func prepareRun(p *runner, flags *pflag.FlagSet) func() int {
	f := runFlags{set: flags}
	flags.Uint64Var(&f.seed, "seed", 1, "run only this seed")
	flags.Uint64Var(&f.seeds, "seeds", 1, "number of seeds to run")
	flags.Uint64Var(&f.firstSeed, "first-seed", 1, "first seed for --seeds")
	f.registerGeneration(p, flags)
	flags.IntVar(&f.jobs, "jobs", 1, "seeds to run in parallel")
	flags.BoolVar(&f.keepGoing, "keep-going", false, "continue after a seed with a violation")
	flags.StringVar(&f.save, "save", "",
		"write each failing seed's plan and report, and its history if that has anomalies, to the directory `path`; a path that ends in .plan saves the plan of a single seed")
	flags.StringVar(&f.history, "history", "", "write the client history of a single seed to this `FILE`, for barnabas check")
	flags.StringVar(&f.page, "report", "", pageFlagUsage)
	flags.StringVar(&f.output, "output", "table", "output `format`: table or json")
	flags.BoolVar(&f.missed, "missed", false, "list the coverage probes that no seed hit (always included in JSON)")
	flags.BoolVar(&f.pairs, "pairs", false, "print how many seeds combined each feature with each fault")
	flags.BoolVar(&f.checks, "checks", false, "print how often each check was active and excused (always included in JSON)")
	flags.BoolVar(&f.twice, "twice", false, "run every seed twice and report different digests as a violation")
	flags.StringVar(&f.nondeterminism, "nondeterminism", "",
		"inject this `kind` of nondeterminism ("+strings.Join(sim.NondeterminismSources(), ", ")+"), to test the determinism check")
	addBlackBoxFlag(flags, &f.blackBox)

	return func() int {
		if code, isHelp := f.listChoices(p); isHelp {
			return code
		}
		c, err := f.campaign(p)
		if err != nil {
			return p.FailUsage(p.path("run"), err)
		}
		return p.runCampaign(c)
	}
}

// registerGeneration declares the flags that determine the plan of a seed.
func (f *runFlags) registerGeneration(p *runner, flags *pflag.FlagSet) {
	flags.Float64Var(&f.minutes, "minutes", 1, "virtual minutes per seed; may be fractional")
	flags.IntVar(&f.brokers, "brokers", 0, "number of brokers (default: chosen by the seed)")
	flags.IntVar(&f.clients, "clients", 0, "number of clients (default: chosen by the seed)")
	flags.StringVar(&f.profile, "profile", defaultProfile, "`name` of the profile that generates the runs; help lists them")
	flags.StringVar(&f.scenario, "scenario", "", "run only the scenarios with this `name` or name prefix, one per seed; help lists them")
	p.registerVariant(flags, &f.variant, variantFlagUsage)
	flags.StringVar(&f.mutant, "mutant", "",
		"enable the mutant with this `name` (see barnabas sim mutants); needs -tags mutants")
	flags.StringArrayVar(&f.overrides, "set", nil, "override a broker config with `key=value` and omit scenarios; may be repeated")
}

// listChoices lists the values of the first flag that is "help", if there is one.
func (f *runFlags) listChoices(p *runner) (code int, isHelp bool) {
	switch "help" {
	case f.profile:
		return p.listProfiles(), true
	case f.scenario:
		return p.listScenarios(), true
	case f.variant:
		return p.listVariants(), true
	}
	return 0, false
}

// campaign validates the flags and converts them.
func (f *runFlags) campaign(p *runner) (campaign, error) {
	c := campaign{
		firstSeed: f.firstSeed, seeds: f.seeds, brokers: f.brokers, clients: f.clients, profile: f.profile, scenario: f.scenario, jobs: f.jobs,
		keepGoing: f.keepGoing, save: f.save, history: f.history, page: f.page, json: f.output == "json", showMissed: f.missed, showPairs: f.pairs, showChecks: f.checks,
		twice: f.twice, nondeterminism: f.nondeterminism, ledgerOff: f.blackBox, variant: f.variant, extensions: p.extensions,
	}
	err := errors.Join(f.parseSeeds(&c), f.parseMinutes(&c), f.validateCounts(), p.validateProfile(f.profile), f.resolveScenario(p, &c),
		p.validateVariant(f.variant), p.resolveMutant(f.mutant, &c), cli.OneOf("output", f.output, "table", "json"),
		cli.OneOf("nondeterminism", f.nondeterminism, append([]string{""}, sim.NondeterminismSources()...)...))
	if err == nil {
		err = f.parseOverrides(&c)
	}
	if err == nil && c.savesSinglePlan() && c.seeds > 1 {
		err = cli.Usagef("--save %s holds one plan, but there are %d seeds; specify a directory", c.save, c.seeds)
	}
	if err == nil && c.history != "" && c.seeds > 1 {
		err = cli.Usagef("--history %s holds one run, but there are %d seeds; use --seed S", c.history, c.seeds)
	}
	return c, err
}

func (f *runFlags) parseSeeds(c *campaign) error {
	switch {
	case f.set.Changed("seed") && (f.set.Changed("seeds") || f.set.Changed("first-seed")):
		return cli.Usagef("--seed cannot be used with --seeds or --first-seed")
	case f.set.Changed("seed"):
		c.firstSeed, c.seeds = f.seed, 1
	case f.seeds == 0 || f.seeds > maxSeeds:
		return cli.Usagef("--seeds %d is out of range: must be 1 to %d", f.seeds, uint64(maxSeeds))
	case f.firstSeed > math.MaxUint64-(f.seeds-1):
		return cli.Usagef("--first-seed %d with --seeds %d exceeds the last seed, %d", f.firstSeed, f.seeds, uint64(math.MaxUint64))
	}
	return nil
}

func (f *runFlags) parseOverrides(c *campaign) error {
	for _, pair := range f.overrides {
		name, value, found := strings.Cut(pair, "=")
		if name = strings.TrimSpace(name); !found || name == "" {
			return cli.Usagef("--set %q: want key=value", pair)
		}
		c.overrides = append(c.overrides, plan.Setting{Name: name, Value: value})
	}
	if err := sim.CheckOverrides(c.options(c.firstSeed)); err != nil {
		return cli.Usagef("--set: %v", err)
	}
	return nil
}

func (f *runFlags) parseMinutes(c *campaign) error {
	if !(f.minutes <= maxMinutes) { // negated, so that NaN is rejected too
		return cli.Usagef("--minutes %v is out of range: must be at most %d", f.minutes, int(maxMinutes))
	}
	c.virtual = time.Duration(math.Round(f.minutes*microsecondsPerMinute)) * time.Microsecond
	if c.virtual <= 0 {
		return cli.Usagef("--minutes %v is out of range: must be at least a microsecond", f.minutes)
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
			errs = append(errs, cli.Usagef("--%s %d is out of range: must be 1 to %d", n.flag, n.count, maxNodes))
		}
	}
	return errors.Join(errs...)
}

func (p *runner) validateProfile(name string) error {
	var names []string
	for _, known := range p.Profiles() {
		if name == known.Name {
			return nil
		}
		names = append(names, known.Name)
	}
	return cli.Usagef("unknown profile %q; did you mean %s? (--profile help lists them)", name, config.Nearest(name, names))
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
		return cli.Usagef("unknown mutant %q; did you mean %s? (barnabas sim mutants lists them)", name, config.Nearest(name, names))
	case !p.HasMutants:
		return cli.Usagef("mutant %s is not in this binary; build it with: go build -tags mutants ./cmd/barnabas", name)
	}
	c.mutant = m
	return nil
}

// options returns the simulator options for a seed.
func (c *campaign) options(seed uint64) sim.Options {
	return sim.Options{
		Seed: seed, Virtual: c.virtual, Brokers: c.brokers, Clients: c.clients, Profile: c.profile, Scenario: c.scenario,
		Twice: c.twice, Nondeterminism: c.nondeterminism, BlackBox: c.ledgerOff, KeepHistory: c.history != "", Weakness: c.weakness,
		Set: c.overrides, Variant: c.variant, Extensions: c.extensions,
	}
}

// replayCommand returns the command line that reruns one seed. It spells out every relevant flag,
// so that a changed default does not alter the run.
func (c *campaign) replayCommand(program string, seed uint64) string {
	words := []string{
		program, "run --seed", strconv.FormatUint(seed, 10), "--minutes", formatMinutes(c.virtual), "--profile", c.profile,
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
	for _, s := range c.overrides {
		words = append(words, "--set", cli.ShellQuoteIfNeeded(s.Name+"="+s.Value))
	}
	if c.variant != "" {
		words = append(words, "--variant", c.variant)
	}
	if c.mutant.ID != mutant.None {
		words = append(words, "--mutant", c.mutant.Name)
	}
	if c.ledgerOff {
		words = append(words, "--black-box")
	}
	if c.twice {
		words = append(words, "--twice")
	}
	if c.nondeterminism != "" {
		words = append(words, "--nondeterminism", c.nondeterminism)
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
		fmt.Fprintf(&b, "%-22s %s\n", known.Name, known.Doc)
	}
	return p.Print(b.String())
}

func addBlackBoxFlag(flags *pflag.FlagSet, value *bool) {
	flags.BoolVar(value, "black-box", false, "check only what clients observed, not the state of brokers and disks")
}
