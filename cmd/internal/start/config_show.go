package start

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/storage"
	"barnabas/net/textfile"
)

const configShowHelp = `Prints the config that barnabas start would use with the same flags, file and environment, without
starting anything. It rejects the same configs as start, so it can validate a file before
deployment. The result includes the values that the data directory keeps from an earlier start.

Exit codes: 0 success, 1 the file could not be read, 2 usage error or invalid config.
`

func prepareConfigShow(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f startFlags
	f.registerConfigFlags(flags)
	origin := flags.Bool("origin", false, "show where each value comes from")
	given := flags.Bool("overrides", false, "show only values that are not defaults")
	output := flags.String("output", "table", "output `format`: table or json")
	return func() int {
		const path = "barnabas config show"
		if err := cli.OneOf("output", *output, "table", "json"); err != nil {
			return p.FailUsage(path, err)
		}
		settings, warnings, code := loadConfig(p, path, f)
		if settings == nil {
			return code
		}
		lastRun, err := textfile.ReadBytes(filepath.Join(settings.DataDir(), storage.LastRunFile), textfile.MaxBytes)
		if errors.Is(err, os.ErrPermission) {
			warnings = append(warnings, config.Warning("the values that are kept from an earlier start are not shown: "+err.Error()))
		}
		settings, kept, err := core.SettingsAfter(lastRun, settings)
		if err != nil {
			return p.FailUsage(path, err)
		}
		for _, w := range append(warnings, kept...) {
			p.Logf("warning: %s", w)
		}
		settings = withExpectedBrokers(settings, len(settings.Voters()))
		return p.Print(formatConfig(settings.All(), *origin, *given, *output == "json"))
	}
}

// withExpectedBrokers returns the settings with the defaults of a cluster of that many brokers. A
// running node takes their number from the metadata.
func withExpectedBrokers(settings *config.Settings, brokers int) *config.Settings {
	if brokers >= metadata.DefaultReplicas {
		return settings.WithReplicationDefaults(metadata.DefaultReplicas, metadata.SafeMinISR)
	}
	return settings.WithReplicationDefaults(max(brokers, 1), 1)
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
