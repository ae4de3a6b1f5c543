package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
)

const groupDeletePath = "barnabas group delete"

func prepareGroupDelete(p *program, flags *pflag.FlagSet) func() int {
	var f clusterFlags
	f.declare(p, flags)
	topics := flags.StringSliceP("topic", "t", nil, "keep the group, and delete only its offsets for this `TOPIC` or TOPIC:PARTITION, or several with commas between")
	yes := flags.BoolP("yes", "y", false, "do not ask")
	return func() int {
		wanted, err := parsePartitions(*topics)
		if err = errors.Join(f.check(), someGroups(flags), err); err != nil {
			return p.misused(groupDeletePath, err)
		}
		groups := slices.Compact(slices.Sorted(slices.Values(flags.Args())))
		if flags.Changed("topic") {
			return p.deleteOffsets(&f, groups, wanted, *yes)
		}
		return p.deleteGroups(&f, groups, *yes)
	}
}

func (p *program) deleteGroups(f *clusterFlags, groups []string, yes bool) int {
	if err := p.confirm(yes, "delete "+strings.Join(groups, ", ")+" and the offsets that they committed?"); err != nil {
		return p.misused(groupDeletePath, err)
	}
	s, err := f.open()
	if err != nil {
		return p.failed(groupDeletePath, err)
	}
	defer s.close()
	code := exitDone
	for _, name := range groups {
		if _, err := s.admin.DeleteGroup(s.ctx, name); err != nil {
			code = p.failed(groupDeletePath, fmt.Errorf("group %s: %w", name, refusal(err, "")))
		}
	}
	return code
}

// committedView is an offset that a group has committed.
type committedView struct {
	Group     string `json:"group"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Committed int64  `json:"committed"`
}

// deleteOffsets shows what the groups have committed for these partitions, asks, and deletes it.
func (p *program) deleteOffsets(f *clusterFlags, groups []string, wanted map[string][]int32, yes bool) int {
	s, err := f.open()
	if err != nil {
		return p.failed(groupDeletePath, err)
	}
	defer s.close()
	code := exitDone
	var rows []committedView
	for _, group := range groups {
		some, err := s.committedIn(group, wanted)
		if err != nil {
			code = p.failed(groupDeletePath, fmt.Errorf("group %s: %w", group, refusal(err, "")))
		}
		rows = append(rows, some...)
	}
	if len(rows) == 0 {
		return code
	}
	if shown := p.print(showCommitted(rows, f.json())); shown != exitDone {
		return shown
	}
	if err := p.confirm(yes, "delete these offsets?"); err != nil {
		return p.misused(groupDeletePath, err)
	}
	for _, group := range groups {
		partitions := make(kadm.TopicsSet)
		for _, row := range rows {
			if row.Group == group {
				partitions.Add(row.Topic, row.Partition)
			}
		}
		answer, err := s.admin.DeleteOffsets(s.ctx, group, partitions)
		if err != nil {
			code = p.failed(groupDeletePath, fmt.Errorf("group %s: %w", group, refusal(err, "")))
			continue
		}
		for _, t := range partitions.Sorted() {
			for _, n := range t.Partitions {
				if err := answer[t.Topic][n]; err != nil {
					code = p.failed(groupDeletePath, fmt.Errorf("group %s, %s[%d]: %w", group, t.Topic, n, refusal(err, "")))
				}
			}
		}
	}
	return code
}

// groupPartition identifies a partition. Partition -1 stands for the whole topic.
type groupPartition struct {
	topic     string
	partition int32
}

// committedIn returns what a group has committed for the partitions, in order. A topic or partition without any is an error.
func (s *session) committedIn(group string, wanted map[string][]int32) ([]committedView, error) {
	committed, err := s.admin.FetchOffsets(s.ctx, group)
	if err != nil {
		return nil, err
	}
	var rows []committedView
	found := make(map[groupPartition]bool)
	for _, o := range committed.Sorted() {
		partitions, named := wanted[o.Topic]
		if named && o.Err == nil && (len(partitions) == 0 || slices.Contains(partitions, o.Partition)) {
			rows = append(rows, committedView{group, o.Topic, o.Partition, o.At})
			found[groupPartition{o.Topic, o.Partition}], found[groupPartition{o.Topic, -1}] = true, true
		}
	}
	var missing []string
	for _, topic := range slices.Sorted(maps.Keys(wanted)) {
		if len(wanted[topic]) == 0 && !found[groupPartition{topic, -1}] {
			missing = append(missing, topic)
		}
		for _, n := range wanted[topic] {
			if !found[groupPartition{topic, n}] {
				missing = append(missing, fmt.Sprintf("%s[%d]", topic, n))
			}
		}
	}
	if len(missing) > 0 {
		err = fmt.Errorf("it has committed nothing for %s", strings.Join(missing, ", "))
	}
	return rows, err
}

func showCommitted(rows []committedView, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "GROUP\tTOPIC\tPARTITION\tCOMMITTED")
	}
	for _, row := range rows {
		if asJSON {
			writeJSON(&b, row)
		} else {
			fmt.Fprintf(table, "%s\t%s\t%d\t%d\n", plainWord(row.Group), row.Topic, row.Partition, row.Committed)
		}
	}
	_ = table.Flush()
	return b.String()
}

const groupDeleteHelp = `A group with members can't be deleted: end them first. On a terminal it asks first. Elsewhere it wants --yes.

With --topic the group stays, and only the offsets that it has committed for these topics are deleted. The command shows them first. Use
it for topics that the group no longer reads, since they would count as lag for ever. Members may go on reading other topics.

  barnabas group delete billing                       delete the group
  barnabas group delete billing --topic orders        delete what it committed for orders
  barnabas group delete billing --topic orders:3      … for partition 3

Exit codes: 0 all were deleted, 1 at least one was not (stderr says which and why), 2 wrong usage.
`
