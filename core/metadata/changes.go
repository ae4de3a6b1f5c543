package metadata

import (
	"slices"

	"barnabas/core/protocol"
)

// Change names what has changed in one topic.
type Change struct {
	Topic protocol.UUID // the topic may have been deleted
	// Partitions lists the added and changed partitions in ascending order. It is nil if the change
	// concerns the whole topic, such as its creation or a config.
	Partitions []int32
}

// changeEntry records that one metadata record has changed a partition or a whole topic.
type changeEntry struct {
	topic     protocol.UUID
	partition int32
}

// wholeTopic is the partition of a changeEntry that concerns all partitions.
const wholeTopic int32 = -1

func (i *Image) markChanged(topic protocol.UUID, partition int32) {
	i.changed = append(i.changed, changeEntry{topic, partition})
}

// TakeChanges returns the changes since the last call, one per topic, in the order in which the
// topics first changed.
func (i *Image) TakeChanges() (changes []Change) {
	index := make(map[protocol.UUID]int)
	for _, e := range i.changed {
		at, isListed := index[e.topic]
		if !isListed {
			at, index[e.topic] = len(changes), len(changes)
			changes = append(changes, Change{Topic: e.topic})
		}
		switch c := &changes[at]; {
		case e.partition == wholeTopic:
			c.Partitions = nil
		case !isListed || c.Partitions != nil:
			c.Partitions = append(c.Partitions, e.partition)
		}
	}
	for at, c := range changes {
		slices.Sort(c.Partitions)
		changes[at].Partitions = slices.Compact(c.Partitions)
	}
	i.changed = nil
	return changes
}

// TakeChanged is TakeChanges for callers that need only the IDs of the topics.
func (i *Image) TakeChanged() (topics []protocol.UUID) {
	for _, c := range i.TakeChanges() {
		topics = append(topics, c.Topic)
	}
	return topics
}
