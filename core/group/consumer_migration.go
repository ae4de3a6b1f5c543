package group

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
)

// checkUpgrade returns an error unless g, which is nil or a classic group, can become a consumer
// group. Its members must be consumers with parsable subscriptions and assignments. joinBytes
// bounds the size of the joining member.
func (s *Groups) checkUpgrade(g *group, joinBytes int) error {
	if joinBytes > s.maxGroupBytes() {
		return errGroupTooLarge
	}
	if g == nil || g.classic.members.Len() == 0 {
		return g.checkTypeChange(typeConsumer)
	}
	settings, c := s.consumerConfig(), g.classic
	reject := func(reason string) error {
		return fmt.Errorf("%w: classic group %s cannot be upgraded to the consumer protocol: %s", protocol.ErrGroupIdNotFound, g.id, reason)
	}
	switch {
	case !settings.Upgrade:
		return reject("group.consumer.migration.policy does not allow it")
	case c.protocolType.Value != consumerProtocolType:
		return reject("its protocol type is not consumer")
	case c.members.Len() >= settings.MaxSize:
		return reject("it would exceed group.consumer.max.size")
	case joinBytes+c.upgradeBytes() > s.maxGroupBytes():
		return reject("its members' subscriptions do not fit into one batch; stop all members first")
	}
	for _, m := range c.members.All {
		if _, ok := c.convertMember(m); !ok {
			return reject("the metadata of member " + m.id + " cannot be parsed, or it uses a custom assignor")
		}
	}
	return nil
}

// convertedMember is a classic group's member, converted for a consumer group.
type convertedMember struct {
	metadata *protocol.ConsumerGroupMemberMetadataValue
	assigned partitionSet
}

// convertMember converts a member of a classic group. It fails if the assignment has user data,
// which would be lost.
func (c *classicGroup) convertMember(m *classicMember) (u convertedMember, ok bool) {
	metadata, _ := m.protocolMetadata(c.protocol.Value)
	if metadata == nil {
		metadata = m.protocols[0].Metadata
	}
	subscription, ok := parseSubscription(metadata)
	if !ok {
		return u, false
	}
	u.metadata = classicMemberMetadata(m.client, &protocol.JoinGroupRequest{
		GroupInstanceId: m.instanceID, SessionTimeoutMs: milliseconds(m.sessionTimeout), RebalanceTimeoutMs: milliseconds(m.rebalanceTimeout),
		Protocols: m.protocols,
	}, subscription)
	if len(m.assignment) == 0 { // the generation has started, but the member has no assignment yet
		u.assigned = partitionsFromNames(c.groups.options.Topics, subscription.OwnedPartitions).withEpoch(c.generation)
		return u, true
	}
	r := protocol.NewReader(m.assignment, maxSubscriptionDecodeBytes)
	version := r.Int16("version")
	var assignment protocol.ConsumerProtocolAssignment
	if r.Err() != nil || version < 0 {
		return u, false
	}
	assignment.Decode(r, min(version, maxAssignmentVersion))
	var all []topicPartition
	for i := range assignment.AssignedPartitions {
		row := &assignment.AssignedPartitions[i]
		if id := c.groups.options.Topics.ID(row.Topic); !id.IsZero() {
			for _, partition := range row.Partitions {
				all = append(all, topicPartition{topic: id, partition: partition, assignmentEpoch: c.generation})
			}
		}
	}
	u.assigned = newSortedSet(all)
	return u, r.Err() == nil && len(assignment.UserData) == 0
}

// upgradeToConsumer converts a group to a consumer group. Its epochs continue from the generation.
// Classic members keep their assignments, and those waiting for a generation must rejoin.
func (s *Groups) upgradeToConsumer(id string) *consumerGroup {
	s.resetToClassic(s.groups.At(id))
	g := s.getOrCreate(id)
	old := g.classic
	var members []string
	var upgrades []convertedMember
	for _, m := range old.members.All {
		u, _ := old.convertMember(m)
		members, upgrades = append(members, m.id), append(upgrades, u)
		if m.awaitingJoin != nil {
			respondOnCommit(s, m.awaitingJoin, &protocol.JoinGroupResponse{ErrorCode: protocol.ErrRebalanceInProgress, GenerationId: -1, MemberId: m.id})
		}
		old.respondToSync(m, protocol.ErrRebalanceInProgress)
	}
	if old.protocolType.Valid {
		s.appendRecord(&protocol.GroupMetadataKey{Group: id}, nil, 0)
	}
	old.stopTimers()
	g.classic = newClassicGroup(s, g)
	c := newConsumerGroup(s, g)
	g.setType(c)
	c.epoch = old.generation
	if len(members) == 0 {
		return c
	}
	for i, member := range members {
		c.putMember(member, upgrades[i].metadata)
	}
	// The leader's assignment may be based on stale topic metadata. A hash that cannot match forces
	// a new group epoch at the next update.
	c.putGroupEpoch(old.generation, ^c.computeMetadataHash())
	owned := make(map[topicPartition]bool)
	for i, member := range members {
		has := slices.DeleteFunc(slices.Clone(upgrades[i].assigned), func(p topicPartition) bool { return owned[p.key()] })
		for _, p := range has {
			owned[p.key()] = true
		}
		c.PutTarget(member, has)
		c.putCurrentAssignment(c.members.At(member), currentAssignment{epoch: old.generation, previousEpoch: old.generation, assigned: has})
	}
	c.PutAssignmentEpoch(old.generation)
	for _, m := range c.members.All {
		c.resetSessionTimer(m)
		m.held.add(s.host) // responses from before the conversion may still be waiting
	}
	return c
}

// shouldDowngrade reports whether removing these members converts the group to a classic group,
// because all remaining members use the classic protocol.
func (c *consumerGroup) shouldDowngrade(removed ...*consumerMember) bool {
	remaining := 0
	for _, m := range c.members.All {
		if slices.Contains(removed, m) {
			continue
		}
		if !m.isClassic() {
			return false
		}
		remaining++
	}
	losesConsumerMember := slices.ContainsFunc(removed, func(m *consumerMember) bool { return !m.isClassic() })
	return losesConsumerMember && remaining > 0 && remaining <= c.groups.options.Config.MaxSize && c.groups.consumerConfig().Downgrade &&
		c.downgradeFits()
}

// downgrade converts the group to a classic group, without the removed members. The others keep
// their assignments until they rejoin for the next generation.
func (c *consumerGroup) downgrade(removed ...*consumerMember) {
	s, id, epoch, names := c.groups, c.group.id, c.epoch, c.topicNames()
	var members []*classicMember
	for _, m := range c.members.All {
		if slices.Contains(removed, m) {
			continue
		}
		v := m.metadata
		member := &classicMember{
			id: m.id, instanceID: v.InstanceId, client: Client{ID: v.ClientId, Host: v.ClientHost}, rebalanceTimeout: m.rebalanceTimeout(),
			sessionTimeout: time.Duration(v.ClassicMemberMetadata.SessionTimeoutMs) * time.Millisecond, assignment: c.classicAssignment(m, m.target, names),
		}
		for _, p := range v.ClassicMemberMetadata.SupportedProtocols {
			member.protocols = append(member.protocols, protocol.JoinGroupRequestProtocol(p))
		}
		members = append(members, member)
	}
	c.writeTombstones()
	g := s.getOrCreate(id)
	old := g.classic
	old.generation, old.protocolType = epoch, protocol.String(consumerProtocolType)
	for _, m := range members {
		old.addMember(m)
		old.resetSessionTimer(m, m.sessionTimeout)
		m.held.add(s.host) // responses from before the conversion may still be waiting
	}
	old.protocol = protocol.String(old.selectProtocol())
	old.subscribedTopics = old.computeSubscribedTopics()
	old.transitionTo(stateStable)
	old.estimateBytes()
	old.writeMetadata()
	old.prepareRebalance()
}
