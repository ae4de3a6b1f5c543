package group

import (
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// states says for which partitions a share group has a state: where it has begun to read, and what became of the records since. The states
// themselves are kept in __share_group_state, mostly by other brokers. They are asked to begin one before any member is assigned the
// partition, and to delete it before the group forgets the topic.
//
// The first states of a topic count when all of them have begun. So if some partitions of a topic have a state and another one has none, that
// partition is new, and the group reads it from its first record on.
type states struct {
	beginning, begun places
	ending           []protocol.ShareGroupStatePartitionMetadataTopicInfo // by topic id
	names            map[protocol.UUID]string                             // of the topics
}

// statesAgain is how long a group waits before it asks once more for what it was refused.
const statesAgain = time.Second

func statesOf(v *protocol.ShareGroupStatePartitionMetadataValue) (s states) {
	if v == nil {
		return s
	}
	s.names = make(map[protocol.UUID]string)
	read := func(rows []protocol.TopicPartitionsInfo) places {
		var all []place
		for i := range rows {
			s.names[rows[i].TopicId] = rows[i].TopicName
			all = appendPlaces(all, rows[i].TopicId, rows[i].Partitions)
		}
		return newSortedSet(all)
	}
	s.beginning, s.begun, s.ending = read(v.InitializingTopics), read(v.InitializedTopics), v.DeletingTopics
	return s
}

func (s *states) isEmpty() bool { return len(s.beginning)+len(s.begun)+len(s.ending) == 0 }

func (s *states) isEnding(topic protocol.UUID) bool {
	return slices.ContainsFunc(s.ending, func(t protocol.ShareGroupStatePartitionMetadataTopicInfo) bool { return t.TopicId == topic })
}

// putStates writes down which partitions have a state.
func (c *share) putStates(s states) {
	rows := func(all places) (rows []protocol.TopicPartitionsInfo) {
		forEachTopic(all, func(topic protocol.UUID, partitions places) {
			rows = append(rows, protocol.TopicPartitionsInfo{TopicId: topic, TopicName: s.names[topic], Partitions: partitionIndexes(partitions)})
		})
		return rows
	}
	c.groups.put(&protocol.ShareGroupStatePartitionMetadataKey{GroupId: c.group.id}, &protocol.ShareGroupStatePartitionMetadataValue{
		InitializingTopics: rows(s.beginning), InitializedTopics: rows(s.begun), DeletingTopics: s.ending,
	})
}

// named returns a copy of the states with the name of another topic.
func (s states) named(topic protocol.UUID, name string) states {
	if s.names == nil {
		s.names = make(map[protocol.UUID]string)
	}
	s.names[topic] = name // names of ids never change
	return s
}

// beginStates notes the partitions that members read and that have no state yet.
func (c *share) beginStates() {
	next, found := c.states, false
	c.allTopics(func(name string) {
		topic, partitions := c.groups.options.Topics.Topic(name)
		if partitions == 0 || c.states.isEnding(topic) {
			return
		}
		all := make(places, partitions)
		for i := range all {
			all[i] = place{topic: topic, partition: int32(i)}
		}
		if missing := all.without(filterByTopic(c.states.begun, topic)).without(filterByTopic(c.states.beginning, topic)); len(missing) > 0 {
			next, found = next.named(topic, name), true
			next.beginning = next.beginning.with(missing)
		}
	})
	if found {
		c.putStates(next)
	}
	if len(next.beginning) > 0 {
		c.askSoon(0)
	}
}

// forgetDeleted forgets the states of topics that are gone: who keeps them does so, too.
func (c *share) forgetDeleted() {
	next := c.states
	kept := func(all places) places {
		return slices.DeleteFunc(slices.Clone(all), func(p place) bool {
			topic, partitions := c.groups.options.Topics.Topic(c.states.names[p.topic])
			return topic != p.topic || p.partition >= partitions
		})
	}
	next.beginning, next.begun = kept(next.beginning), kept(next.begun)
	next.ending = slices.DeleteFunc(slices.Clone(next.ending), func(t protocol.ShareGroupStatePartitionMetadataTopicInfo) bool {
		return c.groups.options.Topics.ID(t.TopicName) != t.TopicId
	})
	if len(next.beginning) < len(c.states.beginning) || len(next.begun) < len(c.states.begun) || len(next.ending) < len(c.states.ending) {
		c.putStates(next)
	}
}

// start is where a state begins: -1 leaves that to the partition's leader, who knows share.auto.offset.reset.
func (s *states) start(topic protocol.UUID) int64 {
	if mutant.On(mutant.QueueGrownAtLatest) {
		return -1
	}
	if len(filterByTopic(s.begun, topic)) > 0 {
		return 0
	}
	return -1
}

// askStates asks for all states that are to begin or to end, when that is committed.
func (c *share) askStates() {
	if c.asks || !c.isCurrent() {
		return
	}
	asked := c.states
	begin := &protocol.InitializeShareGroupStateRequest{GroupId: c.group.id}
	forEachTopic(asked.beginning, func(topic protocol.UUID, partitions places) {
		row := protocol.InitializeStateData{TopicId: topic}
		for _, p := range partitions {
			row.Partitions = append(row.Partitions, protocol.InitializeShareGroupStatePartitionData{
				Partition: p.partition, StateEpoch: c.epoch, StartOffset: asked.start(topic),
			})
		}
		begin.Topics = append(begin.Topics, row)
	})
	end := &protocol.DeleteShareGroupStateRequest{GroupId: c.group.id}
	for _, t := range asked.ending {
		row := protocol.DeleteStateData{TopicId: t.TopicId}
		if topic, partitions := c.groups.options.Topics.Topic(t.TopicName); topic == t.TopicId {
			for p := range partitions {
				row.Partitions = append(row.Partitions, protocol.DeleteShareGroupStatePartitionData{Partition: p})
			}
		}
		end.Topics = append(end.Topics, row)
	}
	if len(begin.Topics)+len(end.Topics) == 0 {
		return
	}
	c.asks = true
	c.groups.ask(begin, func(answer protocol.Message) {
		began := began(answer)
		c.groups.ask(end, func(answer protocol.Message) {
			c.asks = false
			if c.isCurrent() {
				c.answered(began, ended(answer))
			}
		})
	})
}

// isNothing says whether a request asks for no state.
func isNothing(m protocol.Message) bool {
	switch m := m.(type) {
	case *protocol.InitializeShareGroupStateRequest:
		return len(m.Topics) == 0
	case *protocol.DeleteShareGroupStateRequest:
		return len(m.Topics) == 0
	}
	return false
}

// ask asks for states as soon as the present decision is committed, and calls done as a decision of its own. An answer of nil says that nobody
// was asked. Who coordinates the group next asks again, if this broker does not any more.
func (s *Groups) ask(m protocol.Message, done func(answer protocol.Message)) {
	if isNothing(m) {
		done(nil)
		return
	}
	s.host.Answer(func(err error) {
		if err != nil {
			s.host.At(s.host.Now(), func() { done(nil) })
			return
		}
		s.options.Settings.Share.AskStates(m, func(answer protocol.Message) {
			s.host.At(s.host.Now(), func() { done(answer) })
		})
	})
}

// began returns the partitions that have a state now. One of a later epoch counts, too.
func began(answer protocol.Message) places {
	m, _ := answer.(*protocol.InitializeShareGroupStateResponse)
	if m == nil {
		return nil
	}
	var all []place
	for _, t := range m.Results {
		for _, p := range t.Partitions {
			if p.ErrorCode == protocol.ErrNone || p.ErrorCode == protocol.ErrFencedStateEpoch {
				all = append(all, place{topic: t.TopicId, partition: p.Partition})
			}
		}
	}
	return newSortedSet(all)
}

// ended returns the topics of which no state is left.
func ended(answer protocol.Message) map[protocol.UUID]bool {
	all := make(map[protocol.UUID]bool)
	m, _ := answer.(*protocol.DeleteShareGroupStateResponse)
	if m == nil {
		return all
	}
	for _, t := range m.Results {
		all[t.TopicId] = !slices.ContainsFunc(t.Partitions, func(p protocol.DeleteShareGroupStatePartitionResult) bool { return p.ErrorCode != protocol.ErrNone })
	}
	return all
}

// answered notes which states have begun and ended. What has begun can be assigned.
func (c *share) answered(began places, ended map[protocol.UUID]bool) {
	next := c.states
	next.begun = next.begun.with(next.complete(began))
	next.beginning = next.beginning.without(next.begun)
	next.ending = slices.DeleteFunc(slices.Clone(next.ending), func(t protocol.ShareGroupStatePartitionMetadataTopicInfo) bool { return ended[t.TopicId] })
	hasBegun := len(next.begun) > len(c.states.begun)
	if hasBegun || len(next.ending) < len(c.states.ending) {
		c.putStates(next)
		c.update(hasBegun)
	}
	if len(next.beginning)+len(next.ending) > 0 {
		c.askSoon(statesAgain)
	}
	waiting := c.waiting
	c.waiting = nil
	for _, f := range waiting {
		f()
	}
}

// complete returns those of the partitions whose states count: the first ones of a topic only when all of them have begun.
func (s *states) complete(began places) (count places) {
	began, _ = began.split(s.beginning)
	forEachTopic(began, func(topic protocol.UUID, partitions places) {
		if len(filterByTopic(s.begun, topic)) > 0 || len(partitions) == len(filterByTopic(s.beginning, topic)) {
			count = append(count, partitions...)
		}
	})
	return count
}
