package main

// simCommand returns the "sim" command and its subcommands.
func simCommand(s *simulator) *command {
	return &command{
		name:  "sim",
		short: "run simulated clusters",
		below: []*command{
			{
				name:    "run",
				short:   "run seeds and check what they promise",
				usage:   "[flags]",
				long:    simRunHelp(),
				prepare: s.bind(prepareSimRun),
			},
			{
				name:      "replay",
				short:     "run a plan that was kept",
				usage:     "FILE [flags]",
				long:      simReplayHelp,
				arguments: true,
				prepare:   s.bind(prepareSimReplay),
			},
			{
				name:      "shrink",
				short:     "make a failing plan small",
				usage:     "FILE [flags]",
				long:      simShrinkHelp,
				arguments: true,
				prepare:   s.bind(prepareSimShrink),
			},
			{
				name:      "diverge",
				short:     "name the first event in which two runs of one seed differ",
				usage:     "[FILE] [flags]",
				long:      simDivergeHelp,
				arguments: true,
				prepare:   s.bind(prepareSimDiverge),
			},
			{
				name:    "mutants",
				short:   "list the historic bugs to run with",
				usage:   "[flags]",
				long:    simMutantsHelp,
				prepare: s.bind(prepareSimMutants),
			},
			{
				name:    "museum",
				short:   "measure how soon each of them is found",
				usage:   "[flags]",
				long:    simMuseumHelp,
				prepare: s.bind(prepareSimMuseum),
			},
		},
	}
}

// checkCommand returns the "check" command.
func checkCommand(s *simulator) *command {
	return &command{
		name:      "check",
		short:     "judge a history of what clients did and saw",
		usage:     "HISTORY [flags]",
		long:      checkHelp,
		arguments: true,
		prepare:   s.bind(prepareCheck),
	}
}
