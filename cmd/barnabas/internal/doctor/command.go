package doctor

import "barnabas/cmd/barnabas/internal/cli"

// Command returns the "doctor" command.
func Command() *cli.Command {
	return &cli.Command{
		Name:    "doctor",
		Short:   "say what state a data folder is in, and what a start would do",
		Usage:   "[flags]",
		Long:    doctorHelp,
		Prepare: prepareDoctor,
	}
}

// DumpLogCommand returns the "dump-log" command.
func DumpLogCommand() *cli.Command {
	return &cli.Command{
		Name:        "dump-log",
		Short:       "show what a file of a data folder holds, and check it",
		Usage:       "FILE... [flags]",
		Long:        dumpLogHelp,
		AcceptsArgs: true,
		Prepare:     prepareDumpLog,
	}
}
