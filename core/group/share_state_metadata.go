package group

import (
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// statePartitionMetadata tracks the partitions for which a share group has share state, which is a
// start offset and the delivery state of the records after it. That state is stored in
// __share_group_state, usually on other brokers. It is initialized before the partition is assigned
// to any member, and deleted before the group forgets the topic.
//
// A topic's initial partitions become initialized only when all of them are. So if a topic has both
// initialized and uninitialized partitions, the latter were added later, and the group consumes
// them from their first record.
type statePartitionMetadata struct {
	initializing, initialized partitionSet
	deleting                  []protocol.ShareGroupStatePartitionMetadataTopicInfo // sorted by topic ID
	topicNames                map[protocol.UUID]string                             // by topic ID
}

// stateRetryBackoff is the delay before a failed request to a share coordinator is retried.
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

// putStateMetadata writes the group's state partition metadata.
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

// withTopicName returns a copy that includes the topic's name. The copy shares its map of names with
// the original, so the caller must pass it to putStateMetadata.
func (s statePartitionMetadata) withTopicName(topic protocol.UUID, name string) statePartitionMetadata {
	if s.topicNames == nil {
		s.topicNames = make(map[protocol.UUID]string)
	}
	s.topicNames[topic] = name // the name of a topic ID never changes
	return s
}

// initializeStates marks the subscribed partitions that have no share state as initializing.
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

// removeDeletedTopics forgets deleted topics. The share coordinators remove their state on their
// own.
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

// initialStartOffset returns the start offset for new share state. -1 leaves the choice to the
// partition leader, which applies share.auto.offset.reset.
func (s *statePartitionMetadata) initialStartOffset(topic protocol.UUID) int64 {
	if mutant.On(mutant.QueueGrownAtLatest) {
		return -1
	}
	if len(filterByTopic(s.initialized, topic)) > 0 {
		return 0
	}
	return -1
}

// sendStateRequests requests all pending initializations and deletions, once the current decision
// is committed.
func (c *shareGroup) sendStateRequests() {
	if c.hasRequestInFlight || !c.IsCurrent() {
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
			if c.IsCurrent() {
				c.onStateResponses(initialized, deletedTopics(response))
			}
		})
	})
}

// isEmptyStateRequest reports whether a request names no partitions.
func isEmptyStateRequest(m protocol.Message) bool {
	switch m := m.(type) {
	case *protocol.InitializeShareGroupStateRequest:
		return len(m.Topics) == 0
	case *protocol.DeleteShareGroupStateRequest:
		return len(m.Topics) == 0
	}
	return false
}

// sendStateRequest sends a request to the share coordinators once the current decision is
// committed, and runs done as a separate decision. The response is nil if nothing was sent. If this
// broker resigns, the next group coordinator resends the request.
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

// initializedPartitions returns the partitions that a response shows to be initialized, including
// those that already have a later state epoch.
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

// deletedTopics returns the topics whose state a response shows to be fully deleted.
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

// onStateResponses records the completed initializations and deletions. Initialized partitions
// become assignable.
func (c *shareGroup) onStateResponses(initialized partitionSet, deleted map[protocol.UUID]bool) {
	next := c.stateMetadata
	next.initialized = next.initialized.union(next.newlyInitialized(initialized))
	next.initializing = next.initializing.difference(next.initialized)
	next.deleting = slices.DeleteFunc(slices.Clone(next.deleting), func(t protocol.ShareGroupStatePartitionMetadataTopicInfo) bool { return deleted[t.TopicId] })
	hasNewStates := len(next.initialized) > len(c.stateMetadata.initialized)
	if hasNewStates || len(next.deleting) < len(c.stateMetadata.deleting) {
		c.putStateMetadata(next)
		c.UpdateGroupEpoch(hasNewStates)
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

// newlyInitialized returns the partitions that may be marked initialized. A topic's initial
// partitions qualify only when all of them have succeeded.
func (s *statePartitionMetadata) newlyInitialized(initialized partitionSet) (complete partitionSet) {
	initialized, _ = initialized.split(s.initializing)
	forEachTopic(initialized, func(topic protocol.UUID, partitions partitionSet) {
		if len(filterByTopic(s.initialized, topic)) > 0 || len(partitions) == len(filterByTopic(s.initializing, topic)) {
			complete = append(complete, partitions...)
		}
	})
	return complete
}
