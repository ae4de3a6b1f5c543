package topicrestore

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/configs"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

const copyHelp = `Copies the committed records of a range, with their keys, headers and timestamps. Other producers
may write to the target meanwhile. A missing target gets the source's partitions, replication factor
and retention. Schemas and group offsets are not copied.

  barnabas topic copy orders-dlq orders --from -1h
  barnabas topic copy orders orders --target other:9092 --until @2026-05-04T12:00:00Z

--from and --until take the positions of barnabas consume, and --until is exclusive. The first run
fixes the offsets. After a failure or kill -9, repeat the command: each record is stored once. Of two
runs at once, the newer takes over. Offsets that an earlier copy to the target includes are copied
again only with another --id. That also applies to a later range with the same flags, as with -1h.
The target's cluster keeps the progress in a group, for offsets.retention.minutes (7 days).

Records keep their order in each partition, and partitions are merged by timestamp. A key goes where
the target's producers put it, as its latest records show. If the target has no keys, records keep
their partition, or with another partition count follow the source's producers, or else Java's.

Before it changes anything, the command reads the range, and checks that the target accepts and
retains each record, and that its brokers have the space.

The command needs Read and DescribeConfigs on both topics, Write and perhaps Create on the target,
Read on the groups barnabas-copy-*, and Describe on the cluster to check space.

Exit codes: 0 the range is copied, 1 failure, 2 usage error.
`

const copyPath = "barnabas topic copy"

// CopyCommand returns the "copy" subcommand of "topic".
func CopyCommand() *cli.Command {
	return &cli.Command{
		Name: "copy", Short: "copy or replay a range of records, each exactly once", Usage: "SOURCE TARGET [flags]",
		Long: copyHelp, AcceptsArgs: true, Prepare: prepareCopy,
	}
}

// replayOptions are the arguments of "topic copy".
type replayOptions struct {
	fromText, untilText string // as typed, so that a relative time identifies the same copy later
	from, until         client.Position
	sourcePartitions    []int32 // sorted; empty for all
	id                  string
	partitioner         string // "" to detect it

	// These three apply to a target that the command creates.
	partitionCount    int32
	replicationFactor int16
	configs           map[string]string

	setsTimestamps bool
	allowsExpiry   bool
	acceptsLoss    bool
	ignoresSpace   bool
	isDryRun       bool
}

func prepareCopy(p *cli.Program, flags *pflag.FlagSet) func() int {
	o, sourceFlags, targetFlags := &replayOptions{}, &client.ClusterFlags{}, &client.ClusterFlags{}
	r := &replay{replayOptions: o, program: p}
	flags.StringVar(&o.fromText, "from", "start", "start at this `position`")
	flags.StringVar(&o.untilText, "until", "end", "stop before this `position`")
	flags.Int32SliceVar(&o.sourcePartitions, "source-partitions", nil, "copy only these comma-separated `partitions`")
	flags.StringVar(&o.id, "id", "", "any `name` that tells this copy from earlier ones of the same offsets or flags")
	flags.StringVar(&o.partitioner, "partitioner", "", "place keys with this `partitioner`: "+strings.Join(partitionerNames(), ", "))
	flags.Int32VarP(&o.partitionCount, "partitions", "p", 0, "the `number` of partitions of a new target")
	flags.Int16VarP(&o.replicationFactor, "replication-factor", "r", 0, "replicas per partition of a new target")
	overrides := flags.StringArrayP("config", "c", nil, "set a config of a new target with `key=value` (repeatable)")
	flags.BoolVar(&o.setsTimestamps, "new-timestamps", false, "give the records the current time")
	flags.BoolVar(&o.allowsExpiry, "allow-expiry", false, "copy records that the target's retention would delete at once")
	flags.BoolVar(&o.acceptsLoss, "partial", false, "continue if the source has deleted records of the range meanwhile")
	flags.BoolVar(&o.ignoresSpace, "ignore-space", false, ignoreSpaceUsage)
	flags.BoolVar(&o.isDryRun, "dry-run", false, "read and check everything, but change nothing")
	cli.DurationVar(flags, &r.timeout, "timeout", 2*time.Minute, "give up after this `duration` of retries without progress")
	targetFlags.RegisterNamed(p, flags, "target")
	sourceFlags.Register(p, flags)
	return func() int {
		isRemote := flags.Changed("target") || flags.Changed("target-config")
		err := cmp.Or(o.parse(flags, *overrides), sourceFlags.Load())
		if err == nil && isRemote {
			err = targetFlags.Load()
		}
		if err == nil && r.timeout <= 0 {
			err = cli.Usagef("--timeout must be positive")
		}
		if err != nil {
			return p.FailUsage(copyPath, err)
		}
		s, err := sourceFlags.OpenSession()
		if err != nil {
			return p.Fail(copyPath, err)
		}
		defer s.Close()
		r.source, r.target = &target{session: s, name: flags.Arg(0)}, &target{session: s, name: flags.Arg(1)}
		if isRemote {
			if r.target.session, err = targetFlags.OpenSession(); err != nil {
				return p.Fail(copyPath, err)
			}
			defer r.target.session.Close()
		}
		if err := r.run(s.Ctx); err != nil {
			return p.Fail(copyPath, r.explain(err))
		}
		return p.Print(r.result().format(sourceFlags.JSON()))
	}
}

func (o *replayOptions) parse(flags *pflag.FlagSet, overrides []string) (err error) {
	switch {
	case flags.NArg() != 2:
		return cli.Usagef("specify the source topic and the target topic")
	case protocol.IsInternal(flags.Arg(1)):
		return cli.Usagef("%s is an internal topic", flags.Arg(1))
	case flags.Changed("partitions") && o.partitionCount < 1:
		return cli.Usagef("--partitions must be at least 1")
	case flags.Changed("replication-factor") && o.replicationFactor < 1:
		return cli.Usagef("--replication-factor must be at least 1")
	case flags.Changed("id") && o.id == "":
		return cli.Usagef("--id is empty")
	case flags.Changed("partitioner"):
		if err := cli.OneOf("partitioner", o.partitioner, partitionerNames()...); err != nil {
			return err
		}
	}
	for _, name := range flags.Args() {
		if err := metadata.CheckTopicName(name); err != nil {
			return cli.Usagef("%v", err)
		}
	}
	if o.from, err = parsePosition("--from", o.fromText); err != nil {
		return err
	}
	if o.until, err = parsePosition("--until", o.untilText); err != nil {
		return err
	}
	isAscending := o.from.Kind == client.AtOffset || o.from.Kind == client.AtTime
	if o.from.Kind == o.until.Kind && (isAscending && o.until.Value <= o.from.Value || !isAscending && o.until.Value >= o.from.Value) {
		return cli.Usagef("--until %s is not after --from %s", o.untilText, o.fromText)
	}
	o.sourcePartitions = slices.Compact(slices.Sorted(slices.Values(o.sourcePartitions)))
	values, err := configs.ParseTopicConfigs(overrides)
	o.configs = map[string]string{}
	for name, value := range values {
		o.configs[name] = *value
	}
	return err
}

func parsePosition(flag, text string) (client.Position, error) {
	position, err := client.ParsePosition(text)
	if err != nil {
		return position, cli.Usagef("%s", strings.Replace(err.Error(), "--offset", flag, 1))
	}
	return position, nil
}
