package group

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const resetHelp = `Resets the offsets of a group. The group must be empty, so stop its consumers first. --to applies
to each partition:

  start    the earliest offset
  end      the latest offset
  N        offset N
  -N       N records before the end
  @TIME    the first record at or after TIME: -1h (an hour ago; the @ is optional),
           2006-01-02 (UTC), 2006-01-02T15:04:05Z, or Unix milliseconds; not in the future

With --topic, a group that does not exist is created as a classic group. Consumers and Kafka Streams
applications of any protocol can join it, but share consumers cannot: for those, add --share.

The command prints the changes and asks for confirmation; without a terminal it needs --yes.
--dry-run only prints them.

Exit codes: 0 success, 1 failure, 2 usage error or not confirmed.
`

const resetPath = "barnabas group reset"

func prepareReset(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	to := flags.String("to", "", "new `position`: start, end, N, -N or @TIME")
	topics := flags.StringSliceP("topic", "t", nil, "comma-separated `TOPIC[:PARTITION]` entries to reset (default: all with committed offsets)")
	share := flags.Bool("share", false, "create the group as a share group, and fail if it exists with another type")
	dryRun := flags.Bool("dry-run", false, "print the changes without applying them")
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	return func() int {
		position, err := client.ParseTarget(*to)
		wanted, errTopics := client.ParsePartitions(*topics)
		if err = errors.Join(f.Load(), requireGroups(flags), err, errTopics); err == nil && flags.NArg() > 1 {
			err = cli.Usagef("specify exactly one group")
		}
		if err != nil {
			return p.FailUsage(resetPath, err)
		}
		return resetGroup(p, &f, flags.Arg(0), position, wanted, *share, *dryRun, *yes)
	}
}

func resetGroup(
	p *cli.Program, f *client.ClusterFlags, group string, to client.Position, wanted map[string][]int32,
	share, dryRun, yes bool,
) int {
	s, err := f.OpenSession()
	if err != nil {
		return p.Fail(resetPath, err)
	}
	defer s.Close()
	r, err := PlanReset(s, group, to, wanted, p.Logf)
	if err == nil && share {
		err = r.requireShareGroup()
	}
	if err != nil {
		return p.Fail(resetPath, err)
	}
	action := fmt.Sprintf("reset %s to %v", cli.SafeName(group), to)
	if dryRun {
		s.Announce("dry run: would " + action)
	}
	if code := p.Print(formatReset(r.Changes, f.JSON())); dryRun || code != cli.ExitOK {
		return code
	}
	if err := s.Confirm(yes, action+"?"); err != nil {
		return p.FailUsage(resetPath, err)
	}
	if err := r.Apply(s); err != nil {
		return p.Fail(resetPath, fmt.Errorf("%w; %s", err, r.describeOutcome(s)))
	}
	return cli.ExitOK
}

// Reset is a change of a group's offsets that has not been applied yet.
type Reset struct {
	Changes []OffsetChange // sorted by topic and partition
	group   *groupView
}

// OffsetChange is the reset of one partition.
type OffsetChange struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Committed int64  `json:"committed"` // -1 if there is none
	New       int64  `json:"new"`
}

// PlanReset resolves a position in the wanted partitions of an empty group. It warns through logf.
func PlanReset(
	s *client.Session, group string, to client.Position, wanted map[string][]int32, logf func(string, ...any),
) (*Reset, error) {
	g := newGroupView(group)
	describer{s, client.RetryTimeout}.describeAfterFailover([]*groupView{g})
	err := g.err
	if errors.Is(err, kerr.GroupIDNotFound) && len(wanted) > 0 {
		g, err = &groupView{Group: group}, nil // committing offsets creates the group
	}
	if err != nil {
		return nil, fmt.Errorf("group %s: %w", group, client.BrokerError(err, ""))
	}
	if g.Members > 0 {
		return nil, fmt.Errorf("group %s has %d members; stop them first", group, g.Members)
	}
	partitions, err := partitionsToReset(s, g, wanted)
	if err != nil {
		return nil, err
	}
	w := &client.Selection{From: to}
	found, err := w.ListRanges(s, partitions, logf)
	if err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), "choose another with -o, or partitions with -p", "choose another with --to"))
	}
	before := make(map[topicPartition]int64)
	for _, row := range g.Partitions {
		before[topicPartition{row.Topic, row.Partition}] = row.Committed
	}
	r := &Reset{group: g}
	for _, topic := range slices.Sorted(maps.Keys(found)) {
		for _, n := range slices.Sorted(maps.Keys(found[topic])) {
			committed, known := before[topicPartition{topic, n}]
			if !known {
				committed = -1
			}
			r.Changes = append(r.Changes, OffsetChange{topic, n, committed, found[topic][n].Start})
		}
	}
	return r, nil
}

// requireShareGroup makes Apply create a missing group as a share group. It returns an error if the
// group exists with another type.
func (r *Reset) requireShareGroup() error {
	g := r.group
	if g.Protocol != "" && g.Protocol != "share" {
		return fmt.Errorf("group %s is a %s group, not a share group; delete it first, or omit --share", g.Group, g.Protocol)
	}
	g.Protocol = "share"
	return nil
}

// Apply commits the new offsets.
func (r *Reset) Apply(s *client.Session) error {
	offsets := make(kadm.Offsets)
	for _, c := range r.Changes {
		offsets.AddOffset(c.Topic, c.Partition, c.New, -1)
	}
	if r.group.Protocol != "share" {
		return client.BrokerError(s.CommitOffsets(s.Ctx, r.group.Group, offsets), "")
	}
	all, err := s.Admin.AlterShareGroupOffsets(s.Ctx, r.group.Group, offsets)
	return client.BrokerError(cmp.Or(err, all.Error()), "")
}

// describeOutcome says which offsets a failed Apply has changed. Each partition can fail alone.
func (r *Reset) describeOutcome(s *client.Session) string {
	g := newGroupView(r.group.Group)
	describer{s, client.BriefTimeout}.describe([]*groupView{g})
	if g.err != nil && !errors.Is(g.err, kerr.GroupIDNotFound) {
		return "some offsets may have been reset; see barnabas group describe"
	}
	committed := make(map[topicPartition]int64)
	for _, row := range g.Partitions {
		committed[topicPartition{row.Topic, row.Partition}] = row.Committed
	}
	var changed []string
	for _, c := range r.Changes {
		if now, has := committed[topicPartition{c.Topic, c.Partition}]; has && now == c.New && now != c.Committed {
			changed = append(changed, fmt.Sprintf("%s[%d]", c.Topic, c.Partition))
		}
	}
	if len(changed) == 0 {
		return "no offset was changed"
	}
	return "these were reset: " + strings.Join(changed, ", ")
}

// partitionsToReset returns the wanted partitions, or by default all for which the group has
// offsets.
func partitionsToReset(s *client.Session, g *groupView, wanted map[string][]int32) (map[string][]int32, error) {
	all := make(map[string][]int32)
	for _, row := range g.Partitions {
		if len(wanted) == 0 {
			all[row.Topic] = append(all[row.Topic], row.Partition)
		}
	}
	for topic, partitions := range wanted {
		w := &client.Selection{Topics: []string{topic}, Partitions: partitions}
		found, err := w.ListPartitions(s)
		if err != nil {
			return nil, err
		}
		all[topic] = found[topic]
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("group %s has no committed offsets; specify topics with --topic", g.Group)
	}
	return all, nil
}

// formatReset returns a table of each partition's current and new offset.
func formatReset(changes []OffsetChange, asJSON bool) string {
	if asJSON {
		return cli.JSONLines(changes...)
	}
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "TOPIC\tPARTITION\tCOMMITTED\tNEW")
	for _, c := range changes {
		fmt.Fprintf(table, "%s\t%d\t%s\t%d\n", c.Topic, c.Partition, cli.NumberOr(c.Committed, "-"), c.New)
	}
	_ = table.Flush()
	return b.String()
}
