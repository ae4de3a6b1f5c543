package group

import (
	"bytes"
	"slices"

	"barnabas/core/protocol"
)

// Members that speak the classic protocol live in a consumer group too. To them, a member epoch is a generation. They learn by
// REBALANCE_IN_PROGRESS that there is something new for them, join again, and get their partitions from SyncGroup. None of them leads: the
// coordinator has assigned the partitions before.

// joinConsumer is JoinGroup in a group that has members and speaks the new protocol.
func (s *Groups) joinConsumer(c *consumer, from Client, version int16, r *protocol.JoinGroupRequest, reply func(*protocol.JoinGroupResponse, error)) {
	refuse := func(err protocol.Error, id string) {
		later(s, reply, &protocol.JoinGroupResponse{ErrorCode: err, GenerationId: -1, MemberId: id})
	}
	id, settings := r.MemberId, s.consumerSettings()
	subscription, readable := c.readProtocols(r)
	held := r.GroupInstanceId.Valid && c.static.At(r.GroupInstanceId.Value) != ""
	switch {
	case !settings.Upgrade && !settings.Downgrade, !readable:
		refuse(protocol.ErrInconsistentGroupProtocol, id)
		return
	case (&join{request: r}).bytes() > s.options.Settings.MemberBytesMax(), s.JoinBytes(r) > s.groupBytesMax(),
		c.members.At(id) == nil && !held && (c.members.Len() >= settings.SizeMax || c.bytes+s.JoinBytes(r) > s.groupBytesMax()):
		refuse(protocol.ErrGroupMaxSizeReached, "")
		return
	case id == "" && !r.GroupInstanceId.Valid && version >= memberIDSince:
		refuse(protocol.ErrMemberIdRequired, s.newMemberID(from, r))
		return
	case id != "" && r.GroupInstanceId.Valid:
		if _, err := c.check(id, r.GroupInstanceId); err != nil {
			code, _ := refusal(err)
			refuse(code, id)
			return
		}
	case id == "":
		id = s.newMemberID(from, r)
		if held {
			old := c.members.At(c.static.At(r.GroupInstanceId.Value))
			if c.endsWithout(old) { // the last member of the new protocol comes back with the classic one
				c.remove(old)
				s.JoinGroup(from, version, r, reply)
				return
			}
			c.replace(old, id)
		}
	}
	metadata := classicMetadata(from, r, subscription)
	if m := c.members.At(id); m != nil && !r.GroupInstanceId.Valid {
		metadata.InstanceId = m.instance() // a static member stays static
	}
	changed := c.redescribe(id, metadata)
	c.update(changed)
	m := c.members.At(id)
	c.reconcile(m, report{told: true, has: placesNamed(s.options.Topics, subscription.OwnedPartitions)})
	c.watch(m)
	m.rebalance.set(s.host, m.rebalanceTimeout(), func() { c.lose(m) }) // it has to ask for its partitions
	later(s, reply, &protocol.JoinGroupResponse{
		GenerationId: m.epoch, ProtocolType: protocol.String(consumerType), ProtocolName: protocol.String(r.Protocols[0].Name), MemberId: id,
	})
}

// readProtocols reads a member's subscription. It says no if that can't be read, or if the member has no protocol that all members of
// the classic kind have, including itself if it rejoins.
func (c *consumer) readProtocols(r *protocol.JoinGroupRequest) (*protocol.ConsumerProtocolSubscription, bool) {
	if r.ProtocolType != consumerType || len(r.Protocols) == 0 {
		return nil, false
	}
	fits := slices.ContainsFunc(r.Protocols, func(p protocol.JoinGroupRequestProtocol) bool {
		for _, m := range c.members.All {
			if m.isClassic() && !m.supports(p.Name) {
				return false
			}
		}
		return true
	})
	subscription, readable := readSubscription(r.Protocols[0].Metadata)
	return subscription, fits && readable
}

func (m *consumerMember) supports(name string) bool {
	return slices.ContainsFunc(m.metadata.ClassicMemberMetadata.SupportedProtocols, func(p protocol.ClassicProtocol) bool { return p.Name == name })
}

// The newest versions that are known of what clients of the classic protocol send each other. Later ones begin like them.
const (
	subscriptionVersionMax = 3
	assignmentVersionMax   = 3
)

func readSubscription(metadata []byte) (*protocol.ConsumerProtocolSubscription, bool) {
	r := protocol.NewReader(metadata, subscriptionBudget)
	version := r.Int16("version")
	subscription := &protocol.ConsumerProtocolSubscription{}
	if r.Err() != nil || version < 0 {
		return nil, false
	}
	subscription.Decode(r, min(version, subscriptionVersionMax))
	return subscription, r.Err() == nil
}

// classicMetadata returns what the log keeps of a member of the classic protocol.
func classicMetadata(from Client, r *protocol.JoinGroupRequest, s *protocol.ConsumerProtocolSubscription) *protocol.ConsumerGroupMemberMetadataValue {
	v := &protocol.ConsumerGroupMemberMetadataValue{
		InstanceId: r.GroupInstanceId, RackId: s.RackId, ClientId: from.ID, ClientHost: from.Host, SubscribedTopicNames: sorted(s.Topics),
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

// placesNamed returns partitions that a client of the classic protocol names. Topics that are gone are left out.
func placesNamed(topics Topics, rows []protocol.ConsumerProtocolSubscriptionTopicPartition) places {
	var all []place
	for i := range rows {
		if id := topics.ID(rows[i].Topic); !id.IsZero() {
			for _, partition := range rows[i].Partitions {
				all = append(all, place{topic: id, partition: partition})
			}
		}
	}
	return newSortedSet(all)
}

// classicMember returns a member that speaks the classic protocol, for a request of that.
func (c *consumer) classicMember(id string, instance protocol.NullString, generation int32) (*consumerMember, protocol.Error) {
	m, err := c.check(id, instance)
	switch {
	case err != nil:
		code, _ := refusal(err)
		return nil, code
	case !m.isClassic():
		return nil, protocol.ErrUnknownMemberId
	case m.epoch != generation:
		return nil, protocol.ErrIllegalGeneration
	}
	return m, protocol.ErrNone
}

// syncConsumer is SyncGroup in a group that speaks the new protocol.
func (s *Groups) syncConsumer(c *consumer, r *protocol.SyncGroupRequest, reply func(*protocol.SyncGroupResponse, error)) {
	answer := &protocol.SyncGroupResponse{}
	defer later(s, reply, answer)
	m, code := c.classicMember(r.MemberId, r.GroupInstanceId, r.GenerationId)
	switch {
	case code != protocol.ErrNone:
		answer.ErrorCode = code
	case r.ProtocolType.Valid && r.ProtocolType.Value != consumerType,
		r.ProtocolName.Valid && r.ProtocolName.Value != m.metadata.ClassicMemberMetadata.SupportedProtocols[0].Name:
		answer.ErrorCode = protocol.ErrInconsistentGroupProtocol
	case c.targetEpoch > m.epoch && m.state != memberUnrevoked:
		answer.ErrorCode = protocol.ErrRebalanceInProgress
		c.awaitJoin(m)
	default:
		m.rebalance.stop()
		c.watch(m)
		answer.ProtocolType, answer.ProtocolName, answer.Assignment = r.ProtocolType, r.ProtocolName, c.classicAssignment(m, m.assigned, c.topicNames())
	}
}

// topicNames returns the names of the topics that members read, by id.
func (c *consumer) topicNames() map[protocol.UUID]string {
	names := make(map[protocol.UUID]string)
	c.allTopics(func(name string) { names[c.groups.options.Topics.ID(name)] = name })
	return names
}

// classicAssignment returns partitions as clients of the classic protocol know them, in the version that the member speaks.
func (c *consumer) classicAssignment(m *consumerMember, all places, names map[protocol.UUID]string) []byte {
	v := &protocol.ConsumerProtocolAssignment{}
	forEachTopic(all, func(topic protocol.UUID, partitions places) {
		if name, known := names[topic]; known {
			v.AssignedPartitions = append(v.AssignedPartitions, protocol.ConsumerProtocolAssignmentTopicPartition{Topic: name, Partitions: partitionIndexes(partitions)})
		}
	})
	version := protocol.NewReader(m.metadata.ClassicMemberMetadata.SupportedProtocols[0].Metadata, subscriptionBudget).Int16("version")
	return versioned(v, min(max(version, 0), assignmentVersionMax))
}

// awaitJoin gives a member of the classic protocol up if it does not join again within its rebalance timeout.
func (c *consumer) awaitJoin(m *consumerMember) {
	if !m.rebalance.isSet() {
		m.rebalance.set(c.groups.host, m.rebalanceTimeout(), func() { c.lose(m) })
	}
}

// beatConsumer is Heartbeat in a group that speaks the new protocol. It tells the member to join again when there is something new for it.
func (s *Groups) beatConsumer(c *consumer, r *protocol.HeartbeatRequest, reply func(*protocol.HeartbeatResponse, error)) {
	m, code := c.classicMember(r.MemberId, r.GroupInstanceId, r.GenerationId)
	if code != protocol.ErrNone {
		later(s, reply, &protocol.HeartbeatResponse{ErrorCode: code})
		return
	}
	c.watch(m)
	answer := &protocol.HeartbeatResponse{}
	if m.epoch < c.targetEpoch || m.state == memberUnrevoked || m.state == memberUnreleased && c.hasNews(m) {
		answer.ErrorCode = protocol.ErrRebalanceInProgress
		c.awaitJoin(m)
	}
	reply(answer, nil)
}

// hasNews says whether a member can have partitions now that others had to give up first.
func (c *consumer) hasNews(m *consumerMember) bool {
	_, gets := m.target.split(m.assigned)
	return len(c.free(m, gets)) == len(gets)
}

// leaveConsumerGroup is LeaveGroup in a group that speaks the new protocol. An operator may name a static member by its
// group.instance.id alone, whichever protocol that speaks.
func (s *Groups) leaveConsumerGroup(c *consumer, r *protocol.LeaveGroupRequest, reply func(*protocol.LeaveGroupResponse, error)) {
	answer := &protocol.LeaveGroupResponse{}
	var gone []*consumerMember
	for _, who := range r.Members {
		row := protocol.MemberResponse{MemberId: who.MemberId, GroupInstanceId: who.GroupInstanceId}
		id := who.MemberId
		if id == "" && who.GroupInstanceId.Valid {
			id = c.static.At(who.GroupInstanceId.Value)
		}
		m, err := c.check(id, who.GroupInstanceId)
		if err != nil {
			row.ErrorCode, _ = refusal(err)
		} else if !slices.Contains(gone, m) {
			gone = append(gone, m)
		}
		answer.Members = append(answer.Members, row)
	}
	later(s, reply, answer)
	c.remove(gone...)
}

// JoinBytes bounds what a JoinGroup brings along to a group that speaks the new protocol.
func (s *Groups) JoinBytes(r *protocol.JoinGroupRequest) int {
	if g := s.groups.At(r.GroupId); g.consumer() == nil {
		return 0
	}
	n := consumerMemberBytes + 8*(len(r.GroupId)+len(r.MemberId)) + 2*len(r.GroupInstanceId.Value)
	for i := range r.Protocols {
		n += len(r.Protocols[i].Name) + 2*len(r.Protocols[i].Metadata)
	}
	if len(r.Protocols) > 0 {
		if subscription, ok := readSubscription(r.Protocols[0].Metadata); ok {
			n += s.topicsBytes(subscription.Topics)
		}
	}
	return n
}
