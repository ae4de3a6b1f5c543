package topicrestore

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/configs"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

const help = `Writes a topic from a restore point of barnabas backup to the running cluster. It keeps partitions,
keys, headers, timestamps and configs, and writes only committed records. They get new offsets, to
which the offsets of consumer and share groups are translated. Stop the topic's producers and those
groups first.

The topic must be missing or empty. After a failure or kill -9, repeat the command: each record is
stored once. Of two runs at once, the newer takes over. If a producer writes during the restore, the
command fails, and you must delete the topic and begin again. ACLs and schemas are not changed.

The command first checks the configs, the permissions and the brokers' free space. Until a run
finishes, the topic has temporary configs. If retention.ms or retention.bytes would then delete
restored records at once, it stays at -1 and a warning says so, unless --config sets it. Records of
a topic with LogAppendTime keep their times, but with the type CreateTime.

A group's offsets from before the restore refer to records that are gone, so those of the restore
point replace them. If it has none, the group starts at the first restored record, with a warning.
A group that you leave out keeps its offsets, and may skip records. A share group continues at its
oldest unfinished record.

If the restore point is damaged, the command lists the lost offsets before it changes anything.
--partial restores the intact batches, except those of a transaction whose marker may be lost.

--point latest is the newest restore point in which the topic has committed records, or with --until
the one that has the records of that time. --until ends each partition before its first record or
transaction marker at or after that time, and leaves out the transactions that are open there. One
that commits at that very time can be split between partitions. Warnings say what is missing.
The time is 2006-01-02T15:04:05Z, 2006-01-02 (UTC) or Unix milliseconds.

  barnabas topic restore orders --from backups
  barnabas topic restore orders --from backups --as orders-noon --until 2026-05-04T12:00:00Z

The command needs Create, Write, Read, DescribeConfigs and AlterConfigs on the topic, Alter if the
topic exists with fewer partitions, Read on the groups, and Describe on the cluster to check space.

Exit codes: 0 the topic is restored, 1 failure, 2 usage error.
`

const path = "barnabas topic restore"

// Command returns the "restore" subcommand of "topic".
func Command() *cli.Command {
	return &cli.Command{
		Name: "restore", Short: "bring a topic back from a backup", Usage: "TOPIC --from LOCATION [flags]",
		Long: help, AcceptsArgs: true, Prepare: prepare,
	}
}

// options are the command's arguments.
type options struct {
	from              location
	topic, newName    string
	point             string
	until             int64
	replicationFactor int16 // 0 for the source's
	configs           map[string]string
	skipValues        []string // of --skip-group
	skippedGroups     []string // see resolveSkippedGroups
	rewindsGroups     bool
	ignoresSpace      bool
	skipsGroups       bool
	acceptsDamage     bool
	isDryRun          bool
}

func prepare(p *cli.Program, flags *pflag.FlagSet) func() int {
	o, f := &options{}, &client.ClusterFlags{}
	j := &job{options: o, program: p}
	flags.StringVar(&o.from.Path, "from", "", "the backup's `location`: a directory or s3://BUCKET/PREFIX")
	o.from.RegisterS3(flags)
	flags.StringVar(&o.point, "point", latest, "the `ID` of a restore point")
	flags.StringVar(&o.newName, "as", "", "restore under this `name` (default: the topic's own)")
	until := flags.String("until", "", "restore only the records before this `time`")
	flags.Int16VarP(&o.replicationFactor, "replication-factor", "r", 0, "replicas per partition (default: as in the restore point)")
	overrides := flags.StringArrayP("config", "c", nil, "override a topic config with `key=value` (repeatable)")
	flags.StringArrayVar(&o.skipValues, "skip-group", nil, "do not set the offsets of these comma-separated `groups` (repeatable)")
	flags.BoolVar(&o.rewindsGroups, "rewind-groups", false, "move groups back that have committed offsets in the unfinished topic")
	flags.BoolVar(&o.ignoresSpace, "ignore-space", false, ignoreSpaceUsage)
	flags.BoolVar(&o.skipsGroups, "no-groups", false, "do not set the offsets of any group")
	flags.BoolVar(&o.acceptsDamage, "partial", false, "restore what is intact of a damaged restore point")
	flags.BoolVar(&o.isDryRun, "dry-run", false, "read and check everything, but change nothing")
	cli.DurationVar(flags, &j.timeout, "timeout", 2*time.Minute, "give up after this `duration` of retries without progress")
	f.Register(p, flags)
	return func() int {
		if err := cmp.Or(o.parse(flags, *until, *overrides), f.Load()); err != nil {
			return p.FailUsage(path, err)
		}
		if j.timeout <= 0 {
			return p.FailUsage(path, cli.Usagef("--timeout must be positive"))
		}
		b, err := o.from.Open(p.Getenv)
		if err != nil {
			return p.FailUsage(path, err)
		}
		defer b.Store.Close()
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(path, err)
		}
		defer s.Close()
		if o.until != noLimit {
			s.Announce(fmt.Sprintf("restore %s up to %v", o.topic, client.Position{Kind: client.AtTime, Value: o.until}))
		}
		j.backup, j.target = b, &target{session: s, name: cmp.Or(o.newName, o.topic)}
		if err := j.run(s.Ctx); err != nil {
			return p.Fail(path, j.explain(err))
		}
		j.warnOfRemoval()
		return p.Print(j.result().format(f.JSON()))
	}
}

func (o *options) parse(flags *pflag.FlagSet, until string, overrides []string) error {
	switch {
	case flags.NArg() != 1:
		return cli.Usagef("specify exactly one topic")
	case o.from.Path == "":
		return cli.Usagef("specify the backup with --from DIRECTORY or --from s3://BUCKET/PREFIX")
	case flags.Changed("replication-factor") && o.replicationFactor < 1:
		return cli.Usagef("--replication-factor must be at least 1")
	}
	o.topic = flags.Arg(0)
	for _, name := range []string{o.topic, cmp.Or(o.newName, o.topic)} {
		if err := metadata.CheckTopicName(name); err != nil {
			return cli.Usagef("%v", err)
		}
		if protocol.IsInternal(name) {
			return cli.Usagef("%s is an internal topic, which only barnabas restore can restore", name)
		}
	}
	values, err := configs.ParseTopicConfigs(overrides)
	o.configs = map[string]string{}
	for name, value := range values {
		o.configs[name] = *value
	}
	if parseStamp(o.configs[stampConfig]) != noStamp {
		return cli.Usagef("this value of %s would mark the restore as unfinished; choose another", stampConfig)
	}
	o.until = noLimit
	if err == nil && flags.Changed("until") {
		o.until, err = parseUntil(until)
	}
	return err
}

// parseUntil accepts no relative time, because a repetition would then select other records.
func parseUntil(text string) (int64, error) {
	text = strings.TrimPrefix(text, "@")
	ms, err := cli.ParseTime(text, time.Now())
	if strings.HasPrefix(strings.TrimSpace(text), "-") {
		err = errors.New("use 2006-01-02T15:04:05Z, 2006-01-02 (UTC) or Unix milliseconds")
	}
	if err != nil {
		return 0, cli.Usagef("invalid --until %q: %s", text, strings.TrimSuffix(err.Error(), ", or -1h for an hour ago"))
	}
	return ms, nil
}
