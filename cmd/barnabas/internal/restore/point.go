package restore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/backup/archive"
	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/start"
	"barnabas/core/config"
	"barnabas/core/metadata"
)

const pointHelp = `With --point, writes the data directory of a new cluster from a restore point of barnabas backup. The
cluster has a new ID and knows no address of the original, which may keep running. The directory
must be new or empty. For several nodes, run the command on each with that node's config and the
same --brokers. The first run prints the flags for the others.

`

// pointOptions are the flags for restoring from a backup.
type pointOptions struct {
	location archive.Location
	id, join string
	topics   []string
	brokers  []int32
}

var (
	pointFlags  = []string{"topic", "brokers", "join", "s3-endpoint", "s3-region", "s3-role"}
	tieredFlags = []string{"cluster-id", "partial", "one-history", "no-verify"}
)

func (o *pointOptions) register(flags *pflag.FlagSet) {
	flags.StringVar(&o.id, "point", "", "restore from a backup: the `ID` of a restore point, or latest")
	flags.StringSliceVar(&o.topics, "topic", nil, "with --point: restore only this `topic`, group offsets and schemas (repeatable)")
	flags.Int32SliceVar(&o.brokers, "brokers", nil, "with --point: the node `IDs` of all brokers of the new cluster, such as 1,2,3")
	flags.Lookup("brokers").DefValue = "" // or the help would show an empty list
	flags.StringVar(&o.join, "join", "", "with --point: the cluster `ID` that the restore of the first node has printed")
	o.location.RegisterS3(flags)
}

// usesPoint reports whether the flags ask for a backup instead of tiered storage.
func (o *options) usesPoint(flags *pflag.FlagSet) bool {
	return flags.Changed("point") || slices.ContainsFunc(pointFlags, flags.Changed) || archive.IsInDirectory(o.from)
}

func (o *options) checkPointFlags(flags *pflag.FlagSet) error {
	switch i := slices.IndexFunc(tieredFlags, flags.Changed); {
	case o.point.id == "":
		return cli.Usagef("to restore from a backup, add --point latest, or an ID from barnabas backup list")
	case o.from == "":
		return cli.Usagef("specify the backup with --from DIRECTORY or --from s3://BUCKET/PREFIX")
	case i >= 0:
		return cli.Usagef("--%s applies to tiered storage, and cannot be combined with --point", tieredFlags[i])
	case flags.Changed("topic") && len(o.point.topics) == 0:
		return cli.Usagef("--topic is empty")
	}
	return cli.OneOf("output", o.output, "table", "json")
}

func (o *options) runPoint(p *cli.Program, flags *pflag.FlagSet) int {
	if err := o.checkPointFlags(flags); err != nil {
		return p.FailUsage(path, err)
	}
	settings, code := start.LoadConfig(p, path, o.configFile, o.set, o.dataDir)
	if settings == nil {
		return code
	}
	l, err := o.newLayout(settings)
	if err != nil {
		return p.FailUsage(path, err)
	}
	o.point.location.Path = o.from
	a, err := o.point.location.Open(p.Getenv)
	if err != nil {
		return p.FailUsage(path, err)
	}
	defer a.Store.Close()
	plan, err := newPointPlan(a, o.point.id, l, o.point.join)
	if err == nil && !o.dryRun {
		plan.progress = archive.NewProgress(p, "restored")
		err = writeDataDir(plan, settings)
		plan.progress.Finish()
	}
	if err != nil {
		return p.Fail(path, err)
	}
	return p.Print(o.describePoint(p, plan, settings).format(o.output == "json"))
}

// restoredView is the output of a restore from a backup.
type restoredView struct {
	Point        string              `json:"point"`
	ClusterID    string              `json:"cluster_id"`
	DataDir      string              `json:"data"`
	IsDryRun     bool                `json:"dry_run"`
	Topics       []restoredTopicView `json:"topics"`
	OtherNodes   []int32             `json:"other_nodes"`
	JoinFlags    string              `json:"join_flags"`
	StartCommand string              `json:"start_command"`
}

type restoredTopicView struct {
	Topic      string `json:"topic"`
	Partitions int    `json:"partitions"`
	Offsets    int64  `json:"offsets"`
	NodeBytes  int64  `json:"node_bytes"` // of this node's replicas
}

func (o *options) describePoint(p *cli.Program, plan *pointPlan, settings *config.Settings) restoredView {
	self := int32(settings.Int("node.id"))
	others := slices.DeleteFunc(sortedSet(slices.Concat(plan.brokers, plan.voters)), func(id int32) bool { return id == self })
	v := restoredView{
		Point: plan.point.ID, ClusterID: plan.identity.String(), DataDir: settings.DataDir(), IsDryRun: o.dryRun,
		Topics: []restoredTopicView{}, OtherNodes: others, StartCommand: o.startCommand(p),
		JoinFlags: plan.flags(plan.point.ID) + " --join " + plan.identity.String(),
	}
	for name, topic := range plan.image.Topics.All {
		row := restoredTopicView{Topic: name, Partitions: topic.Partitions.Len()}
		for _, partition := range topic.Partitions.All {
			log := plan.point.Log(partition)
			row.Offsets += log.End - log.Start
			if isReplica(partition, self) {
				row.NodeBytes += log.Bytes()
			}
		}
		v.Topics = append(v.Topics, row)
	}
	return v
}

func isReplica(p *metadata.Partition, node int32) bool { return slices.Contains(p.Replicas, node) }

func sortedSet[T cmp.Ordered](all []T) []T { return slices.Compact(slices.Sorted(slices.Values(all))) }

func (v restoredView) format(asJSON bool) string {
	var b strings.Builder
	switch {
	case asJSON:
		cli.WriteJSON(&b, v)
		return b.String()
	case v.IsDryRun:
		fmt.Fprintf(&b, "dry run: would restore point %s in %s\n\n", cli.SafeName(v.Point), v.DataDir)
	default:
		fmt.Fprintf(&b, "restored point %s in %s, as cluster %s\n\n", cli.SafeName(v.Point), v.DataDir, v.ClusterID)
	}
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "TOPIC\tPARTITIONS\tOFFSETS\tNODE-BYTES")
	for _, t := range v.Topics {
		fmt.Fprintf(table, "%s\t%d\t%d\t%d\n", t.Topic, t.Partitions, t.Offsets, t.NodeBytes)
	}
	_ = table.Flush()
	if v.IsDryRun {
		return b.String()
	}
	if len(v.OtherNodes) > 0 {
		fmt.Fprintf(&b, "\nBefore any node starts, restore the others (%s) with their own configs and these flags:\n\n  %s\n",
			cli.JoinIDs(v.OtherNodes), v.JoinFlags)
	}
	fmt.Fprintf(&b, "\nStart this node:\n\n  %s\n\nRetention and compaction wait until you have checked the configs "+
		"and run barnabas cluster confirm-recovery.\n", v.StartCommand)
	return b.String()
}
