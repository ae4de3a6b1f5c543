package restore

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/start"
	"barnabas/core/config"
	"barnabas/core/metadata"
)

const pointHelp = `With --point, writes the data directory of a new cluster from a restore point of barnabas backup. The
cluster has a new ID and knows no address of the original, which may keep running. The directory
must be new or empty. For several nodes, run the command on each with that node's config and the
same --brokers. The first run prints the flags for the others.

After a failure or kill -9, the same command continues the restore. If the backup is damaged, it lists
the offsets that this node would lose, as --dry-run does, and fails. --partial restores all others.

`

// pointOptions are the flags for restoring from a backup.
type pointOptions struct {
	location archive.Location
	id, join string
	topics   []string
	brokers  []int32
	timeout  time.Duration
}

var (
	pointFlags  = []string{"topic", "brokers", "join", "s3-endpoint", "s3-region", "s3-role"}
	tieredFlags = []string{"cluster-id", "one-history"}
)

func (o *pointOptions) register(flags *pflag.FlagSet) {
	flags.StringVar(&o.id, "point", "", "restore from a backup: the `ID` of a restore point, or latest")
	flags.StringSliceVar(&o.topics, "topic", nil, "with --point: restore only this `topic`, group offsets and schemas (repeatable)")
	flags.Int32SliceVar(&o.brokers, "brokers", nil, "with --point: the node `IDs` of all brokers of the new cluster, such as 1,2,3")
	flags.Lookup("brokers").DefValue = "" // or the help would show an empty list
	flags.StringVar(&o.join, "join", "", "with --point: the cluster `ID` that the restore of the first node has printed")
	cli.DurationVar(flags, &o.timeout, "timeout", 10*time.Minute, "give up if the store is unavailable for this `duration`")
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
	case o.noVerify && !o.dryRun:
		return cli.Usagef("with --point, --no-verify needs --dry-run, because the restore reads all records anyway")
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
	verb := "restored"
	if o.dryRun {
		verb = "verified"
	}
	a.Timeout, a.Progress = o.point.timeout, archive.NewProgress(p, verb)
	var plan *pointPlan
	if o.dryRun {
		plan, err = o.tryPoint(a, l, settings)
	} else {
		plan, err = o.writePoint(a, l, settings)
	}
	a.Progress.Finish()
	if err != nil {
		return p.Fail(path, err)
	}
	return p.Print(o.describePoint(p, plan, settings).format(o.output == "json"))
}

// tryPoint plans a restore, and reads the records that it needs.
func (o *options) tryPoint(a *archive.Archive, l layout, settings *config.Settings) (*pointPlan, error) {
	plan, err := newPointPlan(a, o.point.id, l, o.point.join)
	if err != nil || o.noVerify {
		return plan, err
	}
	copies := plan.findReplicas(int32(settings.Int("node.id")))
	err = plan.findLosses(plan.newReader(copies).Next)
	if err == nil && len(plan.losses) > 0 && !o.partial {
		err = errDamaged
	}
	return plan, err
}

// writePoint begins or resumes a restore, and completes it.
func (o *options) writePoint(a *archive.Archive, l layout, settings *config.Settings) (plan *pointPlan, err error) {
	if earlier := readAttempt(settings.DataDir()); earlier != nil {
		plan, err = o.resumePoint(a, l, settings, earlier)
	} else {
		plan, err = o.beginPoint(a, l, settings)
	}
	if err != nil {
		return nil, err
	}
	plan.acceptsLoss = o.partial
	err = writeDataDir(plan, settings)
	if err != nil && !errors.Is(err, errDamaged) {
		err = fmt.Errorf("%w; the same command continues the restore", err)
	}
	return plan, err
}

func (o *options) beginPoint(a *archive.Archive, l layout, settings *config.Settings) (*pointPlan, error) {
	plan, err := newPointPlan(a, o.point.id, l, o.point.join)
	if err != nil {
		return nil, err
	}
	dir, node := settings.DataDir(), int32(settings.Int("node.id"))
	if err := plan.checkNotRestored(dir, node, o.point.join); err != nil {
		return nil, err
	}
	if err := discardTornAttempt(dir); err != nil {
		return nil, err
	}
	first := attempt{Point: plan.point.ID, Flags: l.flags(plan.point.ID), Join: plan.identity.String(), Node: node}
	return plan, beginDataDir(settings, first.encode())
}

// resumePoint plans the earlier attempt again. "latest" stays its restore point, even if there is a
// newer one.
func (o *options) resumePoint(a *archive.Archive, l layout, settings *config.Settings, earlier *attempt) (*pointPlan, error) {
	_, err := l.newIdentity(earlier.Point, earlier.Join) // its checksum covers the layout
	isSamePoint := o.point.id == archive.Latest || o.point.id == earlier.Point
	isSameNode := int32(settings.Int("node.id")) == earlier.Node && cmp.Or(o.point.join, earlier.Join) == earlier.Join
	if err != nil || !isSamePoint || !isSameNode {
		return nil, earlier.mismatch(settings.DataDir())
	}
	a.Progress.Logf("continuing the restore of point %s", earlier.Point)
	plan, err := newPointPlan(a, earlier.Point, l, earlier.Join)
	if err != nil {
		return nil, fmt.Errorf("%w; to restore another point, delete everything in %s", err, settings.DataDir())
	}
	plan.losses = earlier.losses
	return plan, nil
}

// restoredView is the output of a restore from a backup.
type restoredView struct {
	Point        string              `json:"point"`
	ClusterID    string              `json:"cluster_id"`
	DataDir      string              `json:"data"`
	IsDryRun     bool                `json:"dry_run"`
	Topics       []restoredTopicView `json:"topics"`
	Losses       []loss              `json:"losses"` // of this node's replicas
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
		JoinFlags: plan.flags(plan.point.ID) + " --join " + plan.identity.String(), Losses: cli.NonNil(plan.losses),
	}
	if o.partial {
		v.JoinFlags += " --partial"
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
	if len(v.Losses) > 0 {
		b.WriteString("\nWARNING: the restore is partial, and lacks these records:\n\n")
	}
	for _, l := range v.Losses {
		fmt.Fprintf(&b, "  %s\n", cli.EscapeControls(l.String()))
	}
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
