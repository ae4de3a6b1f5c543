package group

import (
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// share is a share group (KIP-932). Its members take records of the same partitions, and confirm each record by itself. So a partition may be
// assigned to several members, and nobody has to give one up before another one gets it. What became of the records is kept elsewhere: in a
// state for each partition, which the coordinator has begun before it assigns the partition. See share_states.go.
//
// Whatever the log keeps of the group is changed by Groups.put alone, which writes a record and applies it as a replay does.
type share struct {
	groups *Groups
	group  *group

	epoch         int32 // grows when members, their subscriptions, the topics or the states change
	hash          int64 // of the topics that members read, as of that epoch
	written       bool  // the log has a record of the group's epoch
	targetEpoch   int32
	targetWritten bool
	members       ordered.Map[string, *shareMember]
	named         topicCounts // of the members' subscriptions
	states        states
	statesWritten bool

	// What a replay does not bring back.
	seen      int64 // the version of the topics that the group knows; 0: none
	bytes     int   // bounds a decision about the group
	scheduler assignmentScheduler[place]
	asks      bool     // the states' coordinators are being asked
	altering  int      // AlterShareGroupOffsets requests in progress: the group must not expire under them
	again     alarm    // when they are asked once more
	waiting   []func() // are told when they have answered
}

// shareMember is one member of a share group.
type shareMember struct {
	id              string
	metadata        *protocol.ShareGroupMemberMetadataValue // as the log has it; it is replaced, never changed. nil: not known yet
	topicsBytes     int                                     // of the subscribed topics' names in that record
	epoch, previous int32                                   // the member epoch, and the one before it
	assigned        places                                  // what it may read
	progressWritten bool
	target          places
	targetWritten   bool

	session alarm // when the member is given up
}

// ShareSettings are those of share groups.
type ShareSettings struct {
	SizeMax   int                                            // group.share.max.size
	AtOnceMax int                                            // a group with no more members and partitions together is assigned at once
	TimesOf   func(group string) Times                       // they may change at any time
	AskStates func(protocol.Message, func(protocol.Message)) // see share_states.go
}

func newShare(s *Groups, g *group) *share { return &share{groups: s, group: g} }

// createShare creates an empty share group. Requires: mayBecomeShare.
func (s *Groups) createShare(id string) *share {
	g, epoch := s.vacate(id)
	c := newShare(s, g)
	c.epoch = epoch
	g.become(c)
	return c
}

func (c *share) settings() *ShareSettings { return &c.groups.options.Settings.Share }

func (c *share) times() Times { return c.settings().TimesOf(c.group.id) }

// isCurrent says whether this is still the state of the group: what was begun earlier may end after the group was deleted.
func (c *share) isCurrent() bool {
	now, is := kindOf[*share](c.groups.groups.At(c.group.id))
	return is && now == c
}

// obtain returns the member, and makes it if there is none.
func (c *share) obtain(id string) *shareMember {
	m := c.members.At(id)
	if m == nil {
		m = &shareMember{id: id}
		c.members.Set(id, m)
	}
	return m
}

// watch gives the member up if it does not show itself for a session.
func (c *share) watch(m *shareMember) {
	m.session.set(c.groups.host, c.times().Session, func() { c.remove(m) })
}

// remove takes a member out.
func (c *share) remove(m *shareMember) {
	c.dropMember(m.id)
	c.update(true)
}

// topics returns the topics that the member subscribes to.
func (m *shareMember) topics() []string {
	if m.metadata == nil {
		return nil
	}
	return m.metadata.SubscribedTopicNames
}

// allTopics calls f with each topic that members read, once.
func (c *share) allTopics(f func(name string)) {
	for _, name := range c.named.Keys() {
		f(name)
	}
}

// update begins a new group epoch if something has changed: members, what they read, topics, or the states of partitions. It sees to it that
// all partitions get a state, and those that have one are assigned.
func (c *share) update(changed bool) {
	version := c.groups.options.Topics.Version()
	if changed || c.seen != version {
		c.seen = version
		c.forgetDeleted()
		if c.weigh(); c.bytes <= c.groups.groupBytesMax() {
			c.beginStates()
		}
		if hash := hashOf(c.groups.options.Topics, c.allTopics); changed || hash != c.hash {
			c.putEpoch(c.epoch+1, hash)
		}
	}
	if c.epoch > c.targetEpoch && c.members.Len() > 0 && c.groups.mayAssign(c.group.id, c.bytes) {
		c.assign()
	}
}

// weigh bounds the largest decision about the group, and reserves room for it. That decision rewrites
// one member, all target assignments, and up to twice the list of partitions that have a state.
func (c *share) weigh() {
	n, largestMember := 0, 0
	for _, m := range c.members.All {
		n += memberKeysBytes(c.group.id, m.id) + consumerTopicBytes // it may share a partition with others
		if v := m.metadata; v != nil {
			largestMember = max(largestMember, len(v.ClientId)+len(v.ClientHost)+len(v.RackId.Value)+m.topicsBytes)
		}
	}
	stateTopic := func(name string) { n += 4 * (consumerTopicBytes + len(name)) }
	c.allTopics(func(name string) {
		_, partitions := c.groups.options.Topics.Topic(name)
		n += assignmentBytes(partitions, c.members.Len()) + int(partitions)*consumerPlaceBytes
		stateTopic(name)
	})
	for _, all := range []places{c.states.begun, c.states.beginning} {
		forEachTopic(all, func(topic protocol.UUID, partitions places) {
			if name := c.states.names[topic]; c.named.At(name) == 0 {
				n += len(partitions) * consumerPlaceBytes
				stateTopic(name)
			}
		})
	}
	for _, t := range c.states.ending {
		stateTopic(t.TopicName)
	}
	c.bytes = n + largestMember
	c.groups.reserve(c.bytes)
}

// loaded begins the members' sessions: each has its whole timeout to find this coordinator. What the former one asked for may be lost.
func (c *share) loaded() {
	for _, m := range c.members.All {
		c.watch(m)
	}
	c.weigh()
	if len(c.states.beginning) > 0 || len(c.states.ending) > 0 {
		c.askSoon(0)
	}
}

// stop ends everything that the group waits for.
func (c *share) stop() {
	c.scheduler.timer.stop()
	c.again.stop()
	for _, m := range c.members.All {
		m.session.stop()
	}
}

// askSoon has the states' coordinators asked after a while.
func (c *share) askSoon(d time.Duration) { c.again.set(c.groups.host, d, c.askStates) }
