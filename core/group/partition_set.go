package group

import (
	"bytes"
	"cmp"
	"slices"

	"barnabas/core/protocol"
)

// place identifies a partition by topic ID. If a member owns the partition, since is the member
// epoch in which it was assigned. Comparisons ignore that epoch.
type place struct {
	topic     protocol.UUID
	partition int32
	since     int32
}

// places is a set of partitions, sorted by topic ID and partition.
type places = sortedSet[place]

// key returns the partition without its assignment epoch, for use as a map key.
func (p place) key() place { return place{topic: p.topic, partition: p.partition} }

func (p place) compare(q place) int {
	if c := bytes.Compare(p.topic[:], q.topic[:]); c != 0 {
		return c
	}
	return cmp.Compare(p.partition, q.partition)
}

func (p place) withEpoch(epoch int32) place {
	p.since = epoch
	return p
}

// forEachTopic calls f for each topic in the set, with its partitions.
func forEachTopic(a places, f func(topic protocol.UUID, partitions places)) {
	for len(a) > 0 {
		n := 1
		for n < len(a) && a[n].topic == a[0].topic {
			n++
		}
		f(a[0].topic, a[:n])
		a = a[n:]
	}
}

// partitionIndexes returns the partitions' numbers.
func partitionIndexes(a places) []int32 {
	all := make([]int32, len(a))
	for i := range a {
		all[i] = a[i].partition
	}
	return all
}

// filterByTopic returns the part of a set that belongs to a topic.
func filterByTopic(a places, topic protocol.UUID) places {
	from, _ := slices.BinarySearchFunc(a, place{topic: topic}, place.compare)
	to := from
	for to < len(a) && a[to].topic == topic {
		to++
	}
	return a[from:to]
}

func appendPlaces(all []place, topic protocol.UUID, partitions []int32) []place {
	for _, partition := range partitions {
		all = append(all, place{topic: topic, partition: partition})
	}
	return all
}
