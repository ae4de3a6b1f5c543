package group

import (
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// consumerGroup is a group of the protocol of KIP-848. The coordinator assigns the partitions. Three epochs say how far that is:
//
//   - The group epoch grows when members, their subscriptions or the topics change.
//   - The target says which partitions each member is to have. It is made for a group epoch, and carries its number.
//   - A member comes to the target's epoch when it has given up what the target takes from it. Then it gets what is new to it, as soon as
//     the partitions' former owners have given them up.
//
// So a partition never has two owners, and members that keep theirs never stop.
//
// Whatever the log keeps of the group is changed by Groups.appendAndApply alone, which writes a record and applies it as a replay does.
type consumerGroup struct {
	groups *Groups
	group  *group

	epoch                      int32 // of the group
	metadataHash               int64 // of the topics that members read, as of that epoch
	hasMetadataRecord          bool  // the log has a record of the group's epoch
	hasPartitionMetadataRecord bool  // the log has a record that versions before Kafka 4.1 wrote of the group's topics
	assignmentEpoch            int32
	hasTargetRecord            bool
	members                    ordered.Map[string, *consumerMember]
	staticMembers              ordered.Map[string, string] // group.instance.id → member id
	subscriptions              ordered.Map[string, *subscription]
	subscribedTopics           topicCounts                   // of the subscriptions
	resolvedRegexes            ordered.Map[string, []string] // regular expression → topics that it stands for
	owners                     map[topicPartition]string     // partition → id of the member that has it, or is still giving it up

	// What a replay does not bring back.
	topicsVersion  int64 // the version of the topics that the group knows; 0: none
	estimatedBytes int   // bounds a decision about the group
	downgradeBytes int   // bounds the decision that converts it to a classic group
	scheduler      assignmentScheduler[topicPartition]
}

// currentAssignment is how far a member has come.
type currentAssignment struct {
	epoch, previousEpoch int32 // the member epoch, and the one before it
	state                memberState
	assigned             partitionSet // what it may read
	revoking             partitionSet // what it has yet to give up
}

// consumerMember is one member of a consumer group.
type consumerMember struct {
	id           string
	metadata     *protocol.ConsumerGroupMemberMetadataValue // as the log has it; it is replaced, never changed. nil: not known yet
	subscription *subscription
	deniedTopics []string          // topics that its expression stands for, and that its client may not know
	visibility   visibilityVersion // when that was found out
	currentAssignment
	hasAssignmentRecord bool
	target              partitionSet
	hasTargetRecord     bool

	sessionTimer   timer // when the member is given up
	rebalanceTimer timer // when it should have given up its partitions, or have joined or synced in the classic protocol
}

// ConsumerConfig are those of groups of the new protocol; names are Kafka's.
type ConsumerConfig struct {
	MaxSize             int      // group.consumer.max.size
	Assignors           []string // group.consumer.assignors; the first is that of members that name none
	MaxInlineAssignment int      // a group with no more members and partitions together is assigned at once
	Upgrade, Downgrade  bool     // group.consumer.migration.policy

	TimeoutsOf func(group string) Timeouts // they may change at any time
}

func (s *Groups) consumerConfig() *ConsumerConfig { return &s.options.Config.Consumer }

func (c *consumerGroup) timeouts() Timeouts { return c.groups.consumerConfig().TimeoutsOf(c.group.id) }

func newConsumerGroup(s *Groups, g *group) *consumerGroup {
	return &consumerGroup{groups: s, group: g, owners: make(map[topicPartition]string)}
}

// getOrCreateMember returns the member, and makes it if there is none.
func (c *consumerGroup) getOrCreateMember(id string) *consumerMember {
	m := c.members.At(id)
	if m == nil {
		m = &consumerMember{id: id}
		c.members.Set(id, m)
	}
	return m
}

// hasNoRecords says whether the log keeps nothing of the group any more.
func (c *consumerGroup) hasNoRecords() bool {
	return !c.hasMetadataRecord && !c.hasPartitionMetadataRecord && !c.hasTargetRecord && c.members.Len() == 0 && c.resolvedRegexes.Len() == 0
}

// isCurrent says whether this is still the state of the group. What was begun earlier may end after the group was deleted, or has changed
// to the classic protocol.
func (c *consumerGroup) isCurrent() bool {
	g := c.groups.groups.At(c.group.id)
	return g.asConsumer() == c
}

// isReconciled says whether the member has all that the present target gives it.
func (c *consumerGroup) isReconciled(m *consumerMember) bool {
	return m.state == memberStable && m.epoch == c.assignmentEpoch
}

// state returns Kafka's name of where the group stands.
func (c *consumerGroup) state() string {
	switch {
	case c.members.Len() == 0:
		return "Empty"
	case c.epoch > c.assignmentEpoch:
		return "Assigning"
	}
	for _, m := range c.members.All {
		if !c.isReconciled(m) {
			return "Reconciling"
		}
	}
	return "Stable"
}

// resetSessionTimer gives the member up if it does not show itself for a session.
func (c *consumerGroup) resetSessionTimer(m *consumerMember) {
	m.sessionTimer.set(c.groups.host, c.sessionTimeout(m), func() { c.fenceMember(m) })
}

// sessionTimeout returns how long the member may be silent. Members that speak the classic protocol say that themselves.
func (c *consumerGroup) sessionTimeout(m *consumerMember) time.Duration {
	if m.isClassic() {
		return time.Duration(m.metadata.ClassicMemberMetadata.SessionTimeoutMs) * time.Millisecond
	}
	return c.timeouts().Session
}

// isClassic says whether the member speaks the classic protocol. A record without that field reads as if it had an empty one.
func (m *consumerMember) isClassic() bool {
	return m.metadata != nil && m.metadata.ClassicMemberMetadata != nil && len(m.metadata.ClassicMemberMetadata.SupportedProtocols) > 0
}

// instanceID returns the member's group.instance.id, if it has one.
func (m *consumerMember) instanceID() protocol.NullString {
	if m.metadata == nil {
		return protocol.NullString{}
	}
	return m.metadata.InstanceId
}

// rebalanceTimeout is how long the member may take to give up partitions.
func (m *consumerMember) rebalanceTimeout() time.Duration {
	if m.metadata == nil {
		return 0
	}
	return time.Duration(m.metadata.RebalanceTimeoutMs) * time.Millisecond
}

// onLoaded begins the members' sessions: each has its whole timeout to find this coordinator.
func (c *consumerGroup) onLoaded() {
	for _, m := range c.members.All {
		c.resetSessionTimer(m)
		if m.state == memberUnrevoked && !m.isClassic() {
			c.startRevocationTimer(m)
		}
	}
	c.estimateBytes()
}

// stopTimers ends everything that the group waits for.
func (c *consumerGroup) stopTimers() {
	c.scheduler.timer.stop()
	for _, m := range c.members.All {
		m.sessionTimer.stop()
		m.rebalanceTimer.stop()
	}
}
