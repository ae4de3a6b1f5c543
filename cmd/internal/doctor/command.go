package doctor

import "barnabas/cmd/internal/cli"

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

// RebuildJournalCommand returns the "rebuild-journal" command.
func RebuildJournalCommand() *cli.Command {
	return &cli.Command{
		Name:    "rebuild-journal",
		Short:   "recover a single broker whose journal is damaged",
		Usage:   "[flags]",
		Long:    rebuildHelp,
		Prepare: prepareRebuild,
	}
}

// RecoverQuorumCommand returns the "recover-quorum" command.
func RecoverQuorumCommand() *cli.Command {
	return &cli.Command{
		Name:        "recover-quorum",
		Short:       "rebuild a lost or stale metadata quorum from the surviving nodes",
		Usage:       "[DIRECTORY...] [flags]",
		Long:        recoverHelp,
		AcceptsArgs: true,
		Prepare:     recoverQuorum.prepare,
	}
}

// RecoverDirectoryCommand returns the "recover-directory" command.
func RecoverDirectoryCommand() *cli.Command {
	return &cli.Command{
		Name:        "recover-directory",
		Short:       "prepare a data directory that was copied back for its first start",
		Usage:       "[DIRECTORY...] [flags]",
		Long:        recoverDirectoryHelp,
		AcceptsArgs: true,
		Prepare:     recoverDirectory.prepare,
	}
}
