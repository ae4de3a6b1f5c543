package streams

// The model here knows what a topology comes to with the topics that there are, as KIP-1071 says: its tasks, the partitions of its internal
// topics, and the status if it can't run. It requires that each subtopology stands behind those that write to it.

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

type (
	topology    = protocol.StreamsGroupHeartbeatTopology
	subtopology = protocol.StreamsGroupHeartbeatSubtopology
	topicInfo   = protocol.StreamsGroupHeartbeatTopicInfo
)

type layout struct {
	statuses []int8      // none: the application can run
	tasks    taskSet     // if it can
	internal []topicInfo // with the partitions that they need
}

func layoutOf(r *scenario.Run, t *topology) (l layout) {
	for _, s := range t.Subtopologies {
		if slices.ContainsFunc(s.SourceTopics, func(name string) bool { return partitionsOf(r, name) == 0 }) {
			return layout{statuses: []int8{missingSources}}
		}
	}
	written := make(map[string]int32) // the most tasks that write to each topic
	for _, s := range t.Subtopologies {
		count, fits := l.add(r, &s, written)
		if !fits {
			return layout{statuses: []int8{wrongPartitions}}
		}
		for partition := range count {
			l.tasks = append(l.tasks, duty{subtopology: s.SubtopologyId, partition: partition})
		}
		for _, name := range s.RepartitionSinkTopics {
			written[name] = max(written[name], count)
		}
	}
	for _, topic := range l.internal {
		if has := partitionsOf(r, topic.Name); has != topic.Partitions && has > 0 {
			return layout{statuses: []int8{wrongPartitions}, internal: l.internal}
		} else if has == 0 {
			l.statuses, l.tasks = []int8{missingInternal}, nil
		}
	}
	l.tasks = l.tasks.with()
	return l
}

// add notes the internal topics of a subtopology, and returns the number of its tasks.
func (l *layout) add(r *scenario.Run, s *subtopology, written map[string]int32) (count int32, fits bool) {
	between := slices.Clone(s.RepartitionSourceTopics)
	for i := range between {
		if between[i].Partitions == 0 {
			between[i].Partitions = written[between[i].Name]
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

// copartition gives joined repartition topics the number of partitions that is fixed for one of the group, or else the greatest.
func copartition(r *scenario.Run, s *subtopology, g protocol.StreamsGroupHeartbeatCopartitionGroup, between []topicInfo) (fits bool) {
	var fixed []int32
	var number int32
	for _, i := range g.SourceTopics {
		fixed = append(fixed, partitionsOf(r, s.SourceTopics[i]))
	}
	for _, i := range g.RepartitionSourceTopics {
		if number = max(number, between[i].Partitions); s.RepartitionSourceTopics[i].Partitions > 0 {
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

// judgeTopology compares a described topology with the one that a member has brought.
func judgeTopology(r *scenario.Run, got *protocol.StreamsGroupDescribeTopology, want *topology) {
	if got == nil || got.Epoch != want.Epoch || len(got.Subtopologies) != len(want.Subtopologies) {
		r.Wrong("the described topology is %+v, and right is %+v", got, want)
	}
	for _, s := range want.Subtopologies {
		at := slices.IndexFunc(got.Subtopologies, func(d protocol.StreamsGroupDescribeSubtopology) bool { return d.SubtopologyId == s.SubtopologyId })
		if at < 0 {
			r.Wrong("subtopology %s is not described", s.SubtopologyId)
		}
		d := got.Subtopologies[at]
		scenario.Same(r, "the topics of subtopology "+s.SubtopologyId,
			[]any{d.SourceTopics, d.RepartitionSinkTopics, d.RepartitionSourceTopics, d.StateChangelogTopics},
			[]any{s.SourceTopics, s.RepartitionSinkTopics, s.RepartitionSourceTopics, s.StateChangelogTopics})
	}
}
