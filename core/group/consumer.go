package group

import (
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// consumer is a group of the protocol of KIP-848. The coordinator assigns the partitions. Three epochs say how far that is:
//
//   - The group epoch grows when members, their subscriptions or the topics change.
//   - The target says which partitions each member is to have. It is made for a group epoch, and carries its number.
//   - A member comes to the target's epoch when it has given up what the target takes from it. Then it gets what is new to it, as soon as
//     the partitions' former owners have given them up.
//
// So a partition never has two owners, and members that keep theirs never stop.
//
// Whatever the log keeps of the group is changed by Groups.put alone, which writes a record and applies it as a replay does.
type consumer struct {
	groups *Groups
	group  *group

	epoch         int32 // of the group
	hash          int64 // of the topics that members read, as of that epoch
	written       bool  // the log has a record of the group's epoch
	legacy        bool  // the log has a record that versions before Kafka 4.1 wrote of the group's topics
	targetEpoch   int32
	targetWritten bool
	members       ordered.Map[string, *consumerMember]
	static        ordered.Map[string, string] // group.instance.id → member id
	subscriptions ordered.Map[string, *subscription]
	named         topicCounts                   // of the subscriptions
	expressions   ordered.Map[string, []string] // regular expression → topics that it stands for
	owners        map[place]string              // partition → id of the member that has it, or is still giving it up

	// What a replay does not bring back.
	seen           int64 // the version of the topics that the group knows; 0: none
	bytes          int   // bounds a decision about the group
	downgradeBytes int   // bounds the decision that converts it to a classic group
	scheduler      assignmentScheduler[place]
}

// progress is how far a member has come.
type progress struct {
	epoch, previous int32 // the member epoch, and the one before it
	state           memberState
	assigned        places // what it may read
	revoking        places // what it has yet to give up
}

// consumerMember is one member of a consumer group.
type consumerMember struct {
	id       string
	metadata *protocol.ConsumerGroupMemberMetadataValue // as the log has it; it is replaced, never changed. nil: not known yet
	reads    *subscription
	hidden   []string // topics that its expression stands for, and that its client may not know
	seen     sight    // when that was found out
	progress
	progressWritten bool
	target          places
	targetWritten   bool

	session   alarm // when the member is given up
	rebalance alarm // when it should have given up its partitions, or have joined or synced in the classic protocol
}

// ConsumerSettings are those of groups of the new protocol; names are Kafka's.
type ConsumerSettings struct {
	SizeMax            int      // group.consumer.max.size
	Assignors          []string // group.consumer.assignors; the first is that of members that name none
	AtOnceMax          int      // a group with no more members and partitions together is assigned at once
	Upgrade, Downgrade bool     // group.consumer.migration.policy

	TimesOf func(group string) Times // they may change at any time
}

func (s *Groups) consumerSettings() *ConsumerSettings { return &s.options.Settings.Consumer }

func (c *consumer) times() Times { return c.groups.consumerSettings().TimesOf(c.group.id) }

func newConsumer(s *Groups, g *group) *consumer {
	return &consumer{groups: s, group: g, owners: make(map[place]string)}
}

// obtain returns the member, and makes it if there is none.
func (c *consumer) obtain(id string) *consumerMember {
	m := c.members.At(id)
	if m == nil {
		m = &consumerMember{id: id}
		c.members.Set(id, m)
	}
	return m
}

// isGone says whether the log keeps nothing of the group any more.
func (c *consumer) isGone() bool {
	return !c.written && !c.legacy && !c.targetWritten && c.members.Len() == 0 && c.expressions.Len() == 0
}

// isCurrent says whether this is still the state of the group. What was begun earlier may end after the group was deleted, or has changed
// to the classic protocol.
func (c *consumer) isCurrent() bool {
	g := c.groups.groups.At(c.group.id)
	return g.consumer() == c
}

// isReconciled says whether the member has all that the present target gives it.
func (c *consumer) isReconciled(m *consumerMember) bool {
	return m.state == memberStable && m.epoch == c.targetEpoch
}

// state returns Kafka's name of where the group stands.
func (c *consumer) state() string {
	switch {
	case c.members.Len() == 0:
		return "Empty"
	case c.epoch > c.targetEpoch:
		return "Assigning"
	}
	for _, m := range c.members.All {
		if !c.isReconciled(m) {
			return "Reconciling"
		}
	}
	return "Stable"
}

// watch gives the member up if it does not show itself for a session.
func (c *consumer) watch(m *consumerMember) {
	m.session.set(c.groups.host, c.sessionOf(m), func() { c.lose(m) })
}

// sessionOf returns how long the member may be silent. Members that speak the classic protocol say that themselves.
func (c *consumer) sessionOf(m *consumerMember) time.Duration {
	if m.isClassic() {
		return time.Duration(m.metadata.ClassicMemberMetadata.SessionTimeoutMs) * time.Millisecond
	}
	return c.times().Session
}

// isClassic says whether the member speaks the classic protocol. A record without that field reads as if it had an empty one.
func (m *consumerMember) isClassic() bool {
	return m.metadata != nil && m.metadata.ClassicMemberMetadata != nil && len(m.metadata.ClassicMemberMetadata.SupportedProtocols) > 0
}

// instance returns the member's group.instance.id, if it has one.
func (m *consumerMember) instance() protocol.NullString {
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

// loaded begins the members' sessions: each has its whole timeout to find this coordinator.
func (c *consumer) loaded() {
	for _, m := range c.members.All {
		c.watch(m)
		if m.state == memberUnrevoked && !m.isClassic() {
			c.awaitRevocation(m)
		}
	}
	c.weigh()
}

// stop ends everything that the group waits for.
func (c *consumer) stop() {
	c.scheduler.timer.stop()
	for _, m := range c.members.All {
		m.session.stop()
		m.rebalance.stop()
	}
}
