package quarantine

import "barnabas/cmd/internal/cli"

// Command returns the "quarantine" command and its subcommands.
func Command() *cli.Command {
	return &cli.Command{
		Name:  "quarantine",
		Short: "list, export and discard records that a broker has set aside",
		Subcommands: []*cli.Command{
			{
				Name:    "list",
				Short:   "list what is set aside in a data directory",
				Usage:   "[flags]",
				Long:    listHelp,
				Prepare: prepareList,
			},
			{
				Name:        "export",
				Short:       "print records that were set aside",
				Usage:       "NAME... [flags]",
				Long:        exportHelp,
				AcceptsArgs: true,
				Prepare:     prepareExport,
			},
			{
				Name:        "discard",
				Short:       "delete records that were set aside",
				Usage:       "NAME... [flags]",
				Long:        discardHelp,
				AcceptsArgs: true,
				Prepare:     prepareDiscard,
			},
		},
	}
}
