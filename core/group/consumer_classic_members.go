package group

import (
	"bytes"
	"slices"

	"barnabas/core/protocol"
)

// Members that speak the classic protocol live in a consumer group too. To them, a member epoch is a generation. They learn by
// REBALANCE_IN_PROGRESS that there is something new for them, join again, and get their partitions from SyncGroup. None of them leads: the
// coordinator has assigned the partitions before.

// joinConsumerGroup is JoinGroup in a group that has members and speaks the new protocol.
func (s *Groups) joinConsumerGroup(c *consumerGroup, from Client, version int16, r *protocol.JoinGroupRequest, reply func(*protocol.JoinGroupResponse, error)) {
	reject := func(err protocol.Error, id string) {
		respondOnCommit(s, reply, &protocol.JoinGroupResponse{ErrorCode: err, GenerationId: -1, MemberId: id})
	}
	id, settings := r.MemberId, s.consumerConfig()
	subscription, readable := c.parseProtocols(r)
	held := r.GroupInstanceId.Valid && c.staticMembers.At(r.GroupInstanceId.Value) != ""
	switch {
	case !settings.Upgrade && !settings.Downgrade, !readable:
		reject(protocol.ErrInconsistentGroupProtocol, id)
		return
	case (&joinRequest{request: r}).estimateBytes() > s.options.Config.MaxMemberBytes(), s.JoinBytes(r) > s.maxGroupBytes(),
		c.members.At(id) == nil && !held && (c.members.Len() >= settings.MaxSize || c.estimatedBytes+s.JoinBytes(r) > s.maxGroupBytes()):
		reject(protocol.ErrGroupMaxSizeReached, "")
		return
	case id == "" && !r.GroupInstanceId.Valid && version >= joinMemberIDRequiredVersion:
		reject(protocol.ErrMemberIdRequired, s.newClassicMemberID(from, r))
		return
	case id != "" && r.GroupInstanceId.Valid:
		if _, err := c.validateMember(id, r.GroupInstanceId); err != nil {
			code, _ := errorCodeAndMessage(err)
			reject(code, id)
			return
		}
	case id == "":
		id = s.newClassicMemberID(from, r)
		if held {
			old := c.members.At(c.staticMembers.At(r.GroupInstanceId.Value))
			if c.shouldDowngrade(old) { // the last member of the new protocol comes back with the classic one
				c.removeMembers(old)
				s.JoinGroup(from, version, r, reply)
				return
			}
			c.replaceStaticMember(old, id)
		}
	}
	metadata := classicMemberMetadata(from, r, subscription)
	if m := c.members.At(id); m != nil && !r.GroupInstanceId.Valid {
		metadata.InstanceId = m.instanceID() // a static member stays static
	}
	changed := c.updateMemberMetadata(id, metadata)
	c.updateGroupEpoch(changed)
	m := c.members.At(id)
	c.reconcile(m, ownedPartitions{isReported: true, partitions: partitionsFromNames(s.options.Topics, subscription.OwnedPartitions)})
	c.resetSessionTimer(m)
	m.rebalanceTimer.set(s.host, m.rebalanceTimeout(), func() { c.fenceMember(m) }) // it has to ask for its partitions
	respondOnCommit(s, reply, &protocol.JoinGroupResponse{
		GenerationId: m.epoch, ProtocolType: protocol.String(consumerProtocolType), ProtocolName: protocol.String(r.Protocols[0].Name), MemberId: id,
	})
}

// parseProtocols reads a member's subscription. It says no if that can't be read, or if the member has no protocol that all members of
// the classic kind have, including itself if it rejoins.
func (c *consumerGroup) parseProtocols(r *protocol.JoinGroupRequest) (*protocol.ConsumerProtocolSubscription, bool) {
	if r.ProtocolType != consumerProtocolType || len(r.Protocols) == 0 {
		return nil, false
	}
	fits := slices.ContainsFunc(r.Protocols, func(p protocol.JoinGroupRequestProtocol) bool {
		for _, m := range c.members.All {
			if m.isClassic() && !m.supportsProtocol(p.Name) {
				return false
			}
		}
		return true
	})
	subscription, readable := parseSubscription(r.Protocols[0].Metadata)
	return subscription, fits && readable
}

func (m *consumerMember) supportsProtocol(name string) bool {
	return slices.ContainsFunc(m.metadata.ClassicMemberMetadata.SupportedProtocols, func(p protocol.ClassicProtocol) bool { return p.Name == name })
}

// The newest versions that are known of what clients of the classic protocol send each other. Later ones begin like them.
const (
	maxSubscriptionVersion = 3
	maxAssignmentVersion   = 3
)

func parseSubscription(metadata []byte) (*protocol.ConsumerProtocolSubscription, bool) {
	r := protocol.NewReader(metadata, maxSubscriptionDecodeBytes)
	version := r.Int16("version")
	subscription := &protocol.ConsumerProtocolSubscription{}
	if r.Err() != nil || version < 0 {
		return nil, false
	}
	subscription.Decode(r, min(version, maxSubscriptionVersion))
	return subscription, r.Err() == nil
}

// classicMemberMetadata returns what the log keeps of a member of the classic protocol.
func classicMemberMetadata(from Client, r *protocol.JoinGroupRequest, s *protocol.ConsumerProtocolSubscription) *protocol.ConsumerGroupMemberMetadataValue {
	v := &protocol.ConsumerGroupMemberMetadataValue{
		InstanceId: r.GroupInstanceId, RackId: s.RackId, ClientId: from.ID, ClientHost: from.Host, SubscribedTopicNames: sortedUnique(s.Topics),
		RebalanceTimeoutMs: r.RebalanceTimeoutMs, ClassicMemberMetadata: &protocol.ClassicMemberMetadata{SessionTimeoutMs: r.SessionTimeoutMs},
	}
	if r.RebalanceTimeoutMs < 0 { // version 0 has none
		v.RebalanceTimeoutMs = r.SessionTimeoutMs
	}
	for _, p := range r.Protocols {
		v.ClassicMemberMetadata.SupportedProtocols = append(v.ClassicMemberMetadata.SupportedProtocols,
			protocol.ClassicProtocol{Name: p.Name, Metadata: bytes.Clone(p.Metadata)})
	}
	return v
}

// partitionsFromNames returns partitions that a client of the classic protocol names. Topics that are gone are left out.
func partitionsFromNames(topics Topics, rows []protocol.ConsumerProtocolSubscriptionTopicPartition) partitionSet {
	var all []topicPartition
	for i := range rows {
		if id := topics.ID(rows[i].Topic); !id.IsZero() {
			for _, partition := range rows[i].Partitions {
				all = append(all, topicPartition{topic: id, partition: partition})
			}
		}
	}
	return newSortedSet(all)
}

// validateClassicMember returns a member that speaks the classic protocol, for a request of that.
func (c *consumerGroup) validateClassicMember(id string, instanceID protocol.NullString, generation int32) (*consumerMember, protocol.Error) {
	m, err := c.validateMember(id, instanceID)
	switch {
	case err != nil:
		code, _ := errorCodeAndMessage(err)
		return nil, code
	case !m.isClassic():
		return nil, protocol.ErrUnknownMemberId
	case m.epoch != generation:
		return nil, protocol.ErrIllegalGeneration
	}
	return m, protocol.ErrNone
}

// syncConsumerGroup is SyncGroup in a group that speaks the new protocol.
func (s *Groups) syncConsumerGroup(c *consumerGroup, r *protocol.SyncGroupRequest, reply func(*protocol.SyncGroupResponse, error)) {
	response := &protocol.SyncGroupResponse{}
	defer respondOnCommit(s, reply, response)
	m, code := c.validateClassicMember(r.MemberId, r.GroupInstanceId, r.GenerationId)
	switch {
	case code != protocol.ErrNone:
		response.ErrorCode = code
	case r.ProtocolType.Valid && r.ProtocolType.Value != consumerProtocolType,
		r.ProtocolName.Valid && r.ProtocolName.Value != m.metadata.ClassicMemberMetadata.SupportedProtocols[0].Name:
		response.ErrorCode = protocol.ErrInconsistentGroupProtocol
	case c.assignmentEpoch > m.epoch && m.state != memberUnrevoked:
		response.ErrorCode = protocol.ErrRebalanceInProgress
		c.startJoinTimer(m)
	default:
		m.rebalanceTimer.stop()
		c.resetSessionTimer(m)
		response.ProtocolType, response.ProtocolName, response.Assignment = r.ProtocolType, r.ProtocolName, c.classicAssignment(m, m.assigned, c.topicNames())
	}
}

// topicNames returns the names of the topics that members read, by id.
func (c *consumerGroup) topicNames() map[protocol.UUID]string {
	names := make(map[protocol.UUID]string)
	c.forEachSubscribedTopic(func(name string) { names[c.groups.options.Topics.ID(name)] = name })
	return names
}

// classicAssignment returns partitions as clients of the classic protocol know them, in the version that the member speaks.
func (c *consumerGroup) classicAssignment(m *consumerMember, all partitionSet, names map[protocol.UUID]string) []byte {
	v := &protocol.ConsumerProtocolAssignment{}
	forEachTopic(all, func(topic protocol.UUID, partitions partitionSet) {
		if name, known := names[topic]; known {
			v.AssignedPartitions = append(v.AssignedPartitions, protocol.ConsumerProtocolAssignmentTopicPartition{Topic: name, Partitions: partitionIndexes(partitions)})
		}
	})
	version := protocol.NewReader(m.metadata.ClassicMemberMetadata.SupportedProtocols[0].Metadata, maxSubscriptionDecodeBytes).Int16("version")
	return encodeVersioned(v, min(max(version, 0), maxAssignmentVersion))
}

// startJoinTimer gives a member of the classic protocol up if it does not join again within its rebalance timeout.
func (c *consumerGroup) startJoinTimer(m *consumerMember) {
	if !m.rebalanceTimer.isSet() {
		m.rebalanceTimer.set(c.groups.host, m.rebalanceTimeout(), func() { c.fenceMember(m) })
	}
}

// classicHeartbeatInConsumerGroup is Heartbeat in a group that speaks the new protocol. It tells the member to join again when there is something new for it.
func (s *Groups) classicHeartbeatInConsumerGroup(c *consumerGroup, r *protocol.HeartbeatRequest, reply func(*protocol.HeartbeatResponse, error)) {
	m, code := c.validateClassicMember(r.MemberId, r.GroupInstanceId, r.GenerationId)
	if code != protocol.ErrNone {
		respondOnCommit(s, reply, &protocol.HeartbeatResponse{ErrorCode: code})
		return
	}
	c.resetSessionTimer(m)
	response := &protocol.HeartbeatResponse{}
	if m.epoch < c.assignmentEpoch || m.state == memberUnrevoked || m.state == memberUnreleased && c.canAssignUnreleased(m) {
		response.ErrorCode = protocol.ErrRebalanceInProgress
		c.startJoinTimer(m)
	}
	reply(response, nil)
}

// canAssignUnreleased says whether a member can have partitions now that others had to give up first.
func (c *consumerGroup) canAssignUnreleased(m *consumerMember) bool {
	_, toAssign := m.target.split(m.assigned)
	return len(c.unownedPartitions(m, toAssign)) == len(toAssign)
}

// leaveConsumerGroup is LeaveGroup in a group that speaks the new protocol. An operator may name a static member by its
// group.instance.id alone, whichever protocol that speaks.
func (s *Groups) leaveConsumerGroup(c *consumerGroup, r *protocol.LeaveGroupRequest, reply func(*protocol.LeaveGroupResponse, error)) {
	response := &protocol.LeaveGroupResponse{}
	var removed []*consumerMember
	for _, identity := range r.Members {
		row := protocol.MemberResponse{MemberId: identity.MemberId, GroupInstanceId: identity.GroupInstanceId}
		id := identity.MemberId
		if id == "" && identity.GroupInstanceId.Valid {
			id = c.staticMembers.At(identity.GroupInstanceId.Value)
		}
		m, err := c.validateMember(id, identity.GroupInstanceId)
		if err != nil {
			row.ErrorCode, _ = errorCodeAndMessage(err)
		} else if !slices.Contains(removed, m) {
			removed = append(removed, m)
		}
		response.Members = append(response.Members, row)
	}
	respondOnCommit(s, reply, response)
	c.removeMembers(removed...)
}

// JoinBytes bounds what a JoinGroup brings along to a group that speaks the new protocol.
func (s *Groups) JoinBytes(r *protocol.JoinGroupRequest) int {
	if g := s.groups.At(r.GroupId); g.asConsumer() == nil {
		return 0
	}
	n := memberRecordBytes + 8*(len(r.GroupId)+len(r.MemberId)) + 2*len(r.GroupInstanceId.Value)
	for i := range r.Protocols {
		n += len(r.Protocols[i].Name) + 2*len(r.Protocols[i].Metadata)
	}
	if len(r.Protocols) > 0 {
		if subscription, ok := parseSubscription(r.Protocols[0].Metadata); ok {
			n += s.topicsBytes(subscription.Topics)
		}
	}
	return n
}
