package main

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"
)

const topicAlterHelp = `Partitions can be added, never taken away. Records stay where they are, so that keys go to other partitions than before.
--set gives the topic a setting of its own, --unset takes it away, so that the broker's holds again.

Kafka Streams applications that keep states of a topic end when it gets more partitions: their states have the former number of them. The
command names their groups. On a terminal it asks then, and elsewhere it wants --yes.

Exit codes: 0 all were changed, 1 at least one was not (stderr says which and why), 2 wrong usage.
`

func prepareTopicAlter(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas topic alter"
	var f clusterFlags
	f.declareBrokers(p, flags)
	partitions := flags.Int32P("partitions", "p", 0, "how many `partitions` the topic has afterwards")
	var change configChange
	change.declare(flags)
	yes := flags.BoolP("yes", "y", false, "do not ask")
	return func() int {
		configs, err := change.alterations(knownTopicSetting)
		if err = errors.Join(f.check(), someTopics(flags), err); err != nil {
			return p.misused(path, err)
		}
		if *partitions < 0 || *partitions == 0 && len(configs) == 0 {
			return p.misused(path, usagef("say what to change: --partitions N, --set key=value or --unset key"))
		}
		s, err := f.open()
		if err != nil {
			return p.failed(path, err)
		}
		defer s.close()
		if *partitions > 0 && !change.dry {
			if err := p.confirmEnds(s, flags.Args(), *partitions, *yes); err != nil {
				return p.misused(path, err)
			}
		}
		code := exitDone
		if len(configs) > 0 {
			code = p.alterConfigs(path, s, topicResource, configs, change.dry, flags.Args())
		}
		if *partitions > 0 && code == exitDone {
			code = p.addPartitions(path, s, int(*partitions), change.dry, flags.Args())
		}
		return code
	}
}

func (p *program) addPartitions(path string, s *session, partitions int, dry bool, topics []string) int {
	update := s.admin.UpdatePartitions
	if dry {
		update = s.admin.ValidateUpdatePartitions
	}
	answer, err := update(s.ctx, partitions, topics...)
	if err != nil {
		return p.failed(path, unserved(err, "CreatePartitions"))
	}
	code := exitDone
	for _, row := range answer.Sorted() {
		if row.Err != nil {
			code = p.failed(path, fmt.Errorf("topic %s: %w", row.Topic, refusal(row.Err, row.ErrMessage)))
		}
	}
	return code
}
