package group

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// memberIDMade is the version of ConsumerGroupHeartbeat from which on clients make their member ids themselves (KIP-1082).
const memberIDMade = 1

// CheckConsumerHeartbeat says whether a request makes sense in itself.
func (s *Groups) CheckConsumerHeartbeat(version int16, m *protocol.ConsumerGroupHeartbeatRequest) error {
	bad := func(text string) error { return fmt.Errorf("%w: %s", protocol.ErrInvalidRequest, text) }
	joins := m.MemberEpoch == 0
	known := s.consumerSettings().Assignors
	switch {
	case isBlank(m.GroupId):
		return bad("it names no group")
	case isBlank(m.MemberId) && (version >= memberIDMade || !joins):
		return bad("it has no member id")
	case m.InstanceId.Valid && isBlank(m.InstanceId.Value):
		return bad("its instance id is empty")
	case m.RackId.Valid && isBlank(m.RackId.Value):
		return bad("its rack id is empty")
	case m.MemberEpoch < epochLeftStatic:
		return bad(fmt.Sprintf("there is no member epoch %d", m.MemberEpoch))
	case m.MemberEpoch == epochLeftStatic && !m.InstanceId.Valid:
		return bad("only a static member leaves for a while, and this one has no instance id")
	case joins && m.RebalanceTimeoutMs < 0:
		return bad("a member that joins has a rebalance timeout")
	case joins && (m.TopicPartitions == nil || len(m.TopicPartitions) > 0):
		return bad("a member that joins has given up its partitions, and says so")
	case joins && m.SubscribedTopicNames == nil && !m.SubscribedTopicRegex.Valid:
		return bad("a member that joins says what it reads")
	case m.ServerAssignor.Valid && !slices.Contains(known, m.ServerAssignor.Value):
		return fmt.Errorf("%w: there is no %q; take one of %s", protocol.ErrUnsupportedAssignor, m.ServerAssignor.Value, strings.Join(known, ", "))
	}
	if m.SubscribedTopicRegex.Value != "" {
		if _, err := compile(m.SubscribedTopicRegex.Value); err != nil {
			return err
		}
	}
	return s.checkSubscription(m.SubscribedTopicNames)
}

// isBlank reports whether Kafka treats an id as empty: it has only spaces and control characters.
func isBlank(id string) bool { return !strings.ContainsFunc(id, func(r rune) bool { return r > ' ' }) }

// KeepAlive answers a heartbeat that neither brings nor gets anything new, which most are. It appends nothing, and the client knows
// already what it is told, so the answer need not wait. False: the request has to be decided on.
func (s *Groups) KeepAlive(from Client, m *protocol.ConsumerGroupHeartbeatRequest, reply func(*protocol.ConsumerGroupHeartbeatResponse, error)) bool {
	c := s.groups.At(m.GroupId).consumer()
	if c == nil || m.MemberEpoch <= 0 || m.SubscribedTopicNames != nil || m.SubscribedTopicRegex.Valid ||
		m.ServerAssignor.Valid || m.RackId.Valid || m.RebalanceTimeoutMs >= 0 || m.TopicPartitions != nil {
		return false
	}
	member := c.members.At(m.MemberId)
	if member == nil || member.isClassic() || member.epoch != m.MemberEpoch || !c.isReconciled(member) || c.seen != s.options.Topics.Version() ||
		member.hasOldSight(s, from) ||
		m.InstanceId.Valid && m.InstanceId != member.instance() {
		return false
	}
	if mutant.On(mutant.PulseNotCounted) {
		reply(c.heartbeatAnswer(member), nil)
		return true
	}
	c.watch(member)
	reply(c.heartbeatAnswer(member), nil)
	return true
}

// ConsumerHeartbeat has a member join, go on or leave. It tells the client of its member epoch, and of its partitions when they change.
func (s *Groups) ConsumerHeartbeat(from Client, m *protocol.ConsumerGroupHeartbeatRequest, reply func(*protocol.ConsumerGroupHeartbeatResponse, error)) {
	decide := s.heartbeat
	if m.MemberEpoch < 0 {
		decide = s.leaveConsumer
	}
	answer, err := decide(from, m)
	if err != nil {
		answer = &protocol.ConsumerGroupHeartbeatResponse{}
		answer.ErrorCode, answer.ErrorMessage = refusal(err)
	}
	later(s, reply, answer)
}

func (s *Groups) heartbeat(from Client, m *protocol.ConsumerGroupHeartbeatRequest) (*protocol.ConsumerGroupHeartbeatResponse, error) {
	c, member, err := s.speaker(from, m)
	if err != nil {
		return nil, err
	}
	if c == nil {
		c = s.begin(m.GroupId)
	}
	id := m.MemberId
	if id == "" {
		id = s.newConsumerID()
	}
	if holder := c.members.At(c.static.At(m.InstanceId.Value)); member == nil && m.InstanceId.Valid && holder != nil {
		c.replace(holder, id)
	}
	before := progress{}
	if member = c.members.At(id); member != nil {
		before = member.progress
	}
	changed := c.describe(id, from, m)
	member = c.members.At(id)
	changed = c.hide(member, from) || changed
	c.update(changed)
	c.reconcile(member, report{told: m.TopicPartitions != nil, has: reported(m.TopicPartitions)})
	c.watch(member)
	answer := c.heartbeatAnswer(member)
	full := m.RebalanceTimeoutMs >= 0 && (m.SubscribedTopicNames != nil || m.SubscribedTopicRegex.Valid) && m.TopicPartitions != nil
	if full || m.MemberEpoch != before.epoch || !before.assigned.isSame(member.assigned) {
		answer.Assignment = assignmentOf(member.assigned)
	}
	return answer, nil
}

// speaker finds the group, and the member that the request speaks for. Both may be missing when a member joins. Nothing has changed when it
// returns an error.
func (s *Groups) speaker(from Client, m *protocol.ConsumerGroupHeartbeatRequest) (*consumer, *consumerMember, error) {
	g := s.groups.At(m.GroupId)
	c, joins := g.consumer(), m.MemberEpoch == 0
	if c == nil {
		if !joins {
			// Kafka says that there is no such group, for which clients give up. This way they join again.
			return nil, nil, fmt.Errorf("%w: the group has no members of this protocol", protocol.ErrUnknownMemberId)
		}
		return nil, nil, s.mayBegin(g, s.joinerBytes(from, m))
	}
	member := c.members.At(m.MemberId)
	if m.InstanceId.Valid {
		at, known := c.static.Get(m.InstanceId.Value)
		if !known && !joins {
			return nil, nil, fmt.Errorf("%w: no member has the instance id %s", protocol.ErrUnknownMemberId, m.InstanceId.Value)
		}
		if known && at != m.MemberId {
			holder := c.members.At(at)
			switch {
			case !joins:
				return nil, nil, fmt.Errorf("%w: the instance id %s belongs to member %s by now", protocol.ErrFencedInstanceId, m.InstanceId.Value, at)
			case holder.epoch != epochLeftStatic && !holder.isClassic():
				return nil, nil, fmt.Errorf("%w: member %s has the instance id %s", protocol.ErrUnreleasedInstanceId, at, m.InstanceId.Value)
			}
			return c, nil, nil
		}
	}
	switch {
	case !joins && member == nil:
		return nil, nil, fmt.Errorf("%w: member %s is not in the group", protocol.ErrUnknownMemberId, m.MemberId)
	case !joins:
		return c, member, member.checkEpoch(m)
	case member == nil && c.members.Len() >= s.consumerSettings().SizeMax:
		return nil, nil, fmt.Errorf("%w: it has %d members", protocol.ErrGroupMaxSizeReached, c.members.Len())
	case member == nil && c.bytes+s.joinerBytes(from, m) > s.groupBytesMax():
		return nil, nil, errGroupTooLarge
	}
	return c, member, nil
}

// checkEpoch says whether a member is as far as it says. It may be one epoch behind: the answer that told it of the present one got lost.
// Then it has nothing but what it may have.
func (m *consumerMember) checkEpoch(r *protocol.ConsumerGroupHeartbeatRequest) error {
	if r.MemberEpoch == m.epoch {
		return nil
	}
	if r.MemberEpoch == m.previous && r.MemberEpoch < m.epoch && r.TopicPartitions != nil {
		if _, strange := reported(r.TopicPartitions).split(m.assigned); len(strange) == 0 {
			return nil
		}
	}
	return fmt.Errorf("%w: the member is in epoch %d, not in %d; it has to give up its partitions and join again", protocol.ErrFencedMemberEpoch,
		m.epoch, r.MemberEpoch)
}

// replace writes down that a static member has another id.
func (c *consumer) replace(old *consumerMember, id string) {
	metadata, target, had := old.metadata, old.target, old.progress
	c.dropMember(old.id)
	c.putMember(id, metadata)
	c.putTarget(id, target)
	c.putProgress(c.members.At(id), progress{assigned: had.assigned.since(0)})
}

// describe takes over what the request says of the member, and says whether the member reads something else from now on.
func (c *consumer) describe(id string, from Client, r *protocol.ConsumerGroupHeartbeatRequest) (changed bool) {
	v := protocol.ConsumerGroupMemberMetadataValue{}
	if m := c.members.At(id); m != nil && m.metadata != nil {
		v = *m.metadata
	}
	v.ClientId, v.ClientHost, v.ClassicMemberMetadata = from.ID, from.Host, nil
	if r.InstanceId.Valid {
		v.InstanceId = r.InstanceId
	}
	if r.RackId.Valid {
		v.RackId = r.RackId
	}
	if r.RebalanceTimeoutMs >= 0 {
		v.RebalanceTimeoutMs = r.RebalanceTimeoutMs
	}
	if r.ServerAssignor.Valid {
		v.ServerAssignor = r.ServerAssignor
	}
	if r.SubscribedTopicNames != nil {
		v.SubscribedTopicNames = sorted(r.SubscribedTopicNames)
	}
	if r.SubscribedTopicRegex.Valid {
		v.SubscribedTopicRegex = r.SubscribedTopicRegex
	}
	return c.redescribe(id, &v)
}

// redescribe writes down who a member is, if that has changed, and says whether it reads something else from now on.
func (c *consumer) redescribe(id string, v *protocol.ConsumerGroupMemberMetadataValue) (changed bool) {
	var old *subscription
	if m := c.members.At(id); m != nil && m.metadata != nil {
		if bytes.Equal(versioned(m.metadata, 0), versioned(v, 0)) {
			return false
		}
		old = m.reads
	}
	c.putMember(id, v)
	return old == nil || old.key != c.members.At(id).reads.key
}

// heartbeatAnswer tells a member how far it is.
func (c *consumer) heartbeatAnswer(m *consumerMember) *protocol.ConsumerGroupHeartbeatResponse {
	return &protocol.ConsumerGroupHeartbeatResponse{
		MemberId: protocol.String(m.id), MemberEpoch: m.epoch,
		HeartbeatIntervalMs: milliseconds(c.times().Heartbeat),
	}
}

func assignmentOf(all places) *protocol.ConsumerGroupHeartbeatAssignment {
	a := &protocol.ConsumerGroupHeartbeatAssignment{}
	forEachTopic(all, func(topic protocol.UUID, partitions places) {
		a.TopicPartitions = append(a.TopicPartitions, protocol.ConsumerGroupHeartbeatResponseTopicPartitions{TopicId: topic, Partitions: partitionIndexes(partitions)})
	})
	return a
}

// newConsumerID makes the id of a member whose client makes none.
func (s *Groups) newConsumerID() string {
	id := s.options.NewID()
	return protocol.UUID(id).String()
}

// leaveConsumer has a member leave, for good or, if it is a static one, for a while.
func (s *Groups) leaveConsumer(_ Client, m *protocol.ConsumerGroupHeartbeatRequest) (*protocol.ConsumerGroupHeartbeatResponse, error) {
	c := s.groups.At(m.GroupId).consumer()
	if c == nil {
		return nil, fmt.Errorf("%w: there is no consumer group %s", protocol.ErrGroupIdNotFound, m.GroupId)
	}
	member, err := c.check(m.MemberId, m.InstanceId)
	if err != nil {
		return nil, err
	}
	if m.MemberEpoch == epochLeftStatic {
		c.putProgress(member, progress{epoch: epochLeftStatic, previous: member.epoch, assigned: member.assigned.since(0)})
		member.rebalance.stop()
	} else {
		c.remove(member)
	}
	return &protocol.ConsumerGroupHeartbeatResponse{MemberId: protocol.String(m.MemberId), MemberEpoch: m.MemberEpoch}, nil
}

// check says whether a request may speak for the member. Errors: UNKNOWN_MEMBER_ID; FENCED_INSTANCE_ID when the member's
// group.instance.id belongs to another one by now.
func (c *consumer) check(id string, instance protocol.NullString) (*consumerMember, error) {
	if instance.Valid {
		switch at, known := c.static.Get(instance.Value); {
		case !known:
			return nil, fmt.Errorf("%w: no member has the instance id %s", protocol.ErrUnknownMemberId, instance.Value)
		case at != id:
			return nil, fmt.Errorf("%w: the instance id %s belongs to member %s by now", protocol.ErrFencedInstanceId, instance.Value, at)
		}
	}
	m := c.members.At(id)
	if m == nil {
		return nil, fmt.Errorf("%w: member %s is not in the group", protocol.ErrUnknownMemberId, id)
	}
	return m, nil
}

// reported returns the partitions that a member says it has.
func reported(rows []protocol.ConsumerGroupHeartbeatRequestTopicPartitions) places {
	var all []place
	for i := range rows {
		for _, partition := range rows[i].Partitions {
			all = append(all, place{topic: rows[i].TopicId, partition: partition})
		}
	}
	return newSortedSet(all)
}
