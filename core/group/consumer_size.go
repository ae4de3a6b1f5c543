package group

import "barnabas/core/protocol"

// estimateBytes bounds the largest decision about the group, and reserves room for it. That
// decision rewrites a static member under a new ID, all regular expressions and all target
// assignments.
func (c *consumerGroup) estimateBytes() {
	n, largestMember, classicRecord := 0, 0, 0
	for _, m := range c.members.All {
		n += memberKeysBytes(c.group.id, m.id)
		if m.metadata != nil {
			largestMember = max(largestMember, metadataBytes(m.metadata)+m.subscription.bytes)
		}
		if m.isClassic() {
			classicRecord += m.classicBytes()
		}
	}
	c.forEachSubscribedTopic(func(name string) {
		_, partitions := c.groups.options.Topics.Topic(name)
		n += assignmentBytes(partitions, c.members.Len())
		if classicRecord > 0 {
			classicRecord += min(int(partitions), c.members.Len()) * len(name)
		}
	})
	for regex, topics := range c.resolvedRegexes.All {
		n += c.regexBytes(regex, topics)
	}
	c.estimatedBytes = n + 2*largestMember
	c.downgradeBytes = c.estimatedBytes + classicRecord
	c.groups.reserveBytes(c.downgradeBytes)
}

// downgradeFits reports whether the group fits into the single record of a classic group. If not,
// it remains a consumer group, which serves classic members too.
func (c *consumerGroup) downgradeFits() bool {
	c.estimateBytes()
	return c.downgradeBytes <= c.groups.maxGroupBytes()
}

func (c *consumerGroup) regexBytes(regex string, topics []string) int {
	return memberOverheadBytes + len(c.group.id) + len(regex) + namesBytes(topics)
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

// classicBytes bounds the size of a classic member in the record of a classic group.
func (m *consumerMember) classicBytes() (n int) {
	for _, p := range m.metadata.ClassicMemberMetadata.SupportedProtocols {
		n = max(n, len(p.Metadata))
	}
	return n + len(m.metadata.ClientId) + len(m.metadata.ClientHost) + len(m.metadata.InstanceId.Value)
}

// ConsumerHeartbeatBytes bounds what a heartbeat adds to its decision: the member, the partitions
// of its topics, and all members of a classic group that it converts. A larger heartbeat is
// rejected.
func (s *Groups) ConsumerHeartbeatBytes(from Client, m *protocol.ConsumerGroupHeartbeatRequest) int {
	n := s.consumerJoinBytes(from, m)
	switch g := s.groups.At(m.GroupId); {
	case g == nil:
	case g.asConsumer() == nil:
		n += g.classic.upgradeBytes()
	case g.asConsumer().topicsVersion != s.options.Topics.Version():
		g.serverSide.estimateBytes() // the topics may have gained partitions
	}
	return min(n, s.maxGroupBytes())
}

// consumerJoinBytes bounds the member of a heartbeat and the partitions of its topics.
func (s *Groups) consumerJoinBytes(from Client, m *protocol.ConsumerGroupHeartbeatRequest) int {
	matched, _ := s.regexCache.lookup(m.SubscribedTopicRegex.Value, s.options.Topics)
	return memberKeysBytes(m.GroupId, m.MemberId) + len(from.ID) + len(from.Host) + 2*len(m.InstanceId.Value) +
		len(m.RackId.Value) + 2*len(m.SubscribedTopicRegex.Value) + s.topicsBytes(m.SubscribedTopicNames) + s.topicsBytes(matched)
}

// upgradeBytes bounds the decision that converts the group to the consumer protocol. It writes all
// members, their current assignments, and a new target.
func (c *classicGroup) upgradeBytes() (n int) {
	counted := make(map[string]bool)
	for _, m := range c.members.All {
		u, _ := c.convertMember(m)
		n += memberKeysBytes(c.group.id, m.id) + len(u.assigned)*(assignedTopicBytes+assignedPartitionBytes)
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
