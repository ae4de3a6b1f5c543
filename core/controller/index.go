package controller

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// partitionIndex finds the partitions that an event concerns, so that fencing a broker costs as much
// as the broker has replicas, whatever the size of the cluster. It is derived from the controller's
// image, and updated after each batch.
type partitionIndex struct {
	topics      map[protocol.UUID]*metadata.Topic    // lists the partitions of a deleted topic
	partitions  map[partitionKey]*metadata.Partition // as last indexed
	byBroker    ordered.Map[int32, *hostedPartitions]
	leaderless  partitionSet
	reassigning partitionSet
}

// hostedPartitions are the partitions that have a replica on one broker.
type hostedPartitions struct {
	partitionSet
	preferred int          // those whose first replica it is
	displaced partitionSet // those of the preferred ones that it does not lead
}

// Visits returns how many partitions the controller has visited to find those that it had to
// change. It measures the controller's work deterministically.
func (c *Controller) Visits() uint64 { return c.visits }

// partitionsOf returns the partitions that have a replica on the broker. Like the other lists, it
// is ordered by topic name and partition.
func (c *Controller) partitionsOf(id int32) []*metadata.Partition {
	if hosted := c.index.byBroker.At(id); hosted != nil {
		return c.visit(&hosted.partitionSet)
	}
	return nil
}

func (c *Controller) leaderlessPartitions() []*metadata.Partition {
	return c.visit(&c.index.leaderless)
}

func (c *Controller) reassigningPartitions() []*metadata.Partition {
	return c.visit(&c.index.reassigning)
}

func (c *Controller) visit(s *partitionSet) []*metadata.Partition {
	c.visits += uint64(s.len())
	return s.sorted()
}

// rebuildIndex indexes an image that has replaced the previous one.
func (c *Controller) rebuildIndex() {
	c.image.TakeChanges()
	c.index = partitionIndex{}
	for _, t := range c.image.Topics.All {
		c.index.updateTopic(t, t.Partitions.Keys())
	}
}

// updateIndex indexes the changes of the image since the last call.
func (c *Controller) updateIndex() {
	for _, change := range c.image.TakeChanges() {
		switch t := c.image.Topic(change.Topic); {
		case t == nil:
			c.index.removeTopic(change.Topic)
		case change.Partitions == nil:
			c.index.updateTopic(t, t.Partitions.Keys())
		default:
			c.index.updateTopic(t, change.Partitions)
		}
	}
}

func (x *partitionIndex) updateTopic(t *metadata.Topic, partitions []int32) {
	if x.topics == nil {
		x.topics, x.partitions = make(map[protocol.UUID]*metadata.Topic), make(map[partitionKey]*metadata.Partition)
	}
	x.topics[t.ID] = t
	for _, id := range partitions {
		x.update(partitionKey{t.ID, id}, t.Partitions.At(id))
	}
}

func (x *partitionIndex) removeTopic(id protocol.UUID) {
	if t := x.topics[id]; t != nil {
		for _, partition := range t.Partitions.Keys() {
			x.update(partitionKey{id, partition}, nil)
		}
		delete(x.topics, id)
	}
}

// update replaces the indexed state of a partition. p is nil if the partition was deleted.
func (x *partitionIndex) update(key partitionKey, p *metadata.Partition) {
	if old := x.partitions[key]; old != nil {
		for i, id := range old.Replicas {
			hosted := x.byBroker.At(id)
			if i == 0 {
				hosted.preferred--
				hosted.displaced.remove(key)
			}
			if p == nil || !slices.Contains(p.Replicas, id) {
				hosted.remove(key)
			}
		}
	}
	x.leaderless.putIf(p != nil && p.Leader == metadata.NoLeader, key, p)
	x.reassigning.putIf(p != nil && p.IsMoving(), key, p)
	if p == nil {
		delete(x.partitions, key)
		return
	}
	x.partitions[key] = p
	for i, id := range p.Replicas {
		hosted := x.byBroker.At(id)
		if hosted == nil {
			hosted = &hostedPartitions{}
			x.byBroker.Set(id, hosted)
		}
		if hosted.put(key, p); i == 0 {
			hosted.preferred++
			hosted.displaced.putIf(p.Leader != id, key, p)
		}
	}
}

// Audit checks the index against the image.
func (c *Controller) Audit(a *assert.Audit) {
	var leaderless, reassigning []*metadata.Partition
	hosted, preferred, partitions := make(map[int32][]*metadata.Partition), make(map[int32]int), 0
	for _, t := range c.image.Topics.All {
		partitions += t.Partitions.Len()
		for _, p := range t.Partitions.All {
			if p.Leader == metadata.NoLeader {
				leaderless = append(leaderless, p)
			}
			if p.IsMoving() {
				reassigning = append(reassigning, p)
			}
			for i, id := range p.Replicas {
				if hosted[id] = append(hosted[id], p); i == 0 {
					preferred[id]++
				}
			}
		}
	}
	x := &c.index
	if len(x.topics) != c.image.Topics.Len() || len(x.partitions) != partitions {
		a.Failf("indexed topics and partitions: got %d and %d, want %d and %d", len(x.topics), len(x.partitions), c.image.Topics.Len(), partitions)
	}
	if !x.leaderless.equals(leaderless) || !x.reassigning.equals(reassigning) {
		a.Failf("the index of leaderless or reassigning partitions differs from the image")
	}
	for id, got := range x.byBroker.All {
		displaced := slices.DeleteFunc(slices.Clone(hosted[id]), func(p *metadata.Partition) bool {
			return p.Replicas[0] != id || p.Leader == id
		})
		if !got.equals(hosted[id]) || got.preferred != preferred[id] || !got.displaced.equals(displaced) {
			a.Failf("the index of the partitions of broker %d differs from the image", id)
		}
		delete(hosted, id)
	}
	if len(hosted) > 0 {
		a.Failf("%d brokers have replicas, but no index", len(hosted))
	}
}
