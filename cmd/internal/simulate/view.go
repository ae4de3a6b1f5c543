package simulate

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/simview"
	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/viewer"
)

const viewHelp = `Serves a page that shows a run: its nodes, requests and logs. The page can play, step and rewind the
run, follow one record, and branch the run by adding a fault. A failing run opens at its violation.
With a mutant or a protocol variant, the page also shows the run without it.

The run is that of a plan FILE, or of --seed and the flags that barnabas sim run had. Without either,
the page offers lessons. The command listens on the loopback interface, prints the page's URL, and
runs until it is interrupted.
`

func prepareView(p *runner, flags *pflag.FlagSet) func() int {
	var v viewer.Viewer
	f := runFlags{set: flags, output: "table"}
	flags.Uint64Var(&f.seed, "seed", 0, "show the run of this seed")
	f.registerGeneration(p, flags)
	addBlackBoxFlag(flags, &f.blackBox)
	withoutMutant := flags.Bool("without-mutant", false, "disable the plan's mutant")
	cli.DurationVar(flags, &v.At, "at", 0, "open at this virtual time, such as 3.2s")
	port := flags.Uint16("port", 0, "listen on this `port` (default: a free one)")
	return func() int {
		path := p.path("view")
		if code, isHelp := f.listChoices(p); isHelp {
			return code
		}
		if err := cmp.Or(validateViewFlags(flags, &v), p.validateVariant(f.variant)); err != nil {
			return p.FailUsage(path, err)
		}
		switch {
		case flags.NArg() > 0:
			loaded, text, code := p.loadPlanText(path, flags.Args(), *withoutMutant)
			if loaded == nil {
				return code
			}
			p.EnableMutant(mutant.None) // the viewer enables it for each run that has it
			loaded.Variant = cmp.Or(f.variant, loaded.Variant)
			v.Plan, v.Text, v.Title = loaded, text, filepath.Base(flags.Arg(0))
		case flags.Changed("seed"):
			c, err := f.campaign(p)
			if err != nil {
				return p.FailUsage(path, err)
			}
			v.Plan, v.Title = sim.Generate(c.options(f.seed)), fmt.Sprint("Seed ", f.seed)
			v.Plan.Mutant = c.mutant.Name
		}
		v.Options = sim.Options{BlackBox: f.blackBox, Extensions: p.extensions}
		return p.serveViewer(&v, *port)
	}
}

// validateViewFlags rejects the flags that would have no effect.
func validateViewFlags(flags *pflag.FlagSet, v *viewer.Viewer) (err error) {
	if v.At < 0 {
		return cli.Usagef("--at must not be negative")
	}
	hasFile := flags.NArg() > 0
	flags.Visit(func(f *pflag.Flag) {
		suitsFile := slices.Contains([]string{"at", "variant", "black-box", "ledger", "without-mutant"}, f.Name)
		switch {
		case f.Name == "port" || hasFile && suitsFile:
		case hasFile:
			err = cli.Usagef("--%s cannot be used with a plan FILE", f.Name)
		case f.Name == "without-mutant":
			err = cli.Usagef("--without-mutant needs a plan FILE")
		case !flags.Changed("seed"):
			err = cli.Usagef("--%s needs --seed%s", f.Name, wordIf(suitsFile, " or a plan FILE"))
		}
	})
	return err
}

func (p *runner) serveViewer(v *viewer.Viewer, port uint16) int {
	stopped, release := p.NotifyStop()
	defer release()
	server, err := simview.Start(port, v.Respond)
	if err != nil {
		return p.Fail(p.path("view"), err)
	}
	defer server.Close()
	if code := p.Print(server.URL + "\n"); code != cli.ExitOK {
		return code
	}
	<-stopped
	return cli.ExitOK
}

// viewCommand returns the command line that opens one seed in the viewer.
func (c *campaign) viewCommand(program string, seed uint64) string {
	once := *c
	once.twice, once.nondeterminism = false, ""
	return program + " view" + strings.TrimPrefix(once.replayCommand(program, seed), program+" run")
}

// viewCommand returns the command line that opens the plan in the viewer.
func (f *replayFlags) viewCommand(program string) string {
	once := *f
	once.twice, once.nondeterminism = false, ""
	return program + " view" + strings.TrimPrefix(once.command(program), program+" replay")
}
