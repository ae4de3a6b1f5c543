package group

import (
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// shareGroup is a share group (KIP-932). Its members take records of the same partitions, and confirm each record by itself. So a partition may be
// assigned to several members, and nobody has to give one up before another one gets it. What became of the records is kept elsewhere: in a
// state for each partition, which the coordinator has begun before it assigns the partition. See share_state_metadata.go.
//
// Whatever the log keeps of the group is changed by Groups.appendAndApply alone, which writes a record and applies it as a replay does.
type shareGroup struct {
	groups *Groups
	group  *group

	epoch                  int32 // grows when members, their subscriptions, the topics or the states change
	metadataHash           int64 // of the topics that members read, as of that epoch
	hasMetadataRecord      bool  // the log has a record of the group's epoch
	assignmentEpoch        int32
	hasTargetRecord        bool
	members                ordered.Map[string, *shareMember]
	subscribedTopics       topicCounts // of the members' subscriptions
	stateMetadata          statePartitionMetadata
	hasStateMetadataRecord bool

	// What a replay does not bring back.
	topicsVersion      int64 // the version of the topics that the group knows; 0: none
	estimatedBytes     int   // bounds a decision about the group
	scheduler          assignmentScheduler[topicPartition]
	hasRequestInFlight bool     // the states' coordinators are being asked
	pendingAlterations int      // AlterShareGroupOffsets requests in progress: the group must not expire under them
	retryTimer         timer    // when they are asked once more
	waiters            []func() // are told when they have answered
}

// shareMember is one member of a share group.
type shareMember struct {
	id                   string
	metadata             *protocol.ShareGroupMemberMetadataValue // as the log has it; it is replaced, never changed. nil: not known yet
	topicsBytes          int                                     // of the subscribed topics' names in that record
	epoch, previousEpoch int32                                   // the member epoch, and the one before it
	assigned             partitionSet                            // what it may read
	hasAssignmentRecord  bool
	target               partitionSet
	hasTargetRecord      bool

	sessionTimer timer // when the member is given up
}

// ShareConfig are those of share groups.
type ShareConfig struct {
	MaxSize             int                                            // group.share.max.size
	MaxInlineAssignment int                                            // a group with no more members and partitions together is assigned at once
	TimeoutsOf          func(group string) Timeouts                    // they may change at any time
	SendStateRequest    func(protocol.Message, func(protocol.Message)) // see share_state_metadata.go
}

func newShareGroup(s *Groups, g *group) *shareGroup { return &shareGroup{groups: s, group: g} }

// createShareGroup creates an empty share group. Requires: checkConversionToShare.
func (s *Groups) createShareGroup(id string) *shareGroup {
	g, epoch := s.clearForNewType(id)
	c := newShareGroup(s, g)
	c.epoch = epoch
	g.setType(c)
	return c
}

func (c *shareGroup) config() *ShareConfig { return &c.groups.options.Config.Share }

func (c *shareGroup) timeouts() Timeouts { return c.config().TimeoutsOf(c.group.id) }

// isCurrent says whether this is still the state of the group: what was begun earlier may end after the group was deleted.
func (c *shareGroup) isCurrent() bool {
	now, is := groupAs[*shareGroup](c.groups.groups.At(c.group.id))
	return is && now == c
}

// getOrCreateMember returns the member, and makes it if there is none.
func (c *shareGroup) getOrCreateMember(id string) *shareMember {
	m := c.members.At(id)
	if m == nil {
		m = &shareMember{id: id}
		c.members.Set(id, m)
	}
	return m
}

// resetSessionTimer gives the member up if it does not show itself for a session.
func (c *shareGroup) resetSessionTimer(m *shareMember) {
	m.sessionTimer.set(c.groups.host, c.timeouts().Session, func() { c.removeMember(m) })
}

// removeMember takes a member out.
func (c *shareGroup) removeMember(m *shareMember) {
	c.writeMemberTombstones(m.id)
	c.updateGroupEpoch(true)
}

// topics returns the topics that the member subscribes to.
func (m *shareMember) topics() []string {
	if m.metadata == nil {
		return nil
	}
	return m.metadata.SubscribedTopicNames
}

// forEachSubscribedTopic calls f with each topic that members read, once.
func (c *shareGroup) forEachSubscribedTopic(f func(name string)) {
	for _, name := range c.subscribedTopics.Keys() {
		f(name)
	}
}

// updateGroupEpoch begins a new group epoch if something has changed: members, what they read, topics, or the states of partitions. It sees to it that
// all partitions get a state, and those that have one are assigned.
func (c *shareGroup) updateGroupEpoch(changed bool) {
	version := c.groups.options.Topics.Version()
	if changed || c.topicsVersion != version {
		c.topicsVersion = version
		c.removeDeletedTopics()
		if c.estimateBytes(); c.estimatedBytes <= c.groups.maxGroupBytes() {
			c.initializeStates()
		}
		if hash := metadataHash(c.groups.options.Topics, c.forEachSubscribedTopic); changed || hash != c.metadataHash {
			c.putGroupEpoch(c.epoch+1, hash)
		}
	}
	if c.epoch > c.assignmentEpoch && c.members.Len() > 0 && c.groups.assignmentFits(c.group.id, c.estimatedBytes) {
		c.computeTarget()
	}
}

// estimateBytes bounds the largest decision about the group, and reserves room for it. That decision rewrites
// one member, all target assignments, and up to twice the list of partitions that have a state.
func (c *shareGroup) estimateBytes() {
	n, largestMember := 0, 0
	for _, m := range c.members.All {
		n += memberKeysBytes(c.group.id, m.id) + assignedTopicBytes // it may share a partition with others
		if v := m.metadata; v != nil {
			largestMember = max(largestMember, len(v.ClientId)+len(v.ClientHost)+len(v.RackId.Value)+m.topicsBytes)
		}
	}
	stateTopic := func(name string) { n += 4 * (assignedTopicBytes + len(name)) }
	c.forEachSubscribedTopic(func(name string) {
		_, partitions := c.groups.options.Topics.Topic(name)
		n += assignmentBytes(partitions, c.members.Len()) + int(partitions)*assignedPartitionBytes
		stateTopic(name)
	})
	for _, all := range []partitionSet{c.stateMetadata.initialized, c.stateMetadata.initializing} {
		forEachTopic(all, func(topic protocol.UUID, partitions partitionSet) {
			if name := c.stateMetadata.topicNames[topic]; c.subscribedTopics.At(name) == 0 {
				n += len(partitions) * assignedPartitionBytes
				stateTopic(name)
			}
		})
	}
	for _, t := range c.stateMetadata.deleting {
		stateTopic(t.TopicName)
	}
	c.estimatedBytes = n + largestMember
	c.groups.reserveBytes(c.estimatedBytes)
}

// onLoaded begins the members' sessions: each has its whole timeout to find this coordinator. What the former one asked for may be lost.
func (c *shareGroup) onLoaded() {
	for _, m := range c.members.All {
		c.resetSessionTimer(m)
	}
	c.estimateBytes()
	if len(c.stateMetadata.initializing) > 0 || len(c.stateMetadata.deleting) > 0 {
		c.scheduleStateRequests(0)
	}
}

// stopTimers ends everything that the group waits for.
func (c *shareGroup) stopTimers() {
	c.scheduler.timer.stop()
	c.retryTimer.stop()
	for _, m := range c.members.All {
		m.sessionTimer.stop()
	}
}

// scheduleStateRequests has the states' coordinators asked after a while.
func (c *shareGroup) scheduleStateRequests(d time.Duration) {
	c.retryTimer.set(c.groups.host, d, c.sendStateRequests)
}
