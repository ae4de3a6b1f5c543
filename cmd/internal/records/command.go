package records

import "barnabas/cmd/internal/cli"

// ProduceCommand returns the "produce" command.
func ProduceCommand() *cli.Command {
	return &cli.Command{
		Name:        "produce",
		Short:       "produce one record per input line",
		Usage:       "TOPIC [flags]",
		Long:        produceHelp,
		AcceptsArgs: true,
		Prepare:     prepareProduce,
	}
}

// ConsumeCommand returns the "consume" command.
func ConsumeCommand() *cli.Command {
	return &cli.Command{
		Name:        "consume",
		Short:       "consume and print records",
		Usage:       "TOPIC... [flags]",
		Long:        consumeHelp(),
		AcceptsArgs: true,
		Prepare:     prepareConsume,
	}
}
