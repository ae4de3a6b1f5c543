package group

import (
	"slices"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
)

// Command returns the "group" command and its subcommands.
func Command() *cli.Command {
	return &cli.Command{
		Name:  "group",
		Short: "list and describe groups, and reset their offsets",
		Subcommands: []*cli.Command{
			{
				Name:    "list",
				Short:   "list groups with their members and lag",
				Usage:   "[flags]",
				Long:    listHelp,
				Prepare: prepareList,
			},
			{
				Name:        "describe",
				Short:       "show members, offsets and lag",
				Usage:       "[GROUP...] [flags]",
				Long:        describeHelp,
				AcceptsArgs: true,
				Prepare:     prepareDescribe,
			},
			{
				Name:        "stuck",
				Short:       "show share group records that keep failing or are held for long",
				Usage:       "GROUP [flags]",
				Long:        stuckHelp,
				AcceptsArgs: true,
				Prepare:     prepareStuck,
			},
			{
				Name:        "reset",
				Short:       "reset a group's offsets",
				Usage:       "GROUP [flags]",
				Long:        resetHelp,
				AcceptsArgs: true,
				Prepare:     prepareReset,
			},
			{
				Name:        "delete",
				Short:       "delete groups, or some of their offsets",
				Usage:       "GROUP... [flags]",
				Long:        deleteHelp,
				AcceptsArgs: true,
				Prepare:     prepareDelete,
			},
		},
	}
}

// requireGroups returns a usage error if there is no group argument or an empty one.
func requireGroups(flags *pflag.FlagSet) error {
	if flags.NArg() == 0 || slices.Contains(flags.Args(), "") {
		return cli.Usagef("specify a group")
	}
	return nil
}
