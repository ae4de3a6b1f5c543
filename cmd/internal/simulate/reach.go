package simulate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	engine "barnabas/sim/campaign"
	"barnabas/sim/reach"
)

const reachPath = "barnabas sim reach"

const reachHelp = `Builds the checkout in the current directory with Go's coverage, runs seeds, and lists the rare
branches of core: those that fewer than --min-runs seeds execute. The simulator seldom finds a bug
in one. Generated code, audits and the branches of mutants are excluded. The command needs Go, and
--since needs Git.

With DIR, it runs nothing, and counts the runs that are recorded there. DIR is a campaign of a
binary with coverage, or such a binary's GOCOVERDIR, in which each process is one run. The checkout
must have that binary's source.

Exit codes: 0 the report was written, even if a seed had a violation, 1 failure, 2 usage error.
`

// reachFlags are the raw flags of "barnabas sim reach".
type reachFlags struct {
	run              runFlags
	minRuns          uint64
	since, pkg, html string
}

func prepareReach(p *runner, flags *pflag.FlagSet) func() int {
	f := reachFlags{run: runFlags{set: flags}}
	flags.StringVar(&f.since, "since", "", "report only the branches that differ from this Git `revision`")
	flags.StringVar(&f.pkg, "package", "", "report only the package with this `path`, such as core/raft")
	flags.Uint64Var(&f.minRuns, "min-runs", 4, "list the branches that fewer runs execute")
	flags.Uint64Var(&f.run.seeds, "seeds", 80, "number of seeds to run")
	flags.Uint64Var(&f.run.firstSeed, "first-seed", 1, "first seed")
	flags.Float64Var(&f.run.minutes, "minutes", 1, "virtual minutes per seed; may be fractional")
	flags.StringVar(&f.run.profile, "profile", defaultProfile, "`name` of the profile that generates the runs; help lists them")
	flags.StringVar(&f.run.scenario, "scenario", "", "run only the scenarios with this `name` or name prefix")
	flags.IntVar(&f.run.jobs, "jobs", 0, "seeds to run in parallel (default: one per CPU)")
	flags.StringVar(&f.html, "html", "", "also write the branches in their source to this HTML `FILE`")
	flags.StringVar(&f.run.output, "output", "table", "output `format`: table or json")
	return func() int {
		if code, isHelp := f.run.listChoices(p); isHelp {
			return code
		}
		seeds, err := f.run.campaign(p)
		if err = errors.Join(err, f.validate(flags)); err != nil {
			return p.FailUsage(reachPath, err)
		}
		ctx, release := p.contextUntilStop()
		defer release()
		report, err := p.measureReach(ctx, &f, &seeds, flags.Args())
		if ctx.Err() != nil {
			err = errors.New("interrupted")
		}
		if err == nil {
			err = p.writeReach(report, &f)
		}
		if err != nil {
			return p.Fail(reachPath, err)
		}
		return cli.ExitOK
	}
}

func (f *reachFlags) validate(flags *pflag.FlagSet) error {
	for _, name := range []string{"seeds", "first-seed", "minutes", "profile", "scenario", "jobs"} {
		if flags.NArg() > 0 && flags.Changed(name) {
			return cli.Usagef("--%s cannot be used with DIR, whose runs have ended", name)
		}
	}
	if f.minRuns == 0 {
		return cli.Usagef("--min-runs 0 is out of range: must be positive")
	}
	return nil
}

func (p *runner) measureReach(ctx context.Context, f *reachFlags, seeds *campaign, dirs []string) (*reach.Report, error) {
	checkout, err := reach.FindCheckout(".")
	if err != nil {
		return nil, err
	}
	// The selection is checked first, because the seeds take minutes.
	selection := reach.Selection{MinRuns: f.minRuns}
	if f.pkg != "" {
		selection.Package = path.Clean(filepath.ToSlash(f.pkg))
		if err := checkout.CheckPackage(selection.Package); err != nil {
			return nil, err
		}
	}
	if f.since != "" {
		if selection.Diff, err = checkout.Diff(ctx, f.since); err != nil {
			return nil, err
		}
	}
	var counts *reach.Counts
	if len(dirs) > 0 {
		counts, err = engine.ReadReach(dirs...)
	} else {
		counts, err = p.runInstrumented(ctx, checkout, seeds)
	}
	if err != nil {
		return nil, err
	}
	return checkout.Report(counts, selection)
}

// runInstrumented builds the checkout with coverage, and runs each seed in a process of its own.
func (p *runner) runInstrumented(ctx context.Context, checkout *reach.Checkout, c *campaign) (*reach.Counts, error) {
	dir, err := os.MkdirTemp("", "barnabas-reach-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	binary, progress := filepath.Join(dir, "barnabas.exe"), p.NewProgress("seeds")
	defer progress.Clear()
	show := p.newStatusLine(progress)
	show("building with coverage")
	if err := checkout.Build(ctx, binary); err != nil {
		return nil, err
	}
	// Not errgroup: a research program's go.mod would need another module.
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var group sync.WaitGroup
	slots := make(chan struct{}, cmp.Or(c.jobs, runtime.GOMAXPROCS(0)))
	var mu sync.Mutex // guards the output, finished and cpu
	finished, cpu := 0, time.Duration(0)
	for i := uint64(0); i < c.seeds && ctx.Err() == nil; i++ {
		slots <- struct{}{}
		group.Go(func() {
			defer func() { <-slots }()
			var stderr bytes.Buffer
			line := c.replayCommand("sim", c.firstSeed+i)
			command := exec.CommandContext(ctx, binary, append(strings.Fields(line), "--report", "none")...)
			command.Env, command.Stderr = append(os.Environ(), "GOCOVERDIR="+dir, "GOMAXPROCS=1"), &stderr
			err := command.Run()
			if err != nil && command.ProcessState.ExitCode() != cli.ExitViolation {
				fail(fmt.Errorf("%s %s: %w: %s", p.Invocation, line, err, bytes.TrimSpace(stderr.Bytes())))
				return
			}
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				progress.Clear()
				p.Logf("a seed has a violation, and may have ended early: %s %s", p.Invocation, line)
			}
			finished, cpu = finished+1, cpu+command.ProcessState.UserTime()+command.ProcessState.SystemTime()
			show(fmt.Sprintf("%d/%d seeds", finished, c.seeds))
		})
	}
	group.Wait()
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	counts, err := engine.ReadReach(dir)
	if err == nil {
		counts.CPU = cpu
	}
	return counts, err
}

func (p *runner) writeReach(report *reach.Report, f *reachFlags) error {
	write := report.WriteText
	if f.run.output == "json" {
		write = report.WriteJSON
	}
	err := write(p.Stdout)
	if f.html != "" {
		err = errors.Join(err, writeFile(f.html, report.WriteHTML))
	}
	if err != nil {
		return fmt.Errorf("could not write the report: %w", err)
	}
	return nil
}
