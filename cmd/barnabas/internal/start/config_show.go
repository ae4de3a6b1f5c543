package start

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/config"
)

const configShowHelp = `It shows the settings that barnabas start would run with, given the same flags, file and environment, and starts nothing.
Settings that a start would refuse are refused here too, so that it checks a file before it is put in place.

Exit codes: 0 done, 1 the file could not be read, 2 wrong usage or a setting that would be refused.
`

func prepareConfigShow(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f startFlags
	f.registerConfigFlags(flags)
	origin := flags.Bool("origin", false, "say where each value comes from")
	given := flags.Bool("given", false, "only what is not a default")
	output := flags.String("output", "table", "table or json")
	return func() int {
		const path = "barnabas config show"
		if err := cli.OneOf("output", *output, "table", "json"); err != nil {
			return p.FailUsage(path, err)
		}
		settings, warnings, code := loadConfig(p, path, f)
		if settings == nil {
			return code
		}
		for _, w := range warnings {
			p.Logf("warning: %s", w)
		}
		settings = settings.WithVoterCount(len(settings.Voters()))
		return p.Print(formatConfig(settings.All(), *origin, *given, *output == "json"))
	}
}

func formatConfig(all []config.Setting, origin, given, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	row := func(words ...string) {
		if !origin {
			words = words[:2]
		}
		fmt.Fprintln(table, strings.Join(words, "\t"))
	}
	if !asJSON {
		row("SETTING", "VALUE", "ORIGIN")
	}
	for _, s := range all {
		switch {
		case given && s.Origin.Source == config.FromTable:
		case asJSON:
			cli.WriteJSON(&b, struct {
				Setting string `json:"setting"`
				Value   string `json:"value"`
				Origin  string `json:"origin"`
			}{s.Name, s.Value, s.Origin.String()})
		default:
			row(s.Name, s.Value, s.Origin.String())
		}
	}
	_ = table.Flush()
	return b.String()
}
