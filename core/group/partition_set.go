package group

import (
	"bytes"
	"cmp"
	"slices"

	"barnabas/core/protocol"
)

// place is one partition of a topic, by the topic's id. Where a member has the partition, since is the member epoch in which it got it.
// Two places are the same when topic and partition are.
type place struct {
	topic     protocol.UUID
	partition int32
	since     int32
}

// places is a set of partitions, ordered by topic and partition. A set is never changed once it was made: each change makes a new one.
type places []place

func (p place) key() place { return place{topic: p.topic, partition: p.partition} }

func comparePlaces(a, b place) int {
	if c := bytes.Compare(a.topic[:], b.topic[:]); c != 0 {
		return c
	}
	return cmp.Compare(a.partition, b.partition)
}

// setOf returns the set of these places, which it may reorder.
func setOf(all []place) places {
	slices.SortFunc(all, comparePlaces)
	return slices.CompactFunc(all, func(a, b place) bool { return comparePlaces(a, b) == 0 })
}

// split returns what of a is in b too, and what is in a alone.
func (a places) split(b places) (both, alone places) {
	for _, p := range a {
		for len(b) > 0 && comparePlaces(b[0], p) < 0 {
			b = b[1:]
		}
		if len(b) > 0 && comparePlaces(b[0], p) == 0 {
			both = append(both, p)
		} else {
			alone = append(alone, p)
		}
	}
	return both, alone
}

// with returns the set with those of b added.
func (a places) with(b places) places {
	if len(b) == 0 {
		return a
	}
	return setOf(slices.Concat(a, b))
}

// touches says whether the two sets have a partition in common.
func (a places) touches(b places) bool {
	both, _ := a.split(b)
	return len(both) > 0
}

// isSame says whether the sets hold the same partitions, whenever their members got them.
func (a places) isSame(b places) bool {
	return slices.EqualFunc(a, b, func(x, y place) bool { return comparePlaces(x, y) == 0 })
}

// since returns the set with another member epoch.
func (a places) since(epoch int32) places {
	b := slices.Clone(a)
	for i := range b {
		b[i].since = epoch
	}
	return b
}

// byTopic calls f for each topic in the set, with its partitions.
func (a places) byTopic(f func(topic protocol.UUID, of places)) {
	for len(a) > 0 {
		n := 1
		for n < len(a) && a[n].topic == a[0].topic {
			n++
		}
		f(a[0].topic, a[:n])
		a = a[n:]
	}
}

// numbers returns the partitions' numbers.
func (a places) numbers() []int32 {
	all := make([]int32, len(a))
	for i := range a {
		all[i] = a[i].partition
	}
	return all
}

// reported returns the partitions that a member says it has.
func reported(rows []protocol.ConsumerGroupHeartbeatRequestTopicPartitions) places {
	var all []place
	for i := range rows {
		for _, partition := range rows[i].Partitions {
			all = append(all, place{topic: rows[i].TopicId, partition: partition})
		}
	}
	return setOf(all)
}
