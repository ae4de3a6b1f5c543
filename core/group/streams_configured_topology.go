package group

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/protocol"
)

// What members are told of the state of a streams group. The numbers are Kafka's.
const (
	statusStaleTopology    int8 = 0
	statusMissingSources   int8 = 1
	statusWrongPartitions  int8 = 2
	statusMissingInternal  int8 = 3
	statusShutdown         int8 = 4
	statusAssignmentDelays int8 = 5
)

// layout is what a topology comes to with the topics that there are: how many tasks each subtopology has, and which topics are missing.
type layout struct {
	version       int64 // of the topics
	hash          int64 // changes when topics that the topology reads come, go, or get partitions
	subtopologies []sublayout
	byID          map[string]*sublayout
	sources       map[string]bool           // the topics that the subtopologies read
	internal      map[string]int32          // the partition count of each repartition and changelog topic
	wanted        []protocol.CreatableTopic // topics between subtopologies, and changelogs, that have to be made
	problem       *protocol.Status          // why there can be no tasks; nil: there can
}

// sublayout is one subtopology.
type sublayout struct {
	id         string
	tasks      int32 // as many as the largest of its topics has partitions
	topics     []sourceTopic
	isStateful bool // it has a changelog topic, from which standby tasks are restored
}

type sourceTopic struct {
	name       string
	id         protocol.UUID
	partitions int32
}

func (l *layout) isReady() bool { return l.problem == nil }

// of returns a subtopology, or nil.
func (l *layout) of(subtopology string) *sublayout { return l.byID[subtopology] }

// reads says whether the subtopology reads the topic.
func (l *layout) reads(subtopology string, topic protocol.UUID) bool {
	s := l.of(subtopology)
	return s != nil && slices.ContainsFunc(s.topics, func(t sourceTopic) bool { return t.id == topic })
}

// newLayout works the topology out. All numbers come from the same topics.
func newLayout(topology *protocol.StreamsGroupTopologyValue, topics Topics) *layout {
	l := &layout{
		version: topics.Version(), hash: hashTopology(topology, topics), subtopologies: make([]sublayout, len(topology.Subtopologies)),
		byID: make(map[string]*sublayout), sources: make(map[string]bool), internal: make(map[string]int32),
	}
	r := newRepartitioning(topology, func(name string) int32 {
		_, partitions := topics.Topic(name)
		return partitions
	})
	err := r.checkDerived() // only a topology that an older release has stored can fail here with all its sources
	if err == nil {
		err = r.copartition()
	}
	var missing []string
	for i := range topology.Subtopologies {
		s := &l.subtopologies[i]
		s.id = topology.Subtopologies[i].SubtopologyId
		s.isStateful = len(topology.Subtopologies[i].StateChangelogTopics) > 0
		l.byID[s.id] = s
		for _, name := range sourcesOf(&topology.Subtopologies[i]) {
			partitions := r.partitionsOf(name)
			l.sources[name] = true
			s.tasks, s.topics = max(s.tasks, partitions), append(s.topics, sourceTopic{name, topics.ID(name), partitions})
			if partitions == 0 && r.topics.At(name) == nil {
				missing = append(missing, name)
			}
		}
	}
	if len(missing) > 0 {
		return l.withStatus(statusMissingSources, "Source topics %s are missing.", summarize(missing))
	}
	if err == nil {
		err = l.addInternalTopics(r)
	}
	if err != nil {
		l.wanted = nil
		return l.withStatus(statusWrongPartitions, "%v", err)
	}
	for i := range l.wanted {
		missing = append(missing, l.wanted[i].Name)
	}
	if len(missing) > 0 {
		return l.withStatus(statusMissingInternal, "Internal topics are missing: %s.", summarize(missing))
	}
	return l
}

func (l *layout) withStatus(code int8, format string, args ...any) *layout {
	l.problem = &protocol.Status{StatusCode: code, StatusDetail: fmt.Sprintf(format, args...)}
	return l
}

// summarizedMax bounds the topics that a status names, so that it fits into a protocol string.
const summarizedMax = 10

func summarize(topics []string) string {
	topics = sorted(topics)
	if more := len(topics) - summarizedMax; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(topics[:summarizedMax], ", "), more)
	}
	return strings.Join(topics, ", ")
}

// hashTopology returns a number that changes when a source, repartition or changelog topic changes.
func hashTopology(topology *protocol.StreamsGroupTopologyValue, topics Topics) int64 {
	return hashOf(topics, func(f func(string)) {
		for i := range topology.Subtopologies {
			for _, name := range sourcesOf(&topology.Subtopologies[i]) {
				f(name)
			}
			for _, t := range topology.Subtopologies[i].StateChangelogTopics {
				f(t.Name)
			}
		}
	})
}

// sourcesOf returns all topics that a subtopology reads, each once.
func sourcesOf(s *protocol.StreamsGroupTopologySubtopology) []string {
	names := slices.Clone(s.SourceTopics)
	for i := range s.RepartitionSourceTopics {
		names = append(names, s.RepartitionSourceTopics[i].Name)
	}
	return sorted(names)
}

// addInternalTopics records the partition counts of the internal topics, and the topics to create.
// It returns an error if an existing one has another count.
func (l *layout) addInternalTopics(r *repartitioning) error {
	add := func(t *protocol.StreamsGroupTopologyTopicInfo, partitions int32) error {
		l.internal[t.Name] = partitions
		if has := r.existing(t.Name); has == 0 {
			l.wanted = append(l.wanted, creatable(t, partitions))
		} else if has != partitions {
			return fmt.Errorf("topic %s has %d partitions, and the application needs %d", t.Name, has, partitions)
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
			if err := add(&t, l.subtopologies[i].tasks); err != nil {
				return err
			}
		}
	}
	return nil
}

// taskBytes bounds what the tasks take in the target and current assignments, without standbys.
func (l *layout) taskBytes() (n int) {
	for i := range l.subtopologies {
		n += 4 * int(l.subtopologies[i].tasks) * (len(l.subtopologies[i].id) + consumerPlaceBytes)
	}
	return n
}

func creatable(t *protocol.StreamsGroupTopologyTopicInfo, partitions int32) protocol.CreatableTopic {
	c := protocol.CreatableTopic{Name: t.Name, NumPartitions: partitions, ReplicationFactor: t.ReplicationFactor}
	if c.ReplicationFactor <= 0 {
		c.ReplicationFactor = -1
	}
	for _, s := range t.TopicConfigs {
		c.Configs = append(c.Configs, protocol.CreatableTopicConfig{Name: s.Key, Value: protocol.String(s.Value)})
	}
	return c
}
