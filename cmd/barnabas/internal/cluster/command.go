package main

// clusterCommand returns the "cluster" command and its subcommands.
func clusterCommand() *command {
	return &command{
		name:  "cluster",
		short: "look at a cluster as a whole, and spread it",
		below: []*command{
			{
				name:    "status",
				short:   "show its brokers, and which partitions are in trouble",
				usage:   "[flags]",
				long:    clusterStatusHelp,
				prepare: prepareClusterStatus,
			},
			{
				name:      "reassign",
				short:     "move partitions to other brokers",
				usage:     "[TOPIC...] [flags]",
				long:      clusterReassignHelp,
				arguments: true,
				prepare:   prepareClusterReassign,
			},
			{
				name:      "elect",
				short:     "elect preferred leaders, or others where none is left",
				usage:     "[TOPIC[:PARTITION]...] [flags]",
				long:      clusterElectHelp,
				arguments: true,
				prepare:   prepareClusterElect,
			},
			{
				name:      "unregister",
				short:     "remove a stopped broker from the cluster",
				usage:     "NODE [flags]",
				long:      clusterUnregisterHelp,
				arguments: true,
				prepare:   prepareClusterUnregister,
			},
			{
				name:  "feature",
				short: "look at what all brokers do or none does, and change it",
				below: []*command{
					{
						name:    "list",
						short:   "show the features and their levels",
						usage:   "[flags]",
						long:    featureListHelp,
						prepare: prepareFeatureList,
					},
					{
						name:      "upgrade",
						short:     "raise features that all brokers know",
						usage:     "[FEATURE=LEVEL...] [flags]",
						long:      featureUpgradeHelp,
						arguments: true,
						prepare:   prepareFeatureUpgrade,
					},
					{
						name:      "downgrade",
						short:     "go back to a lower level",
						usage:     "FEATURE=LEVEL... [flags]",
						long:      featureDowngradeHelp,
						arguments: true,
						prepare:   prepareFeatureDowngrade,
					},
				},
			},
			{
				name:  "voter",
				short: "change which nodes elect the controller",
				below: []*command{
					{
						name:      "add",
						short:     "have a node vote",
						usage:     "NODE [flags]",
						long:      clusterVoterAddHelp,
						arguments: true,
						prepare:   prepareClusterVoterAdd,
					},
					{
						name:      "remove",
						short:     "have a node vote no more",
						usage:     "NODE [flags]",
						long:      clusterVoterRemoveHelp,
						arguments: true,
						prepare:   prepareClusterVoterRemove,
					},
				},
			},
		},
	}
}
