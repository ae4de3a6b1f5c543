package group

import (
	"bytes"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// resetSessionTimer restarts the member's session timer with duration d.
func (c *classicGroup) resetSessionTimer(m *classicMember, d time.Duration) {
	m.sessionTimer.set(c.groups.host, d, func() { c.onSessionTimeout(m) })
}

// onSessionTimeout removes a member whose session has expired. A member that is waiting for a
// response is kept, unless it is new: a client without an ID may have abandoned the request and
// joined as another member.
func (c *classicGroup) onSessionTimeout(m *classicMember) {
	awaitsResponse := m.awaitingJoin != nil && !m.isNew || m.awaitingSync != nil
	if mutant.On(mutant.WaitingIsSilent) {
		c.respondToSync(m, protocol.ErrUnknownMemberId)
		awaitsResponse = false
	}
	if awaitsResponse {
		return
	}
	left := m.held.sessionLeft(c.groups.host.Now(), m.sessionTimeout)
	if left > 0 && !m.isNew {
		c.resetSessionTimer(m, left)
		return
	}
	if m.awaitingJoin != nil {
		respondOnCommit(c.groups, m.awaitingJoin, &protocol.JoinGroupResponse{ErrorCode: protocol.ErrUnknownMemberId, GenerationId: -1})
		m.awaitingJoin = nil
	}
	c.removeMember(m)
	c.maybeRebalance()
}

// SyncGroup returns a member's assignment for the current generation. The leader's request carries
// all assignments, and the other members wait for it.
func (s *Groups) SyncGroup(m *protocol.SyncGroupRequest, reply func(*protocol.SyncGroupResponse, error)) {
	reject := func(err error) {
		code, _ := err.(protocol.Error)
		respondOnCommit(s, reply, &protocol.SyncGroupResponse{ErrorCode: code})
	}
	g := s.groups.At(m.GroupId)
	if c := g.asConsumer(); c != nil {
		s.syncConsumerGroup(c, m, reply)
		return
	}
	if g == nil || g.classic.members.Len() == 0 {
		reject(protocol.ErrUnknownMemberId)
		return
	}
	c := g.classic
	member, err := c.validateMember(m.MemberId, m.GroupInstanceId)
	if err != nil {
		reject(err)
		return
	}
	member.held.add(s.host)
	switch {
	case m.GenerationId != c.generation:
		reject(protocol.ErrIllegalGeneration)
	case isProtocolMismatch(m.ProtocolType, c.protocolType), isProtocolMismatch(m.ProtocolName, c.protocol):
		reject(protocol.ErrInconsistentGroupProtocol)
	case c.state == statePreparingRebalance:
		member.heartbeats.markNotified(c.groups.host.Now())
		reject(protocol.ErrRebalanceInProgress)
	case c.state == stateStable:
		c.pendingSync.Delete(member.id)
		member.awaitingSync = reply
		c.respondToSync(member, protocol.ErrNone)
	default:
		c.pendingSync.Delete(member.id)
		if member.awaitingSync != nil { // the client has abandoned its earlier request
			c.respondToSync(member, protocol.ErrRebalanceInProgress)
		}
		member.awaitingSync = reply
		if member.id == c.leader {
			c.applyAssignment(m.Assignments)
		}
	}
}

// isProtocolMismatch reports whether a request and its group name different protocols or protocol
// types. A group that has been empty has no protocol until its next generation begins.
func isProtocolMismatch(requested, chosen protocol.NullString) bool {
	return requested.Valid && chosen.Valid && requested != chosen
}

// applyAssignment stores the leader's assignment and responds to the members that are waiting.
func (c *classicGroup) applyAssignment(parts []protocol.SyncGroupRequestAssignment) {
	c.cachedTotals = nil
	for _, m := range c.members.All {
		m.assignment = nil
	}
	if mutant.On(mutant.AssignmentDropped) && len(parts) > 1 {
		parts = parts[1:]
	}
	largest := 0
	for _, part := range parts {
		largest = max(largest, len(part.Assignment))
		if m := c.members.At(part.MemberId); m != nil {
			m.assignment = bytes.Clone(part.Assignment)
		}
	}
	if largest > c.groups.options.Config.MaxMemberBytes() || c.estimateBytes() > c.groups.maxGroupBytes() {
		for _, m := range c.members.All {
			m.assignment = nil
			c.respondToSync(m, protocol.ErrUnknownServerError)
		}
		c.prepareRebalance()
		return
	}
	c.transitionTo(stateStable)
	c.writeMetadata()
	for _, m := range c.members.All {
		c.respondToSync(m, protocol.ErrNone)
	}
}

// respondToSync responds to the member's pending SyncGroup, if any, and restarts its session timer.
func (c *classicGroup) respondToSync(m *classicMember, code protocol.Error) {
	if m.awaitingSync == nil {
		return
	}
	response := &protocol.SyncGroupResponse{ErrorCode: code}
	switch code {
	case protocol.ErrNone:
		response.ProtocolType, response.ProtocolName, response.Assignment = c.protocolType, c.protocol, m.assignment
	case protocol.ErrRebalanceInProgress:
		m.heartbeats.markNotified(c.groups.host.Now())
	}
	respondOnCommit(c.groups, m.awaitingSync, response)
	m.awaitingSync = nil
	c.resetSessionTimer(m, m.sessionTimeout)
	m.held.add(c.groups.host)
}

// Heartbeat keeps a member's session alive and notifies it of a rebalance. It appends nothing.
// Responses that keep the membership are sent immediately. A response that ends it may depend on an
// uncommitted record, so it waits for the commit.
func (s *Groups) Heartbeat(m *protocol.HeartbeatRequest, reply func(*protocol.HeartbeatResponse, error)) {
	reject := func(err error) {
		code, _ := err.(protocol.Error)
		respondOnCommit(s, reply, &protocol.HeartbeatResponse{ErrorCode: code})
	}
	g := s.groups.At(m.GroupId)
	if g == nil {
		reject(protocol.ErrUnknownMemberId)
		return
	}
	if c := g.asConsumer(); c != nil {
		s.classicHeartbeatInConsumerGroup(c, m, reply)
		return
	}
	c := g.classic
	member, err := c.validateMember(m.MemberId, m.GroupInstanceId)
	switch {
	case err != nil:
		reject(err)
	case m.GenerationId != c.generation:
		member.held.add(s.host)
		reject(protocol.ErrIllegalGeneration)
	default:
		c.resetSessionTimer(member, member.sessionTimeout)
		member.heartbeats.onHeartbeat(c.groups.host.Now())
		response := &protocol.HeartbeatResponse{}
		if c.state == statePreparingRebalance {
			member.heartbeats.markNotified(c.groups.host.Now())
			response.ErrorCode = protocol.ErrRebalanceInProgress
		}
		reply(response, nil)
	}
}

// LeaveGroup removes members immediately, so that their partitions are reassigned without waiting
// for a session timeout.
func (s *Groups) LeaveGroup(m *protocol.LeaveGroupRequest, reply func(*protocol.LeaveGroupResponse, error)) {
	response := &protocol.LeaveGroupResponse{}
	g := s.groups.At(m.GroupId)
	if g == nil {
		for _, identity := range m.Members {
			response.Members = append(response.Members, protocol.MemberResponse{
				MemberId: identity.MemberId, GroupInstanceId: identity.GroupInstanceId, ErrorCode: protocol.ErrUnknownMemberId,
			})
		}
		respondOnCommit(s, reply, response)
		return
	}
	if c := g.asConsumer(); c != nil {
		s.leaveConsumerGroup(c, m, reply)
		return
	}
	left := false
	for _, identity := range m.Members {
		row := protocol.MemberResponse{MemberId: identity.MemberId, GroupInstanceId: identity.GroupInstanceId}
		if err := g.classic.leave(identity); err != nil {
			row.ErrorCode, _ = err.(protocol.Error)
		} else {
			left = true
		}
		response.Members = append(response.Members, row)
	}
	respondOnCommit(s, reply, response)
	if left && g.classic.state != stateEmpty {
		g.classic.maybeRebalance()
	}
	s.removeIfUnused(g)
}

// leave removes one member. An admin client may identify a static member by its group.instance.id
// alone.
func (c *classicGroup) leave(identity protocol.MemberIdentity) error {
	if _, expected := c.pendingMembers.Get(identity.MemberId); expected {
		c.removePendingMember(identity.MemberId)
		return nil
	}
	id := identity.MemberId
	if id == "" && identity.GroupInstanceId.Valid {
		id = c.staticMembers.At(identity.GroupInstanceId.Value)
	}
	m, err := c.validateMember(id, identity.GroupInstanceId)
	if err != nil {
		return err
	}
	if m.awaitingJoin != nil {
		respondOnCommit(c.groups, m.awaitingJoin, &protocol.JoinGroupResponse{ErrorCode: protocol.ErrUnknownMemberId, GenerationId: -1})
		m.awaitingJoin = nil
	}
	if m.awaitingSync != nil {
		respondOnCommit(c.groups, m.awaitingSync, &protocol.SyncGroupResponse{ErrorCode: protocol.ErrUnknownMemberId})
		m.awaitingSync = nil
	}
	c.removeMember(m)
	return nil
}
