package group

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// clientMemberIDVersion is the first version of ConsumerGroupHeartbeat in which clients generate
// their own member IDs (KIP-1082).
const clientMemberIDVersion = 1

// CheckConsumerHeartbeat validates a request without looking at the group's state.
func (s *Groups) CheckConsumerHeartbeat(version int16, m *protocol.ConsumerGroupHeartbeatRequest) error {
	invalid := func(text string) error { return fmt.Errorf("%w: %s", protocol.ErrInvalidRequest, text) }
	isJoin := m.MemberEpoch == 0
	known := s.consumerConfig().Assignors
	switch {
	case isBlank(m.GroupId):
		return invalid("the group ID must not be empty")
	case isBlank(m.MemberId) && (version >= clientMemberIDVersion || !isJoin):
		return invalid("the member ID must not be empty")
	case m.InstanceId.Valid && isBlank(m.InstanceId.Value):
		return invalid("the instance ID must not be empty")
	case m.RackId.Valid && isBlank(m.RackId.Value):
		return invalid("the rack ID must not be empty")
	case m.MemberEpoch < staticLeaveEpoch:
		return invalid(fmt.Sprintf("invalid member epoch %d", m.MemberEpoch))
	case m.MemberEpoch == staticLeaveEpoch && !m.InstanceId.Valid:
		return invalid("a temporary leave requires an instance ID")
	case isJoin && m.RebalanceTimeoutMs < 0:
		return invalid("the rebalance timeout must be set when joining")
	case isJoin && (m.TopicPartitions == nil || len(m.TopicPartitions) > 0):
		return invalid("the owned partitions must be an empty list when joining")
	case isJoin && m.SubscribedTopicNames == nil && !m.SubscribedTopicRegex.Valid:
		return invalid("subscribed topic names or a regex must be set when joining")
	case m.ServerAssignor.Valid && !slices.Contains(known, m.ServerAssignor.Value):
		return fmt.Errorf("%w: assignor %q is not supported; use one of %s", protocol.ErrUnsupportedAssignor, m.ServerAssignor.Value, strings.Join(known, ", "))
	}
	if m.SubscribedTopicRegex.Value != "" {
		if _, err := compileRegex(m.SubscribedTopicRegex.Value); err != nil {
			return err
		}
	}
	return s.checkSubscriptionSize(m.SubscribedTopicNames)
}

// isBlank reports whether Kafka treats an ID as empty: it has only spaces and control characters.
func isBlank(id string) bool { return !strings.ContainsFunc(id, func(r rune) bool { return r > ' ' }) }

// TryFastConsumerHeartbeat handles the common heartbeat that changes nothing and needs no update.
// It appends nothing, and the response repeats what the client knows, so it need not wait for a
// commit. If it returns false, the caller must run ConsumerHeartbeat.
func (s *Groups) TryFastConsumerHeartbeat(from Client, m *protocol.ConsumerGroupHeartbeatRequest, reply func(*protocol.ConsumerGroupHeartbeatResponse, error)) bool {
	c := s.groups.At(m.GroupId).asConsumer()
	if c == nil || m.MemberEpoch <= 0 || m.SubscribedTopicNames != nil || m.SubscribedTopicRegex.Valid ||
		m.ServerAssignor.Valid || m.RackId.Valid || m.RebalanceTimeoutMs >= 0 || m.TopicPartitions != nil {
		return false
	}
	member := c.members.At(m.MemberId)
	if member == nil || member.metadata == nil || member.isClassic() || member.epoch != m.MemberEpoch || !c.isReconciled(member) ||
		member.mayLackAssignment ||
		c.topicsVersion != s.options.Topics.Version() || member.hasStaleVisibility(s, from) ||
		m.InstanceId.Valid && m.InstanceId != member.instanceID() {
		return false
	}
	if mutant.On(mutant.PulseNotCounted) {
		reply(c.heartbeatResponse(member), nil)
		return true
	}
	c.resetSessionTimer(member)
	reply(c.heartbeatResponse(member), nil)
	return true
}

// ConsumerHeartbeat handles ConsumerGroupHeartbeat, with which a member joins, stays or leaves. The
// response carries the member epoch, and the assignment if it has changed.
func (s *Groups) ConsumerHeartbeat(from Client, m *protocol.ConsumerGroupHeartbeatRequest, reply func(*protocol.ConsumerGroupHeartbeatResponse, error)) {
	decide := s.consumerHeartbeat
	if m.MemberEpoch < 0 {
		decide = s.consumerLeave
	}
	response, err := decide(from, m)
	if err != nil {
		response = &protocol.ConsumerGroupHeartbeatResponse{}
		response.ErrorCode, response.ErrorMessage = errorCodeAndMessage(err)
	}
	respondOnCommit(s, reply, response)
}

func (s *Groups) consumerHeartbeat(from Client, m *protocol.ConsumerGroupHeartbeatRequest) (*protocol.ConsumerGroupHeartbeatResponse, error) {
	c, member, err := s.resolveConsumerMember(from, m)
	replacesMember := c != nil && c.staticMembers.At(m.InstanceId.Value) != ""
	if err == nil && member == nil && !replacesMember {
		err = s.admit(m.GroupId)
	}
	if err != nil {
		return nil, err
	}
	if c == nil {
		c = s.upgradeToConsumer(m.GroupId)
	}
	id := m.MemberId
	if id == "" {
		id = s.newConsumerMemberID()
	}
	if holder := c.members.At(c.staticMembers.At(m.InstanceId.Value)); member == nil && m.InstanceId.Valid && holder != nil {
		c.replaceStaticMember(holder, id)
	}
	before := currentAssignment{}
	if member = c.members.At(id); member != nil {
		before = member.currentAssignment
	}
	changed := c.updateMember(id, from, m)
	member = c.members.At(id)
	changed = c.updateDeniedTopics(member, from) || changed
	c.UpdateGroupEpoch(changed)
	owned := ownedPartitions{isReported: m.TopicPartitions != nil, partitions: ownedPartitionsOf(m.TopicPartitions)}
	c.reconcile(member, owned)
	c.resetSessionTimer(member)
	// If a response with a new epoch is lost, the next request has the old one. Partitions are also granted
	// and revoked within an epoch, and librdkafka does not send a full request after a timeout, so such an
	// assignment is repeated until the member reports it.
	isConfirmed := owned.isReported && owned.partitions.equal(member.assigned)
	lacksAssignment := member.mayLackAssignment && !isConfirmed || !before.assigned.equal(member.assigned)
	member.mayLackAssignment = lacksAssignment && member.epoch == before.epoch
	response := c.heartbeatResponse(member)
	full := m.RebalanceTimeoutMs >= 0 && (m.SubscribedTopicNames != nil || m.SubscribedTopicRegex.Valid) && m.TopicPartitions != nil
	if full || m.MemberEpoch != before.epoch || lacksAssignment {
		response.Assignment = heartbeatAssignment(member.assigned)
	}
	return response, nil
}

// resolveConsumerMember returns the group and the member that the request identifies. Either may be
// nil for a join. It changes nothing if it returns an error.
func (s *Groups) resolveConsumerMember(from Client, m *protocol.ConsumerGroupHeartbeatRequest) (*consumerGroup, *consumerMember, error) {
	g := s.groups.At(m.GroupId)
	c, isJoin := g.asConsumer(), m.MemberEpoch == 0
	if c == nil {
		if !isJoin {
			// Kafka returns GROUP_ID_NOT_FOUND, which clients treat as fatal. This error makes them
			// rejoin.
			return nil, nil, fmt.Errorf("%w: the group has no members that use the consumer protocol", protocol.ErrUnknownMemberId)
		}
		return nil, nil, s.checkUpgrade(g, s.consumerJoinBytes(from, m))
	}
	member := c.members.At(m.MemberId)
	if m.InstanceId.Valid {
		at, known := c.staticMembers.Get(m.InstanceId.Value)
		if !known && !isJoin {
			return nil, nil, fmt.Errorf("%w: no member has instance ID %s", protocol.ErrUnknownMemberId, m.InstanceId.Value)
		}
		if known && at != m.MemberId {
			holder := c.members.At(at)
			switch {
			case !isJoin:
				return nil, nil, fmt.Errorf("%w: instance ID %s now belongs to member %s", protocol.ErrFencedInstanceId, m.InstanceId.Value, at)
			case holder.epoch != staticLeaveEpoch && !holder.isClassic():
				return nil, nil, fmt.Errorf("%w: member %s still owns instance ID %s", protocol.ErrUnreleasedInstanceId, at, m.InstanceId.Value)
			}
			return c, nil, nil
		}
	}
	switch {
	case !isJoin && member == nil:
		return nil, nil, fmt.Errorf("%w: member %s is not in the group", protocol.ErrUnknownMemberId, m.MemberId)
	case !isJoin && member.metadata == nil:
		return nil, nil, errMemberRecordsLost
	case !isJoin:
		return c, member, member.checkEpoch(m)
	case member == nil && c.members.Len() >= s.consumerConfig().MaxSize:
		return nil, nil, fmt.Errorf("%w: the group has %d members", protocol.ErrGroupMaxSizeReached, c.members.Len())
	case member == nil && c.estimatedBytes+s.consumerJoinBytes(from, m) > s.maxGroupBytes():
		return nil, nil, errGroupTooLarge
	}
	return c, member, nil
}

// checkEpoch validates the member epoch of a request. The previous epoch is accepted too, because
// the response with the current one may have been lost, but only if the member owns a subset of its
// assignment.
func (m *consumerMember) checkEpoch(r *protocol.ConsumerGroupHeartbeatRequest) error {
	if r.MemberEpoch == m.epoch {
		return nil
	}
	if r.MemberEpoch == m.previousEpoch && r.MemberEpoch < m.epoch && r.TopicPartitions != nil {
		if _, unassigned := ownedPartitionsOf(r.TopicPartitions).split(m.assigned); len(unassigned) == 0 {
			return nil
		}
	}
	return fmt.Errorf("%w: the member epoch is %d, not %d; the member must abandon its partitions and rejoin", protocol.ErrFencedMemberEpoch,
		m.epoch, r.MemberEpoch)
}

// replaceStaticMember moves a static member's records to a new member ID.
func (c *consumerGroup) replaceStaticMember(old *consumerMember, id string) {
	metadata, target, had := old.metadata, old.target, old.currentAssignment
	c.writeMemberTombstones(old.id)
	c.putMember(id, metadata)
	c.PutTarget(id, target)
	c.putCurrentAssignment(c.members.At(id), currentAssignment{assigned: had.assigned.withEpoch(0)})
}

// updateMember updates the member from the request, and reports whether its subscription changed.
func (c *consumerGroup) updateMember(id string, from Client, r *protocol.ConsumerGroupHeartbeatRequest) (changed bool) {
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
		v.SubscribedTopicNames = sortedUnique(r.SubscribedTopicNames)
	}
	if r.SubscribedTopicRegex.Valid {
		v.SubscribedTopicRegex = r.SubscribedTopicRegex
	}
	return c.updateMemberMetadata(id, &v)
}

// updateMemberMetadata writes the member's record if it differs, and reports whether the
// subscription changed.
func (c *consumerGroup) updateMemberMetadata(id string, v *protocol.ConsumerGroupMemberMetadataValue) (changed bool) {
	var old *subscription
	if m := c.members.At(id); m != nil && m.metadata != nil {
		if bytes.Equal(encodeVersioned(m.metadata, 0), encodeVersioned(v, 0)) {
			return false
		}
		old = m.subscription
	}
	c.putMember(id, v)
	return old == nil || old.key != c.members.At(id).subscription.key
}

// heartbeatResponse returns a response with the member's current epoch.
func (c *consumerGroup) heartbeatResponse(m *consumerMember) *protocol.ConsumerGroupHeartbeatResponse {
	return &protocol.ConsumerGroupHeartbeatResponse{
		MemberId: protocol.String(m.id), MemberEpoch: m.epoch,
		HeartbeatIntervalMs: milliseconds(c.Timeouts().Heartbeat),
	}
}

func heartbeatAssignment(all partitionSet) *protocol.ConsumerGroupHeartbeatAssignment {
	a := &protocol.ConsumerGroupHeartbeatAssignment{}
	forEachTopic(all, func(topic protocol.UUID, partitions partitionSet) {
		a.TopicPartitions = append(a.TopicPartitions, protocol.ConsumerGroupHeartbeatResponseTopicPartitions{TopicId: topic, Partitions: partitionIndexes(partitions)})
	})
	return a
}

// newConsumerMemberID generates a member ID for a client that does not provide one.
func (s *Groups) newConsumerMemberID() string {
	id := s.options.NewID()
	return protocol.UUID(id).String()
}

// consumerLeave removes a member. A static member may instead leave temporarily.
func (s *Groups) consumerLeave(_ Client, m *protocol.ConsumerGroupHeartbeatRequest) (*protocol.ConsumerGroupHeartbeatResponse, error) {
	c := s.groups.At(m.GroupId).asConsumer()
	if c == nil {
		return nil, fmt.Errorf("%w: consumer group %s does not exist", protocol.ErrGroupIdNotFound, m.GroupId)
	}
	member, err := c.validateMember(m.MemberId, m.InstanceId)
	if err != nil {
		return nil, err
	}
	if m.MemberEpoch == staticLeaveEpoch {
		c.putCurrentAssignment(member, currentAssignment{epoch: staticLeaveEpoch, previousEpoch: member.epoch, assigned: member.assigned.withEpoch(0)})
		member.rebalanceTimer.stop()
	} else {
		c.removeMembers(member)
	}
	return &protocol.ConsumerGroupHeartbeatResponse{MemberId: protocol.String(m.MemberId), MemberEpoch: m.MemberEpoch}, nil
}

// validateMember returns the member that a request identifies. Errors: UNKNOWN_MEMBER_ID;
// FENCED_INSTANCE_ID if another member now owns the group.instance.id.
func (c *consumerGroup) validateMember(id string, instanceID protocol.NullString) (*consumerMember, error) {
	if instanceID.Valid {
		switch at, known := c.staticMembers.Get(instanceID.Value); {
		case !known:
			return nil, fmt.Errorf("%w: no member has instance ID %s", protocol.ErrUnknownMemberId, instanceID.Value)
		case at != id:
			return nil, fmt.Errorf("%w: instance ID %s now belongs to member %s", protocol.ErrFencedInstanceId, instanceID.Value, at)
		}
	}
	m := c.members.At(id)
	if m == nil {
		return nil, fmt.Errorf("%w: member %s is not in the group", protocol.ErrUnknownMemberId, id)
	}
	return m, nil
}

// ownedPartitionsOf converts the owned partitions of a heartbeat to a set.
func ownedPartitionsOf(rows []protocol.ConsumerGroupHeartbeatRequestTopicPartitions) partitionSet {
	var all []topicPartition
	for i := range rows {
		for _, partition := range rows[i].Partitions {
			all = append(all, topicPartition{topic: rows[i].TopicId, partition: partition})
		}
	}
	return newSortedSet(all)
}
