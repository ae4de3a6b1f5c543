package topic

import (
	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/topicrestore"
)

// Command returns the "topic" command and its subcommands.
func Command() *cli.Command {
	return &cli.Command{
		Name:  "topic",
		Short: "create, describe, alter, delete, copy and restore topics",
		Subcommands: []*cli.Command{
			{
				Name:        "create",
				Short:       "create topics",
				Usage:       "TOPIC... [flags]",
				Long:        createHelp,
				AcceptsArgs: true,
				Prepare:     prepareCreate,
			},
			{
				Name:    "list",
				Short:   "list topics",
				Usage:   "[flags]",
				Long:    listHelp,
				Prepare: prepareList,
			},
			{
				Name:        "describe",
				Short:       "show configs, replicas, offsets and the durability guarantee",
				Usage:       "[TOPIC...] [flags]",
				Long:        describeHelp,
				AcceptsArgs: true,
				Prepare:     prepareDescribe,
			},
			{
				Name:        "alter",
				Short:       "change configs or add partitions",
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
				Short:       "show the disk usage of topics",
				Usage:       "[TOPIC...] [flags]",
				Long:        sizeHelp,
				AcceptsArgs: true,
				Prepare:     prepareSize,
			},
			{
				Name:        "delete",
				Short:       "delete topics and their records",
				Usage:       "TOPIC... [flags]",
				Long:        deleteHelp,
				AcceptsArgs: true,
				Prepare:     prepareDelete,
			},
			topicrestore.CopyCommand(),
			topicrestore.Command(),
		},
	}
}

// requireTopics returns a usage error if there is no topic argument.
func requireTopics(flags *pflag.FlagSet) error {
	if flags.NArg() == 0 {
		return cli.Usagef("specify a topic")
	}
	return nil
}
