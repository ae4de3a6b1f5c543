package group

import (
	"bytes"
	"fmt"
	"slices"

	"barnabas/core/protocol"
)

// findShare returns a share group. Errors: GROUP_ID_NOT_FOUND.
func (s *Groups) findShare(id string) (*share, error) {
	c, is := kindOf[*share](s.groups.At(id))
	if !is {
		return nil, fmt.Errorf("%w: there is no share group %s", protocol.ErrGroupIdNotFound, id)
	}
	return c, nil
}

// restingShare returns a share group that has no members. Errors: GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP.
func (s *Groups) restingShare(id string) (*share, error) {
	c, err := s.findShare(id)
	if err == nil && c.members.Len() > 0 {
		err = fmt.Errorf("%w: %d members are in the group: end them first", protocol.ErrNonEmptyGroup, c.members.Len())
	}
	return c, err
}

// ShareStates returns the partitions for which a share group has a state: none if there is no such group.
func (s *Groups) ShareStates(id string) (rows []protocol.TopicPartitionsInfo) {
	c, exists := kindOf[*share](s.groups.At(id))
	if !exists {
		return nil
	}
	forEachTopic(c.states.begun, func(topic protocol.UUID, partitions places) {
		rows = append(rows, protocol.TopicPartitionsInfo{TopicId: topic, TopicName: c.states.names[topic], Partitions: partitionIndexes(partitions)})
	})
	return rows
}

// shareToAlter returns the empty share group whose offsets a request sets, and creates it if needed.
// It reserves room to record the topics that are new to the group.
// Errors: GROUP_ID_NOT_FOUND for a group of another type, NON_EMPTY_GROUP, GROUP_MAX_SIZE_REACHED.
func (s *Groups) shareToAlter(m *protocol.AlterShareGroupOffsetsRequest) (c *share, err error) {
	g, bytes := s.groups.At(m.GroupId), memberKeysBytes(m.GroupId, "")
	if _, exists := kindOf[*share](g); exists {
		c, err = s.restingShare(m.GroupId)
	} else {
		err = g.mayBecomeShare()
	}
	if err != nil {
		return nil, err
	}
	var added []string
	for _, t := range m.Topics {
		if len(t.Partitions) > 0 && (c == nil || len(filterByTopic(c.states.begun, s.options.Topics.ID(t.TopicName))) == 0) {
			added = append(added, t.TopicName)
		}
	}
	if bytes += s.topicsBytes(added); c != nil {
		bytes += c.bytes
	}
	if len(added) > 0 && bytes > s.groupBytesMax() {
		return nil, errGroupTooLarge
	}
	s.reserve(bytes)
	if c == nil {
		c = s.createShare(m.GroupId)
	}
	return c, nil
}

// AlterShareOffsets has a share group without members begin elsewhere. Each call begins an epoch of the states, so that no leader goes on with
// what it remembers, and no request that comes late takes the new beginning back.
func (s *Groups) AlterShareOffsets(m *protocol.AlterShareGroupOffsetsRequest, reply func(*protocol.AlterShareGroupOffsetsResponse, error)) {
	answer := protocol.NewAlterShareGroupOffsetsResponse()
	c, err := s.shareToAlter(m)
	if err != nil {
		answer.ErrorCode, answer.ErrorMessage = refusal(err)
		later(s, reply, answer)
		return
	}
	c.putEpoch(c.epoch+1, c.hash)
	begin := &protocol.InitializeShareGroupStateRequest{GroupId: m.GroupId}
	names := c.states
	for i := range m.Topics {
		topic := &m.Topics[i]
		id, partitions := s.options.Topics.Topic(topic.TopicName)
		names = names.named(id, topic.TopicName)
		row := protocol.AlterShareGroupOffsetsResponseTopic{TopicName: topic.TopicName, TopicId: id}
		asked := protocol.InitializeStateData{TopicId: id}
		for _, p := range topic.Partitions {
			result := protocol.AlterShareGroupOffsetsResponsePartition{PartitionIndex: p.PartitionIndex}
			if p.PartitionIndex < 0 || p.PartitionIndex >= partitions {
				result.ErrorCode = protocol.ErrUnknownTopicOrPartition
			} else {
				asked.Partitions = append(asked.Partitions, protocol.InitializeShareGroupStatePartitionData{
					Partition: p.PartitionIndex, StateEpoch: c.epoch, StartOffset: max(p.StartOffset, -1),
				})
			}
			row.Partitions = append(row.Partitions, result)
		}
		if len(asked.Partitions) > 0 && len(filterByTopic(c.states.begun, id)) == 0 {
			asked.Partitions = append(asked.Partitions, c.others(asked.Partitions, partitions)...)
		}
		if len(asked.Partitions) > 0 {
			begin.Topics = append(begin.Topics, asked)
		}
		answer.Responses = append(answer.Responses, row)
	}
	back := s.away(func(err error) { reply(nil, err) })
	c.altering++
	s.ask(begin, func(told protocol.Message) {
		c.altering--
		if !back() {
			return
		}
		if c.isCurrent() {
			c.altered(begin, told, names)
		}
		tellAltered(answer, told)
		later(s, reply, answer)
	})
}

// others returns the partitions of a topic that are not asked for. They begin where the group's settings say: the first states of a topic
// begin together.
func (c *share) others(asked []protocol.InitializeShareGroupStatePartitionData, partitions int32) (rest []protocol.InitializeShareGroupStatePartitionData) {
	for p := range partitions {
		if !slices.ContainsFunc(asked, func(a protocol.InitializeShareGroupStatePartitionData) bool { return a.Partition == p }) {
			rest = append(rest, protocol.InitializeShareGroupStatePartitionData{Partition: p, StateEpoch: c.epoch, StartOffset: -1})
		}
	}
	return rest
}

// altered notes the partitions that have a state now.
func (c *share) altered(asked *protocol.InitializeShareGroupStateRequest, told protocol.Message, names states) {
	var all []place
	for _, t := range asked.Topics {
		for _, p := range t.Partitions {
			all = append(all, place{topic: t.TopicId, partition: p.Partition})
		}
	}
	tried := states{beginning: newSortedSet(all), begun: c.states.begun}
	next := c.states
	next.begun = next.begun.with(tried.complete(began(told)))
	next.beginning = next.beginning.without(next.begun)
	if len(next.begun) > len(c.states.begun) {
		for _, t := range asked.Topics {
			next = next.named(t.TopicId, names.names[t.TopicId])
		}
		c.putStates(next)
		c.update(true)
	}
}

// tellAltered fills in what became of the partitions that were asked for.
func tellAltered(answer *protocol.AlterShareGroupOffsetsResponse, told protocol.Message) {
	codes := make(map[place]protocol.InitializeShareGroupStatePartitionResult)
	if m, _ := told.(*protocol.InitializeShareGroupStateResponse); m != nil {
		for _, t := range m.Results {
			for _, p := range t.Partitions {
				codes[place{topic: t.TopicId, partition: p.Partition}] = p
			}
		}
	}
	for i := range answer.Responses {
		topic := &answer.Responses[i]
		for k := range topic.Partitions {
			p := &topic.Partitions[k]
			if p.ErrorCode != protocol.ErrNone {
				continue
			}
			result, known := codes[place{topic: topic.TopicId, partition: p.PartitionIndex}]
			if !known {
				result.ErrorCode = protocol.ErrCoordinatorNotAvailable
			}
			p.ErrorCode, p.ErrorMessage = result.ErrorCode, result.ErrorMessage
		}
	}
}

// DeleteShareOffsets has a share group without members forget where it is in some topics.
func (s *Groups) DeleteShareOffsets(m *protocol.DeleteShareGroupOffsetsRequest, reply func(*protocol.DeleteShareGroupOffsetsResponse, error)) {
	answer := protocol.NewDeleteShareGroupOffsetsResponse()
	c, err := s.restingShare(m.GroupId)
	if err != nil {
		answer.ErrorCode, answer.ErrorMessage = refusal(err)
		later(s, reply, answer)
		return
	}
	var topics []protocol.UUID
	for i := range m.Topics {
		name := m.Topics[i].TopicName
		id := s.options.Topics.ID(name)
		row := protocol.DeleteShareGroupOffsetsResponseTopic{TopicName: name, TopicId: id}
		if id.IsZero() || len(filterByTopic(c.states.begun, id))+len(filterByTopic(c.states.beginning, id)) == 0 && !c.states.isEnding(id) {
			row.ErrorCode, row.ErrorMessage = protocol.ErrUnknownTopicOrPartition, protocol.String("the group has read nothing of "+name)
		} else {
			topics = append(topics, id)
		}
		answer.Responses = append(answer.Responses, row)
	}
	c.endStates(topics, func(err error) {
		if err != nil {
			reply(nil, err)
			return
		}
		for i := range answer.Responses {
			if row := &answer.Responses[i]; row.ErrorCode == protocol.ErrNone && c.states.isEnding(row.TopicId) {
				row.ErrorCode = protocol.ErrCoordinatorNotAvailable
			}
		}
		later(s, reply, answer)
	})
}

// endStates has the states of topics deleted. done is called as a decision of its own when those who keep them have answered, or with an error
// when this broker stops coordinating the group. What is still ending then goes on to be asked for.
func (c *share) endStates(topics []protocol.UUID, done func(error)) {
	next := c.states
	next.ending = slices.Clone(next.ending)
	for _, id := range topics {
		if !next.isEnding(id) {
			next.ending = append(next.ending, protocol.ShareGroupStatePartitionMetadataTopicInfo{TopicId: id, TopicName: next.names[id]})
		}
		next.begun, next.beginning = next.begun.without(filterByTopic(next.begun, id)), next.beginning.without(filterByTopic(next.beginning, id))
	}
	if len(topics) > 0 {
		c.putStates(next)
	}
	back, rounds := c.groups.away(done), 2 // one may be on its way that does not ask for these topics
	var look func()
	look = func() {
		left := slices.ContainsFunc(topics, func(id protocol.UUID) bool { return c.states.isEnding(id) })
		if rounds--; left && rounds >= 0 {
			c.waiting = append(c.waiting, look)
			c.askSoon(0)
			return
		}
		if back() {
			done(nil)
		}
	}
	look()
}

// endAll has all states of a group deleted that has no members.
func (c *share) endAll(done func(error)) {
	var topics []protocol.UUID
	for _, all := range []places{c.states.begun, c.states.beginning} {
		forEachTopic(all, func(topic protocol.UUID, _ places) { topics = append(topics, topic) })
	}
	for _, t := range c.states.ending {
		topics = append(topics, t.TopicId)
	}
	slices.SortFunc(topics, func(a, b protocol.UUID) int { return bytes.Compare(a[:], b[:]) })
	c.endStates(slices.Compact(topics), done)
}
