package transaction

import "barnabas/cmd/internal/cli"

// Command returns the "transaction" command and its subcommands.
func Command() *cli.Command {
	return &cli.Command{
		Name:  "transaction",
		Short: "list, describe and abort transactions",
		Subcommands: []*cli.Command{
			{
				Name:    "list",
				Short:   "list transactional IDs",
				Usage:   "[flags]",
				Long:    listHelp,
				Prepare: prepareList,
			},
			{
				Name:        "describe",
				Short:       "show open transactions and their partitions",
				Usage:       "[TRANSACTION|TOPIC:PARTITION...] [flags]",
				Long:        describeHelp,
				AcceptsArgs: true,
				Prepare:     prepareDescribe,
			},
			{
				Name:        "abort",
				Short:       "abort a transaction and fence its producer",
				Usage:       "[TRANSACTION...] [flags]",
				Long:        abortHelp,
				AcceptsArgs: true,
				Prepare:     prepareAbort,
			},
		},
	}
}
