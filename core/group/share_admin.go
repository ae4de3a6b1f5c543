package group

import (
	"bytes"
	"fmt"
	"slices"

	"barnabas/core/protocol"
)

// findShareGroup returns a share group. Errors: GROUP_ID_NOT_FOUND.
func (s *Groups) findShareGroup(id string) (*shareGroup, error) {
	c, is := groupAs[*shareGroup](s.groups.At(id))
	if !is {
		return nil, fmt.Errorf("%w: share group %s does not exist", protocol.ErrGroupIdNotFound, id)
	}
	return c, nil
}

// findEmptyShareGroup returns a share group without members. Errors: GROUP_ID_NOT_FOUND,
// NON_EMPTY_GROUP.
func (s *Groups) findEmptyShareGroup(id string) (*shareGroup, error) {
	c, err := s.findShareGroup(id)
	if err == nil && c.members.Len() > 0 {
		err = fmt.Errorf("%w: the group has %d members; stop them first", protocol.ErrNonEmptyGroup, c.members.Len())
	}
	return c, err
}

// InitializedSharePartitions returns the initialized partitions of a share group, or nil if the
// group does not exist.
func (s *Groups) InitializedSharePartitions(id string) (rows []protocol.TopicPartitionsInfo) {
	c, exists := groupAs[*shareGroup](s.groups.At(id))
	if !exists {
		return nil
	}
	forEachTopic(c.stateMetadata.initialized, func(topic protocol.UUID, partitions partitionSet) {
		rows = append(rows, protocol.TopicPartitionsInfo{TopicId: topic, TopicName: c.stateMetadata.topicNames[topic], Partitions: partitionIndexes(partitions)})
	})
	return rows
}

// shareGroupToAlter returns the empty share group whose offsets a request sets, and creates it if
// needed. It reserves room to record the topics that are new to the group. Errors:
// GROUP_ID_NOT_FOUND for a group of another type, NON_EMPTY_GROUP, GROUP_MAX_SIZE_REACHED.
func (s *Groups) shareGroupToAlter(m *protocol.AlterShareGroupOffsetsRequest) (c *shareGroup, err error) {
	if s.groups.At(m.GroupId) == nil {
		if err := s.admit(m.GroupId); err != nil {
			return nil, err
		}
	}
	g, bytes := s.groups.At(m.GroupId), memberKeysBytes(m.GroupId, "")
	if _, exists := groupAs[*shareGroup](g); exists {
		c, err = s.findEmptyShareGroup(m.GroupId)
	} else {
		err = g.checkConversionToShare()
	}
	if err != nil {
		return nil, err
	}
	var added []string
	for _, t := range m.Topics {
		if len(t.Partitions) > 0 && (c == nil || len(filterByTopic(c.stateMetadata.initialized, s.options.Topics.ID(t.TopicName))) == 0) {
			added = append(added, t.TopicName)
		}
	}
	if bytes += s.topicsBytes(added); c != nil {
		bytes += c.estimatedBytes
	}
	if len(added) > 0 && bytes > s.maxGroupBytes() {
		return nil, errGroupTooLarge
	}
	s.reserveBytes(bytes)
	if c == nil {
		c = s.createShareGroup(m.GroupId)
	}
	return c, nil
}

// AlterShareOffsets sets the start offsets of an empty share group. Each call uses a new state
// epoch, so that no partition leader continues from its cached state and no delayed request undoes
// the reset.
func (s *Groups) AlterShareOffsets(m *protocol.AlterShareGroupOffsetsRequest, reply func(*protocol.AlterShareGroupOffsetsResponse, error)) {
	response := protocol.NewAlterShareGroupOffsetsResponse()
	c, err := s.shareGroupToAlter(m)
	if err != nil {
		response.ErrorCode, response.ErrorMessage = errorCodeAndMessage(err)
		respondOnCommit(s, reply, response)
		return
	}
	c.putGroupEpoch(c.epoch+1, c.metadataHash)
	initialize := &protocol.InitializeShareGroupStateRequest{GroupId: m.GroupId}
	names := make(map[protocol.UUID]string)
	for i := range m.Topics {
		topic := &m.Topics[i]
		id, partitions := s.options.Topics.Topic(topic.TopicName)
		names[id] = topic.TopicName
		row := protocol.AlterShareGroupOffsetsResponseTopic{TopicName: topic.TopicName, TopicId: id}
		requested := protocol.InitializeStateData{TopicId: id}
		for _, p := range topic.Partitions {
			result := protocol.AlterShareGroupOffsetsResponsePartition{PartitionIndex: p.PartitionIndex}
			if p.PartitionIndex < 0 || p.PartitionIndex >= partitions {
				result.ErrorCode = protocol.ErrUnknownTopicOrPartition
			} else {
				requested.Partitions = append(requested.Partitions, protocol.InitializeShareGroupStatePartitionData{
					Partition: p.PartitionIndex, StateEpoch: c.epoch, StartOffset: max(p.StartOffset, -1),
				})
			}
			row.Partitions = append(row.Partitions, result)
		}
		if len(requested.Partitions) > 0 && len(filterByTopic(c.stateMetadata.initialized, id)) == 0 {
			requested.Partitions = append(requested.Partitions, c.defaultInitializations(requested.Partitions, partitions)...)
		}
		if len(requested.Partitions) > 0 {
			initialize.Topics = append(initialize.Topics, requested)
		}
		response.Responses = append(response.Responses, row)
	}
	finish := s.trackRemoteRequest(func(err error) { reply(nil, err) })
	c.pendingAlterations++
	s.sendStateRequest(initialize, func(result protocol.Message) {
		c.pendingAlterations--
		if !finish() {
			return
		}
		if c.IsCurrent() {
			c.onOffsetsAltered(initialize, result, names)
		}
		fillAlterResults(response, result)
		respondOnCommit(s, reply, response)
	})
}

// defaultInitializations returns the partitions of a topic that the request omits. They start
// according to the group's config, because all partitions of a new topic are initialized together.
func (c *shareGroup) defaultInitializations(requested []protocol.InitializeShareGroupStatePartitionData, partitions int32) (rest []protocol.InitializeShareGroupStatePartitionData) {
	for p := range partitions {
		if !slices.ContainsFunc(requested, func(a protocol.InitializeShareGroupStatePartitionData) bool { return a.Partition == p }) {
			rest = append(rest, protocol.InitializeShareGroupStatePartitionData{Partition: p, StateEpoch: c.epoch, StartOffset: -1})
		}
	}
	return rest
}

// onOffsetsAltered records the partitions that are now initialized.
func (c *shareGroup) onOffsetsAltered(
	requested *protocol.InitializeShareGroupStateRequest, result protocol.Message, names map[protocol.UUID]string,
) {
	var all []topicPartition
	for _, t := range requested.Topics {
		for _, p := range t.Partitions {
			all = append(all, topicPartition{topic: t.TopicId, partition: p.Partition})
		}
	}
	tried := statePartitionMetadata{initializing: newSortedSet(all), initialized: c.stateMetadata.initialized}
	next := c.stateMetadata
	next.initialized = next.initialized.union(tried.newlyInitialized(initializedPartitions(result)))
	next.initializing = next.initializing.difference(next.initialized)
	if len(next.initialized) > len(c.stateMetadata.initialized) {
		for _, t := range requested.Topics {
			next = next.withTopicName(t.TopicId, names[t.TopicId])
		}
		c.putStateMetadata(next)
		c.UpdateGroupEpoch(true)
	}
}

// fillAlterResults copies the share coordinators' per-partition results into the response.
func fillAlterResults(response *protocol.AlterShareGroupOffsetsResponse, initialized protocol.Message) {
	codes := make(map[topicPartition]protocol.InitializeShareGroupStatePartitionResult)
	if m, _ := initialized.(*protocol.InitializeShareGroupStateResponse); m != nil {
		for _, t := range m.Results {
			for _, p := range t.Partitions {
				codes[topicPartition{topic: t.TopicId, partition: p.Partition}] = p
			}
		}
	}
	for i := range response.Responses {
		topic := &response.Responses[i]
		for k := range topic.Partitions {
			p := &topic.Partitions[k]
			if p.ErrorCode != protocol.ErrNone {
				continue
			}
			result, known := codes[topicPartition{topic: topic.TopicId, partition: p.PartitionIndex}]
			if !known {
				result.ErrorCode = protocol.ErrCoordinatorNotAvailable
			}
			p.ErrorCode, p.ErrorMessage = result.ErrorCode, result.ErrorMessage
		}
	}
}

// DeleteShareOffsets deletes the state of an empty share group for some topics.
func (s *Groups) DeleteShareOffsets(m *protocol.DeleteShareGroupOffsetsRequest, reply func(*protocol.DeleteShareGroupOffsetsResponse, error)) {
	response := protocol.NewDeleteShareGroupOffsetsResponse()
	c, err := s.findEmptyShareGroup(m.GroupId)
	if err != nil {
		response.ErrorCode, response.ErrorMessage = errorCodeAndMessage(err)
		respondOnCommit(s, reply, response)
		return
	}
	var topics []protocol.UUID
	for i := range m.Topics {
		name := m.Topics[i].TopicName
		id := s.options.Topics.ID(name)
		row := protocol.DeleteShareGroupOffsetsResponseTopic{TopicName: name, TopicId: id}
		if id.IsZero() || len(filterByTopic(c.stateMetadata.initialized, id))+len(filterByTopic(c.stateMetadata.initializing, id)) == 0 && !c.stateMetadata.isDeleting(id) {
			row.ErrorCode, row.ErrorMessage = protocol.ErrUnknownTopicOrPartition, protocol.String("the group has no offsets for topic "+name)
		} else {
			topics = append(topics, id)
		}
		response.Responses = append(response.Responses, row)
	}
	c.deleteStates(topics, func(err error) {
		if err != nil {
			reply(nil, err)
			return
		}
		for i := range response.Responses {
			if row := &response.Responses[i]; row.ErrorCode == protocol.ErrNone && c.stateMetadata.isDeleting(row.TopicId) {
				row.ErrorCode = protocol.ErrCoordinatorNotAvailable
			}
		}
		respondOnCommit(s, reply, response)
	})
}

// deleteStates deletes the share state of topics. done runs as a separate decision once the share
// coordinators have responded, or with an error if this broker resigns. Deletions that are still
// pending at that point continue to be retried.
func (c *shareGroup) deleteStates(topics []protocol.UUID, done func(error)) {
	next := c.stateMetadata
	next.deleting = slices.Clone(next.deleting)
	for _, id := range topics {
		if !next.isDeleting(id) {
			next.deleting = append(next.deleting, protocol.ShareGroupStatePartitionMetadataTopicInfo{TopicId: id, TopicName: next.topicNames[id]})
		}
		next.initialized, next.initializing = next.initialized.difference(filterByTopic(next.initialized, id)), next.initializing.difference(filterByTopic(next.initializing, id))
	}
	if len(topics) > 0 {
		c.putStateMetadata(next)
	}
	finish, rounds := c.groups.trackRemoteRequest(done), 2 // a request in flight may not include these topics
	var poll func()
	poll = func() {
		left := slices.ContainsFunc(topics, func(id protocol.UUID) bool { return c.stateMetadata.isDeleting(id) })
		if rounds--; left && rounds >= 0 {
			c.waiters = append(c.waiters, poll)
			c.scheduleStateRequests(0)
			return
		}
		if finish() {
			done(nil)
		}
	}
	poll()
}

// deleteAllStates deletes all share state of an empty group.
func (c *shareGroup) deleteAllStates(done func(error)) {
	var topics []protocol.UUID
	for _, all := range []partitionSet{c.stateMetadata.initialized, c.stateMetadata.initializing} {
		forEachTopic(all, func(topic protocol.UUID, _ partitionSet) { topics = append(topics, topic) })
	}
	for _, t := range c.stateMetadata.deleting {
		topics = append(topics, t.TopicId)
	}
	slices.SortFunc(topics, func(a, b protocol.UUID) int { return bytes.Compare(a[:], b[:]) })
	c.deleteStates(slices.Compact(topics), done)
}
