package group

import (
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// consumerGroup is a group that uses the consumer protocol (KIP-848), in which the coordinator
// assigns the partitions. Three epochs track the progress:
//
//   - The group epoch increases when the members, their subscriptions or the topics change.
//   - The assignment epoch is the group epoch for which the target assignment was computed.
//   - A member's epoch advances to the assignment epoch once the member has revoked the partitions
//     that are not in its target. It then receives new partitions as their previous owners release
//     them.
//
// A partition therefore never has two owners, and members are not interrupted on the partitions
// that they keep.
//
// Persistent state changes only through Groups.appendAndApply, which writes a record and applies it
// in the same way as a replay.
type consumerGroup struct {
	groups *Groups
	group  *group

	epoch                      int32 // the group epoch
	metadataHash               int64 // hash of the subscribed topics' metadata at the current group epoch
	hasMetadataRecord          bool  // the log has the record with the group epoch
	hasPartitionMetadataRecord bool  // the log has the subscription metadata record written before Kafka 4.1
	assignmentEpoch            int32
	hasTargetRecord            bool
	members                    ordered.Map[string, *consumerMember]
	staticMembers              ordered.Map[string, string] // group.instance.id → member ID
	subscriptions              ordered.Map[string, *subscription]
	subscribedTopics           topicCounts                   // counted per subscription
	resolvedRegexes            ordered.Map[string, []string] // regular expression → matching topics
	// partition → ID of the member that owns it or is still revoking it
	owners map[topicPartition]string

	// The remaining fields are not persisted.
	topicsVersion  int64 // the Topics.Version that the group last saw; 0 if none
	estimatedBytes int   // upper bound on the size of a decision for this group
	downgradeBytes int   // upper bound on the decision that converts it to a classic group
	scheduler      assignmentScheduler[topicPartition]
}

// currentAssignment is a member's reconciliation state.
type currentAssignment struct {
	epoch, previousEpoch int32 // the current and previous member epoch
	state                memberState
	assigned             partitionSet // partitions that the member may consume
	revoking             partitionSet // partitions pending revocation
}

// consumerMember is a member of a consumer group.
type consumerMember struct {
	id string
	// as stored in the log, and immutable; nil if not replayed yet
	metadata     *protocol.ConsumerGroupMemberMetadataValue
	subscription *subscription
	deniedTopics []string          // topics that match its regex but that its client may not describe
	visibility   visibilityVersion // when deniedTopics was computed
	currentAssignment
	hasAssignmentRecord bool
	mayLackAssignment   bool // heartbeat responses repeat the assignment until the member reports it
	target              partitionSet
	hasTargetRecord     bool

	sessionTimer   timer         // fences the member when its session expires
	rebalanceTimer timer         // deadline to revoke partitions or, for a classic member, to join or sync
	held           heldResponses // only for a classic member
}

// ConsumerConfig configures consumer groups. The comments give Kafka's config names.
type ConsumerConfig struct {
	MaxSize             int             // group.consumer.max.size
	Assignors           []string        // group.consumer.assignors; the first is the default
	MaxInlineAssignment int             // groups with at most this many members plus partitions are assigned on the event loop
	Upgrade, Downgrade  bool            // group.consumer.migration.policy
	Variant             AssignorVariant // may be nil

	TimeoutsOf func(group string) Timeouts // the result may change at any time
}

func (s *Groups) consumerConfig() *ConsumerConfig { return &s.options.Config.Consumer }

func (c *consumerGroup) Timeouts() Timeouts { return c.groups.consumerConfig().TimeoutsOf(c.group.id) }

func newConsumerGroup(s *Groups, g *group) *consumerGroup {
	return &consumerGroup{groups: s, group: g, owners: make(map[topicPartition]string)}
}

func (c *consumerGroup) getOrCreateMember(id string) *consumerMember {
	m := c.members.At(id)
	if m == nil {
		m = &consumerMember{id: id}
		c.members.Set(id, m)
	}
	return m
}

// hasNoRecords reports whether the log has no live record of the group.
func (c *consumerGroup) hasNoRecords() bool {
	return !c.hasMetadataRecord && !c.hasPartitionMetadataRecord && !c.hasTargetRecord && c.members.Len() == 0 && c.resolvedRegexes.Len() == 0
}

// IsCurrent reports whether c is still the live state of the group. Asynchronous work may finish
// after the group was deleted or converted to a classic group.
func (c *consumerGroup) IsCurrent() bool {
	g := c.groups.groups.At(c.group.id)
	return g.asConsumer() == c
}

// isReconciled reports whether the member has reached the current target assignment.
func (c *consumerGroup) isReconciled(m *consumerMember) bool {
	return m.state == memberStable && m.epoch == c.assignmentEpoch
}

// state returns Kafka's name for the group's state.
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

// resetSessionTimer restarts the timer that fences the member when its session expires.
func (c *consumerGroup) resetSessionTimer(m *consumerMember) {
	c.expireSessionAfter(m, c.sessionTimeout(m))
}

func (c *consumerGroup) expireSessionAfter(m *consumerMember, d time.Duration) {
	m.sessionTimer.set(c.groups.host, d, func() {
		if left := m.held.sessionLeft(c.groups.host.Now(), c.sessionTimeout(m)); left > 0 {
			c.expireSessionAfter(m, left)
			return
		}
		c.fenceMember(m)
	})
}

// sessionTimeout returns the member's session timeout. Classic members choose their own.
func (c *consumerGroup) sessionTimeout(m *consumerMember) time.Duration {
	if m.isClassic() {
		return time.Duration(m.metadata.ClassicMemberMetadata.SessionTimeoutMs) * time.Millisecond
	}
	return c.Timeouts().Session
}

// isClassic reports whether the member uses the classic protocol. A record without classic metadata
// decodes as if the metadata were empty.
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

// rebalanceTimeout returns how long the member may take to revoke partitions.
func (m *consumerMember) rebalanceTimeout() time.Duration {
	if m.metadata == nil {
		return 0
	}
	return time.Duration(m.metadata.RebalanceTimeoutMs) * time.Millisecond
}

// onLoaded starts the session timers. Each member gets a full timeout to find this coordinator.
func (c *consumerGroup) onLoaded() {
	for _, m := range c.members.All {
		c.resetSessionTimer(m)
		m.mayLackAssignment = true // the previous coordinator's last response may have been lost
		if m.state == memberUnrevoked && !m.isClassic() {
			c.startRevocationTimer(m)
		}
	}
	c.estimateBytes()
}

func (c *consumerGroup) onReplayGap() {
	for _, m := range c.members.All {
		c.epoch = max(c.epoch, m.epoch)
	}
	c.epoch, c.metadataHash = max(c.epoch, c.assignmentEpoch), c.metadataHash+1
}

// stopTimers stops all timers of the group and its members.
func (c *consumerGroup) stopTimers() {
	c.scheduler.timer.stop()
	for _, m := range c.members.All {
		m.sessionTimer.stop()
		m.rebalanceTimer.stop()
	}
}
