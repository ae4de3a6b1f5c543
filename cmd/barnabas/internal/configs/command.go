package main

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"barnabas/core/config"
)

// configCommand returns the "config" command and its subcommands.
// show is "config show", which shares its flags with "start" and is implemented there.
func configCommand(show *command) *command {
	return &command{
		name:  "config",
		short: "show and change settings",
		below: []*command{
			show,
			{
				name:      "describe",
				short:     "ask brokers for settings in force",
				usage:     "[SETTING...] [flags]",
				long:      configDescribeHelp,
				arguments: true,
				prepare:   prepareConfigDescribe,
			},
			{
				name:    "alter",
				short:   "change settings of topics, groups and running brokers",
				usage:   "[flags]",
				long:    configAlterHelp,
				prepare: prepareConfigAlter,
			},
		},
	}
}

// settingsHelp lists the table of settings.
func settingsHelp() string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SETTING\tDEFAULT\tMEANING")
	for _, row := range config.Rows() {
		name := row.Name
		if row.Alias != "" {
			name += " (" + row.Alias + ")"
		}
		shown := row.Default
		if len(shown) > 32 {
			shown = shown[:29] + "..."
		}
		fmt.Fprintf(table, "%s\t%s\t%s\n", name, shown, row.Meaning)
	}
	_ = table.Flush()
	return b.String()
}
