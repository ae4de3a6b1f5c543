package topic

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/configs"
	"barnabas/core/protocol"
)

const createHelp = `Prints the created topics in the format of "topic list". All of Kafka's topic configs are accepted;
docs/SETTINGS.md lists those that have an effect.

--if-not-exists changes no topic that exists, and warns if one differs from the flags. To create or
alter as needed, use "topic alter --create".

Exit codes: 0 success, 1 at least one topic was not created (see stderr), 2 usage error.
`

func prepareCreate(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas topic create"
	var f client.ClusterFlags
	f.Register(p, flags)
	partitions := flags.Int32P("partitions", "p", -1, "number of partitions (default: the broker's num.partitions)")
	replicas := flags.Int16P("replication-factor", "r", -1, "replicas per partition (default: the broker's default.replication.factor)")
	set := flags.StringArrayP("config", "c", nil, "topic config as `key=value` (repeatable)")
	ifNotExists := flags.Bool("if-not-exists", false, "succeed if a topic already exists")
	dryRun := flags.Bool("dry-run", false, "validate the request without creating anything")
	return func() int {
		topicConfigs, err := configs.ParseTopicConfigs(*set)
		if err = errors.Join(f.Load(), requireTopics(flags), err); err != nil {
			return p.FailUsage(path, err)
		}
		if *partitions == 0 || *partitions < -1 || *replicas == 0 || *replicas < -1 {
			return p.FailUsage(path, cli.Usagef("--partitions and --replication-factor must be at least 1; omit them for the broker's defaults"))
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(path, err)
		}
		defer s.Close()
		create := s.Admin.CreateTopics
		if *dryRun {
			create = s.Admin.ValidateCreateTopics
		}
		response, err := create(s.Ctx, *partitions, *replicas, topicConfigs, flags.Args()...)
		if err != nil {
			return p.Fail(path, err)
		}
		code := reportCreated(p, path, &f, flags.Args(), response, *ifNotExists)
		if *ifNotExists {
			want := spec{partitions: *partitions, replicas: *replicas}
			for _, name := range slices.Sorted(maps.Keys(topicConfigs)) {
				want.configs = append(want.configs, kadm.AlterConfig{Op: kadm.SetConfig, Name: name, Value: topicConfigs[name]})
			}
			warnOfMismatches(p, s, want, response)
		}
		return code
	}
}

func warnOfMismatches(p *cli.Program, s *client.Session, want spec, response kadm.CreateTopicResponses) {
	var existing []string
	for _, row := range response.Sorted() {
		if errors.Is(row.Err, kerr.TopicAlreadyExists) {
			existing = append(existing, row.Topic)
		}
	}
	if len(existing) == 0 {
		return
	}
	for _, line := range want.mismatches(s, existing) {
		p.Logf("warning: %s", cli.EscapeControls(line))
	}
}

func reportCreated(p *cli.Program, path string, f *client.ClusterFlags, names []string, response kadm.CreateTopicResponses, ifNotExists bool) int {
	code := cli.ExitOK
	var created []protocol.MetadataResponseTopic
	for _, name := range names {
		row, found := response[name]
		switch {
		case !found:
			code = p.Fail(path, fmt.Errorf("topic %s: missing from the broker's response", name))
		case ifNotExists && errors.Is(row.Err, kerr.TopicAlreadyExists):
			p.Logf("topic %s already exists", name)
		case row.Err != nil:
			code = p.Fail(path, fmt.Errorf("topic %s: %w", name, client.BrokerError(row.Err, row.ErrMessage)))
		default:
			if row.ErrMessage != "" {
				p.Logf("topic %s: %s", name, row.ErrMessage)
			}
			created = append(created, createdTopic(row))
		}
	}
	if len(created) == 0 {
		return code
	}
	return max(code, p.Print(formatList(created, f.JSON())))
}

// createdTopic converts a CreateTopics result to the form of a Metadata response.
func createdTopic(row kadm.CreateTopicResponse) protocol.MetadataResponseTopic {
	partitions := make([]protocol.MetadataResponsePartition, max(row.NumPartitions, 0))
	for i := range partitions {
		partitions[i].ReplicaNodes = make([]int32, max(row.ReplicationFactor, 0))
	}
	return protocol.MetadataResponseTopic{Name: protocol.String(row.Topic), TopicId: protocol.UUID(row.ID), Partitions: partitions}
}
