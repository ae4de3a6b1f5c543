package group

import (
	"bytes"
	"cmp"
	"slices"

	"barnabas/core/protocol"
)

// topicPartition identifies a partition by topic ID. If a member owns the partition,
// assignmentEpoch is the member epoch in which it was assigned. Comparisons ignore that epoch.
type topicPartition struct {
	topic           protocol.UUID
	partition       int32
	assignmentEpoch int32
}

// partitionSet is a set of partitions, sorted by topic ID and partition.
type partitionSet = sortedSet[topicPartition]

// key returns the partition without its assignment epoch, for use as a map key.
func (p topicPartition) key() topicPartition {
	return topicPartition{topic: p.topic, partition: p.partition}
}

func (p topicPartition) compare(q topicPartition) int {
	if c := bytes.Compare(p.topic[:], q.topic[:]); c != 0 {
		return c
	}
	return cmp.Compare(p.partition, q.partition)
}

func (p topicPartition) withEpoch(epoch int32) topicPartition {
	p.assignmentEpoch = epoch
	return p
}

// forEachTopic calls f for each topic in the set, with its partitions.
func forEachTopic(a partitionSet, f func(topic protocol.UUID, partitions partitionSet)) {
	for len(a) > 0 {
		n := 1
		for n < len(a) && a[n].topic == a[0].topic {
			n++
		}
		f(a[0].topic, a[:n])
		a = a[n:]
	}
}

// partitionIndexes returns the partition numbers of a set.
func partitionIndexes(a partitionSet) []int32 {
	all := make([]int32, len(a))
	for i := range a {
		all[i] = a[i].partition
	}
	return all
}

// filterByTopic returns the partitions of one topic.
func filterByTopic(a partitionSet, topic protocol.UUID) partitionSet {
	from, _ := slices.BinarySearchFunc(a, topicPartition{topic: topic}, topicPartition.compare)
	to := from
	for to < len(a) && a[to].topic == topic {
		to++
	}
	return a[from:to]
}

func appendPartitions(all []topicPartition, topic protocol.UUID, partitions []int32) []topicPartition {
	for _, partition := range partitions {
		all = append(all, topicPartition{topic: topic, partition: partition})
	}
	return all
}
