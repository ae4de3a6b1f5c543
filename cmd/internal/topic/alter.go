package topic

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/configs"
)

const alterHelp = `Brings topics to the stated partitions and configs, and prints what has changed. Configs that are
not named stay as they are. If one change is invalid, none is applied. A setup script can repeat:

  barnabas topic alter orders --create -p 6 -r 3 --set retention.ms=7d

Partitions can be added but not removed. Existing records stay where they are, so a key may map to
a different partition afterwards. --set overrides a config for the topic, and --unset restores the
broker's default. Only "cluster reassign" changes a replication factor.

` + configs.RemovalHelp + `
A Kafka Streams application with state for the topic shuts down when partitions are added, because
its internal topics keep the old count. The command names such groups and asks for confirmation;
without a terminal it needs --yes.

Exit codes: 0 success, 1 at least one change failed (see stderr), 2 usage error or not confirmed.
`

func prepareAlter(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas topic alter"
	var f configs.AlterFlags
	var want spec
	f.Register(p, flags)
	flags.Int32VarP(&want.partitions, "partitions", "p", 0, "total number of partitions")
	flags.Int16VarP(&want.replicas, "replication-factor", "r", 0, "replicas per partition; fail if an existing topic has another number")
	creates := flags.Bool("create", false, "create a topic if it does not exist")
	return func() int {
		var err error
		want.configs, err = f.Parse(configs.CheckTopicConfigName)
		if err = errors.Join(requireTopics(flags), err); err == nil {
			err = checkAlteration(want, *creates)
		}
		return f.WithSession(path, err, func(s *client.Session) int {
			names := slices.Compact(slices.Sorted(slices.Values(flags.Args())))
			plan, err := planner{p, s, &f, want}.plan(names, *creates)
			if err != nil {
				return p.Fail(path, fmt.Errorf("could not describe the topics: %w", client.ExplainUnavailable(err)))
			}
			return f.Run(path, plan)
		})
	}
}

func checkAlteration(want spec, creates bool) error {
	editsList := func(c kadm.AlterConfig) bool { return c.Op == kadm.AppendConfig || c.Op == kadm.SubtractConfig }
	switch {
	case want.partitions < 0 || want.replicas < 0:
		return cli.Usagef("--partitions and --replication-factor must be at least 1")
	case creates && slices.ContainsFunc(want.configs, editsList):
		return cli.Usagef("--create cannot be used with --append or --subtract; state the whole list with --set")
	case !creates && want.partitions == 0 && want.replicas == 0 && len(want.configs) == 0:
		return cli.Usagef("specify a change: --partitions N, --set key=value or --unset key")
	}
	return nil
}
