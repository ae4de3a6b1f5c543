package doctor

import "barnabas/cmd/barnabas/internal/cli"

// Command returns the "doctor" command.
func Command() *cli.Command {
	return &cli.Command{
		Name:    "doctor",
		Short:   "check a data directory and predict what a start would do",
		Usage:   "[flags]",
		Long:    doctorHelp,
		Prepare: prepareDoctor,
	}
}

// DumpLogCommand returns the "dump-log" command.
func DumpLogCommand() *cli.Command {
	return &cli.Command{
		Name:        "dump-log",
		Short:       "print and verify files of a data directory",
		Usage:       "FILE... [flags]",
		Long:        dumpLogHelp,
		AcceptsArgs: true,
		Prepare:     prepareDumpLog,
	}
}
