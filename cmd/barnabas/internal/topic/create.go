package main

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/core/protocol"
)

const topicCreateHelp = `On stdout stand the topics that were made, as topic list shows them. The settings a topic can have are Kafka's; those with
an effect here are listed by: barnabas help settings

Exit codes: 0 all were made, 1 at least one was not (stderr says which and why), 2 wrong usage.
`

func prepareTopicCreate(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas topic create"
	var f clusterFlags
	f.declare(p, flags)
	partitions := flags.Int32P("partitions", "p", -1, "how many `partitions` (default: the broker's num.partitions)")
	replicas := flags.Int16P("replication-factor", "r", -1, "how many `replicas` of each (default: the broker's default.replication.factor)")
	set := flags.StringArrayP("config", "c", nil, "a setting of the topic as `key=value`, may be repeated")
	ifNot := flags.Bool("if-not-exists", false, "a topic that is there already is no failure")
	dry := flags.Bool("dry-run", false, "ask whether they could be made, and make none")
	return func() int {
		settings, err := topicSettings(*set)
		if err = errors.Join(f.check(), someTopics(flags), err); err != nil {
			return p.misused(path, err)
		}
		if *partitions == 0 || *partitions < -1 || *replicas == 0 || *replicas < -1 {
			return p.misused(path, usagef("--partitions and --replication-factor are 1 or more; leave them away for the broker's own"))
		}
		s, err := f.open()
		if err != nil {
			return p.failed(path, err)
		}
		defer s.close()
		create := s.admin.CreateTopics
		if *dry {
			create = s.admin.ValidateCreateTopics
		}
		answer, err := create(s.ctx, *partitions, *replicas, settings, flags.Args()...)
		if err != nil {
			return p.failed(path, err)
		}
		return p.showCreated(path, &f, flags.Args(), answer, *ifNot)
	}
}

func (p *program) showCreated(path string, f *clusterFlags, names []string, answer kadm.CreateTopicResponses, ifNot bool) int {
	code := exitDone
	var made []protocol.MetadataResponseTopic
	for _, name := range names {
		row, found := answer[name]
		switch {
		case !found:
			code = p.failed(path, fmt.Errorf("topic %s: the broker said nothing of it", name))
		case ifNot && errors.Is(row.Err, kerr.TopicAlreadyExists):
			p.say("topic %s is there already", name)
		case row.Err != nil:
			code = p.failed(path, fmt.Errorf("topic %s: %w", name, refusal(row.Err, row.ErrMessage)))
		default:
			if row.ErrMessage != "" {
				p.say("topic %s: %s", name, row.ErrMessage)
			}
			made = append(made, createdTopic(row))
		}
	}
	if len(made) == 0 {
		return code
	}
	return max(code, p.print(showList(made, f.json())))
}

// createdTopic is the topic as Metadata would describe it.
func createdTopic(row kadm.CreateTopicResponse) protocol.MetadataResponseTopic {
	partitions := make([]protocol.MetadataResponsePartition, max(row.NumPartitions, 0))
	for i := range partitions {
		partitions[i].ReplicaNodes = make([]int32, max(row.ReplicationFactor, 0))
	}
	return protocol.MetadataResponseTopic{Name: protocol.String(row.Topic), TopicId: protocol.UUID(row.ID), Partitions: partitions}
}
