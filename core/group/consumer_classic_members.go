package group

import (
	"bytes"
	"slices"

	"barnabas/core/protocol"
)

// A consumer group also serves members that use the classic protocol. They see their member epoch
// as the generation. REBALANCE_IN_PROGRESS tells them of a new assignment; they then rejoin and
// receive it from SyncGroup. None of them is the leader, because the coordinator assigns the
// partitions.

// joinConsumerGroup handles JoinGroup for a non-empty consumer group.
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
			if c.shouldDowngrade(old) { // the last consumer-protocol member rejoins with the classic protocol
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
	c.UpdateGroupEpoch(changed)
	m := c.members.At(id)
	c.reconcile(m, ownedPartitions{isReported: true, partitions: partitionsFromNames(s.options.Topics, subscription.OwnedPartitions)})
	c.resetSessionTimer(m)
	m.held.add(s.host)
	// The member must send SyncGroup within its rebalance timeout.
	m.rebalanceTimer.setFromCommit(s.host, m.rebalanceTimeout(), func() { c.fenceMember(m) })
	respondOnCommit(s, reply, &protocol.JoinGroupResponse{
		GenerationId: m.epoch, ProtocolType: protocol.String(consumerProtocolType), ProtocolName: protocol.String(r.Protocols[0].Name), MemberId: id,
	})
}

// parseProtocols parses a joining member's subscription. It fails if the subscription is malformed,
// or if the member has no protocol in common with all classic members, including its own previous
// incarnation.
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

// The highest known versions of the embedded consumer protocol. Later versions start with the same
// fields.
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

// classicMemberMetadata returns the member record of a classic member.
func classicMemberMetadata(from Client, r *protocol.JoinGroupRequest, s *protocol.ConsumerProtocolSubscription) *protocol.ConsumerGroupMemberMetadataValue {
	v := &protocol.ConsumerGroupMemberMetadataValue{
		InstanceId: r.GroupInstanceId, RackId: s.RackId, ClientId: from.ID, ClientHost: from.Host, SubscribedTopicNames: sortedUnique(s.Topics),
		RebalanceTimeoutMs: r.RebalanceTimeoutMs, ClassicMemberMetadata: &protocol.ClassicMemberMetadata{SessionTimeoutMs: r.SessionTimeoutMs},
	}
	if r.RebalanceTimeoutMs < 0 { // version 0 has no rebalance timeout
		v.RebalanceTimeoutMs = r.SessionTimeoutMs
	}
	for _, p := range r.Protocols {
		v.ClassicMemberMetadata.SupportedProtocols = append(v.ClassicMemberMetadata.SupportedProtocols,
			protocol.ClassicProtocol{Name: p.Name, Metadata: bytes.Clone(p.Metadata)})
	}
	return v
}

// partitionsFromNames converts a classic client's partitions to topic IDs, omitting deleted topics.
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

// validateClassicMember returns the classic member that a classic request identifies, even if its
// generation is wrong.
func (c *consumerGroup) validateClassicMember(id string, instanceID protocol.NullString, generation int32) (*consumerMember, protocol.Error) {
	m, err := c.validateMember(id, instanceID)
	switch {
	case err != nil:
		code, _ := errorCodeAndMessage(err)
		return nil, code
	case !m.isClassic():
		return nil, protocol.ErrUnknownMemberId
	case m.epoch != generation:
		return m, protocol.ErrIllegalGeneration
	}
	return m, protocol.ErrNone
}

// syncConsumerGroup handles SyncGroup for a consumer group.
func (s *Groups) syncConsumerGroup(c *consumerGroup, r *protocol.SyncGroupRequest, reply func(*protocol.SyncGroupResponse, error)) {
	response := &protocol.SyncGroupResponse{}
	defer respondOnCommit(s, reply, response)
	m, code := c.validateClassicMember(r.MemberId, r.GroupInstanceId, r.GenerationId)
	if m != nil {
		m.held.add(s.host)
	}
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

// topicNames returns the names of the subscribed topics by ID.
func (c *consumerGroup) topicNames() map[protocol.UUID]string {
	names := make(map[protocol.UUID]string)
	c.forEachSubscribedTopic(func(name string) { names[c.groups.options.Topics.ID(name)] = name })
	return names
}

// classicAssignment encodes partitions as a classic assignment, in the member's version.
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

// startJoinTimer fences a classic member unless it rejoins within its rebalance timeout.
func (c *consumerGroup) startJoinTimer(m *consumerMember) {
	if !m.rebalanceTimer.isSet() {
		m.rebalanceTimer.setFromCommit(c.groups.host, m.rebalanceTimeout(), func() { c.fenceMember(m) })
	}
}

// classicHeartbeatInConsumerGroup handles Heartbeat for a consumer group. It tells the member to
// rejoin when its assignment has to change.
func (s *Groups) classicHeartbeatInConsumerGroup(c *consumerGroup, r *protocol.HeartbeatRequest, reply func(*protocol.HeartbeatResponse, error)) {
	m, code := c.validateClassicMember(r.MemberId, r.GroupInstanceId, r.GenerationId)
	if code != protocol.ErrNone {
		if m != nil {
			m.held.add(s.host)
		}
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

// canAssignUnreleased reports whether partitions that the member was waiting for have been
// released.
func (c *consumerGroup) canAssignUnreleased(m *consumerMember) bool {
	_, toAssign := m.target.split(m.assigned)
	return len(c.unownedPartitions(m, toAssign)) == len(toAssign)
}

// leaveConsumerGroup handles LeaveGroup for a consumer group. An admin client may identify a static
// member of either protocol by its group.instance.id alone.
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

// JoinBytes returns an upper bound on what a JoinGroup adds to a decision of a consumer group.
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
