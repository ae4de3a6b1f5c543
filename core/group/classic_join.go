package group

import (
	"bytes"
	"encoding/hex"
	"math"
	"slices"
	"strings"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// newMemberJoinTimeout is how long a client that does not know its member id yet may wait in a rebalance. It can't send heartbeats meanwhile, and
// it may be gone and have asked again.
const newMemberJoinTimeout = 5 * time.Minute

// joinMemberIDRequiredVersion is the version of JoinGroup from which on a dynamic member is given an id first, and joins with it (KIP-394): a client
// that asks again after a time-out is then not counted twice. joinSkipAssignmentVersion is that from which on a leader may be told that nothing is to be
// assigned (KIP-814).
const (
	joinMemberIDRequiredVersion = 4
	joinSkipAssignmentVersion   = 9
)

// JoinGroup has a member take part in the next generation. The answer comes when that begins.
func (s *Groups) JoinGroup(from Client, version int16, m *protocol.JoinGroupRequest, reply func(*protocol.JoinGroupResponse, error)) {
	reject := func(err protocol.Error, id string) {
		respondOnCommit(s, reply, &protocol.JoinGroupResponse{ErrorCode: err, GenerationId: -1, MemberId: id})
	}
	session := time.Duration(m.SessionTimeoutMs) * time.Millisecond
	if session < s.options.Config.MinSessionTimeout || session > s.options.Config.MaxSessionTimeout {
		reject(protocol.ErrInvalidSessionTimeout, m.MemberId)
		return
	}
	if s.groups.At(m.GroupId) == nil && m.MemberId != "" {
		reject(protocol.ErrUnknownMemberId, m.MemberId)
		return
	}
	if g := s.groups.At(m.GroupId); g != nil && g.serverSide != nil {
		if c := g.asConsumer(); c != nil && c.numMembers() > 0 {
			s.joinConsumerGroup(c, from, version, m, reply)
			return
		}
		if m.MemberId != "" {
			reject(protocol.ErrUnknownMemberId, m.MemberId)
			return
		}
		if g.checkTypeChange(typeClassic) != nil {
			reject(protocol.ErrInconsistentGroupProtocol, m.MemberId)
			return
		}
		s.resetToClassic(g)
	}
	c := s.getOrCreate(m.GroupId).classic
	defer s.removeIfUnused(c.group)
	j := joinRequest{classic: c, from: from, version: version, request: m, reply: reply, reject: reject}
	switch {
	case !c.hasCapacityFor(m.MemberId), j.estimateBytes() > s.options.Config.MaxMemberBytes(),
		c.estimateBytes()-j.replacedBytes()+j.estimateBytes() > s.maxGroupBytes():
		reject(protocol.ErrGroupMaxSizeReached, "")
	case !c.supportsProtocols(m.ProtocolType, m.Protocols):
		reject(protocol.ErrInconsistentGroupProtocol, m.MemberId)
	case m.MemberId == "":
		j.joinNewMember()
	default:
		j.joinExistingMember()
	}
}

// hasCapacityFor says whether the group has room for the member.
func (c *classicGroup) hasCapacityFor(id string) bool {
	limit := c.groups.options.Config.MaxSize
	switch c.state {
	case stateEmpty:
		return true
	case statePreparingRebalance:
		if m := c.members.At(id); m != nil && m.awaitingJoin != nil {
			return true
		}
		joined := 0
		for _, m := range c.members.All {
			if m.awaitingJoin != nil {
				joined++
			}
		}
		return joined < limit
	default:
		return c.members.At(id) != nil || c.members.Len() < limit
	}
}

// joinRequest is one JoinGroup request.
type joinRequest struct {
	classic *classicGroup
	from    Client
	version int16
	request *protocol.JoinGroupRequest
	reply   func(*protocol.JoinGroupResponse, error)
	reject  func(protocol.Error, string)
}

func (j *joinRequest) estimateBytes() int {
	n := memberOverheadBytes
	for i := range j.request.Protocols {
		n = max(n, len(j.request.Protocols[i].Metadata)+memberOverheadBytes)
	}
	return n
}

// replacedBytes is what the group keeps of the same member: it is replaced.
func (j *joinRequest) replacedBytes() int {
	id := j.request.MemberId
	if id == "" && j.request.GroupInstanceId.Valid {
		id = j.classic.staticMembers.At(j.request.GroupInstanceId.Value)
	}
	if m := j.classic.members.At(id); m != nil {
		return m.estimateBytes()
	}
	return 0
}

// joinNewMember takes in a client that has no member id.
func (j *joinRequest) joinNewMember() {
	c, id := j.classic, j.classic.groups.newClassicMemberID(j.from, j.request)
	instanceID := j.request.GroupInstanceId
	if !instanceID.Valid && j.version >= joinMemberIDRequiredVersion {
		c.addPendingMember(id, time.Duration(j.request.SessionTimeoutMs)*time.Millisecond)
		j.reject(protocol.ErrMemberIdRequired, id)
		return
	}
	if instanceID.Valid {
		if old, known := c.staticMembers.Get(instanceID.Value); known {
			j.replaceStaticMember(c.members.At(old), id)
			return
		}
	}
	j.addMember(id)
}

// newClassicMemberID makes a member's id. Operators recognise the client in it.
func (s *Groups) newClassicMemberID(from Client, r *protocol.JoinGroupRequest) string {
	id := s.options.NewID()
	name := from.ID
	if r.GroupInstanceId.Valid {
		name = r.GroupInstanceId.Value
	}
	h := hex.EncodeToString(id[:])
	suffix := "-" + h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
	if limit := math.MaxInt16 - len(suffix); len(name) > limit { // the id must fit into a protocol string
		name = strings.ToValidUTF8(name[:limit], "")
	}
	return name + suffix
}

// addPendingMember waits for a member to join with the id that it was given.
func (c *classicGroup) addPendingMember(id string, wait time.Duration) {
	a := &timer{}
	a.set(c.groups.host, wait, func() {
		c.removePendingMember(id)
		if c.state == statePreparingRebalance {
			c.maybeRebalance()
		}
		c.groups.removeIfUnused(c.group)
	})
	c.pendingMembers.Set(id, a)
}

// addMember makes the client a member.
func (j *joinRequest) addMember(id string) {
	c, r := j.classic, j.request
	m := &classicMember{id: id, instanceID: r.GroupInstanceId, client: j.from, isNew: true}
	j.updateMember(m)
	c.protocolType = protocol.String(r.ProtocolType)
	c.addMember(m)
	c.hasNewMember = c.hasNewMember || c.state == statePreparingRebalance && c.isInitialRebalance
	c.estimateBytes()
	c.resetSessionTimer(m, newMemberJoinTimeout)
	c.maybeRebalance()
}

// updateMember takes over what the request says of the member, and leaves the member waiting for the next generation.
func (j *joinRequest) updateMember(m *classicMember) {
	r := j.request
	m.sessionTimeout = time.Duration(r.SessionTimeoutMs) * time.Millisecond
	m.rebalanceTimeout = time.Duration(r.RebalanceTimeoutMs) * time.Millisecond
	if r.RebalanceTimeoutMs < 0 { // version 0 has none
		m.rebalanceTimeout = m.sessionTimeout
	}
	m.protocols = m.protocols[:0:0]
	for _, p := range r.Protocols {
		m.protocols = append(m.protocols, protocol.JoinGroupRequestProtocol{Name: p.Name, Metadata: bytes.Clone(p.Metadata)})
	}
	m.awaitingJoin = j.reply
}

// joinExistingMember takes in a client that knows its member id.
func (j *joinRequest) joinExistingMember() {
	c, r := j.classic, j.request
	if _, expected := c.pendingMembers.Get(r.MemberId); expected && !r.GroupInstanceId.Valid {
		c.removePendingMember(r.MemberId)
		j.addMember(r.MemberId)
		return
	}
	m, err := c.validateMember(r.MemberId, r.GroupInstanceId)
	if err != nil {
		code, _ := err.(protocol.Error)
		j.reject(code, r.MemberId)
		return
	}
	same := slices.EqualFunc(m.protocols, r.Protocols, func(a, b protocol.JoinGroupRequestProtocol) bool {
		return a.Name == b.Name && bytes.Equal(a.Metadata, b.Metadata)
	})
	isLeader := c.leader == m.id
	if mutant.On(mutant.NewPartitionsUnread) {
		isLeader = false
	}
	switch {
	case c.state == stateEmpty:
		j.reject(protocol.ErrUnknownMemberId, r.MemberId)
	case c.state == stateCompletingRebalance && same, c.state == stateStable && same && !isLeader:
		// The client did not get the answer to its last join, or nothing has changed: this generation goes on.
		respondOnCommit(c.groups, j.reply, c.joinResponse(m))
	default:
		if m.awaitingJoin != nil { // the client has given up its earlier request
			respondOnCommit(c.groups, m.awaitingJoin, &protocol.JoinGroupResponse{ErrorCode: protocol.ErrRebalanceInProgress, GenerationId: -1, MemberId: m.id})
		}
		j.updateMember(m)
		c.estimateBytes()
		c.maybeRebalance()
	}
}

// replaceStaticMember has a new process take the place of a static member (KIP-345). Its partitions stay with it, so the others need not stop.
func (j *joinRequest) replaceStaticMember(old *classicMember, id string) {
	c := j.classic
	leader, wasLeader := c.leader, c.leader == old.id
	old.sessionTimer.stop()
	if old.awaitingJoin != nil {
		respondOnCommit(c.groups, old.awaitingJoin, &protocol.JoinGroupResponse{ErrorCode: protocol.ErrFencedInstanceId, GenerationId: -1, MemberId: old.id})
	}
	if old.awaitingSync != nil {
		respondOnCommit(c.groups, old.awaitingSync, &protocol.SyncGroupResponse{ErrorCode: protocol.ErrFencedInstanceId})
	}
	m := &classicMember{id: id, instanceID: old.instanceID, client: j.from, assignment: old.assignment}
	j.updateMember(m)
	c.members.Delete(old.id)
	c.pendingSync.Delete(old.id)
	c.addMember(m)
	if wasLeader {
		c.leader = id
	}
	c.estimateBytes()
	c.resetSessionTimer(m, m.sessionTimeout)
	if c.state != stateStable || c.selectProtocol() != c.protocol.Value {
		c.maybeRebalance()
		return
	}
	c.writeMetadata()
	response := c.joinResponse(m)
	if wasLeader && j.version < joinSkipAssignmentVersion {
		// This client would assign partitions anew, and nobody else would learn of it. So it is not told that it leads.
		response.Leader, response.Members = leader, nil
	}
	response.SkipAssignment = wasLeader && j.version >= joinSkipAssignmentVersion
	m.awaitingJoin = nil
	respondOnCommit(c.groups, j.reply, response)
}

// joinResponse is what a member is told of the present generation. The leader learns of everybody.
func (c *classicGroup) joinResponse(m *classicMember) *protocol.JoinGroupResponse {
	response := &protocol.JoinGroupResponse{
		GenerationId: c.generation, ProtocolType: c.protocolType, ProtocolName: c.protocol, Leader: c.leader, MemberId: m.id,
	}
	if c.leader != m.id {
		return response
	}
	for _, other := range c.members.All {
		metadata, _ := other.protocolMetadata(c.protocol.Value)
		response.Members = append(response.Members, protocol.JoinGroupResponseMember{
			MemberId: other.id, GroupInstanceId: other.instanceID, Metadata: metadata,
		})
	}
	return response
}
