package group

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// topologyRecord converts a topology to its record.
func topologyRecord(m *protocol.StreamsGroupHeartbeatTopology) *protocol.StreamsGroupTopologyValue {
	infos := func(rows []protocol.StreamsGroupHeartbeatTopicInfo) (all []protocol.StreamsGroupTopologyTopicInfo) {
		for i := range rows {
			row := protocol.StreamsGroupTopologyTopicInfo{
				Name: rows[i].Name, Partitions: rows[i].Partitions, ReplicationFactor: rows[i].ReplicationFactor,
			}
			for _, c := range rows[i].TopicConfigs {
				row.TopicConfigs = append(row.TopicConfigs, protocol.TopicConfig(c))
			}
			all = append(all, row)
		}
		return all
	}
	v := &protocol.StreamsGroupTopologyValue{Epoch: m.Epoch}
	for i := range m.Subtopologies {
		s := &m.Subtopologies[i]
		row := protocol.StreamsGroupTopologySubtopology{
			SubtopologyId: s.SubtopologyId, SourceTopics: slices.Clone(s.SourceTopics), SourceTopicRegex: slices.Clone(s.SourceTopicRegex),
			StateChangelogTopics: infos(s.StateChangelogTopics), RepartitionSinkTopics: slices.Clone(s.RepartitionSinkTopics),
			RepartitionSourceTopics: infos(s.RepartitionSourceTopics),
		}
		for _, g := range s.CopartitionGroups {
			row.CopartitionGroups = append(row.CopartitionGroups, protocol.StreamsGroupTopologyCopartitionGroup{
				SourceTopics: slices.Clone(g.SourceTopics), SourceTopicRegex: slices.Clone(g.SourceTopicRegex),
				RepartitionSourceTopics: slices.Clone(g.RepartitionSourceTopics),
			})
		}
		v.Subtopologies = append(v.Subtopologies, row)
	}
	slices.SortFunc(v.Subtopologies, func(a, b protocol.StreamsGroupTopologySubtopology) int {
		return strings.Compare(a.SubtopologyId, b.SubtopologyId)
	})
	return v
}

// checkTopology validates a topology. Errors: STREAMS_INVALID_TOPOLOGY, INVALID_REQUEST.
func checkTopology(v *protocol.StreamsGroupTopologyValue) error {
	invalid := func(text string, args ...any) error {
		return fmt.Errorf("%w: "+text, append([]any{protocol.ErrStreamsInvalidTopology}, args...)...)
	}
	for i := range v.Subtopologies {
		s := &v.Subtopologies[i]
		if i > 0 && v.Subtopologies[i-1].SubtopologyId == s.SubtopologyId {
			return invalid("duplicate subtopology %q", s.SubtopologyId)
		}
		if len(s.SourceTopicRegex) > 0 {
			return fmt.Errorf("%w: streams groups do not support source topic regexes yet", protocol.ErrInvalidRequest)
		}
		names := sourceTopicsOf(s)
		if len(names) == 0 {
			return invalid("subtopology %q has no source topic", s.SubtopologyId)
		}
		for _, t := range s.StateChangelogTopics {
			names = append(names, t.Name)
		}
		for _, name := range append(names, s.RepartitionSinkTopics...) {
			if err := metadata.CheckTopicName(name); err != nil {
				return invalid("%v", err)
			}
			if protocol.IsInternal(name) {
				return invalid("%s is an internal topic of the brokers", name)
			}
		}
		for _, t := range s.StateChangelogTopics {
			if t.Partitions != 0 {
				return invalid("changelog topic %s must not specify a partition count, but has %d", t.Name, t.Partitions)
			}
		}
		for _, g := range s.CopartitionGroups {
			if !indexesInRange(g.SourceTopics, len(s.SourceTopics)) || !indexesInRange(g.RepartitionSourceTopics, len(s.RepartitionSourceTopics)) {
				return invalid("subtopology %q has a copartition group with an index out of range", s.SubtopologyId)
			}
		}
	}
	if err := newRepartitioning(v, func(string) int32 { return 1 }).checkDerived(); err != nil {
		return invalid("%v", err)
	}
	return nil
}

func indexesInRange(numbers []int16, n int) bool {
	return !slices.ContainsFunc(numbers, func(i int16) bool { return i < 0 || int(i) >= n })
}
