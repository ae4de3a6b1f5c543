package transaction

import "barnabas/cmd/barnabas/internal/cli"

// Command returns the "transaction" command and its subcommands.
func Command() *cli.Command {
	return &cli.Command{
		Name:  "transaction",
		Short: "look at transactions of producers, and end them",
		Subcommands: []*cli.Command{
			{
				Name:    "list",
				Short:   "list them",
				Usage:   "[flags]",
				Long:    listHelp,
				Prepare: prepareList,
			},
			{
				Name:        "describe",
				Short:       "show what is open, and where",
				Usage:       "[TRANSACTION|TOPIC:PARTITION...] [flags]",
				Long:        describeHelp,
				AcceptsArgs: true,
				Prepare:     prepareDescribe,
			},
			{
				Name:        "abort",
				Short:       "take a transaction from its producer, and abort it",
				Usage:       "[TRANSACTION...] [flags]",
				Long:        abortHelp,
				AcceptsArgs: true,
				Prepare:     prepareAbort,
			},
		},
	}
}
