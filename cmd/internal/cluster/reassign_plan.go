package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"barnabas/cmd/internal/cli"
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

// reassignmentPlan is the work of one command.
type reassignmentPlan struct {
	partitions []plannedReassignment // those whose replicas change
	running    []*partitionSnapshot  // selected reassignments that already lead to the goal
}

// targets returns the replicas that the planned and the running reassignments lead to.
func (m *reassignmentPlan) targets() assignments {
	all := make(assignments)
	for _, x := range m.partitions {
		all[topicPartition{x.Topic, x.Partition}] = x.NewReplicas
	}
	for _, p := range m.running {
		all[p.topicPartition] = p.target
	}
	return all
}

// selector returns a predicate for the selected partitions.
func (f *reassignFlags) selector() (func(topicPartition) bool, error) {
	if !f.pattern {
		return func(p topicPartition) bool {
			indexes, isNamed := f.partitions[p.topic]
			return len(f.topics) == 0 || isNamed && (indexes == nil || slices.Contains(indexes, p.index))
		}, nil
	}
	var patterns []*regexp.Regexp
	for _, text := range f.topics {
		if _, err := regexp.Compile(text); err != nil {
			return nil, cli.Usagef("--pattern: %v", err)
		}
		patterns = append(patterns, regexp.MustCompile(`\A(?:`+text+`)\z`))
	}
	return func(p topicPartition) bool {
		return slices.ContainsFunc(patterns, func(r *regexp.Regexp) bool { return r.MatchString(p.topic) })
	}, nil
}

// excludes reports whether --drain or --to keeps replicas off the broker.
func (f *reassignFlags) excludes(broker int32) bool {
	return slices.Contains(f.drain, broker) || len(f.to) > 0 && !slices.Contains(f.to, broker)
}

// accepts reports whether the replicas satisfy --drain, --to and --replication-factor.
func (f *reassignFlags) accepts(replicas []int32) bool {
	return !slices.ContainsFunc(replicas, f.excludes) && len(replicas) == cmp.Or(f.replicationFactor, len(replicas))
}

// plan computes a balanced assignment for the selected partitions. It does not check that the
// changes are safe; validate does.
func (f *reassignFlags) plan(c *clusterSnapshot, logf func(string, ...any)) (*reassignmentPlan, error) {
	selected, err := f.selectPartitions(c)
	if err != nil {
		return nil, err
	}
	candidates, err := f.candidateBrokers(c, logf)
	if err != nil {
		return nil, err
	}
	plan := &reassignmentPlan{}
	var movable []*partitionSnapshot
	for _, p := range selected {
		if p.isRunning && f.accepts(p.target) {
			plan.running = append(plan.running, p)
			continue
		}
		available := 0
		for _, b := range candidates {
			if !b.Away || slices.Contains(p.target, b.Broker) {
				available++
			}
		}
		if factor := cmp.Or(f.replicationFactor, len(p.target)); factor > available {
			return nil, fmt.Errorf("%v cannot have %s on %s; use --replication-factor %d",
				p, cli.Pluralize(factor, "replica"), cli.Pluralize(available, "broker"), available)
		}
		movable = append(movable, p)
	}
	var placed assignments
	if f.balance == "bytes" {
		placed, err = f.placeByBytes(c, movable, candidates, logf)
	} else {
		placed = f.placeByCount(movable, plan.running, candidates)
	}
	for _, p := range movable {
		if after, isPlaced := placed[p.topicPartition]; isPlaced && !slices.Equal(after, p.target) {
			plan.partitions = append(plan.partitions, c.newReassignment(p, after))
		}
	}
	return plan, err
}

func (c *clusterSnapshot) newReassignment(p *partitionSnapshot, after []int32) plannedReassignment {
	m := plannedReassignment{
		Topic: p.topic, Partition: p.index, Replicas: p.replicas, NewReplicas: after,
		CopiedTo: without(after, p.replicas), Bytes: -1,
	}
	if size, isKnown := c.size(p); isKnown {
		m.Bytes = size * int64(len(m.CopiedTo))
	}
	return m
}

// placeByCount returns the new replicas of the movable partitions for --balance replicas. The fixed
// partitions count toward the balance of their topics.
func (f *reassignFlags) placeByCount(movable, fixed []*partitionSnapshot, candidates []controller.BrokerLoad) assignments {
	partitions, fixedReplicas := make(map[string][]*partitionSnapshot), make(map[string][][]int32)
	for _, p := range movable {
		partitions[p.topic] = append(partitions[p.topic], p)
	}
	for _, p := range fixed {
		fixedReplicas[p.topic] = append(fixedReplicas[p.topic], p.target)
	}
	placed := make(assignments)
	for _, topic := range slices.Sorted(maps.Keys(partitions)) {
		var replicas [][]int32
		for _, p := range partitions[topic] {
			replicas = append(replicas, p.target)
		}
		placement := controller.NewPlacement(candidates, slices.Concat(replicas, fixedReplicas[topic]))
		for i, after := range placement.Rebalance(replicas, f.replicationFactor) {
			placed[partitions[topic][i].topicPartition] = after
		}
	}
	return placed
}

// selectPartitions returns the selected partitions in order. It fails if a named one does not exist
// or the patterns match none.
func (f *reassignFlags) selectPartitions(c *clusterSnapshot) ([]*partitionSnapshot, error) {
	isSelected, err := f.selector()
	if err != nil {
		return nil, err
	}
	for _, topic := range slices.Sorted(maps.Keys(f.partitions)) {
		if c.topics[topic] == nil {
			return nil, fmt.Errorf("topic %q does not exist", topic)
		}
		for _, index := range f.partitions[topic] {
			if c.partition(topic, index) == nil {
				return nil, fmt.Errorf("topic %s has no partition %d; its partitions are 0 to %d", topic, index, len(c.topics[topic])-1)
			}
		}
	}
	selected := slices.DeleteFunc(c.partitions(), func(p *partitionSnapshot) bool { return !isSelected(p.topicPartition) })
	if f.pattern && len(selected) == 0 {
		return nil, fmt.Errorf("no topic matches %s (a regular expression: use .* for any characters)", strings.Join(f.topics, " or "))
	}
	return selected, nil
}

// candidateBrokers returns the brokers that may hold replicas, with their load after the running
// reassignments.
func (f *reassignFlags) candidateBrokers(c *clusterSnapshot, logf func(string, ...any)) ([]controller.BrokerLoad, error) {
	for _, id := range f.to {
		if b := c.brokers[id]; b == nil || !b.isLive {
			return nil, fmt.Errorf("broker %d is unknown or offline; barnabas cluster status lists the brokers", id)
		}
	}
	for _, id := range f.drain {
		if c.brokers[id] == nil {
			return nil, fmt.Errorf("broker %d is unknown, and has no replicas to drain; barnabas cluster status lists the brokers", id)
		}
	}
	replicas, leads := make(map[int32]int), make(map[int32]int)
	for _, p := range c.partitions() {
		for i, id := range p.target {
			if replicas[id]++; i == 0 {
				leads[id]++
			}
		}
	}
	var candidates []controller.BrokerLoad
	for _, id := range slices.Sorted(maps.Keys(c.brokers)) {
		b := c.brokers[id]
		switch {
		case f.excludes(id) || !b.isLive && replicas[id] == 0:
			continue
		case !b.isLive:
			logf("broker %d is offline and keeps its replicas; add --drain %[1]d to move them", id)
		case b.isCordoned:
			logf("broker %d is cordoned and keeps its replicas; add --drain %[1]d to move them", id)
		}
		candidates = append(candidates, controller.BrokerLoad{
			Broker: id, Rack: b.rack, Away: !b.isLive || b.isCordoned, Replicas: replicas[id], Leads: leads[id],
		})
	}
	return candidates, nil
}

func without(ids, others []int32) []int32 {
	return slices.DeleteFunc(append([]int32{}, ids...), func(id int32) bool { return slices.Contains(others, id) })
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
