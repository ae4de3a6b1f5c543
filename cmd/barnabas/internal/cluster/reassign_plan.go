package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/core/controller"
)

// plannedReassignment is the new replica list for one partition.
type plannedReassignment struct {
	Topic       string  `json:"topic"`
	Partition   int32   `json:"partition"`
	Replicas    []int32 `json:"replicas"`
	NewReplicas []int32 `json:"new_replicas"`
	CopiedTo    []int32 `json:"copied_to"`
	Bytes       int64   `json:"bytes"` // total to copy to all new replicas; -1 if unknown
}

// reassignmentPlan lists the partitions whose replicas change.
type reassignmentPlan struct{ partitions []plannedReassignment }

// matcher returns a predicate for the selected topics.
func (f *reassignFlags) matcher() (func(topic string) bool, error) {
	if !f.pattern {
		return func(topic string) bool {
			_, isNamed := f.partitions[topic]
			return len(f.topics) == 0 || isNamed
		}, nil
	}
	var patterns []*regexp.Regexp
	for _, text := range f.topics {
		if _, err := regexp.Compile(text); err != nil {
			return nil, cli.Usagef("--pattern: %v", err)
		}
		patterns = append(patterns, regexp.MustCompile(`\A(?:`+text+`)\z`))
	}
	return func(topic string) bool {
		return slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool { return p.MatchString(topic) })
	}, nil
}

// planReassignments computes a balanced assignment for the selected topics and returns the changes.
func planReassignments(s *client.Session, f *reassignFlags, logf func(string, ...any)) (*reassignmentPlan, error) {
	metadata, err := s.Admin.Metadata(s.Ctx)
	if err != nil {
		return nil, err
	}
	ongoing, err := listReassignments(s)
	if err != nil {
		return nil, err
	}
	wanted, err := f.selectTopics(metadata.Topics)
	if err != nil {
		return nil, err
	}
	current := make(map[string][][]int32) // replicas, or the target of an ongoing reassignment
	for _, t := range metadata.Topics.Sorted() {
		for _, x := range t.Partitions.Sorted() {
			replicas := x.Replicas
			if m := ongoing.find(x.Topic, x.Partition); m != nil {
				replicas = m.NewReplicas
			}
			current[x.Topic] = append(current[x.Topic], replicas)
		}
	}
	candidates, err := f.candidateBrokers(metadata, current, cordonedBrokers(s, metadata.Brokers), logf)
	if err != nil {
		return nil, err
	}
	if f.balance == "bytes" {
		if len(ongoing) > 0 {
			return nil, fmt.Errorf("sizes cannot be balanced during another reassignment; see %s --status", reassignPath)
		}
		return f.planByBytes(s, wanted, current, candidates, logf)
	}
	plan := &reassignmentPlan{}
	for _, t := range wanted {
		selected, err := selectPartitions(t, f.partitions[t.Topic])
		if err != nil {
			return nil, err
		}
		var replicas [][]int32
		for _, partition := range selected {
			replicas = append(replicas, current[t.Topic][partition])
		}
		for i, after := range controller.NewPlacement(candidates, replicas).Rebalance(replicas, f.replicationFactor) {
			partition := selected[i]
			if len(after) == 0 {
				available := len(slices.DeleteFunc(slices.Clone(candidates), func(p controller.BrokerLoad) bool { return p.Away }))
				return nil, fmt.Errorf("%s[%d] cannot have %s on %s; use --replication-factor %d",
					t.Topic, partition, cli.Pluralize(cmp.Or(f.replicationFactor, len(replicas[i])), "replica"), cli.Pluralize(available, "broker"), available)
			}
			if before := replicas[i]; !slices.Equal(before, after) {
				plan.partitions = append(plan.partitions, plannedReassignment{Topic: t.Topic, Partition: partition, Replicas: before, NewReplicas: after, CopiedTo: without(after, before)})
			}
		}
	}
	plan.estimateBytes(describeReplicaSizes(s))
	return plan, nil
}

// selectTopics returns the selected topics. It fails if a named topic does not exist or the
// patterns match none.
func (f *reassignFlags) selectTopics(all kadm.TopicDetails) (selected []kadm.TopicDetail, err error) {
	matches, err := f.matcher()
	if err != nil {
		return nil, err
	}
	for _, t := range all.Sorted() {
		if matches(t.Topic) {
			selected = append(selected, t)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(f.partitions)) {
		if !all.Has(name) {
			return nil, fmt.Errorf("topic %q does not exist", name)
		}
	}
	if f.pattern && len(selected) == 0 {
		return nil, fmt.Errorf("no topic matches %s (a regular expression: use .* for any characters)", strings.Join(f.topics, " or "))
	}
	return selected, nil
}

// candidateBrokers returns the brokers that may hold replicas, with their current load.
func (f *reassignFlags) candidateBrokers(
	m kadm.Metadata, current map[string][][]int32, cordoned []int32, logf func(string, ...any),
) ([]controller.BrokerLoad, error) {
	found := make(map[int32]*controller.BrokerLoad)
	for _, b := range m.Brokers {
		candidate := controller.BrokerLoad{Broker: b.NodeID, Away: slices.Contains(cordoned, b.NodeID)}
		if b.Rack != nil {
			candidate.Rack = *b.Rack
		}
		found[b.NodeID] = &candidate
	}
	for _, id := range f.to {
		if found[id] == nil {
			return nil, fmt.Errorf("broker %d is unknown or offline; barnabas cluster status lists the brokers", id)
		}
	}
	for _, partitions := range current {
		for _, replicas := range partitions {
			for i, id := range replicas {
				if found[id] == nil {
					found[id] = &controller.BrokerLoad{Broker: id, Away: true}
				}
				if found[id].Replicas++; i == 0 {
					found[id].Leads++
				}
			}
		}
	}
	var candidates []controller.BrokerLoad
	for id, candidate := range found {
		if slices.Contains(f.drain, id) || len(f.to) > 0 && !slices.Contains(f.to, id) {
			continue
		}
		candidates = append(candidates, *candidate)
	}
	slices.SortFunc(candidates, func(a, b controller.BrokerLoad) int { return cmp.Compare(a.Broker, b.Broker) })
	for _, candidate := range candidates {
		state := "offline"
		if slices.Contains(cordoned, candidate.Broker) {
			state = "cordoned"
		}
		if candidate.Away {
			logf("broker %d is %s and keeps its replicas; add --drain %[1]d to move them", candidate.Broker, state)
		}
	}
	return candidates, nil
}

// cordonedBrokers returns the live brokers that report a cordoned log directory. If one does not
// respond, the controller still rejects new replicas on it.
func cordonedBrokers(s *client.Session, brokers kadm.BrokerDetails) (ids []int32) {
	request := &kmsg.DescribeLogDirsRequest{Topics: []kmsg.DescribeLogDirsRequestTopic{}}
	for _, b := range brokers {
		response, err := request.RequestWith(s.Ctx, s.Broker(int(b.NodeID)))
		if err == nil && slices.ContainsFunc(response.Dirs, func(d kmsg.DescribeLogDirsResponseDir) bool { return d.IsCordoned }) {
			ids = append(ids, b.NodeID)
		}
	}
	return ids
}

func without(ids, others []int32) []int32 {
	return slices.DeleteFunc(append([]int32{}, ids...), func(id int32) bool { return slices.Contains(others, id) })
}

// estimateBytes assumes that each new replica copies as many bytes as the largest existing one
// holds.
func (m *reassignmentPlan) estimateBytes(sizes replicaSizes) {
	for i := range m.partitions {
		x := &m.partitions[i]
		x.Bytes = -1
		if size := sizes.largest(x.Topic, x.Partition); size >= 0 {
			x.Bytes = size * int64(len(x.CopiedTo))
		}
	}
}

func (m *reassignmentPlan) format(asJSON bool) string {
	var b strings.Builder
	if asJSON {
		for _, x := range m.partitions {
			cli.WriteJSON(&b, x)
		}
		return b.String()
	}
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "PARTITION\tREPLICAS\tNEW\tCOPIED TO\tBYTES")
	copies, bytes := 0, int64(0)
	for _, x := range m.partitions {
		copied, size := "-", "-"
		if len(x.CopiedTo) > 0 {
			copied, size = cli.JoinIDs(x.CopiedTo), cli.NumberOr(x.Bytes, "-")
		}
		fmt.Fprintf(table, "%s[%d]\t%s\t%s\t%s\t%s\n", x.Topic, x.Partition, cli.JoinIDs(x.Replicas), cli.JoinIDs(x.NewReplicas), copied, size)
		copies, bytes = copies+len(x.CopiedTo), bytes+max(x.Bytes, 0)
	}
	_ = table.Flush()
	fmt.Fprintf(&b, "\n%s, %s to copy, %s\n", cli.Pluralize(len(m.partitions), "partition"), cli.Pluralize(copies, "replica"), cli.FormatBytes(bytes))
	return b.String()
}
