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

// newMemberJoinTimeout limits how long a client that does not know its member ID yet may wait in a
// rebalance. It cannot send heartbeats, and it may have abandoned the request and retried.
const newMemberJoinTimeout = 5 * time.Minute

// joinMemberIDRequiredVersion is the first version of JoinGroup in which a dynamic member is issued
// an ID and must join again with it (KIP-394), so that a retry after a timeout does not add a
// second member. joinSkipAssignmentVersion is the first version that can tell the leader to skip
// the assignment (KIP-814).
const (
	joinMemberIDRequiredVersion = 4
	joinSkipAssignmentVersion   = 9
)

// JoinGroup adds a member to the next generation. It responds when that generation starts.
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
	if s.admitJoin(m) != nil {
		reject(protocol.ErrPolicyViolation, m.MemberId)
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

// hasCapacityFor reports whether the member fits within the group's size limit.
func (c *classicGroup) hasCapacityFor(id string) bool {
	limit := c.groups.options.Config.MaxSize
	if c.members.Len() < limit {
		return true
	}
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
		return c.members.At(id) != nil
	}
}

// joinRequest is a JoinGroup request in progress.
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

// replacedBytes returns the size of the existing member that this request would replace.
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

// joinNewMember handles a request without a member ID.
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

// newClassicMemberID generates a member ID whose prefix identifies the client to operators.
func (s *Groups) newClassicMemberID(from Client, r *protocol.JoinGroupRequest) string {
	id := s.options.NewID()
	name := from.ID
	if r.GroupInstanceId.Valid {
		name = r.GroupInstanceId.Value
	}
	h := hex.EncodeToString(id[:])
	suffix := "-" + h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
	if limit := math.MaxInt16 - len(suffix); len(name) > limit { // the ID must fit into a protocol string
		name = strings.ToValidUTF8(name[:limit], "")
	}
	return name + suffix
}

// addPendingMember waits for a member to join with the ID that it was issued.
func (c *classicGroup) addPendingMember(id string, wait time.Duration) {
	a := &timer{}
	a.setFromCommit(c.groups.host, wait, func() {
		c.removePendingMember(id)
		if c.state == statePreparingRebalance {
			c.maybeRebalance()
		}
		c.groups.removeIfUnused(c.group)
	})
	c.pendingMembers.Set(id, a)
}

// addMember adds the client to the group.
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

// updateMember updates the member from the request, and leaves it waiting for the next generation.
func (j *joinRequest) updateMember(m *classicMember) {
	r := j.request
	m.sessionTimeout = time.Duration(r.SessionTimeoutMs) * time.Millisecond
	m.rebalanceTimeout = time.Duration(r.RebalanceTimeoutMs) * time.Millisecond
	if r.RebalanceTimeoutMs < 0 { // version 0 has no rebalance timeout
		m.rebalanceTimeout = m.sessionTimeout
	}
	m.protocols = m.protocols[:0:0]
	for _, p := range r.Protocols {
		m.protocols = append(m.protocols, protocol.JoinGroupRequestProtocol{Name: p.Name, Metadata: bytes.Clone(p.Metadata)})
	}
	m.awaitingJoin = j.reply
}

// joinExistingMember handles a request with a member ID.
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
		// The client missed the response to its last join, or nothing has changed. The generation
		// continues.
		respondOnCommit(c.groups, j.reply, c.joinResponse(m))
		m.held.add(c.groups.host)
	default:
		if m.awaitingJoin != nil { // the client has abandoned its earlier request
			respondOnCommit(c.groups, m.awaitingJoin, &protocol.JoinGroupResponse{ErrorCode: protocol.ErrRebalanceInProgress, GenerationId: -1, MemberId: m.id})
		}
		c.cachedTotals.add(m, -1)
		j.updateMember(m)
		c.cachedTotals.add(m, 1)
		c.estimateBytes()
		c.maybeRebalance()
	}
}

// replaceStaticMember replaces a static member with a new process (KIP-345). The assignment is
// kept, so the other members need not rebalance.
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
	c.cachedTotals.add(old, -1)
	c.pendingSync.Delete(old.id)
	c.addMember(m)
	if wasLeader {
		c.leader = id
	}
	c.estimateBytes()
	c.resetSessionTimer(m, m.sessionTimeout)
	keepsAssignment := c.state == stateStable
	if mutant.On(mutant.StaticReplacedSilently) && c.state == stateCompletingRebalance {
		keepsAssignment = true
	}
	if !keepsAssignment || c.selectProtocol() != c.protocol.Value {
		c.maybeRebalance()
		return
	}
	needsWrite := true
	if mutant.On(mutant.StaticReplacementUnwritten) {
		needsWrite = false
	}
	if mutant.On(mutant.StaticReplacedSilently) {
		needsWrite = c.state == stateStable
	}
	if needsWrite {
		c.writeMetadata()
	}
	response := c.joinResponse(m)
	if wasLeader && j.version < joinSkipAssignmentVersion {
		// An older client would compute a new assignment that no other member receives, so it is
		// not told that it is the leader.
		response.Leader, response.Members = leader, nil
	}
	response.SkipAssignment = wasLeader && j.version >= joinSkipAssignmentVersion
	m.awaitingJoin = nil
	respondOnCommit(c.groups, j.reply, response)
	m.held.add(c.groups.host)
}

// joinResponse returns a member's response for the current generation. The leader's response lists
// all members.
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
