package main

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

type (
	streamsTopology    = kmsg.StreamsGroupHeartbeatRequestTopology
	streamsSubtopology = kmsg.StreamsGroupHeartbeatRequestTopologySubtopology
	copartitionGroup   = kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup
)

// The internal topics of the streams workload. Its source topics are "left" and "right".
const (
	firstRepartition  = "first-repartition"
	secondRepartition = "second-repartition"
	changelog         = "changelog"
)

// A streamsShape selects a topology. In all of them each repartition topic has one writer, which
// has a lower id than its reader: otherwise Kafka's partition counts depend on its hash order.
type streamsShape struct {
	kind     string
	explicit int32 // the partition count that the application sets for firstRepartition, or 0
}

var streamsShapeKinds = []string{
	"stateless", "stateful", "two-sources", "source-join", "repartition", "repartition-join", "join-aggregate",
}

// subtopologies returns the topology with the topic names of a session.
func (shape streamsShape) subtopologies(s *session) []streamsSubtopology {
	left, right := []string{s.name("left")}, []string{s.name("right")}
	toFirst, toSecond := []string{s.name(firstRepartition)}, []string{s.name(secondRepartition)}
	first := []kmsg.TopicInfo{{Topic: toFirst[0], NumPartitions: shape.explicit}}
	second := []kmsg.TopicInfo{{Topic: toSecond[0], ReplicationFactor: 1}}
	state := []kmsg.TopicInfo{
		{Topic: s.name(changelog), Configs: []kmsg.TopicInfoConfig{{Key: "cleanup.policy", Value: "compact"}}},
	}
	copartition := func(sources, repartitions []int16) []copartitionGroup {
		return []copartitionGroup{{SourceTopics: sources, RepartitionSourceTopics: repartitions}}
	}
	all := map[string][]streamsSubtopology{
		"stateless":   {{SourceTopics: left}},
		"stateful":    {{SourceTopics: slices.Concat(right, left), StateChangelogTopics: state}},
		"two-sources": {{SourceTopics: left}, {SourceTopics: right, StateChangelogTopics: state}},
		"source-join": {{SourceTopics: slices.Concat(left, right), CopartitionGroups: copartition([]int16{0, 1}, nil)}},
		"repartition": {
			{SourceTopics: left, RepartitionSinkTopics: toFirst},
			{RepartitionSourceTopics: first, StateChangelogTopics: state},
		},
		"repartition-join": {
			{SourceTopics: left, RepartitionSinkTopics: toFirst},
			{SourceTopics: right, RepartitionSinkTopics: toSecond},
			{
				RepartitionSourceTopics: slices.Concat(second, first), StateChangelogTopics: state,
				CopartitionGroups: copartition(nil, []int16{0, 1}),
			},
		},
		"join-aggregate": {
			{SourceTopics: left, RepartitionSinkTopics: toFirst},
			{
				SourceTopics: right, RepartitionSourceTopics: first, RepartitionSinkTopics: toSecond,
				CopartitionGroups: copartition([]int16{0}, []int16{0}),
			},
			{RepartitionSourceTopics: second, StateChangelogTopics: state},
		},
	}[shape.kind]
	for i := range all {
		all[i].SubtopologyID = fmt.Sprint(i)
	}
	return all
}

// invalidJoins each break a valid join, whose only subtopology reads a topic that exists.
var invalidJoins = map[string]func(*streamsRequest, *streamsSubtopology){
	"empty-group-id":       func(r *streamsRequest, _ *streamsSubtopology) { r.Group = "" },
	"empty-member-id":      func(r *streamsRequest, _ *streamsSubtopology) { r.MemberID = "" },
	"empty-rack":           func(r *streamsRequest, _ *streamsSubtopology) { r.RackID = kmsg.StringPtr("") },
	"empty-instance-id":    func(r *streamsRequest, _ *streamsSubtopology) { r.InstanceID = kmsg.StringPtr("") },
	"no-rebalance-timeout": func(r *streamsRequest, _ *streamsSubtopology) { r.RebalanceTimeoutMillis = -1 },
	"no-topology":          func(r *streamsRequest, _ *streamsSubtopology) { r.Topology = nil },
	"null-tasks":           func(r *streamsRequest, _ *streamsSubtopology) { r.StandbyTasks = nil },
	"static-leave":         func(r *streamsRequest, _ *streamsSubtopology) { r.MemberEpoch, r.Topology = -2, nil },
	"topology-after-join":  func(r *streamsRequest, _ *streamsSubtopology) { r.MemberEpoch = 3 },
	"owned-tasks": func(r *streamsRequest, _ *streamsSubtopology) {
		r.ActiveTasks = []kmsg.TaskIDs{{SubtopologyID: "0", Partitions: []int32{0}}}
	},
	"regex":           func(_ *streamsRequest, s *streamsSubtopology) { s.SourceTopicRegex = []string{"l.*"} },
	"no-source":       func(_ *streamsRequest, s *streamsSubtopology) { s.SourceTopics = nil },
	"invalid-source":  func(_ *streamsRequest, s *streamsSubtopology) { s.SourceTopics = []string{"a b"} },
	"internal-source": func(_ *streamsRequest, s *streamsSubtopology) { s.SourceTopics = []string{"__consumer_offsets"} },
	"invalid-sink":    func(_ *streamsRequest, s *streamsSubtopology) { s.RepartitionSinkTopics = []string{".."} },
	"internal-changelog": func(_ *streamsRequest, s *streamsSubtopology) {
		s.StateChangelogTopics = []kmsg.TopicInfo{{Topic: "__transaction_state"}}
	},
	"changelog-count": func(_ *streamsRequest, s *streamsSubtopology) {
		s.StateChangelogTopics = []kmsg.TopicInfo{{Topic: changelog, NumPartitions: 2}}
	},
	"unwritten-repartition": func(_ *streamsRequest, s *streamsSubtopology) {
		s.RepartitionSourceTopics = []kmsg.TopicInfo{{Topic: firstRepartition}}
	},
	"loop": func(_ *streamsRequest, s *streamsSubtopology) {
		s.SourceTopics, s.RepartitionSinkTopics = nil, []string{firstRepartition}
		s.RepartitionSourceTopics = []kmsg.TopicInfo{{Topic: firstRepartition}}
	},
}
