package group

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const deletePath = "barnabas group delete"

func prepareDelete(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	topics := flags.StringSliceP("topic", "t", nil, "delete only the offsets for these comma-separated `TOPIC[:PARTITION]` entries, and keep the group")
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	return func() int {
		wanted, err := client.ParsePartitions(*topics)
		if err = errors.Join(f.Load(), requireGroups(flags), err); err != nil {
			return p.FailUsage(deletePath, err)
		}
		groups := slices.Compact(slices.Sorted(slices.Values(flags.Args())))
		if flags.Changed("topic") {
			return deleteOffsets(p, &f, groups, wanted, *yes)
		}
		return deleteGroups(p, &f, groups, *yes)
	}
}

func deleteGroups(p *cli.Program, f *client.ClusterFlags, groups []string, yes bool) int {
	s, err := f.OpenSession()
	if err != nil {
		return p.Fail(deletePath, err)
	}
	defer s.Close()
	if err := s.Confirm(yes, "delete "+cli.SafeNames(groups)+" and the committed offsets?"); err != nil {
		return p.FailUsage(deletePath, err)
	}
	code := cli.ExitOK
	for _, name := range groups {
		_, err := client.RetryAtCoordinator(s.Ctx, s.Admin, func() (kadm.DeleteGroupResponse, error) {
			return s.Admin.DeleteGroup(s.Ctx, name)
		})
		if err != nil {
			code = p.Fail(deletePath, groupError(name, err))
			continue
		}
		code = max(code, p.Print(change.Format(false, f.JSON(), change.Of(change.Delete, change.Named("group", name)))))
	}
	return code
}

// committedOffset is an offset that a group has committed.
type committedOffset struct {
	Group     string `json:"group"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Committed int64  `json:"committed"`
}

// deleteOffsets prints the groups' committed offsets for the partitions, asks for confirmation, and
// deletes them.
func deleteOffsets(p *cli.Program, f *client.ClusterFlags, groups []string, wanted map[string][]int32, yes bool) int {
	s, err := f.OpenSession()
	if err != nil {
		return p.Fail(deletePath, err)
	}
	defer s.Close()
	code := cli.ExitOK
	var rows []committedOffset
	for _, group := range groups {
		committed, err := fetchCommitted(s, group, wanted)
		if err != nil {
			code = p.Fail(deletePath, fmt.Errorf("group %s: %w", group, client.BrokerError(err, "")))
		}
		rows = append(rows, committed...)
	}
	if len(rows) == 0 {
		return code
	}
	if printCode := p.Print(formatCommitted(rows, f.JSON())); printCode != cli.ExitOK {
		return printCode
	}
	if err := s.Confirm(yes, "delete these offsets of "+cli.SafeNames(groups)+"?"); err != nil {
		return p.FailUsage(deletePath, err)
	}
	for _, group := range groups {
		partitions := make(kadm.TopicsSet)
		for _, row := range rows {
			if row.Group == group {
				partitions.Add(row.Topic, row.Partition)
			}
		}
		response, err := client.RetryAtCoordinator(s.Ctx, s.Admin, func() (kadm.DeleteOffsetsResponses, error) {
			// The coordinator may have moved during the confirmation. franz-go notices that only in
			// the response to another request.
			_, _ = s.Admin.FetchOffsets(s.Ctx, group)
			return s.Admin.DeleteOffsets(s.Ctx, group, partitions)
		})
		if err != nil {
			code = p.Fail(deletePath, fmt.Errorf("group %s: %w", group, client.BrokerError(err, "")))
			continue
		}
		for _, t := range partitions.Sorted() {
			for _, n := range t.Partitions {
				if err := response[t.Topic][n]; err != nil {
					code = p.Fail(deletePath, fmt.Errorf("group %s, %s[%d]: %w", group, t.Topic, n, client.BrokerError(err, "")))
				}
			}
		}
	}
	return code
}

// topicPartition identifies a partition. Partition -1 stands for the whole topic.
type topicPartition struct {
	topic     string
	partition int32
}

// fetchCommitted returns a group's committed offsets for the partitions, sorted. It also returns an
// error if a requested topic or partition has none.
func fetchCommitted(s *client.Session, group string, wanted map[string][]int32) ([]committedOffset, error) {
	committed, err := s.FetchOffsets(group)
	if err != nil {
		return nil, err
	}
	var rows []committedOffset
	found := make(map[topicPartition]bool)
	for _, o := range committed.Sorted() {
		partitions, named := wanted[o.Topic]
		if named && o.Err == nil && (len(partitions) == 0 || slices.Contains(partitions, o.Partition)) {
			rows = append(rows, committedOffset{group, o.Topic, o.Partition, o.At})
			found[topicPartition{o.Topic, o.Partition}], found[topicPartition{o.Topic, -1}] = true, true
		}
	}
	var missing []string
	for _, topic := range slices.Sorted(maps.Keys(wanted)) {
		if len(wanted[topic]) == 0 && !found[topicPartition{topic, -1}] {
			missing = append(missing, topic)
		}
		for _, n := range wanted[topic] {
			if !found[topicPartition{topic, n}] {
				missing = append(missing, fmt.Sprintf("%s[%d]", topic, n))
			}
		}
	}
	if len(missing) > 0 {
		err = fmt.Errorf("no committed offsets for %s", strings.Join(missing, ", "))
	}
	return rows, err
}

func formatCommitted(rows []committedOffset, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "GROUP\tTOPIC\tPARTITION\tCOMMITTED")
	}
	for _, row := range rows {
		if asJSON {
			cli.WriteJSON(&b, row)
		} else {
			fmt.Fprintf(table, "%s\t%s\t%d\t%d\n", cli.SafeName(row.Group), row.Topic, row.Partition, row.Committed)
		}
	}
	_ = table.Flush()
	return b.String()
}

const deleteHelp = `A group with members cannot be deleted; stop its consumers first. The command asks for
confirmation; without a terminal it needs --yes.

With --topic, it keeps the group, and prints and deletes only its offsets for those topics. Use
this for topics that the group no longer reads, which would otherwise show as lag forever. Members
can keep reading other topics.

  barnabas group delete billing                       delete the group
  barnabas group delete billing --topic orders        delete its offsets for orders
  barnabas group delete billing --topic orders:3      delete its offset for partition 3

Exit codes: 0 success, 1 at least one deletion failed (see stderr), 2 usage error.
`
