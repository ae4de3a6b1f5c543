package simulate

import "barnabas/cmd/barnabas/internal/cli"

// Command returns the "sim" command and its subcommands.
func Command(s *Simulator) *cli.Command {
	return &cli.Command{
		Name:  "sim",
		Short: "run simulated clusters",
		Subcommands: []*cli.Command{
			{
				Name:    "run",
				Short:   "run seeds and check what they promise",
				Usage:   "[flags]",
				Long:    runHelp(),
				Prepare: s.bind(prepareRun),
			},
			{
				Name:        "replay",
				Short:       "run a plan that was kept",
				Usage:       "FILE [flags]",
				Long:        replayHelp,
				AcceptsArgs: true,
				Prepare:     s.bind(prepareReplay),
			},
			{
				Name:        "shrink",
				Short:       "make a failing plan small",
				Usage:       "FILE [flags]",
				Long:        shrinkHelp,
				AcceptsArgs: true,
				Prepare:     s.bind(prepareShrink),
			},
			{
				Name:        "diverge",
				Short:       "name the first event in which two runs of one seed differ",
				Usage:       "[FILE] [flags]",
				Long:        divergeHelp,
				AcceptsArgs: true,
				Prepare:     s.bind(prepareDiverge),
			},
			{
				Name:    "mutants",
				Short:   "list the historic bugs to run with",
				Usage:   "[flags]",
				Long:    mutantsHelp,
				Prepare: s.bind(prepareMutants),
			},
			{
				Name:    "museum",
				Short:   "measure how soon each of them is found",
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
		Short:       "judge a history of what clients did and saw",
		Usage:       "HISTORY [flags]",
		Long:        checkHelp,
		AcceptsArgs: true,
		Prepare:     s.bind(prepareCheck),
	}
}
