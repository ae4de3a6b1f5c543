package groups

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"barnabas/core/protocol"
)

// place is a partition of the topic with this id.
type place struct {
	topic     protocol.UUID
	partition int32
}

// places is a set of partitions. Where a member has them, each comes with the member epoch in which it got it.
type places map[place]int32

func (a places) has(p place) bool {
	_, is := a[p]
	return is
}

func (a places) add(topic protocol.UUID, partitions []int32, epoch int32) {
	for _, partition := range partitions {
		a[place{topic, partition}] = epoch
	}
}

// addNamed is add for a topic that was named, and may be gone.
func (a places) addNamed(t *topic, partitions []int32, epoch int32) {
	if t.exists() {
		a.add(t.id, partitions, epoch)
	}
}

// where returns the wanted partitions. The function is called in no certain order.
func (a places) where(wanted func(place) bool) places {
	b := places{}
	for p, epoch := range a {
		if wanted(p) {
			b[p] = epoch
		}
	}
	return b
}

func (a places) without(b places) places {
	return a.where(func(p place) bool { return !b.has(p) })
}

func (a places) with(b places) places {
	all := places{}
	maps.Copy(all, b)
	maps.Copy(all, a)
	return all
}

// gotIn returns the same partitions with another member epoch.
func (a places) gotIn(epoch int32) places {
	b := places{}
	for p := range a {
		b[p] = epoch
	}
	return b
}

func (a places) sorted() []place {
	return slices.SortedFunc(maps.Keys(a), func(p, q place) int {
		return cmp.Or(bytes.Compare(p.topic[:], q.topic[:]), cmp.Compare(p.partition, q.partition))
	})
}

// rows returns the partitions by topic. The list is never nil.
func (a places) rows() []protocol.ConsumerGroupHeartbeatRequestTopicPartitions {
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

func (a places) String() string { return fmt.Sprint(a.rows()) }
