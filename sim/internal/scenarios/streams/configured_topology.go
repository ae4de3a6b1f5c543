package streams

// The model in this file evaluates a topology against the existing topics, following KIP-1071: its
// tasks, the partition counts of its internal topics, and its status if it cannot run.
// Subtopologies must be in topological order.

import (
	"cmp"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

type (
	topology    = protocol.StreamsGroupHeartbeatTopology
	subtopology = protocol.StreamsGroupHeartbeatSubtopology
	topicInfo   = protocol.StreamsGroupHeartbeatTopicInfo
)

type configuredTopology struct {
	statuses []int8      // empty if the application can run
	tasks    taskSet     // set if it can run
	internal []topicInfo // with their required partition counts
}

func configureTopology(r *scenario.Run, t *topology) (l configuredTopology) {
	for _, s := range t.Subtopologies {
		if slices.ContainsFunc(s.SourceTopics, func(name string) bool { return partitionsOf(r, name) == 0 }) {
			return configuredTopology{statuses: []int8{missingSourceTopics}}
		}
	}
	written := make(map[string][]int32) // the source and explicit partition counts upstream of each topic
	for _, s := range t.Subtopologies {
		count, fits := l.addSubtopology(r, &s, written)
		if !fits {
			return configuredTopology{statuses: []int8{incorrectlyPartitionedTopics}}
		}
		for partition := range count {
			l.tasks = append(l.tasks, assignedTask{subtopology: s.SubtopologyId, partition: partition})
		}
		for _, name := range s.RepartitionSinkTopics {
			written[name] = append(written[name], upstreamCounts(r, &s, written)...)
		}
	}
	for _, topic := range l.internal {
		if has := partitionsOf(r, topic.Name); has != topic.Partitions && has > 0 {
			return configuredTopology{statuses: []int8{incorrectlyPartitionedTopics}, internal: l.internal}
		} else if has == 0 {
			l.statuses, l.tasks = []int8{missingInternalTopics}, nil
		}
	}
	l.tasks = l.tasks.with()
	return l
}

// upstreamCounts returns the partition counts that reach a subtopology. Co-partitioning has no part
// in them.
func upstreamCounts(r *scenario.Run, s *subtopology, written map[string][]int32) (counts []int32) {
	for _, name := range s.SourceTopics {
		counts = append(counts, partitionsOf(r, name))
	}
	for _, topic := range s.RepartitionSourceTopics {
		if topic.Partitions > 0 {
			counts = append(counts, topic.Partitions)
		} else {
			counts = append(counts, written[topic.Name]...)
		}
	}
	return counts
}

// addSubtopology records the internal topics of a subtopology, and returns its task count.
func (l *configuredTopology) addSubtopology(r *scenario.Run, s *subtopology, written map[string][]int32) (count int32, fits bool) {
	between := slices.Clone(s.RepartitionSourceTopics)
	for i := range between {
		if between[i].Partitions > 0 {
			continue
		}
		upstream, has := written[between[i].Name], partitionsOf(r, between[i].Name)
		if between[i].Partitions = slices.Max(upstream); slices.Min(upstream) <= has && has < slices.Max(upstream) {
			between[i].Partitions = has
		}
	}
	for _, g := range s.CopartitionGroups {
		if !copartition(r, s, g, between) {
			return 0, false
		}
	}
	for _, name := range s.SourceTopics {
		count = max(count, partitionsOf(r, name))
	}
	for _, topic := range between {
		count = max(count, topic.Partitions)
	}
	l.internal = append(l.internal, between...)
	for _, topic := range s.StateChangelogTopics {
		topic.Partitions = count
		l.internal = append(l.internal, topic)
	}
	return count, true
}

// copartition gives co-partitioned repartition topics the partition count that is fixed for one of
// the group, or else the largest. An existing topic contributes its actual count.
func copartition(r *scenario.Run, s *subtopology, g protocol.StreamsGroupHeartbeatCopartitionGroup, between []topicInfo) (fits bool) {
	var fixed []int32
	var number int32
	for _, i := range g.SourceTopics {
		fixed = append(fixed, partitionsOf(r, s.SourceTopics[i]))
	}
	for _, i := range g.RepartitionSourceTopics {
		number = max(number, cmp.Or(partitionsOf(r, between[i].Name), between[i].Partitions))
		if s.RepartitionSourceTopics[i].Partitions > 0 {
			fixed = append(fixed, between[i].Partitions)
		}
	}
	if len(fixed) > 0 {
		number = fixed[0]
	}
	for _, i := range g.RepartitionSourceTopics {
		between[i].Partitions = number
	}
	return len(slices.Compact(fixed)) <= 1
}

// checkTopology compares a described topology with the one that a member submitted. Topics are
// sorted by name, and the internal topics of a runnable topology have their partition counts.
func checkTopology(r *scenario.Run, got *protocol.StreamsGroupDescribeTopology, want *topology) {
	l := configureTopology(r, want)
	described := func(topics []topicInfo) []topicInfo {
		if l.statuses != nil {
			return topics
		}
		return slices.DeleteFunc(slices.Clone(l.internal), func(t topicInfo) bool {
			return !slices.ContainsFunc(topics, func(own topicInfo) bool { return own.Name == t.Name })
		})
	}
	if got == nil {
		r.Wrong("the description has no topology")
	} else if got.Epoch != want.Epoch || len(got.Subtopologies) != len(want.Subtopologies) {
		r.Wrong("described topology: %s", violation.Mismatches("epoch", got.Epoch, want.Epoch, "subtopologies", len(got.Subtopologies), len(want.Subtopologies)))
	}
	for _, s := range want.Subtopologies {
		at := slices.IndexFunc(got.Subtopologies, func(d protocol.StreamsGroupDescribeSubtopology) bool { return d.SubtopologyId == s.SubtopologyId })
		if at < 0 {
			r.Wrong("subtopology %s is not described", s.SubtopologyId)
		}
		d := got.Subtopologies[at]
		scenario.Same(r, "topics of subtopology "+s.SubtopologyId,
			[]any{d.SourceTopics, d.RepartitionSinkTopics, d.RepartitionSourceTopics, d.StateChangelogTopics},
			[]any{
				slices.Sorted(slices.Values(s.SourceTopics)), slices.Sorted(slices.Values(s.RepartitionSinkTopics)),
				described(s.RepartitionSourceTopics), described(s.StateChangelogTopics),
			})
	}
}
