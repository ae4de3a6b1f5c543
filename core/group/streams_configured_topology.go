package group

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/protocol"
)

// Status codes of StreamsGroupHeartbeat. The values are Kafka's.
const (
	statusStaleTopology                int8 = 0
	statusMissingSourceTopics          int8 = 1
	statusIncorrectlyPartitionedTopics int8 = 2
	statusMissingInternalTopics        int8 = 3
	statusShutdownApplication          int8 = 4
	statusAssignmentDelayed            int8 = 5
)

// configuredTopology is a topology evaluated against the cluster's topics: the task count of each
// subtopology, and the topics that are missing.
type configuredTopology struct {
	topicsVersion  int64 // the Topics.Version that it was evaluated for
	metadataHash   int64 // changes when the topology's topics are created, deleted or gain partitions
	subtopologies  []configuredSubtopology
	byID           map[string]*configuredSubtopology
	sourceTopics   map[string]bool           // the topics that the subtopologies consume
	internalTopics map[string]int32          // the partition count of each repartition and changelog topic
	topicsToCreate []protocol.CreatableTopic // missing repartition and changelog topics
	status         *protocol.Status          // why no tasks can be assigned; nil if they can
}

// configuredSubtopology is one subtopology of a configuredTopology.
type configuredSubtopology struct {
	id         string
	numTasks   int32 // the largest partition count of its source topics
	topics     []sourceTopic
	isStateful bool // the subtopology has a changelog topic, from which standby tasks are restored
}

type sourceTopic struct {
	name       string
	id         protocol.UUID
	partitions int32
}

func (l *configuredTopology) isReady() bool { return l.status == nil }

// subtopology returns the subtopology with this ID, or nil.
func (l *configuredTopology) subtopology(subtopology string) *configuredSubtopology {
	return l.byID[subtopology]
}

// hasSourceTopic reports whether the subtopology consumes the topic.
func (l *configuredTopology) hasSourceTopic(subtopology string, topic protocol.UUID) bool {
	s := l.subtopology(subtopology)
	return s != nil && slices.ContainsFunc(s.topics, func(t sourceTopic) bool { return t.id == topic })
}

// newConfiguredTopology evaluates a topology. All counts come from one version of the topics.
func newConfiguredTopology(topology *protocol.StreamsGroupTopologyValue, topics Topics) *configuredTopology {
	l := &configuredTopology{
		topicsVersion: topics.Version(), metadataHash: hashTopology(topology, topics), subtopologies: make([]configuredSubtopology, len(topology.Subtopologies)),
		byID: make(map[string]*configuredSubtopology), sourceTopics: make(map[string]bool), internalTopics: make(map[string]int32),
	}
	r := newRepartitioning(topology, func(name string) int32 {
		_, partitions := topics.Topic(name)
		return partitions
	})
	err := r.checkDerived() // with all source topics present, this fails only for a topology stored by an older release
	if err == nil {
		err = r.copartition()
	}
	var missing []string
	for i := range topology.Subtopologies {
		s := &l.subtopologies[i]
		s.id = topology.Subtopologies[i].SubtopologyId
		s.isStateful = len(topology.Subtopologies[i].StateChangelogTopics) > 0
		l.byID[s.id] = s
		for _, name := range sourceTopicsOf(&topology.Subtopologies[i]) {
			partitions := r.partitionsOf(name)
			l.sourceTopics[name] = true
			s.numTasks, s.topics = max(s.numTasks, partitions), append(s.topics, sourceTopic{name, topics.ID(name), partitions})
			if partitions == 0 && r.topics.At(name) == nil {
				missing = append(missing, name)
			}
		}
	}
	if len(missing) > 0 {
		return l.withStatus(statusMissingSourceTopics, "Source topics %s are missing.", summarizeTopics(missing))
	}
	if err == nil {
		err = l.addInternalTopics(r)
	}
	if err != nil {
		l.topicsToCreate = nil
		return l.withStatus(statusIncorrectlyPartitionedTopics, "%v", err)
	}
	for i := range l.topicsToCreate {
		missing = append(missing, l.topicsToCreate[i].Name)
	}
	if len(missing) > 0 {
		return l.withStatus(statusMissingInternalTopics, "Internal topics are missing: %s.", summarizeTopics(missing))
	}
	return l
}

func (l *configuredTopology) withStatus(code int8, format string, args ...any) *configuredTopology {
	l.status = &protocol.Status{StatusCode: code, StatusDetail: fmt.Sprintf(format, args...)}
	return l
}

// maxSummarizedTopics bounds the topics that a status names, so that it fits into a protocol
// string.
const maxSummarizedTopics = 10

func summarizeTopics(topics []string) string {
	topics = sortedUnique(topics)
	if more := len(topics) - maxSummarizedTopics; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(topics[:maxSummarizedTopics], ", "), more)
	}
	return strings.Join(topics, ", ")
}

// hashTopology returns a number that changes when a source, repartition or changelog topic changes.
func hashTopology(topology *protocol.StreamsGroupTopologyValue, topics Topics) int64 {
	return metadataHash(topics, func(f func(string)) {
		for i := range topology.Subtopologies {
			for _, name := range sourceTopicsOf(&topology.Subtopologies[i]) {
				f(name)
			}
			for _, t := range topology.Subtopologies[i].StateChangelogTopics {
				f(t.Name)
			}
		}
	})
}

// sourceTopicsOf returns the topics that a subtopology consumes, without duplicates.
func sourceTopicsOf(s *protocol.StreamsGroupTopologySubtopology) []string {
	names := slices.Clone(s.SourceTopics)
	for i := range s.RepartitionSourceTopics {
		names = append(names, s.RepartitionSourceTopics[i].Name)
	}
	return sortedUnique(names)
}

// addInternalTopics records the partition counts of the internal topics, and the topics to create.
// It returns an error if an existing one has another count.
func (l *configuredTopology) addInternalTopics(r *repartitioning) error {
	add := func(t *protocol.StreamsGroupTopologyTopicInfo, partitions int32) error {
		l.internalTopics[t.Name] = partitions
		if has := r.existing(t.Name); has == 0 {
			l.topicsToCreate = append(l.topicsToCreate, creatableTopic(t, partitions))
		} else if has != partitions {
			return fmt.Errorf("topic %s has %d partitions, but the topology requires %d", t.Name, has, partitions)
		}
		return nil
	}
	for _, t := range r.topics.All {
		if err := add(&t.info, t.count); err != nil {
			return err
		}
	}
	for i := range r.topology.Subtopologies {
		for _, t := range r.topology.Subtopologies[i].StateChangelogTopics {
			if err := add(&t, l.subtopologies[i].numTasks); err != nil {
				return err
			}
		}
	}
	return nil
}

// taskBytes bounds what the tasks take in the target and current assignments, without standbys.
func (l *configuredTopology) taskBytes() (n int) {
	for i := range l.subtopologies {
		n += 4 * int(l.subtopologies[i].numTasks) * (len(l.subtopologies[i].id) + assignedPartitionBytes)
	}
	return n
}

func creatableTopic(t *protocol.StreamsGroupTopologyTopicInfo, partitions int32) protocol.CreatableTopic {
	c := protocol.CreatableTopic{Name: t.Name, NumPartitions: partitions, ReplicationFactor: t.ReplicationFactor}
	if c.ReplicationFactor <= 0 {
		c.ReplicationFactor = -1
	}
	for _, s := range t.TopicConfigs {
		c.Configs = append(c.Configs, protocol.CreatableTopicConfig{Name: s.Key, Value: protocol.String(s.Value)})
	}
	return c
}
