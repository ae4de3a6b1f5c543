package main

import "github.com/spf13/pflag"

// topicCommand returns the "topic" command and its subcommands.
func topicCommand() *command {
	return &command{
		name:  "topic",
		short: "make, look at, change and delete the topics of a cluster",
		below: []*command{
			{
				name:      "create",
				short:     "make topics",
				usage:     "TOPIC... [flags]",
				long:      topicCreateHelp,
				arguments: true,
				prepare:   prepareTopicCreate,
			},
			{
				name:    "list",
				short:   "list them",
				usage:   "[flags]",
				long:    topicListHelp,
				prepare: prepareTopicList,
			},
			{
				name:      "describe",
				short:     "show settings, replicas and offsets, and what is promised",
				usage:     "[TOPIC...] [flags]",
				long:      topicDescribeHelp,
				arguments: true,
				prepare:   prepareTopicDescribe,
			},
			{
				name:      "alter",
				short:     "change settings, or add partitions",
				usage:     "TOPIC... [flags]",
				long:      topicAlterHelp,
				arguments: true,
				prepare:   prepareTopicAlter,
			},
			{
				name:      "trim",
				short:     "delete the records before an offset or a time",
				usage:     "TOPIC[:PARTITION]... [flags]",
				long:      topicTrimHelp,
				arguments: true,
				prepare:   prepareTopicTrim,
			},
			{
				name:      "size",
				short:     "show how many bytes topics take",
				usage:     "[TOPIC...] [flags]",
				long:      topicSizeHelp,
				arguments: true,
				prepare:   prepareTopicSize,
			},
			{
				name:      "delete",
				short:     "delete topics with their records",
				usage:     "TOPIC... [flags]",
				long:      topicDeleteHelp,
				arguments: true,
				prepare:   prepareTopicDelete,
			},
		},
	}
}

// someTopics wants at least one topic among the words.
func someTopics(flags *pflag.FlagSet) error {
	if flags.NArg() == 0 {
		return usagef("name a topic")
	}
	return nil
}
