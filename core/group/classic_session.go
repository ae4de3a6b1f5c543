package group

import (
	"bytes"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// watch removes the member if it does not show itself for so long.
func (c *classic) watch(m *member, d time.Duration) {
	m.session.set(c.groups.host, d, func() { c.lost(m) })
}

// lost is told that a member's session is over. A member that waits for an answer of ours is not to blame, unless it is new: a client
// without an id may be gone, and have joined again as somebody else.
func (c *classic) lost(m *member) {
	awaitsResponse := m.join != nil && !m.isNew || m.sync != nil
	if mutant.On(mutant.WaitingIsSilent) {
		c.answerSync(m, protocol.ErrUnknownMemberId)
		awaitsResponse = false
	}
	if awaitsResponse {
		return
	}
	if m.join != nil {
		later(c.groups, m.join, &protocol.JoinGroupResponse{ErrorCode: protocol.ErrUnknownMemberId, GenerationId: -1})
		m.join = nil
	}
	c.remove(m)
	c.changed()
}

// SyncGroup gives a member its part of the present generation. The leader brings everybody's along; until it has, the others wait.
func (s *Groups) SyncGroup(m *protocol.SyncGroupRequest, reply func(*protocol.SyncGroupResponse, error)) {
	refuse := func(err error) {
		code, _ := err.(protocol.Error)
		later(s, reply, &protocol.SyncGroupResponse{ErrorCode: code})
	}
	g := s.groups.At(m.GroupId)
	if c := g.consumer(); c != nil {
		s.syncConsumer(c, m, reply)
		return
	}
	if g == nil || g.classic.members.Len() == 0 {
		refuse(protocol.ErrUnknownMemberId)
		return
	}
	c := g.classic
	member, err := c.check(m.MemberId, m.GroupInstanceId)
	switch {
	case err != nil:
		refuse(err)
	case m.GenerationId != c.generation:
		refuse(protocol.ErrIllegalGeneration)
	case m.ProtocolType.Valid && m.ProtocolType != c.protocolType, m.ProtocolName.Valid && m.ProtocolName != c.protocol:
		refuse(protocol.ErrInconsistentGroupProtocol)
	case c.state == statePreparing:
		member.pulse.tell(c.groups.host.Now())
		refuse(protocol.ErrRebalanceInProgress)
	case c.state == stateStable:
		c.unsynced.Delete(member.id)
		member.sync = reply
		c.answerSync(member, protocol.ErrNone)
	default:
		c.unsynced.Delete(member.id)
		if member.sync != nil { // the client has given up its earlier request
			c.answerSync(member, protocol.ErrRebalanceInProgress)
		}
		member.sync = reply
		if member.id == c.leader {
			c.assign(m.Assignments)
		}
	}
}

// assign takes the leader's assignment, and gives every member that waits its part.
func (c *classic) assign(parts []protocol.SyncGroupRequestAssignment) {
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
	if largest > c.groups.options.Settings.MemberBytesMax() || c.weigh() > c.groups.groupBytesMax() {
		for _, m := range c.members.All {
			m.assignment = nil
			c.answerSync(m, protocol.ErrUnknownServerError)
		}
		c.prepare()
		return
	}
	c.move(stateStable)
	c.record()
	for _, m := range c.members.All {
		c.answerSync(m, protocol.ErrNone)
	}
}

// answerSync answers the member's SyncGroup, if it waits for one, and begins its session anew.
func (c *classic) answerSync(m *member, code protocol.Error) {
	if m.sync == nil {
		return
	}
	answer := &protocol.SyncGroupResponse{ErrorCode: code}
	switch code {
	case protocol.ErrNone:
		answer.ProtocolType, answer.ProtocolName, answer.Assignment = c.protocolType, c.protocol, m.assignment
	case protocol.ErrRebalanceInProgress:
		m.pulse.tell(c.groups.host.Now())
	}
	later(c.groups, m.sync, answer)
	m.sync = nil
	c.watch(m, m.sessionTimeout)
}

// Heartbeat keeps a member's session alive, and tells it of a rebalance. It appends nothing. What lets the member go on is answered at
// once. What ends its membership may rest on a record that is not committed yet, so that answer waits.
func (s *Groups) Heartbeat(m *protocol.HeartbeatRequest, reply func(*protocol.HeartbeatResponse, error)) {
	refuse := func(err error) {
		code, _ := err.(protocol.Error)
		later(s, reply, &protocol.HeartbeatResponse{ErrorCode: code})
	}
	g := s.groups.At(m.GroupId)
	if g == nil {
		refuse(protocol.ErrUnknownMemberId)
		return
	}
	if c := g.consumer(); c != nil {
		s.beatConsumer(c, m, reply)
		return
	}
	c := g.classic
	member, err := c.check(m.MemberId, m.GroupInstanceId)
	switch {
	case err != nil:
		refuse(err)
	case m.GenerationId != c.generation:
		refuse(protocol.ErrIllegalGeneration)
	default:
		c.watch(member, member.sessionTimeout)
		member.pulse.beat(c.groups.host.Now())
		answer := &protocol.HeartbeatResponse{}
		if c.state == statePreparing {
			member.pulse.tell(c.groups.host.Now())
			answer.ErrorCode = protocol.ErrRebalanceInProgress
		}
		reply(answer, nil)
	}
}

// LeaveGroup takes members out at once, so that their partitions need not wait for their sessions to end.
func (s *Groups) LeaveGroup(m *protocol.LeaveGroupRequest, reply func(*protocol.LeaveGroupResponse, error)) {
	answer := &protocol.LeaveGroupResponse{}
	g := s.groups.At(m.GroupId)
	if g == nil {
		for _, who := range m.Members {
			answer.Members = append(answer.Members, protocol.MemberResponse{
				MemberId: who.MemberId, GroupInstanceId: who.GroupInstanceId, ErrorCode: protocol.ErrUnknownMemberId,
			})
		}
		later(s, reply, answer)
		return
	}
	if c := g.consumer(); c != nil {
		s.leaveConsumerGroup(c, m, reply)
		return
	}
	left := false
	for _, who := range m.Members {
		row := protocol.MemberResponse{MemberId: who.MemberId, GroupInstanceId: who.GroupInstanceId}
		if err := g.classic.leave(who); err != nil {
			row.ErrorCode, _ = err.(protocol.Error)
		} else {
			left = true
		}
		answer.Members = append(answer.Members, row)
	}
	later(s, reply, answer)
	if left && g.classic.state != stateEmpty {
		g.classic.changed()
	}
	s.forgetIfEmpty(g)
}

// leave takes one member out. An operator may name a static member by its group.instance.id alone.
func (c *classic) leave(who protocol.MemberIdentity) error {
	if _, expected := c.expected.Get(who.MemberId); expected {
		c.forget(who.MemberId)
		return nil
	}
	id := who.MemberId
	if id == "" && who.GroupInstanceId.Valid {
		id = c.static.At(who.GroupInstanceId.Value)
	}
	m, err := c.check(id, who.GroupInstanceId)
	if err != nil {
		return err
	}
	if m.join != nil {
		later(c.groups, m.join, &protocol.JoinGroupResponse{ErrorCode: protocol.ErrUnknownMemberId, GenerationId: -1})
		m.join = nil
	}
	if m.sync != nil {
		later(c.groups, m.sync, &protocol.SyncGroupResponse{ErrorCode: protocol.ErrUnknownMemberId})
		m.sync = nil
	}
	c.remove(m)
	return nil
}
