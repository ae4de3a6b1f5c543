package groups

import (
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

type (
	heartbeatRequest  = protocol.ConsumerGroupHeartbeatRequest
	heartbeatResponse = protocol.ConsumerGroupHeartbeatResponse
)

// newHeartbeat returns a ConsumerGroupHeartbeat with no optional fields.
func (g *group) newHeartbeat(w memberIdentity, epoch int32) *heartbeatRequest {
	return &heartbeatRequest{GroupId: g.id, MemberId: w.id, InstanceId: w.instanceID, MemberEpoch: epoch, RebalanceTimeoutMs: -1}
}

// heartbeat sends a well-formed ConsumerGroupHeartbeat and updates the model.
func (g *group) heartbeat(client string, r *heartbeatRequest) {
	version := int16(g.Below(2))
	if r.SubscribedTopicRegex.Valid {
		version = 1
	} else if r.MemberId == "" {
		version = 0
	}
	g.Step("%s: ConsumerGroupHeartbeat of %q, instance %q, in epoch %d; topics %q, regex %q, owned partitions %v", g.id, r.MemberId, r.InstanceId.Value,
		r.MemberEpoch, r.SubscribedTopicNames, r.SubscribedTopicRegex.Value, r.TopicPartitions)
	response := roundTrip[*heartbeatResponse](g, client, r, version)
	code := g.heartbeatError(r)
	switch g.Expect(response, code); {
	case code != protocol.ErrNone:
	case r.MemberEpoch < 0:
		scenario.Same(g.Run, "member epoch after leaving", response.MemberEpoch, r.MemberEpoch)
		g.applyLeave(g.member(r.MemberId), r.MemberEpoch)
	default:
		g.applyHeartbeat(client, r, response)
	}
}

func (g *group) heartbeatError(r *heartbeatRequest) protocol.Error {
	m, holder := g.member(r.MemberId), g.staticMember(r.InstanceId)
	switch {
	case g.id == "":
		return protocol.ErrInvalidRequest
	case r.MemberEpoch == 0:
		return g.joinError(m, holder)
	case r.MemberEpoch < 0 && g.consumer == nil:
		return protocol.ErrGroupIdNotFound
	case r.MemberEpoch < 0:
		_, code := g.validateMember(memberIdentity{r.MemberId, r.InstanceId})
		return code
	case g.consumer != nil && holder != nil && holder != m:
		return protocol.ErrFencedInstanceId
	case g.consumer == nil || m == nil || r.InstanceId.Valid && holder == nil:
		return protocol.ErrUnknownMemberId
	case r.MemberEpoch == m.epoch:
		return protocol.ErrNone
	case r.MemberEpoch == m.previousEpoch && m.epoch != staticLeaveEpoch && r.TopicPartitions != nil && len(ownedPartitionsOf(r).difference(m.assigned)) == 0:
		return protocol.ErrNone // the response with the current epoch was lost
	}
	return protocol.ErrFencedMemberEpoch
}

// joinError returns the expected error for a join. m is the existing member with that ID, and
// holder the one with that group.instance.id; either may be nil.
func (g *group) joinError(m, holder *member) protocol.Error {
	switch {
	case g.consumer == nil && !g.canUpgrade():
		return protocol.ErrGroupIdNotFound
	case holder != nil && holder != m && holder.isActive():
		return protocol.ErrUnreleasedInstanceId
	case m == nil && holder == nil && len(g.members) >= g.intConfig("group.consumer.max.size"):
		return protocol.ErrGroupMaxSizeReached
	}
	return protocol.ErrNone
}

// ownedPartitionsOf returns the owned partitions of a heartbeat, or nil if it omits them.
func ownedPartitionsOf(r *heartbeatRequest) (owned partitionSet) {
	if r.TopicPartitions != nil {
		owned = partitionSet{}
	}
	for _, row := range r.TopicPartitions {
		owned.add(row.TopicId, row.Partitions, 0)
	}
	return owned
}

func (g *group) applyLeave(m *member, epoch int32) {
	if epoch == leaveEpoch {
		g.removeConsumers(m)
		return
	}
	m.epoch, m.previousEpoch, m.assigned, m.revoking, m.rebalanceTimer = staticLeaveEpoch, m.epoch, m.assigned.withEpoch(0), nil, nil
}

func (g *group) applyHeartbeat(client string, r *heartbeatRequest, response *heartbeatResponse) {
	if g.consumer == nil {
		g.upgrade()
	}
	id := r.MemberId
	if id == "" {
		id = g.checkNewMemberID(response.MemberId.Value)
	}
	m, isNew := g.getOrAddMember(memberIdentity{id, r.InstanceId})
	before := *m
	m.client, m.protocols = client, nil
	m.applyRequest(r)
	g.updateGroupEpoch(isNew || m.subscription() != before.subscription())
	g.discoverTarget()
	g.reconcile(m, ownedPartitionsOf(r))
	g.resetSessionTimer(m)
	scenario.Same(g.Run, "member ID, member epoch and heartbeat interval",
		[]any{response.MemberId.Value, response.MemberEpoch, response.HeartbeatIntervalMs}, []any{id, m.epoch, milliseconds(g.heartbeatInterval)})
	isFull := r.RebalanceTimeoutMs >= 0 && (r.SubscribedTopicNames != nil || r.SubscribedTopicRegex.Valid) && r.TopicPartitions != nil
	if response.Assignment != nil {
		scenario.Same(g.Run, "member's assignment", assignmentOf(response).String(), m.assigned.String())
	} else if isFull || r.MemberEpoch != before.epoch || before.assigned.String() != m.assigned.String() {
		g.Wrong("the response to %s omits its assignment %v", id, m.assigned)
	}
}

// getOrAddMember returns the member of an accepted request, which may be new or replace a static
// member.
func (g *group) getOrAddMember(w memberIdentity) (m *member, isNew bool) {
	if m = g.member(w.id); m != nil {
		return m, false
	}
	if holder := g.staticMember(w.instanceID); holder != nil {
		return g.replaceStaticConsumer(holder, w.id), false
	}
	m = &member{memberIdentity: w}
	g.addMember(m)
	return m, true
}

// applyRequest updates the member from a heartbeat. Omitted fields are unchanged.
func (m *member) applyRequest(r *heartbeatRequest) {
	if r.RebalanceTimeoutMs >= 0 {
		m.rebalanceTimeout = fromMilliseconds(r.RebalanceTimeoutMs)
	}
	if r.SubscribedTopicNames != nil {
		m.topicNames = sortedNames(r.SubscribedTopicNames)
	}
	if r.SubscribedTopicRegex.Valid {
		m.regex = r.SubscribedTopicRegex
	}
	if r.RackId.Valid {
		m.rack = r.RackId
	}
	if r.ServerAssignor.Valid {
		m.assignor = r.ServerAssignor
	}
}

func assignmentOf(response *heartbeatResponse) partitionSet {
	all := partitionSet{}
	for _, row := range response.Assignment.TopicPartitions {
		all.add(row.TopicId, row.Partitions, 0)
	}
	return all
}
