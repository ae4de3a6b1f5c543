package group

import (
	"maps"
	"slices"

	"barnabas/core/internal/backlog"
)

// ScanPositions visits the committed offsets of each group, and then the subscribed partitions for
// which it has none. It calls pause before each group, and the groups may change during that call.
func (s *Groups) ScanPositions(pause func(), visit func(backlog.Position)) {
	for _, id := range slices.Clone(s.groups.Keys()) {
		pause()
		g, exists := s.groups.Get(id)
		if !exists {
			continue
		}
		for topic, t := range g.offsets.All {
			for partition, c := range t.all {
				visit(backlog.Position{Group: id, Topic: topic, Partition: partition, Offset: c.offset})
			}
		}
		for _, topic := range g.topicsReadByOffset() {
			_, partitions := s.options.Topics.Topic(topic)
			committed := g.offsets.At(topic)
			for partition := range partitions {
				if committed != nil {
					if _, found := committed.search(partition); found {
						continue
					}
				}
				visit(backlog.Position{Group: id, Topic: topic, Partition: partition, Offset: backlog.NoOffset})
			}
		}
	}
}

// topicsReadByOffset returns the topics for which the members are expected to commit offsets. A
// share group has none, because the share coordinators have its positions.
func (g *group) topicsReadByOffset() (topics []string) {
	switch c := g.typed().(type) {
	case *classicGroup:
		if c != nil && c.members.Len() > 0 {
			return slices.Sorted(maps.Keys(c.subscribedTopics))
		}
	case *consumerGroup:
		c.forEachSubscribedTopic(func(name string) { topics = append(topics, name) })
	case *streamsGroup:
		if c.members.Len() > 0 && c.topology != nil {
			return slices.Sorted(maps.Keys(c.configureTopology().sourceTopics))
		}
	}
	return topics
}
