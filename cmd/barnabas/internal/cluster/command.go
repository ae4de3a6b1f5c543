package cluster

import "barnabas/cmd/barnabas/internal/cli"

// Command returns the "cluster" command and its subcommands.
func Command() *cli.Command {
	return &cli.Command{
		Name:  "cluster",
		Short: "look at a cluster as a whole, and spread it",
		Subcommands: []*cli.Command{
			{
				Name:    "status",
				Short:   "show its brokers, and which partitions are in trouble",
				Usage:   "[flags]",
				Long:    statusHelp,
				Prepare: prepareStatus,
			},
			{
				Name:        "reassign",
				Short:       "move partitions to other brokers",
				Usage:       "[TOPIC...] [flags]",
				Long:        reassignHelp,
				AcceptsArgs: true,
				Prepare:     prepareReassign,
			},
			{
				Name:        "elect",
				Short:       "elect preferred leaders, or others where none is left",
				Usage:       "[TOPIC[:PARTITION]...] [flags]",
				Long:        electHelp,
				AcceptsArgs: true,
				Prepare:     prepareElect,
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
				Short: "look at what all brokers do or none does, and change it",
				Subcommands: []*cli.Command{
					{
						Name:    "list",
						Short:   "show the features and their levels",
						Usage:   "[flags]",
						Long:    featureListHelp,
						Prepare: prepareFeatureList,
					},
					{
						Name:        "upgrade",
						Short:       "raise features that all brokers know",
						Usage:       "[FEATURE=LEVEL...] [flags]",
						Long:        featureUpgradeHelp,
						AcceptsArgs: true,
						Prepare:     prepareFeatureUpgrade,
					},
					{
						Name:        "downgrade",
						Short:       "go back to a lower level",
						Usage:       "FEATURE=LEVEL... [flags]",
						Long:        featureDowngradeHelp,
						AcceptsArgs: true,
						Prepare:     prepareFeatureDowngrade,
					},
				},
			},
			{
				Name:  "voter",
				Short: "change which nodes elect the controller",
				Subcommands: []*cli.Command{
					{
						Name:        "add",
						Short:       "have a node vote",
						Usage:       "NODE [flags]",
						Long:        voterAddHelp,
						AcceptsArgs: true,
						Prepare:     prepareVoterAdd,
					},
					{
						Name:        "remove",
						Short:       "have a node vote no more",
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
