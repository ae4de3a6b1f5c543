package main

import (
	"barnabas/cmd/barnabas/internal/access"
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
		Subcommands: []*cli.Command{
			start.Command(rt),
			demo.Command(rt),
			topic.Command(),
			records.ProduceCommand(),
			records.ConsumeCommand(),
			group.Command(),
			transaction.Command(),
			access.ACLCommand(),
			access.QuotaCommand(),
			cluster.Command(),
			console.Command(),
			schemaregistry.Command(),
			access.UserCommand(),
			faults.Command(),
			chaos.Command(),
			chaos.VerifyCommand(),
			stress.Command(),
			configs.Command(start.ShowConfigCommand()),
			bench.Command(),
			codes.Command(),
			doctor.DumpLogCommand(),
			doctor.Command(),
			quarantine.Command(),
			restore.Command(),
			migrate.Command(),
			doctor.RebuildJournalCommand(),
			doctor.RecoverQuorumCommand(),
			start.HealthCommand(),
			simulate.CheckCommand(s),
			simulate.Command(s),
			cli.CompletionCommand(),
			cli.VersionCommand(),
			cli.HelpCommand(map[string]func() string{"configs": configs.Help, "settings": configs.Help}),
		},
	}
}
