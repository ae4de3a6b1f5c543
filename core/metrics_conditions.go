package core

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// maxConditionRows bounds the occurrences of each condition in a DescribeLogDirs response.
const maxConditionRows = 100

// describeConditions returns the harmful conditions that only a broker can see, from the same sources
// as its metrics. Package cmd/internal/condition has their names, and how long each must
// last to be reported.
func (b *Broker) describeConditions(t *task.Task) []protocol.DescribeLogDirsCondition {
	if b.replicas == nil || b.handlers == nil {
		return nil
	}
	var m Metrics
	m.addGroupLags(t, b)
	placement := b.checkPlacement(t)

	var rows []protocol.DescribeLogDirsCondition
	add := func(name string, durationMs int64, format string, args ...any) {
		rows = append(rows, protocol.DescribeLogDirsCondition{Name: name, Detail: fmt.Sprintf(format, args...), DurationMs: durationMs})
	}
	now := b.env.Clock.Wall()
	for _, g := range m.ByGroupTopic {
		if g.WaitingSince != 0 {
			add("group-stalled", int64(now-g.WaitingSince), "records of %s wait for group %.100q", g.Topic, g.Group)
		}
		if g.BeyondEnd > 0 {
			add("offset-beyond-end", 0, "group %.100q has an offset beyond the end of %s", g.Group, g.Topic)
		}
		if g.Expired > 0 {
			add("records-expired", 0, "records of %s were deleted before group %.100q read them", g.Topic, g.Group)
		}
	}
	for _, p := range placement.fewRacks {
		add("rack-diversity", 0, "%s[%d] is in fewer racks than it could be", p.topic, p.index)
	}
	for i, p := range placement.lowReplication {
		if !slices.ContainsFunc(placement.lowReplication[:i], func(other topicPartition) bool { return other.topic == p.topic }) {
			add("low-replication", 0, "%s has too few replicas for this cluster", p.topic)
		}
	}
	if at := b.reassignments.at; at != 0 {
		add("reassignment-stalled", int64(now-at), "the reassignments of the partitions that it leads make no progress")
	}
	for _, sentence := range b.health.differingConfigs {
		add("configs-differ", b.env.Loop.Now().Sub(b.health.configsDifferSince).Milliseconds(), "%s", sentence)
	}
	for _, s := range b.rejections.All {
		if api, _ := protocol.APIByKey(s.APIKey); !s.hasEnded(b.env.Loop.Now()) {
			add("rejections", s.last.Sub(s.first).Milliseconds(), "%s requests keep failing with %s", api.Name, s.Error.Name())
		}
	}
	return keepLongest(rows)
}

// keepLongest keeps the maxConditionRows longest occurrences of each condition.
func keepLongest(rows []protocol.DescribeLogDirsCondition) []protocol.DescribeLogDirsCondition {
	slices.SortStableFunc(rows, func(a, b protocol.DescribeLogDirsCondition) int { return cmp.Compare(b.DurationMs, a.DurationMs) })
	counts := make(map[string]int)
	return slices.DeleteFunc(rows, func(row protocol.DescribeLogDirsCondition) bool {
		counts[row.Name]++
		return counts[row.Name] > maxConditionRows
	})
}
