package group

import (
	"fmt"

	"barnabas/core/protocol"
)

// The records of one decision are one batch, so that a failover sees all of them or none. A group
// is therefore limited by the largest decision that it can make, not by all that the log keeps of
// it. Each member's subscription is a record of its own, written only by that member's request.

// Upper bounds on the parts of a group's records, in bytes.
const (
	consumerMemberBytes = 8 * memberOverhead // keys and fixed fields of a member's records and tombstones
	consumerTopicBytes  = 64                 // one topic in the assignments of one member
	consumerPlaceBytes  = 16                 // one partition in them
)

// errGroupTooLarge rejects a member with which a decision would not fit into a batch.
var errGroupTooLarge = fmt.Errorf("%w: the group's members and partitions would not fit into one batch of %s",
	protocol.ErrGroupMaxSizeReached, protocol.ConsumerOffsets)

func (s *Groups) groupBytesMax() int { return s.options.Settings.GroupBytesMax() }

// reserve raises the room that every decision of the shard asks for. A group that has outgrown its
// limit writes no assignment, so it needs no more than the limit.
func (s *Groups) reserve(bytes int) { s.largest = max(s.largest, min(bytes, s.groupBytesMax())) }

// mayAssign reports whether an assignment of this size fits into a batch, and logs it if not. Joins
// are checked, but topics can gain partitions at any time.
func (s *Groups) mayAssign(id string, bytes int) bool {
	if bytes > s.groupBytesMax() {
		s.options.Say(fmt.Sprintf("group %.100q keeps its assignment: a new one takes up to %d bytes, and the limit is %d",
			id, bytes, s.groupBytesMax()))
	}
	return bytes <= s.groupBytesMax()
}

// checkSubscription rejects a list of topics that is too large for a member's record.
func (s *Groups) checkSubscription(names []string) error {
	if n, most := namesBytes(names), s.options.Settings.MemberBytesMax(); n > most {
		return fmt.Errorf("%w: the subscription takes %d bytes, and the limit is %d: raise max.message.bytes of %s",
			protocol.ErrGroupMaxSizeReached, n, most, protocol.ConsumerOffsets)
	}
	return nil
}

func namesBytes(names []string) (n int) {
	for _, name := range names {
		n += len(name) + 4
	}
	return n
}

// groupKeysBytes bounds the tombstones of a group without members, and of one of its offsets.
func groupKeysBytes(group string) int { return 6 * (len(group) + memberOverhead) }

// memberKeysBytes bounds the keys, fixed fields and tombstones of one member.
func memberKeysBytes(group, member string) int {
	return consumerMemberBytes + 8*(len(group)+len(member))
}

// assignmentBytes bounds what a topic takes in the assignments of all members together.
func assignmentBytes(partitions int32, members int) int {
	return min(int(partitions), members)*consumerTopicBytes + int(partitions)*consumerPlaceBytes
}

// weigh bounds the largest decision about the group, and reserves room for it. That decision
// rewrites a static member under a new id, all regular expressions and all target assignments.
func (c *consumer) weigh() {
	n, largestMember, classicRecord := 0, 0, 0
	for _, m := range c.members.All {
		n += memberKeysBytes(c.group.id, m.id)
		if m.metadata != nil {
			largestMember = max(largestMember, metadataBytes(m.metadata)+m.reads.bytes)
		}
		if m.isClassic() {
			classicRecord += m.classicBytes()
		}
	}
	c.allTopics(func(name string) {
		_, partitions := c.groups.options.Topics.Topic(name)
		n += assignmentBytes(partitions, c.members.Len())
		if classicRecord > 0 {
			classicRecord += min(int(partitions), c.members.Len()) * len(name)
		}
	})
	for expression, topics := range c.expressions.All {
		n += c.expressionBytes(expression, topics)
	}
	c.bytes = n + 2*largestMember
	c.downgradeBytes = c.bytes + classicRecord
	c.groups.reserve(c.downgradeBytes)
}

// mayDowngrade reports whether the group fits into the single record of a classic group. If not, it
// remains a consumer group, which serves classic members too.
func (c *consumer) mayDowngrade() bool {
	c.weigh()
	return c.downgradeBytes <= c.groups.groupBytesMax()
}

func (c *consumer) expressionBytes(expression string, topics []string) int {
	return memberOverhead + len(c.group.id) + len(expression) + namesBytes(topics)
}

// metadataBytes bounds a member's metadata, without the names of its topics.
func metadataBytes(v *protocol.ConsumerGroupMemberMetadataValue) int {
	n := len(v.ClientId) + len(v.ClientHost) + len(v.InstanceId.Value) + len(v.RackId.Value) +
		len(v.SubscribedTopicRegex.Value) + len(v.ServerAssignor.Value)
	if v.ClassicMemberMetadata != nil {
		for _, p := range v.ClassicMemberMetadata.SupportedProtocols {
			n += len(p.Metadata) + len(p.Name) + 8
		}
	}
	return n
}

// classicBytes bounds what a classic member brings to the record of a classic group.
func (m *consumerMember) classicBytes() (n int) {
	for _, p := range m.metadata.ClassicMemberMetadata.SupportedProtocols {
		n = max(n, len(p.Metadata))
	}
	return n + len(m.metadata.ClientId) + len(m.metadata.ClientHost) + len(m.metadata.InstanceId.Value)
}

// HeartbeatBytes bounds what a heartbeat adds to its decision: the member, the partitions of its
// topics, and all members of a classic group that it converts. A larger heartbeat is rejected.
func (s *Groups) HeartbeatBytes(from Client, m *protocol.ConsumerGroupHeartbeatRequest) int {
	n := s.joinerBytes(from, m)
	switch g := s.groups.At(m.GroupId); {
	case g == nil:
	case g.consumer() == nil:
		n += g.classic.upgradeBytes()
	case g.consumer().seen != s.options.Topics.Version():
		g.modern.weigh() // topics may have more partitions by now
	}
	return min(n, s.groupBytesMax())
}

// joinerBytes bounds the member of a heartbeat and the partitions of its topics.
func (s *Groups) joinerBytes(from Client, m *protocol.ConsumerGroupHeartbeatRequest) int {
	matched, _ := s.matches.current(m.SubscribedTopicRegex.Value, s.options.Topics)
	return memberKeysBytes(m.GroupId, m.MemberId) + len(from.ID) + len(from.Host) + 2*len(m.InstanceId.Value) +
		len(m.RackId.Value) + 2*len(m.SubscribedTopicRegex.Value) + s.topicsBytes(m.SubscribedTopicNames) + s.topicsBytes(matched)
}

// topicsBytes bounds what it takes to assign the topics to one member.
func (s *Groups) topicsBytes(names []string) (n int) {
	for _, name := range names {
		_, partitions := s.options.Topics.Topic(name)
		n += consumerTopicBytes + 3*len(name) + int(partitions)*consumerPlaceBytes
	}
	return n
}

// upgradeBytes bounds the decision that converts the group to the consumer protocol. It writes all
// members, their present assignments, and a new target.
func (c *classic) upgradeBytes() (n int) {
	counted := make(map[string]bool)
	for _, m := range c.members.All {
		u, _ := c.upgraded(m)
		n += memberKeysBytes(c.group.id, m.id) + len(u.has)*(consumerTopicBytes+consumerPlaceBytes)
		if u.metadata == nil {
			continue
		}
		n += metadataBytes(u.metadata)
		for _, name := range u.metadata.SubscribedTopicNames {
			if n += len(name) + 2; !counted[name] {
				counted[name] = true
				_, partitions := c.groups.options.Topics.Topic(name)
				n += assignmentBytes(partitions, c.members.Len()+1)
			}
		}
	}
	return n
}
