package group

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
)

// mayBegin says whether a group may come to speak the new protocol. There is none yet, or one of the classic protocol. Its members must be
// consumers whose subscriptions and partitions can be read. joiner bounds the bytes of the member that asks.
func (s *Groups) mayBegin(g *group, joiner int) error {
	if joiner > s.groupBytesMax() {
		return errGroupTooLarge
	}
	if g == nil || g.classic.members.Len() == 0 {
		return g.mayBecome(typeConsumer)
	}
	settings, c := s.consumerSettings(), g.classic
	refuse := func(why string) error {
		return fmt.Errorf("%w: the members of group %s speak the classic protocol, and it can't change now: %s", protocol.ErrGroupIdNotFound, g.id, why)
	}
	switch {
	case !settings.Upgrade:
		return refuse("group.consumer.migration.policy forbids it")
	case c.protocolType.Value != consumerType:
		return refuse("they are no consumers")
	case c.members.Len() >= settings.SizeMax:
		return refuse("it would be larger than group.consumer.max.size")
	case joiner+c.upgradeBytes() > s.groupBytesMax():
		return refuse("its members' subscriptions do not fit into one batch; stop all members first")
	}
	for _, m := range c.members.All {
		if _, ok := c.upgraded(m); !ok {
			return refuse("what member " + m.id + " says of itself can't be read, or its assignor is not one of Kafka's")
		}
	}
	return nil
}

// upgrade is what becomes of a member of a classic group in one of the new protocol.
type upgrade struct {
	metadata *protocol.ConsumerGroupMemberMetadataValue
	has      places
}

// upgraded reads what a classic group knows of a member. User data in its assignment would be lost, so there must be none.
func (c *classic) upgraded(m *member) (u upgrade, ok bool) {
	metadata, _ := m.has(c.protocol.Value)
	if metadata == nil {
		metadata = m.protocols[0].Metadata
	}
	subscription, ok := readSubscription(metadata)
	if !ok {
		return u, false
	}
	u.metadata = classicMetadata(m.client, &protocol.JoinGroupRequest{
		GroupInstanceId: m.instance, SessionTimeoutMs: milliseconds(m.sessionTimeout), RebalanceTimeoutMs: milliseconds(m.rebalanceTimeout),
		Protocols: m.protocols,
	}, subscription)
	if len(m.assignment) == 0 { // a generation has begun, and it was not assigned anything yet
		u.has = placesNamed(c.groups.options.Topics, subscription.OwnedPartitions).since(c.generation)
		return u, true
	}
	r := protocol.NewReader(m.assignment, subscriptionBudget)
	version := r.Int16("version")
	var assignment protocol.ConsumerProtocolAssignment
	if r.Err() != nil || version < 0 {
		return u, false
	}
	assignment.Decode(r, min(version, assignmentVersionMax))
	var all []place
	for i := range assignment.AssignedPartitions {
		row := &assignment.AssignedPartitions[i]
		if id := c.groups.options.Topics.ID(row.Topic); !id.IsZero() {
			for _, partition := range row.Partitions {
				all = append(all, place{topic: id, partition: partition, since: c.generation})
			}
		}
	}
	u.has = newSortedSet(all)
	return u, r.Err() == nil && len(assignment.UserData) == 0
}

// begin has a group speak the new protocol from now on. Its epochs go on where its generations were. Members of the classic protocol keep
// what they have, and those that wait for a generation are told to join again.
func (s *Groups) begin(id string) *consumer {
	s.giveWay(s.groups.At(id))
	g := s.obtain(id)
	old := g.classic
	var members []string
	var upgrades []upgrade
	for _, m := range old.members.All {
		u, _ := old.upgraded(m)
		members, upgrades = append(members, m.id), append(upgrades, u)
		if m.join != nil {
			later(s, m.join, &protocol.JoinGroupResponse{ErrorCode: protocol.ErrRebalanceInProgress, GenerationId: -1, MemberId: m.id})
		}
		old.answerSync(m, protocol.ErrRebalanceInProgress)
	}
	if old.protocolType.Valid {
		s.append(&protocol.GroupMetadataKey{Group: id}, nil, 0)
	}
	old.stop()
	g.classic = newClassic(s, g)
	c := newConsumer(s, g)
	g.become(c)
	c.epoch = old.generation
	if len(members) == 0 {
		return c
	}
	for i, member := range members {
		c.putMember(member, upgrades[i].metadata)
	}
	// The leader assigned the topics as it knew them then. A hash that is not theirs has the next update begin an epoch with those of today.
	c.putEpoch(old.generation, ^c.hashTopics())
	owned := make(map[place]bool)
	for i, member := range members {
		has := slices.DeleteFunc(slices.Clone(upgrades[i].has), func(p place) bool { return owned[p.key()] })
		for _, p := range has {
			owned[p.key()] = true
		}
		c.putTarget(member, has)
		c.putProgress(c.members.At(member), progress{epoch: old.generation, previous: old.generation, assigned: has})
	}
	c.putTargetEpoch(old.generation)
	for _, m := range c.members.All {
		c.watch(m)
	}
	return c
}

// endsWithout says whether the group goes back to the classic protocol without these members: the others all speak it.
func (c *consumer) endsWithout(gone ...*consumerMember) bool {
	left := 0
	for _, m := range c.members.All {
		if slices.Contains(gone, m) {
			continue
		}
		if !m.isClassic() {
			return false
		}
		left++
	}
	speaks := slices.ContainsFunc(gone, func(m *consumerMember) bool { return !m.isClassic() })
	return speaks && left > 0 && left <= c.groups.options.Settings.SizeMax && c.groups.consumerSettings().Downgrade &&
		c.mayDowngrade()
}

// downgrade has the group speak the classic protocol again, with all members but those that are gone. They keep what they have until they
// have joined for the next generation.
func (c *consumer) downgrade(gone ...*consumerMember) {
	s, id, epoch, names := c.groups, c.group.id, c.epoch, c.topicNames()
	var members []*member
	for _, m := range c.members.All {
		if slices.Contains(gone, m) {
			continue
		}
		v := m.metadata
		member := &member{
			id: m.id, instance: v.InstanceId, client: Client{ID: v.ClientId, Host: v.ClientHost}, rebalanceTimeout: m.rebalanceTimeout(),
			sessionTimeout: time.Duration(v.ClassicMemberMetadata.SessionTimeoutMs) * time.Millisecond, assignment: c.classicAssignment(m, m.target, names),
		}
		for _, p := range v.ClassicMemberMetadata.SupportedProtocols {
			member.protocols = append(member.protocols, protocol.JoinGroupRequestProtocol(p))
		}
		members = append(members, member)
	}
	c.drop()
	g := s.obtain(id)
	old := g.classic
	old.generation, old.protocolType = epoch, protocol.String(consumerType)
	for _, m := range members {
		old.add(m)
		old.watch(m, m.sessionTimeout)
	}
	old.protocol = protocol.String(old.choose())
	old.subscribed = old.subscriptions()
	old.move(stateStable)
	old.weigh()
	old.record()
	old.prepare()
}
