package configs

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
)

// Command returns the "config" command and its subcommands.
// show is "config show", which shares its flags with "start" and is implemented there.
func Command(show *cli.Command) *cli.Command {
	return &cli.Command{
		Name:  "config",
		Short: "show and change configs",
		Subcommands: []*cli.Command{
			show,
			{
				Name:        "describe",
				Short:       "show the effective configs of brokers, topics or groups",
				Usage:       "[CONFIG...] [flags]",
				Long:        describeHelp,
				AcceptsArgs: true,
				Prepare:     prepareDescribe,
			},
			{
				Name:    "alter",
				Short:   "change the configs of topics, groups or running brokers",
				Usage:   "[flags]",
				Long:    alterHelp,
				Prepare: prepareAlter,
			},
		},
	}
}

// Help returns the help page that lists all broker configs.
func Help() string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SETTING\tDEFAULT\tMEANING")
	for _, row := range config.Rows() {
		name := row.Name
		if row.Alias != "" {
			name += " (" + row.Alias + ")"
		}
		defaultValue := row.Default
		if len(defaultValue) > 32 {
			defaultValue = defaultValue[:29] + "..."
		}
		fmt.Fprintf(table, "%s\t%s\t%s\n", name, defaultValue, row.Meaning)
	}
	_ = table.Flush()
	return b.String()
}
