package group

import (
	"bytes"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// resetSessionTimer removes the member if it does not show itself for so long.
func (c *classicGroup) resetSessionTimer(m *classicMember, d time.Duration) {
	m.sessionTimer.set(c.groups.host, d, func() { c.onSessionTimeout(m) })
}

// onSessionTimeout is told that a member's session is over. A member that waits for an answer of ours is not to blame, unless it is new: a client
// without an id may be gone, and have joined again as somebody else.
func (c *classicGroup) onSessionTimeout(m *classicMember) {
	awaitsResponse := m.awaitingJoin != nil && !m.isNew || m.awaitingSync != nil
	if mutant.On(mutant.WaitingIsSilent) {
		c.respondToSync(m, protocol.ErrUnknownMemberId)
		awaitsResponse = false
	}
	if awaitsResponse {
		return
	}
	if m.awaitingJoin != nil {
		respondOnCommit(c.groups, m.awaitingJoin, &protocol.JoinGroupResponse{ErrorCode: protocol.ErrUnknownMemberId, GenerationId: -1})
		m.awaitingJoin = nil
	}
	c.removeMember(m)
	c.maybeRebalance()
}

// SyncGroup gives a member its part of the present generation. The leader brings everybody's along; until it has, the others wait.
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
	switch {
	case err != nil:
		reject(err)
	case m.GenerationId != c.generation:
		reject(protocol.ErrIllegalGeneration)
	case m.ProtocolType.Valid && m.ProtocolType != c.protocolType, m.ProtocolName.Valid && m.ProtocolName != c.protocol:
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
		if member.awaitingSync != nil { // the client has given up its earlier request
			c.respondToSync(member, protocol.ErrRebalanceInProgress)
		}
		member.awaitingSync = reply
		if member.id == c.leader {
			c.applyAssignment(m.Assignments)
		}
	}
}

// applyAssignment takes the leader's assignment, and gives every member that waits its part.
func (c *classicGroup) applyAssignment(parts []protocol.SyncGroupRequestAssignment) {
	for _, m := range c.members.All {
		m.assignment = nil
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

// respondToSync answers the member's SyncGroup, if it waits for one, and begins its session anew.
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
}

// Heartbeat keeps a member's session alive, and tells it of a rebalance. It appends nothing. What lets the member go on is answered at
// once. What ends its membership may rest on a record that is not committed yet, so that answer waits.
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

// LeaveGroup takes members out at once, so that their partitions need not wait for their sessions to end.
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

// leave takes one member out. An operator may name a static member by its group.instance.id alone.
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
