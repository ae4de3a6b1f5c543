package cluster

import "barnabas/cmd/internal/cli"

// Command returns the "cluster" command and its subcommands.
func Command() *cli.Command {
	return &cli.Command{
		Name:  "cluster",
		Short: "inspect the cluster, reassign partitions and change the quorum",
		Subcommands: []*cli.Command{
			{
				Name:    "status",
				Short:   "show the brokers, the quorum and unhealthy partitions",
				Usage:   "[flags]",
				Long:    statusHelp,
				Prepare: prepareStatus,
			},
			{
				Name:    "quorum",
				Short:   "describe the controller quorum as kafka-metadata-quorum does",
				Usage:   "[flags]",
				Long:    quorumHelp,
				Prepare: prepareQuorum,
			},
			{
				Name:        "verify",
				Short:       "check that the replicas of each partition have the same records",
				Usage:       "[TOPIC[:PARTITION]...] [flags]",
				Long:        verifyHelp,
				AcceptsArgs: true,
				Prepare:     prepareVerify,
			},
			{
				Name:    "check-rollout",
				Short:   "check that a rolling restart or a scale-down is safe",
				Usage:   "--brokers N --voters N [flags]",
				Long:    checkRolloutHelp,
				Prepare: prepareCheckRollout,
			},
			{
				Name:        "reassign",
				Short:       "reassign partitions to other brokers",
				Usage:       "[TOPIC[:PARTITION]...] [flags]",
				Long:        reassignHelp,
				AcceptsArgs: true,
				Prepare:     prepareReassign,
			},
			{
				Name:        "elect",
				Short:       "run preferred or unclean leader elections",
				Usage:       "[TOPIC[:PARTITION]...] [flags]",
				Long:        electHelp,
				AcceptsArgs: true,
				Prepare:     prepareElect,
			},
			{
				Name:        "accept-loss",
				Short:       "give up records that block a replica",
				Usage:       "[TOPIC[:PARTITION]...] [flags]",
				Long:        acceptLossHelp,
				AcceptsArgs: true,
				Prepare:     prepareAcceptLoss,
			},
			{
				Name:    "confirm-recovery",
				Short:   "let a recovered cluster delete records again",
				Usage:   "[flags]",
				Long:    confirmRecoveryHelp,
				Prepare: prepareConfirmRecovery,
			},
			{
				Name:        "unregister",
				Short:       "remove a stopped broker from the cluster",
				Usage:       "NODE [flags]",
				Long:        unregisterHelp,
				AcceptsArgs: true,
				Prepare:     prepareUnregister,
			},
			{
				Name:  "feature",
				Short: "list and change feature levels",
				Subcommands: []*cli.Command{
					{
						Name:    "list",
						Short:   "list the features and their levels",
						Usage:   "[flags]",
						Long:    featureListHelp,
						Prepare: prepareFeatureList,
					},
					{
						Name:        "upgrade",
						Short:       "raise feature levels",
						Usage:       "[FEATURE=LEVEL...] [flags]",
						Long:        featureUpgradeHelp,
						AcceptsArgs: true,
						Prepare:     prepareFeatureUpgrade,
					},
					{
						Name:        "downgrade",
						Short:       "lower feature levels",
						Usage:       "FEATURE=LEVEL... [flags]",
						Long:        featureDowngradeHelp,
						AcceptsArgs: true,
						Prepare:     prepareFeatureDowngrade,
					},
				},
			},
			{
				Name:  "voter",
				Short: "change the voters of the controller quorum",
				Subcommands: []*cli.Command{
					{
						Name:        "add",
						Short:       "add a node to the voters",
						Usage:       "NODE [flags]",
						Long:        voterAddHelp,
						AcceptsArgs: true,
						Prepare:     prepareVoterAdd,
					},
					{
						Name:        "remove",
						Short:       "remove a node from the voters",
						Usage:       "NODE [flags]",
						Long:        voterRemoveHelp,
						AcceptsArgs: true,
						Prepare:     prepareVoterRemove,
					},
				},
			},
		},
	}
}
