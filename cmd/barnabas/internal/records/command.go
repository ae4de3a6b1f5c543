package main

// produceCommand returns the "produce" command.
func produceCommand() *command {
	return &command{
		name:      "produce",
		short:     "send lines as records",
		usage:     "TOPIC [flags]",
		long:      produceHelp,
		arguments: true,
		prepare:   prepareProduce,
	}
}

// consumeCommand returns the "consume" command.
func consumeCommand() *command {
	return &command{
		name:      "consume",
		short:     "print records",
		usage:     "TOPIC... [flags]",
		long:      consumeHelp(),
		arguments: true,
		prepare:   prepareConsume,
	}
}
