package main

// transactionCommand returns the "transaction" command and its subcommands.
func transactionCommand() *command {
	return &command{
		name:  "transaction",
		short: "look at transactions of producers, and end them",
		below: []*command{
			{
				name:    "list",
				short:   "list them",
				usage:   "[flags]",
				long:    transactionListHelp,
				prepare: prepareTransactionList,
			},
			{
				name:      "describe",
				short:     "show what is open, and where",
				usage:     "[TRANSACTION|TOPIC:PARTITION...] [flags]",
				long:      transactionDescribeHelp,
				arguments: true,
				prepare:   prepareTransactionDescribe,
			},
			{
				name:      "abort",
				short:     "take a transaction from its producer, and abort it",
				usage:     "[TRANSACTION...] [flags]",
				long:      transactionAbortHelp,
				arguments: true,
				prepare:   prepareTransactionAbort,
			},
		},
	}
}
