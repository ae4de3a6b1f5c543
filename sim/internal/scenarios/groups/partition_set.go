package groups

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"barnabas/core/protocol"
)

// topicPartition identifies a partition by topic ID.
type topicPartition struct {
	topic     protocol.UUID
	partition int32
}

// partitionSet is a set of partitions. For owned partitions, the value is the member epoch in which
// each was assigned.
type partitionSet map[topicPartition]int32

func (a partitionSet) has(p topicPartition) bool {
	_, is := a[p]
	return is
}

func (a partitionSet) add(topic protocol.UUID, partitions []int32, epoch int32) {
	for _, partition := range partitions {
		a[topicPartition{topic, partition}] = epoch
	}
}

// addNamed adds a topic's partitions to the set, unless the topic has been deleted.
func (a partitionSet) addNamed(t *topic, partitions []int32, epoch int32) {
	if t.exists() {
		a.add(t.id, partitions, epoch)
	}
}

// filter returns the wanted partitions. It calls the function in no particular order.
func (a partitionSet) filter(wanted func(topicPartition) bool) partitionSet {
	b := partitionSet{}
	for p, epoch := range a {
		if wanted(p) {
			b[p] = epoch
		}
	}
	return b
}

func (a partitionSet) difference(b partitionSet) partitionSet {
	return a.filter(func(p topicPartition) bool { return !b.has(p) })
}

func (a partitionSet) union(b partitionSet) partitionSet {
	all := partitionSet{}
	maps.Copy(all, b)
	maps.Copy(all, a)
	return all
}

// withEpoch returns the same partitions with another assignment epoch.
func (a partitionSet) withEpoch(epoch int32) partitionSet {
	b := partitionSet{}
	for p := range a {
		b[p] = epoch
	}
	return b
}

func (a partitionSet) sorted() []topicPartition {
	return slices.SortedFunc(maps.Keys(a), func(p, q topicPartition) int {
		return cmp.Or(bytes.Compare(p.topic[:], q.topic[:]), cmp.Compare(p.partition, q.partition))
	})
}

// rows groups the partitions by topic. The result is never nil.
func (a partitionSet) rows() []protocol.ConsumerGroupHeartbeatRequestTopicPartitions {
	rows := []protocol.ConsumerGroupHeartbeatRequestTopicPartitions{}
	for _, p := range a.sorted() {
		if len(rows) == 0 || rows[len(rows)-1].TopicId != p.topic {
			rows = append(rows, protocol.ConsumerGroupHeartbeatRequestTopicPartitions{TopicId: p.topic})
		}
		row := &rows[len(rows)-1]
		row.Partitions = append(row.Partitions, p.partition)
	}
	return rows
}

func (a partitionSet) String() string { return fmt.Sprint(a.rows()) }
