package simulate

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/sim"
	engine "barnabas/sim/campaign"
	"barnabas/sim/reach"
)

const campaignHelp = `Runs seeds in worker processes until --seeds or --for is reached, or until Ctrl-C, and keeps the
results in DIR. The same command resumes, also after kill -9. --for counts the time of all
invocations together: raise it to continue a campaign that has used its time. The binary and the
flags from --seeds to --mutant cannot change.

Without --minutes, three of four seeds of the default profile run for only 15 virtual seconds.

A binary with Go's coverage also records the branches that its runs execute. Without --seeds, it
gives half of the time to reruns: the plans that executed rare branches, with other seeds and added
faults. Their findings replay in an ordinary binary. "just campaign" builds such a binary.

A seed's finding is its first violation, or the crash, timeout or memory overrun of its worker.
Failures with the same guarantee and cause are one finding, with a variant for each signature.
DIR/findings has a plan, a failure page and a Go test for each variant.
Shrinking the plans takes at most a fifth of the time. One seed in 100 is run again in another
process, and must have the same digest.

Shards may share DIR, or each have their own. barnabas sim report merges them.

` + reportExitHelp + `
With --shard, the exit code is 0 once the shard has used its seeds or its time, whatever it found,
so that a job scheduler retries only shards that were interrupted.
`

// statusInterval is the time between progress lines if stderr is not a terminal.
const statusInterval = time.Minute

const maxSeedMemoryMiB = 1 << 30

// campaignFlags are the raw flags of "barnabas sim campaign".
type campaignFlags struct {
	run                          runFlags
	report                       reportFlags
	duration, seedTimeout        time.Duration
	shard, toward                string
	seedMemoryMiB                int64
	noShrink, noReruns, isWorker bool
}

func prepareCampaign(p *runner, flags *pflag.FlagSet) func() int {
	f := campaignFlags{run: runFlags{set: flags}}
	cli.DurationVar(flags, &f.duration, "for", 0, "total running time, such as 8h (default: no limit)")
	flags.Uint64Var(&f.run.seeds, "seeds", 0, "number of seeds, in all shards together (default: no limit)")
	flags.Uint64Var(&f.run.firstSeed, "first-seed", 1, "first seed")
	flags.Float64Var(&f.run.minutes, "minutes", 1, "virtual minutes per seed; may be fractional")
	flags.IntVar(&f.run.brokers, "brokers", 0, "number of brokers (default: chosen by the seed)")
	flags.IntVar(&f.run.clients, "clients", 0, "number of clients (default: chosen by the seed)")
	flags.StringVar(&f.run.profile, "profile", defaultProfile, "`name` of the profile that generates the runs; help lists them")
	flags.StringVar(&f.run.scenario, "scenario", "", "run only the scenarios with this `name` or name prefix")
	flags.StringArrayVar(&f.run.overrides, "set", nil, "override a broker config with `key=value` and omit scenarios; may be repeated")
	p.registerVariant(flags, &f.run.variant, variantFlagUsage)
	flags.StringVar(&f.run.mutant, "mutant", "", "enable the mutant with this `name`; needs -tags mutants")
	flags.IntVar(&f.run.jobs, "jobs", 0, "worker processes (default: one per CPU)")
	flags.StringVar(&f.shard, "shard", "", "run only shard `I/N`, from 0/N to N-1/N")
	cli.DurationVar(flags, &f.seedTimeout, "seed-timeout", 5*time.Minute, "real time after which a seed is a finding")
	flags.Int64Var(&f.seedMemoryMiB, "seed-memory", 2048, "memory in `MiB` above which a seed is a finding")
	flags.BoolVar(&f.noShrink, "no-shrink", false, "do not shrink the plans of findings")
	flags.BoolVar(&f.noReruns, "no-reruns", false, "run only fresh seeds, even with coverage")
	if p.program == "" {
		flags.StringVar(&f.toward, "toward", "", "favor the branches of the checkout that differ from this Git `revision`")
	}
	f.report.register(flags)
	flags.BoolVar(&f.isWorker, "worker", false, "")
	flags.Lookup("worker").Hidden = true
	return func() int {
		switch {
		case f.isWorker:
			engine.Serve(engine.Simulator{Draw: sim.Generate, RunPlan: sim.RunPlan, Extensions: p.extensions})
		case f.run.profile == "help":
			return p.listProfiles()
		case f.run.scenario == "help":
			return p.listScenarios()
		case f.run.variant == "help":
			return p.listVariants()
		}
		config, err := f.config(p, flags)
		if err != nil {
			return p.FailUsage(p.path("campaign"), err)
		}
		return p.runShard(config, &f)
	}
}

// config validates the flags and converts them.
func (f *campaignFlags) config(p *runner, flags *pflag.FlagSet) (*engine.Config, error) {
	if flags.NArg() != 1 || flags.Arg(0) == "" {
		return nil, cli.Usagef("specify exactly one DIR for the campaign's results")
	}
	run := f.run
	run.output = f.report.output
	if !flags.Changed("seeds") {
		run.seeds = 1 // valid for "sim run", which has no campaign without a limit
	}
	b, err := run.campaign(p)
	c := &engine.Config{
		Dir: flags.Arg(0), Shard: engine.Shard{Count: 1}, For: f.duration, Jobs: b.jobs, Shrink: !f.noShrink,
		SeedTimeout: f.seedTimeout, SeedMemory: f.seedMemoryMiB << 20, WorkerArgs: []string{"sim", "campaign", "--worker"},
		Spec: engine.Spec{
			FirstSeed: b.firstSeed, Seeds: f.run.seeds, Virtual: b.virtual, Profile: b.profile, Scenario: b.scenario,
			Brokers: b.brokers, Clients: b.clients, Mutant: b.mutant.Name, Set: b.overrides, Variant: b.variant, Program: p.program,
			MostlyShort: !flags.Changed("minutes") && b.profile == defaultProfile && b.variant == "" && p.program == "",
		},
	}
	if p.program != "" {
		c.WorkerArgs = c.WorkerArgs[1:]
	}
	if c.Jobs == 0 {
		c.Jobs = runtime.GOMAXPROCS(0)
	}
	switch {
	case err != nil:
	case flags.Changed("for") && f.duration <= 0:
		err = cli.Usagef("--for %v is out of range: must be positive", f.duration)
	case f.seedTimeout <= 0:
		err = cli.Usagef("--seed-timeout %v is out of range: must be positive", f.seedTimeout)
	case f.seedMemoryMiB < 1 || f.seedMemoryMiB > maxSeedMemoryMiB:
		err = cli.Usagef("--seed-memory %d is out of range: must be 1 to %d", f.seedMemoryMiB, maxSeedMemoryMiB)
	case f.toward != "" && !f.wantsReruns():
		err = cli.Usagef("--toward steers reruns, so it cannot be used with --seeds or --no-reruns")
	case flags.Changed("shard"):
		if c.Shard, err = engine.ParseShard(f.shard); err != nil {
			err = cli.Usagef("--shard %v", err)
		}
	}
	return c, err
}

// wantsReruns is false with --seeds, whose results must not depend on shards and timing.
func (f *campaignFlags) wantsReruns() bool { return !f.noReruns && f.run.seeds == 0 }

// configureCoverage lets the campaign use this binary's coverage counters, if it has any.
func (p *runner) configureCoverage(ctx context.Context, c *engine.Config, f *campaignFlags) error {
	meta, err := reach.OwnMeta()
	build := "go build " + reach.BuildFlags + " ./cmd/barnabas"
	if p.program != "" {
		build = "go build -cover -coverpkg=barnabas/core/...,."
	}
	switch {
	case err != nil:
		return err
	case meta == nil && f.toward != "":
		return fmt.Errorf("--toward needs a binary with coverage: %s", build)
	case meta == nil && f.wantsReruns():
		p.Logf("running fresh seeds only; reruns of rare branches need a binary with coverage: %s", build)
	case meta != nil:
		c.Counters, c.Reruns = meta, f.wantsReruns()
	}
	if f.toward != "" {
		c.Changed, err = engine.ChangedSince(ctx, f.toward, meta)
	}
	return err
}

func (p *runner) runShard(c *engine.Config, f *campaignFlags) int {
	info, _ := debug.ReadBuildInfo()
	var knownErr, buildErr error
	c.Known, knownErr = f.report.readKnown()
	c.Spec.Build, buildErr = engine.ThisBuild(cli.Version(info, p.HasMutants))
	if err := errors.Join(knownErr, buildErr); err != nil {
		return p.Fail(p.path("campaign"), err)
	}
	ctx, release := p.contextUntilStop()
	defer release()
	if err := p.configureCoverage(ctx, c, f); err != nil {
		return p.Fail(p.path("campaign"), err)
	}
	progress := p.showProgress(c)
	report, err := engine.Run(ctx, c)
	progress.Clear()
	if err != nil {
		return p.failCampaign(p.path("campaign"), err)
	}
	if ctx.Err() != nil {
		p.Logf("%s: stopped; the same command resumes", p.path("campaign"))
	}
	code := p.writeReport(p.path("campaign"), report, &f.report)
	switch {
	case code != cli.ExitOK:
		return code
	case f.shard == "":
		return outcomeExitCode(report.Outcome)
	case ctx.Err() != nil:
		return cli.ExitFailure
	}
	return cli.ExitOK
}

// contextUntilStop returns a context that ends when the program is interrupted.
func (p *runner) contextUntilStop() (_ context.Context, release func()) {
	stopped, releaseSignal := p.NotifyStop()
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		select {
		case <-stopped:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(); releaseSignal() }
}

// newStatusLine returns a function that updates the progress line, or without a terminal logs it now
// and then.
func (p *runner) newStatusLine(progress *cli.Progress) func(line string) {
	lastLogged := time.Now()
	return func(line string) {
		progress.Show(line)
		if !progress.IsVisible() && time.Since(lastLogged) >= statusInterval {
			lastLogged = time.Now()
			p.Logf("%s", line)
		}
	}
}

// showProgress makes the campaign log its findings, and update a progress line on a terminal.
func (p *runner) showProgress(c *engine.Config) *cli.Progress {
	progress := p.NewProgress("seeds")
	show := p.newStatusLine(progress)
	c.OnProgress = func(now engine.Progress) { show(formatProgress(now)) }
	logged := make(map[string]bool) // by cause
	c.OnFinding = func(seed uint64, isRerun bool, v *engine.Violation) {
		if !c.Known[v.Signature] && !logged[v.Cause()] {
			logged[v.Cause()] = true
			progress.Clear()
			run := fmt.Sprint("seed ", seed)
			if isRerun {
				run = "rerun of " + run
			}
			p.Logf("%s: new finding: %s", run, cli.EscapeControls(v.Title()))
		}
	}
	return progress
}

func formatProgress(p engine.Progress) string {
	seeds := fmt.Sprint(p.Seeds)
	if p.TotalSeeds > 0 {
		seeds += fmt.Sprint("/", p.TotalSeeds)
	}
	line := fmt.Sprintf("%s seeds, %.1f/s, %.1fh virtual, findings: %d new, %d known",
		seeds, p.SeedsPerSecond, p.Virtual.Hours(), p.New, p.Known)
	if p.Reruns > 0 {
		line += fmt.Sprintf(", %d reruns", p.Reruns)
	}
	if p.Left >= 0 {
		line += fmt.Sprintf(", %v left", p.Left.Round(time.Second))
	}
	return line
}
