package groups

import (
	"maps"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// topic is a topic name that groups subscribe to. While the topic does not exist, it has no
// partitions and an ID that the cluster does not know.
type topic struct {
	name       string
	id         protocol.UUID
	partitions int32
}

func (t *topic) exists() bool { return t.partitions > 0 }

func (t *topic) has(partition int32) bool { return partition >= 0 && partition < t.partitions }

// createTopics creates all topics but one. Their names are substrings of each other, to test that
// regular expressions match whole names.
func (s *harness) createTopics() {
	for i, name := range scenario.Shuffled(s, []string{"orders", "orders-eu", "old-orders", "pay"}) {
		t := &topic{name: name, id: protocol.UUID{9, byte(i)}}
		if s.topics = append(s.topics, t); i > 0 {
			s.createTopic(t, scenario.Pick[int32](s, 1, 3, 3, 4, 5))
		}
	}
}

func (s *harness) createTopic(t *topic, partitions int32) {
	s.Step("create %s with %d partitions", t.name, partitions)
	t.id, t.partitions = s.MakeTopic(t.name, partitions), partitions
}

// deleteTopic deletes a topic, and with it its offsets and the groups that had nothing else.
func (s *harness) deleteTopic(t *topic) {
	s.Step("delete %s", t.name)
	s.DeleteTopic(t.name)
	s.Sleep(decisionTime)
	t.partitions = 0
	for _, g := range s.groups {
		maps.DeleteFunc(g.offsets, func(n namedPartition, _ committedOffset) bool { return n.topic == t.name })
		g.resetIfUnused()
	}
}

func (s *harness) topic(name string) *topic {
	return s.topics[slices.IndexFunc(s.topics, func(t *topic) bool { return t.name == name })]
}

func (s *harness) topicByID(id protocol.UUID) *topic {
	if at := slices.IndexFunc(s.topics, func(t *topic) bool { return t.id == id }); at >= 0 {
		return s.topics[at]
	}
	return nil
}

// resolveTopicName returns the name of a topic that a response identifies by name or by ID.
func (s *harness) resolveTopicName(name string, id protocol.UUID) string {
	if t := s.topicByID(id); t != nil {
		return t.name
	}
	return name
}

func (s *harness) allPartitions() (all []topicPartition) {
	for _, t := range s.topics {
		for partition := range t.partitions {
			all = append(all, topicPartition{t.id, partition})
		}
	}
	return all
}

// randomTopicNames returns a random subscription, often the same as that of other members.
func (s *harness) randomTopicNames() (names []string) {
	if s.commonTopics != nil && !s.OneIn(12) {
		return s.commonTopics
	}
	for _, t := range scenario.Pick(s, s.topics[1:2], s.topics[1:3], scenario.Some(s, s.topics)) {
		names = append(names, t.name)
	}
	return scenario.Shuffled(s, names)
}

// changeTopic creates, expands, deletes or recreates a topic. A consumer group must notice at its
// next heartbeat, even after a coordinator change.
func (g *group) changeTopic() {
	if g.isAmbiguous || slices.ContainsFunc(g.groups, func(o *group) bool {
		return o.consumer != nil && len(o.members) > 0 && o.findMember((*member).isActive) == nil
	}) {
		return
	}
	switch t := scenario.Pick(g, g.topics...); {
	case !t.exists():
		g.createTopic(t, int32(g.Between(1, 4)))
	case g.OneIn(2):
		t.partitions += int32(g.Between(1, 2))
		g.Step("expand %s to %d partitions", t.name, t.partitions)
		g.GrowTopic(t.name, t.partitions)
	default:
		partitions := t.partitions
		if g.deleteTopic(t); g.OneIn(2) {
			g.createTopic(t, partitions)
		}
	}
	if g.OneIn(6) {
		g.reload()
	}
	for _, o := range g.groups {
		if m := o.findMember((*member).isActive); m != nil {
			o.heartbeat(m.client, o.newHeartbeat(m.memberIdentity, m.epoch))
		}
	}
	g.advanceTo(0, g.groups...)
	g.checkOffsets()
}
