package group

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
)

// checkUpgrade says whether a group may come to speak the new protocol. There is none yet, or one of the classic protocol. Its members must be
// consumers whose subscriptions and partitions can be read. joiner bounds the bytes of the member that asks.
func (s *Groups) checkUpgrade(g *group, joinBytes int) error {
	if joinBytes > s.maxGroupBytes() {
		return errGroupTooLarge
	}
	if g == nil || g.classic.members.Len() == 0 {
		return g.checkTypeChange(typeConsumer)
	}
	settings, c := s.consumerConfig(), g.classic
	reject := func(reason string) error {
		return fmt.Errorf("%w: the members of group %s speak the classic protocol, and it can't change now: %s", protocol.ErrGroupIdNotFound, g.id, reason)
	}
	switch {
	case !settings.Upgrade:
		return reject("group.consumer.migration.policy forbids it")
	case c.protocolType.Value != consumerProtocolType:
		return reject("they are no consumers")
	case c.members.Len() >= settings.MaxSize:
		return reject("it would be larger than group.consumer.max.size")
	case joinBytes+c.upgradeBytes() > s.maxGroupBytes():
		return reject("its members' subscriptions do not fit into one batch; stop all members first")
	}
	for _, m := range c.members.All {
		if _, ok := c.convertMember(m); !ok {
			return reject("what member " + m.id + " says of itself can't be read, or its assignor is not one of Kafka's")
		}
	}
	return nil
}

// convertedMember is what becomes of a member of a classic group in one of the new protocol.
type convertedMember struct {
	metadata *protocol.ConsumerGroupMemberMetadataValue
	assigned partitionSet
}

// convertMember reads what a classic group knows of a member. User data in its assignment would be lost, so there must be none.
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
	if len(m.assignment) == 0 { // a generation has begun, and it was not assigned anything yet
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

// upgradeToConsumer has a group speak the new protocol from now on. Its epochs go on where its generations were. Members of the classic protocol keep
// what they have, and those that wait for a generation are told to join again.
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
	// The leader assigned the topics as it knew them then. A hash that is not theirs has the next update begin an epoch with those of today.
	c.putGroupEpoch(old.generation, ^c.computeMetadataHash())
	owned := make(map[topicPartition]bool)
	for i, member := range members {
		has := slices.DeleteFunc(slices.Clone(upgrades[i].assigned), func(p topicPartition) bool { return owned[p.key()] })
		for _, p := range has {
			owned[p.key()] = true
		}
		c.putTarget(member, has)
		c.putCurrentAssignment(c.members.At(member), currentAssignment{epoch: old.generation, previousEpoch: old.generation, assigned: has})
	}
	c.putAssignmentEpoch(old.generation)
	for _, m := range c.members.All {
		c.resetSessionTimer(m)
	}
	return c
}

// shouldDowngrade says whether the group goes back to the classic protocol without these members: the others all speak it.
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

// downgrade has the group speak the classic protocol again, with all members but those that are gone. They keep what they have until they
// have joined for the next generation.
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
	}
	old.protocol = protocol.String(old.selectProtocol())
	old.subscribedTopics = old.computeSubscribedTopics()
	old.transitionTo(stateStable)
	old.estimateBytes()
	old.writeMetadata()
	old.prepareRebalance()
}
