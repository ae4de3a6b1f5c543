package main

import (
	"slices"

	"barnabas/cmd/internal/access"
	"barnabas/cmd/internal/backup"
	"barnabas/cmd/internal/bench"
	"barnabas/cmd/internal/chaos"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/clients"
	"barnabas/cmd/internal/cluster"
	"barnabas/cmd/internal/codes"
	"barnabas/cmd/internal/configs"
	"barnabas/cmd/internal/console"
	"barnabas/cmd/internal/demo"
	"barnabas/cmd/internal/doctor"
	"barnabas/cmd/internal/faults"
	"barnabas/cmd/internal/group"
	"barnabas/cmd/internal/migrate"
	"barnabas/cmd/internal/quarantine"
	"barnabas/cmd/internal/records"
	"barnabas/cmd/internal/restore"
	"barnabas/cmd/internal/schemaregistry"
	"barnabas/cmd/internal/simulate"
	"barnabas/cmd/internal/start"
	"barnabas/cmd/internal/stress"
	"barnabas/cmd/internal/topic"
	"barnabas/cmd/internal/transaction"
)

const rootHelp = `A flag overrides the environment. The cluster is the first of: --bootstrap-server, bootstrap.servers
in the --command-config file, BARNABAS_BOOTSTRAP_SERVER, the BARNABAS_COMMAND_CONFIG file, and
localhost:9092. A command that deletes or resets names the cluster and its parsed values on stderr.

A setup script can run twice: topic alter --create, config alter, user create --if-not-exists, user
password --create, user apply, acl allow, acl deny and quota set reach the stated result, and print
what has changed. --dry-run prints what would change. To repeat a deletion, add --if-exists.

Numbers are decimal. Sizes and rates take units: 10MB, 512KiB/s, 1Gbit/s. A time of day needs its
zone, as in 2006-01-02T15:04:05Z or '2006-01-02 16:04 +01:00'.
`

// commands returns the command tree, in the order that help lists it.
func commands(rt *start.Runtime, s *simulate.Simulator) *cli.Command {
	return &cli.Command{
		Name:  "barnabas",
		Short: "a Kafka-compatible broker with a deterministic simulator",
		Long:  rootHelp,
		Subcommands: slices.Concat(
			cli.Section("run", start.Command(rt), demo.Command(rt), console.Command(), schemaregistry.Command()),
			cli.Section("use", topic.Command(), records.ProduceCommand(), records.ConsumeCommand(), group.Command(),
				transaction.Command(), clients.Command(), codes.Command()),
			cli.Section("administer", cluster.Command(), configs.Command(start.ShowConfigCommand()), access.UserCommand(),
				access.ACLCommand(), access.QuotaCommand(), migrate.Command(), start.HealthCommand()),
			cli.Section("back up and recover", backup.Command(), restore.Command(), doctor.Command(), doctor.DumpLogCommand(),
				quarantine.Command(), doctor.RecoverDirectoryCommand(), doctor.RebuildJournalCommand(), doctor.RecoverQuorumCommand()),
			cli.Section("test a service", chaos.Command(), faults.Command(), chaos.VerifyCommand()),
			cli.Section("test a broker", simulate.Command(s), stress.Command(), simulate.CheckCommand(s), bench.Command()),
			cli.Section("other", cli.CompletionCommand(), cli.VersionCommand(),
				cli.HelpCommand(map[string]func() string{"configs": configs.Help})),
		),
	}
}
