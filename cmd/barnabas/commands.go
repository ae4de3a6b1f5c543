package main

// commands returns the command tree, in the order that help lists it.
func commands(rt *startRuntime, s *simulator) *command {
	return &command{
		name:  "barnabas",
		short: "a Kafka-protocol broker, and its simulator",
		below: []*command{
			startCommand(rt),
			topicCommand(),
			produceCommand(),
			consumeCommand(),
			groupCommand(),
			transactionCommand(),
			aclCommand(),
			quotaCommand(),
			clusterCommand(),
			userCommand(),
			faultCommand(),
			configCommand(configShowCommand()),
			benchCommand(),
			explainCommand(),
			dumpLogCommand(),
			doctorCommand(),
			checkCommand(s),
			simCommand(s),
			completionCommand(),
			versionCommand(),
			helpCommand(map[string]func() string{"settings": settingsHelp}),
		},
	}
}
