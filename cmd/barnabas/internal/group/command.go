package main

import (
	"slices"

	"github.com/spf13/pflag"
)

// groupCommand returns the "group" command and its subcommands.
func groupCommand() *command {
	return &command{
		name:  "group",
		short: "look at consumer groups, and change where they go on",
		below: []*command{
			{
				name:    "list",
				short:   "list them",
				usage:   "[flags]",
				long:    groupListHelp,
				prepare: prepareGroupList,
			},
			{
				name:      "describe",
				short:     "show members, offsets and lag",
				usage:     "[GROUP...] [flags]",
				long:      groupDescribeHelp,
				arguments: true,
				prepare:   prepareGroupDescribe,
			},
			{
				name:      "stuck",
				short:     "show records of a share group that fail, or take long",
				usage:     "GROUP [flags]",
				long:      groupStuckHelp,
				arguments: true,
				prepare:   prepareGroupStuck,
			},
			{
				name:      "reset",
				short:     "have a group go on from another place",
				usage:     "GROUP [flags]",
				long:      groupResetHelp,
				arguments: true,
				prepare:   prepareGroupReset,
			},
			{
				name:      "delete",
				short:     "delete groups, or some of their offsets",
				usage:     "GROUP... [flags]",
				long:      groupDeleteHelp,
				arguments: true,
				prepare:   prepareGroupDelete,
			},
		},
	}
}

// someGroups wants at least one group among the words.
func someGroups(flags *pflag.FlagSet) error {
	if flags.NArg() == 0 || slices.Contains(flags.Args(), "") {
		return usagef("name a group")
	}
	return nil
}
