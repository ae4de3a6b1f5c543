package topic

import (
	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
)

// Command returns the "topic" command and its subcommands.
func Command() *cli.Command {
	return &cli.Command{
		Name:  "topic",
		Short: "make, look at, change and delete the topics of a cluster",
		Subcommands: []*cli.Command{
			{
				Name:        "create",
				Short:       "make topics",
				Usage:       "TOPIC... [flags]",
				Long:        createHelp,
				AcceptsArgs: true,
				Prepare:     prepareCreate,
			},
			{
				Name:    "list",
				Short:   "list them",
				Usage:   "[flags]",
				Long:    listHelp,
				Prepare: prepareList,
			},
			{
				Name:        "describe",
				Short:       "show settings, replicas and offsets, and what is promised",
				Usage:       "[TOPIC...] [flags]",
				Long:        describeHelp,
				AcceptsArgs: true,
				Prepare:     prepareDescribe,
			},
			{
				Name:        "alter",
				Short:       "change settings, or add partitions",
				Usage:       "TOPIC... [flags]",
				Long:        alterHelp,
				AcceptsArgs: true,
				Prepare:     prepareAlter,
			},
			{
				Name:        "trim",
				Short:       "delete the records before an offset or a time",
				Usage:       "TOPIC[:PARTITION]... [flags]",
				Long:        trimHelp,
				AcceptsArgs: true,
				Prepare:     prepareTrim,
			},
			{
				Name:        "size",
				Short:       "show how many bytes topics take",
				Usage:       "[TOPIC...] [flags]",
				Long:        sizeHelp,
				AcceptsArgs: true,
				Prepare:     prepareSize,
			},
			{
				Name:        "delete",
				Short:       "delete topics with their records",
				Usage:       "TOPIC... [flags]",
				Long:        deleteHelp,
				AcceptsArgs: true,
				Prepare:     prepareDelete,
			},
		},
	}
}

// requireTopics returns a usage error if there is no topic argument.
func requireTopics(flags *pflag.FlagSet) error {
	if flags.NArg() == 0 {
		return cli.Usagef("name a topic")
	}
	return nil
}
