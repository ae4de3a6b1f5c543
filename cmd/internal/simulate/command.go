package simulate

import "barnabas/cmd/internal/cli"

// Command returns the "sim" command and its subcommands.
func Command(s *Simulator) *cli.Command {
	return &cli.Command{
		Name:  "sim",
		Short: "run deterministic simulations of a cluster",
		Subcommands: []*cli.Command{
			{
				Name:    "run",
				Short:   "run seeds and check the invariants",
				Usage:   "[flags]",
				Long:    runHelp(),
				Prepare: s.bind(prepareRun),
			},
			{
				Name:        "campaign",
				Short:       "run seeds for hours or on many machines, and group the findings",
				Usage:       "DIR [flags]",
				Long:        campaignHelp,
				AcceptsArgs: true,
				Prepare:     s.bind(prepareCampaign),
			},
			{
				Name:        "report",
				Short:       "merge the results of a campaign",
				Usage:       "DIR... [flags]",
				Long:        reportHelp,
				AcceptsArgs: true,
				Prepare:     s.bind(prepareReport),
			},
			{
				Name:        "reach",
				Short:       "list the branches of the broker's code that few seeds execute",
				Usage:       "[DIR...] [flags]",
				Long:        reachHelp,
				AcceptsArgs: true,
				Prepare:     s.bind(prepareReach),
			},
			{
				Name:        "compare",
				Short:       "measure what a config, a protocol or hardware does to a load",
				Usage:       "DIR --arm SETTINGS... [flags]",
				Long:        compareHelp,
				AcceptsArgs: true,
				Prepare:     s.bind(prepareCompare),
			},
			{
				Name:        "replay",
				Short:       "replay a saved plan",
				Usage:       "FILE [flags]",
				Long:        replayHelp,
				AcceptsArgs: true,
				Prepare:     s.bind(prepareReplay),
			},
			{
				Name:        "view",
				Short:       "step through a run or a lesson in a browser, and add faults",
				Usage:       "[FILE] [flags]",
				Long:        viewHelp,
				AcceptsArgs: true,
				Prepare:     s.bind(prepareView),
			},
			{
				Name:        "shrink",
				Short:       "minimize a failing plan",
				Usage:       "FILE [flags]",
				Long:        shrinkHelp,
				AcceptsArgs: true,
				Prepare:     s.bind(prepareShrink),
			},
			{
				Name:        "diverge",
				Short:       "find the first event at which two runs of a seed differ",
				Usage:       "[FILE] [flags]",
				Long:        divergeHelp,
				AcceptsArgs: true,
				Prepare:     s.bind(prepareDiverge),
			},
			{
				Name:    "mutants",
				Short:   "list the mutants: known bugs that can be injected",
				Usage:   "[flags]",
				Long:    mutantsHelp,
				Prepare: s.bind(prepareMutants),
			},
			{
				Name:    "mutation",
				Short:   "measure how many seeds it takes to detect each mutant",
				Usage:   "[flags]",
				Long:    mutationHelp,
				Prepare: s.bind(prepareMutation),
			},
		},
	}
}

// CheckCommand returns the "check" command.
func CheckCommand(s *Simulator) *cli.Command {
	return &cli.Command{
		Name:        "check",
		Short:       "check a history of client operations for anomalies",
		Usage:       "HISTORY [flags]",
		Long:        checkHelp,
		AcceptsArgs: true,
		Prepare:     s.bind(prepareCheck),
	}
}
