package topic

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/configs"
)

const alterHelp = `Partitions can be added but not removed. Existing records stay where they are, so a key may map to
a different partition afterwards. --set overrides a config for the topic, and --unset restores the
broker's default.

` + configs.RemovalHelp + `
A Kafka Streams application with state for the topic shuts down when partitions are added, because
its internal topics keep the old count. The command names such groups and asks for confirmation;
without a terminal it needs --yes.

Exit codes: 0 success, 1 at least one change failed (see stderr), 2 usage error or not confirmed.
`

func prepareAlter(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas topic alter"
	var f client.ClusterFlags
	f.RegisterConnection(p, flags)
	partitions := flags.Int32P("partitions", "p", 0, "new total number of partitions")
	var change configs.AlterFlags
	change.Register(flags)
	return func() int {
		changes, err := change.Parse(configs.CheckTopicConfigName)
		if err = errors.Join(f.Load(), requireTopics(flags), err); err != nil {
			return p.FailUsage(path, err)
		}
		if *partitions < 0 || *partitions == 0 && len(changes) == 0 {
			return p.FailUsage(path, cli.Usagef("specify a change: --partitions N, --set key=value or --unset key"))
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(path, err)
		}
		defer s.Close()
		if *partitions > 0 && !change.DryRun {
			if err := confirmStreamsShutdown(p, s, flags.Args(), *partitions, change.Yes); err != nil {
				return p.FailUsage(path, err)
			}
		}
		code := cli.ExitOK
		if len(changes) > 0 {
			code = change.Alter(p, path, s, configs.TopicResource, changes, flags.Args())
		}
		if *partitions > 0 && code == cli.ExitOK {
			code = addPartitions(p, path, s, int(*partitions), change.DryRun, flags.Args())
		}
		return code
	}
}

func addPartitions(p *cli.Program, path string, s *client.Session, partitions int, dryRun bool, topics []string) int {
	update := s.Admin.UpdatePartitions
	if dryRun {
		update = s.Admin.ValidateUpdatePartitions
	}
	response, err := update(s.Ctx, partitions, topics...)
	if err != nil {
		return p.Fail(path, client.ExplainUnsupported(err, "CreatePartitions"))
	}
	code := cli.ExitOK
	for _, row := range response.Sorted() {
		if row.Err != nil {
			code = p.Fail(path, fmt.Errorf("topic %s: %w", row.Topic, client.BrokerError(row.Err, row.ErrMessage)))
		}
	}
	return code
}
