// Package migrate has the commands that accompany a migration from Apache Kafka with MirrorMaker 2.
// They only read: they create no topic, join no group and commit no offset.
package migrate

import "barnabas/cmd/internal/cli"

// Command returns the "migrate" command and its subcommands.
func Command() *cli.Command {
	return &cli.Command{
		Name:  "migrate",
		Short: "check and verify a migration from a running Kafka cluster",
		Subcommands: []*cli.Command{
			{
				Name:    "check",
				Short:   "list what a Kafka cluster uses that Barnabas lacks",
				Usage:   "-b SOURCE [flags]",
				Long:    checkHelp,
				Prepare: prepareCheck,
			},
			{
				Name:    "verify",
				Short:   "compare the source and the target before the cutover",
				Usage:   "--source HOST:PORT --target HOST:PORT [flags]",
				Long:    verifyHelp,
				Prepare: prepareVerify,
			},
		},
	}
}
