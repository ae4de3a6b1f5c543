package group

import (
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// statePartitionMetadata says for which partitions a share group has a state: where it has begun to read, and what became of the records since. The states
// themselves are kept in __share_group_state, mostly by other brokers. They are asked to begin one before any member is assigned the
// partition, and to delete it before the group forgets the topic.
//
// The first states of a topic count when all of them have begun. So if some partitions of a topic have a state and another one has none, that
// partition is new, and the group reads it from its first record on.
type statePartitionMetadata struct {
	initializing, initialized partitionSet
	deleting                  []protocol.ShareGroupStatePartitionMetadataTopicInfo // by topic id
	topicNames                map[protocol.UUID]string                             // of the topics
}

// stateRetryBackoff is how long a group waits before it asks once more for what it was refused.
const stateRetryBackoff = time.Second

func stateMetadataFromRecord(v *protocol.ShareGroupStatePartitionMetadataValue) (s statePartitionMetadata) {
	if v == nil {
		return s
	}
	s.topicNames = make(map[protocol.UUID]string)
	read := func(rows []protocol.TopicPartitionsInfo) partitionSet {
		var all []topicPartition
		for i := range rows {
			s.topicNames[rows[i].TopicId] = rows[i].TopicName
			all = appendPartitions(all, rows[i].TopicId, rows[i].Partitions)
		}
		return newSortedSet(all)
	}
	s.initializing, s.initialized, s.deleting = read(v.InitializingTopics), read(v.InitializedTopics), v.DeletingTopics
	return s
}

func (s *statePartitionMetadata) isEmpty() bool {
	return len(s.initializing)+len(s.initialized)+len(s.deleting) == 0
}

func (s *statePartitionMetadata) isDeleting(topic protocol.UUID) bool {
	return slices.ContainsFunc(s.deleting, func(t protocol.ShareGroupStatePartitionMetadataTopicInfo) bool { return t.TopicId == topic })
}

// putStateMetadata writes down which partitions have a state.
func (c *shareGroup) putStateMetadata(s statePartitionMetadata) {
	rows := func(all partitionSet) (rows []protocol.TopicPartitionsInfo) {
		forEachTopic(all, func(topic protocol.UUID, partitions partitionSet) {
			rows = append(rows, protocol.TopicPartitionsInfo{TopicId: topic, TopicName: s.topicNames[topic], Partitions: partitionIndexes(partitions)})
		})
		return rows
	}
	c.groups.appendAndApply(&protocol.ShareGroupStatePartitionMetadataKey{GroupId: c.group.id}, &protocol.ShareGroupStatePartitionMetadataValue{
		InitializingTopics: rows(s.initializing), InitializedTopics: rows(s.initialized), DeletingTopics: s.deleting,
	})
}

// withTopicName returns a copy of the states with the name of another topic.
func (s statePartitionMetadata) withTopicName(topic protocol.UUID, name string) statePartitionMetadata {
	if s.topicNames == nil {
		s.topicNames = make(map[protocol.UUID]string)
	}
	s.topicNames[topic] = name // names of ids never change
	return s
}

// initializeStates notes the partitions that members read and that have no state yet.
func (c *shareGroup) initializeStates() {
	next, found := c.stateMetadata, false
	c.forEachSubscribedTopic(func(name string) {
		topic, partitions := c.groups.options.Topics.Topic(name)
		if partitions == 0 || c.stateMetadata.isDeleting(topic) {
			return
		}
		all := make(partitionSet, partitions)
		for i := range all {
			all[i] = topicPartition{topic: topic, partition: int32(i)}
		}
		if missing := all.difference(filterByTopic(c.stateMetadata.initialized, topic)).difference(filterByTopic(c.stateMetadata.initializing, topic)); len(missing) > 0 {
			next, found = next.withTopicName(topic, name), true
			next.initializing = next.initializing.union(missing)
		}
	})
	if found {
		c.putStateMetadata(next)
	}
	if len(next.initializing) > 0 {
		c.scheduleStateRequests(0)
	}
}

// removeDeletedTopics forgets the states of topics that are gone: who keeps them does so, too.
func (c *shareGroup) removeDeletedTopics() {
	next := c.stateMetadata
	kept := func(all partitionSet) partitionSet {
		return slices.DeleteFunc(slices.Clone(all), func(p topicPartition) bool {
			topic, partitions := c.groups.options.Topics.Topic(c.stateMetadata.topicNames[p.topic])
			return topic != p.topic || p.partition >= partitions
		})
	}
	next.initializing, next.initialized = kept(next.initializing), kept(next.initialized)
	next.deleting = slices.DeleteFunc(slices.Clone(next.deleting), func(t protocol.ShareGroupStatePartitionMetadataTopicInfo) bool {
		return c.groups.options.Topics.ID(t.TopicName) != t.TopicId
	})
	if len(next.initializing) < len(c.stateMetadata.initializing) || len(next.initialized) < len(c.stateMetadata.initialized) || len(next.deleting) < len(c.stateMetadata.deleting) {
		c.putStateMetadata(next)
	}
}

// initialStartOffset is where a state begins: -1 leaves that to the partition's leader, who knows share.auto.offset.reset.
func (s *statePartitionMetadata) initialStartOffset(topic protocol.UUID) int64 {
	if mutant.On(mutant.QueueGrownAtLatest) {
		return -1
	}
	if len(filterByTopic(s.initialized, topic)) > 0 {
		return 0
	}
	return -1
}

// sendStateRequests asks for all states that are to begin or to end, when that is committed.
func (c *shareGroup) sendStateRequests() {
	if c.hasRequestInFlight || !c.isCurrent() {
		return
	}
	pending := c.stateMetadata
	initRequest := &protocol.InitializeShareGroupStateRequest{GroupId: c.group.id}
	forEachTopic(pending.initializing, func(topic protocol.UUID, partitions partitionSet) {
		row := protocol.InitializeStateData{TopicId: topic}
		for _, p := range partitions {
			row.Partitions = append(row.Partitions, protocol.InitializeShareGroupStatePartitionData{
				Partition: p.partition, StateEpoch: c.epoch, StartOffset: pending.initialStartOffset(topic),
			})
		}
		initRequest.Topics = append(initRequest.Topics, row)
	})
	deleteRequest := &protocol.DeleteShareGroupStateRequest{GroupId: c.group.id}
	for _, t := range pending.deleting {
		row := protocol.DeleteStateData{TopicId: t.TopicId}
		if topic, partitions := c.groups.options.Topics.Topic(t.TopicName); topic == t.TopicId {
			for p := range partitions {
				row.Partitions = append(row.Partitions, protocol.DeleteShareGroupStatePartitionData{Partition: p})
			}
		}
		deleteRequest.Topics = append(deleteRequest.Topics, row)
	}
	if len(initRequest.Topics)+len(deleteRequest.Topics) == 0 {
		return
	}
	c.hasRequestInFlight = true
	c.groups.sendStateRequest(initRequest, func(response protocol.Message) {
		initialized := initializedPartitions(response)
		c.groups.sendStateRequest(deleteRequest, func(response protocol.Message) {
			c.hasRequestInFlight = false
			if c.isCurrent() {
				c.onStateResponses(initialized, deletedTopics(response))
			}
		})
	})
}

// isEmptyStateRequest says whether a request asks for no state.
func isEmptyStateRequest(m protocol.Message) bool {
	switch m := m.(type) {
	case *protocol.InitializeShareGroupStateRequest:
		return len(m.Topics) == 0
	case *protocol.DeleteShareGroupStateRequest:
		return len(m.Topics) == 0
	}
	return false
}

// sendStateRequest asks for states as soon as the present decision is committed, and calls done as a decision of its own. An answer of nil says that nobody
// was asked. Who coordinates the group next asks again, if this broker does not any more.
func (s *Groups) sendStateRequest(m protocol.Message, done func(response protocol.Message)) {
	if isEmptyStateRequest(m) {
		done(nil)
		return
	}
	s.host.Respond(func(err error) {
		if err != nil {
			s.host.At(s.host.Now(), func() { done(nil) })
			return
		}
		s.options.Config.Share.SendStateRequest(m, func(response protocol.Message) {
			s.host.At(s.host.Now(), func() { done(response) })
		})
	})
}

// initializedPartitions returns the partitions that have a state now. One of a later epoch counts, too.
func initializedPartitions(response protocol.Message) partitionSet {
	m, _ := response.(*protocol.InitializeShareGroupStateResponse)
	if m == nil {
		return nil
	}
	var all []topicPartition
	for _, t := range m.Results {
		for _, p := range t.Partitions {
			if p.ErrorCode == protocol.ErrNone || p.ErrorCode == protocol.ErrFencedStateEpoch {
				all = append(all, topicPartition{topic: t.TopicId, partition: p.Partition})
			}
		}
	}
	return newSortedSet(all)
}

// deletedTopics returns the topics of which no state is left.
func deletedTopics(response protocol.Message) map[protocol.UUID]bool {
	all := make(map[protocol.UUID]bool)
	m, _ := response.(*protocol.DeleteShareGroupStateResponse)
	if m == nil {
		return all
	}
	for _, t := range m.Results {
		all[t.TopicId] = !slices.ContainsFunc(t.Partitions, func(p protocol.DeleteShareGroupStatePartitionResult) bool { return p.ErrorCode != protocol.ErrNone })
	}
	return all
}

// onStateResponses notes which states have begun and ended. What has begun can be assigned.
func (c *shareGroup) onStateResponses(initialized partitionSet, deleted map[protocol.UUID]bool) {
	next := c.stateMetadata
	next.initialized = next.initialized.union(next.newlyInitialized(initialized))
	next.initializing = next.initializing.difference(next.initialized)
	next.deleting = slices.DeleteFunc(slices.Clone(next.deleting), func(t protocol.ShareGroupStatePartitionMetadataTopicInfo) bool { return deleted[t.TopicId] })
	hasNewStates := len(next.initialized) > len(c.stateMetadata.initialized)
	if hasNewStates || len(next.deleting) < len(c.stateMetadata.deleting) {
		c.putStateMetadata(next)
		c.updateGroupEpoch(hasNewStates)
	}
	if len(next.initializing)+len(next.deleting) > 0 {
		c.scheduleStateRequests(stateRetryBackoff)
	}
	waiting := c.waiters
	c.waiters = nil
	for _, f := range waiting {
		f()
	}
}

// newlyInitialized returns those of the partitions whose states count: the first ones of a topic only when all of them have begun.
func (s *statePartitionMetadata) newlyInitialized(initialized partitionSet) (complete partitionSet) {
	initialized, _ = initialized.split(s.initializing)
	forEachTopic(initialized, func(topic protocol.UUID, partitions partitionSet) {
		if len(filterByTopic(s.initialized, topic)) > 0 || len(partitions) == len(filterByTopic(s.initializing, topic)) {
			complete = append(complete, partitions...)
		}
	})
	return complete
}
