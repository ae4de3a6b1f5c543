package simulate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

const replayHelp = `Runs a plan from barnabas sim run --save or barnabas sim shrink. With the same simulator version,
the digest equals that of the original run. A plan is an editable text file: removing or changing
one line leaves the rest of the run the same, as far as the brokers' reactions allow.

--log table prints the event log before the result: each step of a node with its partition's state,
each request and response when it arrives, injected faults, and the brokers' log lines. Fields that
have their default value are omitted. --log requests omits the steps.

Filters imply --log table, and a line must match all of them. Only --from and --to hide injected
faults and violations. Each scenario starts again at time 0.

--at prints the cluster's state at a virtual time before the result: nodes, the quorum, active faults,
replicas, group members, open transactions, and where nodes disagree. A broker that is down shows
what is on its disk. If a scenario fails, the state is that of its cluster.

Exit codes: 0 no violation, 6 a violation or an inconclusive check (the last line of stderr is then
the replay command), 2 usage error, 1 other failure.
`

// replayFlags are the flags of "barnabas sim replay".
type replayFlags struct {
	file           string
	withoutMutant  bool   // ignore the plan's mutant
	variant        string // replaces the plan's
	untilViolation bool
	at             time.Duration
	printsState    bool // --at is given
	output         string
	log            logFlags
	twice          bool
	blackBox       bool
	nondeterminism string
	history        string
	page           string // flag value; see pagePath
}

func prepareReplay(p *runner, flags *pflag.FlagSet) func() int {
	var f replayFlags
	flags.StringVar(&f.output, "output", "table", "output `format`: table or json")
	flags.StringVar(&f.history, "history", "", "write the client history to this `FILE`, for barnabas check")
	flags.StringVar(&f.page, "report", "", pageFlagUsage)
	f.log.register(flags)
	cli.DurationVar(flags, &f.at, "at", 0, "print the cluster's state at this virtual time, such as 3.2s")
	flags.BoolVar(&f.untilViolation, "until-violation", false, "stop at the first violation")
	flags.BoolVar(&f.withoutMutant, "without-mutant", false, "disable the plan's mutant")
	p.registerVariant(flags, &f.variant, "replace the plan's protocol variant with the one of this `name`")
	flags.BoolVar(&f.twice, "twice", false, "run twice and report different digests as a violation")
	flags.StringVar(&f.nondeterminism, "nondeterminism", "", "inject this `kind` of nondeterminism ("+strings.Join(sim.NondeterminismSources(), ", ")+")")
	addBlackBoxFlag(flags, &f.blackBox)
	return func() int {
		if f.variant == "help" {
			return p.listVariants()
		}
		f.printsState = flags.Changed("at")
		for _, err := range []error{
			cli.OneOf("output", f.output, "table", "json"), f.log.validate(), f.validateAt(), p.validateVariant(f.variant),
			cli.OneOf("nondeterminism", f.nondeterminism, append([]string{""}, sim.NondeterminismSources()...)...),
		} {
			if err != nil {
				return p.FailUsage(p.path("replay"), err)
			}
		}
		loaded, code := p.loadPlan(p.path("replay"), flags.Args(), f.withoutMutant)
		if loaded == nil {
			return code
		}
		f.file, loaded.Variant = flags.Arg(0), cmp.Or(f.variant, loaded.Variant)
		return p.replay(loaded, f)
	}
}

func (f *replayFlags) validateAt() error {
	switch {
	case f.at < 0:
		return cli.Usagef("--at must not be negative")
	case f.printsState && f.twice:
		return cli.Usagef("--at cannot be used with --twice")
	}
	return nil
}

func (p *runner) replay(loaded *plan.Plan, f replayFlags) int {
	o := sim.Options{Twice: f.twice, Nondeterminism: f.nondeterminism, BlackBox: f.blackBox, UntilViolation: f.untilViolation, KeepHistory: f.history != ""}
	o.Extensions = p.extensions
	flushLog := f.log.attach(&o, p.Stdout)
	var out *seedOutcome
	var state string
	var stateErr error
	if f.printsState {
		out, state, stateErr = runAndDescribe(loaded, o, f.at, f.output == "json")
	} else {
		out = p.runPlanGuarded(loaded, o)
	}
	logErr := flushLog()
	if out.crash != "" {
		p.Logf("%s: the simulator failed: %s", p.path("replay"), out.crash)
		p.Logf("%s", f.command(p.simInvocation()))
		return cli.ExitFailure
	}
	if stateErr != nil {
		return p.Fail(p.path("replay"), fmt.Errorf("--at: %w", stateErr))
	}
	if state != "" && p.Print(state) != cli.ExitOK {
		return cli.ExitFailure
	}
	printer := newReporter(p.Stdout, f.output == "json", false)
	err := printer.seed(&out.result)
	if err == nil {
		err = printer.legend()
	}
	if err != nil || logErr != nil {
		return p.Fail(p.path("replay"), fmt.Errorf("could not print: %v %v", err, logErr))
	}
	if f.history != "" {
		if err := writeHistory(f.history, out.result.History); err != nil {
			return p.Fail(p.path("replay"), err)
		}
	}
	if out.clean() {
		if loaded.Expect != "" {
			p.Logf("%s: no violation, although the plan expects %s", p.path("replay"), sim.PreferredName(loaded.Expect))
		}
		return cli.ExitOK
	}
	for _, sentence := range slices.Concat(out.result.Obsolete, out.result.Unmatched) {
		p.Logf("%s: %s", p.path("replay"), sentence)
	}
	for _, probe := range out.result.Unreached {
		p.Logf("%s: the run did not reach %s, which the plan requires", p.path("replay"), probe)
	}
	if err := p.writeReplayPage(loaded, f, o, &out.result); err != nil {
		p.Logf("%s: %v", p.path("replay"), err)
	}
	p.Logf("viewer: %s", f.viewCommand(p.simInvocation()))
	p.Logf("%s", f.command(p.simInvocation()))
	return out.exitCode()
}

// writeReplayPage writes the failure report of a replay.
func (p *runner) writeReplayPage(loaded *plan.Plan, f replayFlags, o sim.Options, found *sim.Result) error {
	path := p.pagePath(f.page, f.output == "json")
	if path == "" {
		return nil
	}
	o.Log = nil
	bug, _ := mutant.Find(loaded.Mutant)
	rerun := func(o sim.Options) sim.Result { return p.runPlan(loaded, o) }
	failing := failure{found, o, rerun, f.command(p.simInvocation()), f.viewCommand(p.simInvocation()), bug}
	failurePage, err := failing.buildPage()
	if err != nil {
		return err
	}
	return p.writeFailurePage(f.page, path, failurePage)
}

// command returns the command line that replays the plan, without --log.
func (f *replayFlags) command(program string) string {
	words := []string{program, "replay", cli.ShellQuoteIfNeeded(f.file)}
	if f.variant != "" {
		words = append(words, "--variant", f.variant)
	}
	if f.withoutMutant {
		words = append(words, "--without-mutant")
	}
	if f.blackBox {
		words = append(words, "--black-box")
	}
	if f.twice {
		words = append(words, "--twice")
	}
	if f.nondeterminism != "" {
		words = append(words, "--nondeterminism", f.nondeterminism)
	}
	return strings.Join(words, " ")
}
