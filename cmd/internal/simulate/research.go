package simulate

import (
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/mutant"
	"barnabas/sim"
)

// NewResearchProgram returns the program of package research.
func NewResearchProgram(extensions sim.Extensions) *cli.Program {
	s := NewSimulator()
	s.program, s.extensions = programName(), extensions
	p := cli.NewProgram(researchCommand(s), mutant.Available)
	if strings.HasPrefix(p.Invocation, "go run ") {
		p.Invocation = strings.TrimSuffix(p.Invocation, "/cmd/barnabas")
	}
	return p
}

// programName returns the name that "go build" gives this program. It is part of a campaign's
// files, so it must not depend on what the executable is called on each machine.
func programName() string {
	if info, ok := debug.ReadBuildInfo(); ok && info.Path != "" && info.Path != "command-line-arguments" {
		return path.Base(info.Path)
	}
	return filepath.Base(os.Args[0])
}

const variantReportHelp = `
Campaigns that differ only in --variant are compared seed by seed, against the first DIR:
violations, availability, commit latency and bytes sent. --html adds plots.
`

// researchCommand returns a root command with the subcommands of "sim" that support extensions.
func researchCommand(s *Simulator) *cli.Command {
	root, help := Command(s), cli.HelpCommand(nil)
	root.Name, help.Short = s.program, "show help for a command"
	root.Subcommands = slices.DeleteFunc(root.Subcommands, func(c *cli.Command) bool {
		return !slices.Contains([]string{"run", "replay", "view", "shrink", "campaign", "report", "compare"}, c.Name)
	})
	for _, c := range root.Subcommands {
		c.Long = strings.ReplaceAll(c.Long, "barnabas sim ", s.program+" ")
	}
	campaign := root.Find("campaign")
	campaign.Long = strings.Replace(campaign.Long, "a plan, a failure page and a Go test", "a plan and a failure page", 1)
	root.Find("report").Long += variantReportHelp
	root.Subcommands = append(root.Subcommands, help)
	return root
}

// path returns the name of a subcommand of "sim" for messages, such as "barnabas sim run".
func (p *runner) path(command string) string {
	if p.program == "" {
		return "barnabas sim " + command
	}
	return p.program + " " + command
}

// simInvocation returns the words that precede a subcommand of "sim" on a command line.
func (p *runner) simInvocation() string {
	if p.program == "" {
		return p.Invocation + " sim"
	}
	return p.Invocation
}

// registerVariant declares --variant, which "barnabas sim" does not have.
func (p *runner) registerVariant(flags *pflag.FlagSet, name *string, usage string) {
	if p.program != "" {
		flags.StringVar(name, "variant", "", usage+"; help lists them")
	}
}

const variantFlagUsage = "run the protocol variant with this `name`, or NAME:PARAM=VALUE"

func (p *runner) validateVariant(text string) error {
	if _, err := p.extensions.FindVariant(text); err != nil {
		return cli.Usagef("%v (--variant help lists them)", err)
	}
	return nil
}

func (p *runner) listVariants() int {
	var b strings.Builder
	line := func(name, text string) { fmt.Fprintf(&b, "%-22s %s\n", name, text) }
	for _, v := range p.extensions.AllVariants() {
		line(v.Name, v.Doc)
		for _, name := range slices.Sorted(maps.Keys(v.Params)) {
			line("", fmt.Sprintf("parameter %s=%v", name, v.Params[name]))
		}
		if len(v.GivesUp) > 0 {
			line("", "gives up "+strings.Join(v.GivesUp, ", "))
		}
	}
	return p.Print(b.String())
}
