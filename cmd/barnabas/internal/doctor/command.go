package main

// doctorCommand returns the "doctor" command.
func doctorCommand() *command {
	return &command{
		name:    "doctor",
		short:   "say what state a data folder is in, and what a start would do",
		usage:   "[flags]",
		long:    doctorHelp,
		prepare: prepareDoctor,
	}
}

// dumpLogCommand returns the "dump-log" command.
func dumpLogCommand() *command {
	return &command{
		name:      "dump-log",
		short:     "show what a file of a data folder holds, and check it",
		usage:     "FILE... [flags]",
		long:      dumpLogHelp,
		arguments: true,
		prepare:   prepareDumpLog,
	}
}
