package group

import (
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// shareGroup is a share group (KIP-932). Its members consume the same partitions and acknowledge
// records individually. A partition may therefore be assigned to several members, and needs no
// revocation before it is reassigned. The share coordinator keeps the delivery state of each
// partition, which must be initialized before the partition is assigned; see
// share_state_metadata.go.
//
// Persistent state changes only through Groups.appendAndApply, which writes a record and applies it
// in the same way as a replay.
type shareGroup struct {
	groups *Groups
	group  *group

	epoch                  int32 // increases when members, subscriptions, topics or initialized partitions change
	metadataHash           int64 // hash of the subscribed topics' metadata at the current group epoch
	hasMetadataRecord      bool  // the log has the record with the group epoch
	assignmentEpoch        int32
	hasTargetRecord        bool
	members                ordered.Map[string, *shareMember]
	subscribedTopics       topicCounts // counted per member
	stateMetadata          statePartitionMetadata
	hasStateMetadataRecord bool

	// The remaining fields are not persisted.
	topicsVersion      int64 // the Topics.Version that the group last saw; 0 if none
	estimatedBytes     int   // upper bound on the size of a decision for this group
	scheduler          assignmentScheduler[topicPartition]
	hasRequestInFlight bool     // a request to the share coordinators is in flight
	pendingAlterations int      // AlterShareGroupOffsets requests in progress, during which the group must not expire
	retryTimer         timer    // retries the requests to the share coordinators
	waiters            []func() // called when the share coordinators have responded
}

// shareMember is a member of a share group.
type shareMember struct {
	id string
	// as stored in the log, and immutable; nil if not replayed yet
	metadata             *protocol.ShareGroupMemberMetadataValue
	topicsBytes          int          // encoded size of the subscribed topic names
	epoch, previousEpoch int32        // the current and previous member epoch
	assigned             partitionSet // partitions that the member may consume
	hasAssignmentRecord  bool
	target               partitionSet
	hasTargetRecord      bool

	sessionTimer timer // removes the member when its session expires
}

// ShareConfig configures share groups.
type ShareConfig struct {
	MaxSize int // group.share.max.size
	// groups with at most this many members plus partitions are assigned on the event loop
	MaxInlineAssignment int
	TimeoutsOf          func(group string) Timeouts                    // the result may change at any time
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

func (c *shareGroup) Timeouts() Timeouts { return c.config().TimeoutsOf(c.group.id) }

// IsCurrent reports whether c is still the live state of the group. Asynchronous work may finish
// after the group was deleted.
func (c *shareGroup) IsCurrent() bool {
	now, is := groupAs[*shareGroup](c.groups.groups.At(c.group.id))
	return is && now == c
}

func (c *shareGroup) getOrCreateMember(id string) *shareMember {
	m := c.members.At(id)
	if m == nil {
		m = &shareMember{id: id}
		c.members.Set(id, m)
	}
	return m
}

// resetSessionTimer restarts the timer that removes the member when its session expires.
func (c *shareGroup) resetSessionTimer(m *shareMember) {
	m.sessionTimer.set(c.groups.host, c.Timeouts().Session, func() { c.removeMember(m) })
}

func (c *shareGroup) removeMember(m *shareMember) {
	c.groups.observeRemoval(c.group, m.id)
	c.writeMemberTombstones(m.id)
	c.UpdateGroupEpoch(true)
}

// topics returns the topics that the member subscribes to.
func (m *shareMember) topics() []string {
	if m.metadata == nil {
		return nil
	}
	return m.metadata.SubscribedTopicNames
}

// forEachSubscribedTopic calls f once for each subscribed topic.
func (c *shareGroup) forEachSubscribedTopic(f func(name string)) {
	for _, name := range c.subscribedTopics.Keys() {
		f(name)
	}
}

// UpdateGroupEpoch bumps the group epoch if the members, subscriptions, topics or initialized
// partitions have changed. It ensures that all subscribed partitions get initialized, and that the
// initialized ones are assigned.
func (c *shareGroup) UpdateGroupEpoch(changed bool) {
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

// estimateBytes bounds the largest decision for the group, and reserves space for it. That decision
// rewrites one member, all target assignments, and the list of initialized partitions up to twice.
func (c *shareGroup) estimateBytes() {
	n, largestMember := 0, 0
	for _, m := range c.members.All {
		n += memberKeysBytes(c.group.id, m.id) + assignedTopicBytes // a member may share a partition with others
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

// onLoaded starts the session timers; each member gets a full timeout to find this coordinator. It
// also resends the previous coordinator's state requests, which may have been lost.
func (c *shareGroup) onLoaded() {
	for _, m := range c.members.All {
		c.resetSessionTimer(m)
	}
	c.estimateBytes()
	if len(c.stateMetadata.initializing) > 0 || len(c.stateMetadata.deleting) > 0 {
		c.scheduleStateRequests(0)
	}
}

func (c *shareGroup) onReplayGap() {
	for _, m := range c.members.All {
		c.epoch = max(c.epoch, m.epoch)
	}
	c.epoch, c.metadataHash = max(c.epoch, c.assignmentEpoch), c.metadataHash+1
}

// stopTimers stops all timers of the group and its members.
func (c *shareGroup) stopTimers() {
	c.scheduler.timer.stop()
	c.retryTimer.stop()
	for _, m := range c.members.All {
		m.sessionTimer.stop()
	}
}

// scheduleStateRequests sends the pending requests to the share coordinators after d.
func (c *shareGroup) scheduleStateRequests(d time.Duration) {
	c.retryTimer.set(c.groups.host, d, c.sendStateRequests)
}
