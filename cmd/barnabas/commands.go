package main

import (
	"slices"

	"barnabas/cmd/barnabas/internal/access"
	"barnabas/cmd/barnabas/internal/backup"
	"barnabas/cmd/barnabas/internal/bench"
	"barnabas/cmd/barnabas/internal/chaos"
	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/cluster"
	"barnabas/cmd/barnabas/internal/codes"
	"barnabas/cmd/barnabas/internal/configs"
	"barnabas/cmd/barnabas/internal/console"
	"barnabas/cmd/barnabas/internal/demo"
	"barnabas/cmd/barnabas/internal/doctor"
	"barnabas/cmd/barnabas/internal/faults"
	"barnabas/cmd/barnabas/internal/group"
	"barnabas/cmd/barnabas/internal/migrate"
	"barnabas/cmd/barnabas/internal/quarantine"
	"barnabas/cmd/barnabas/internal/records"
	"barnabas/cmd/barnabas/internal/restore"
	"barnabas/cmd/barnabas/internal/schemaregistry"
	"barnabas/cmd/barnabas/internal/simulate"
	"barnabas/cmd/barnabas/internal/start"
	"barnabas/cmd/barnabas/internal/stress"
	"barnabas/cmd/barnabas/internal/topic"
	"barnabas/cmd/barnabas/internal/transaction"
)

// commands returns the command tree, in the order that help lists it.
func commands(rt *start.Runtime, s *simulate.Simulator) *cli.Command {
	return &cli.Command{
		Name:  "barnabas",
		Short: "a Kafka-compatible broker with a deterministic simulator",
		Subcommands: slices.Concat(
			cli.Section("run", start.Command(rt), demo.Command(rt), console.Command(), schemaregistry.Command()),
			cli.Section("use", topic.Command(), records.ProduceCommand(), records.ConsumeCommand(), group.Command(),
				transaction.Command(), codes.Command()),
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
