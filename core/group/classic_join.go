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

// newMemberWait is how long a client that does not know its member id yet may wait in a rebalance. It can't send heartbeats meanwhile, and
// it may be gone and have asked again.
const newMemberWait = 5 * time.Minute

// memberIDSince is the version of JoinGroup from which on a dynamic member is given an id first, and joins with it (KIP-394): a client
// that asks again after a time-out is then not counted twice. skipSince is that from which on a leader may be told that nothing is to be
// assigned (KIP-814).
const (
	memberIDSince = 4
	skipSince     = 9
)

// JoinGroup has a member take part in the next generation. The answer comes when that begins.
func (s *Groups) JoinGroup(from Client, version int16, m *protocol.JoinGroupRequest, reply func(*protocol.JoinGroupResponse, error)) {
	refuse := func(err protocol.Error, id string) {
		later(s, reply, &protocol.JoinGroupResponse{ErrorCode: err, GenerationId: -1, MemberId: id})
	}
	session := time.Duration(m.SessionTimeoutMs) * time.Millisecond
	if session < s.options.Settings.SessionMin || session > s.options.Settings.SessionMax {
		refuse(protocol.ErrInvalidSessionTimeout, m.MemberId)
		return
	}
	if s.groups.At(m.GroupId) == nil && m.MemberId != "" {
		refuse(protocol.ErrUnknownMemberId, m.MemberId)
		return
	}
	if g := s.groups.At(m.GroupId); g != nil && g.modern != nil {
		if c := g.consumer(); c != nil && c.size() > 0 {
			s.joinConsumer(c, from, version, m, reply)
			return
		}
		if m.MemberId != "" {
			refuse(protocol.ErrUnknownMemberId, m.MemberId)
			return
		}
		if g.mayBecome(typeClassic) != nil {
			refuse(protocol.ErrInconsistentGroupProtocol, m.MemberId)
			return
		}
		s.giveWay(g)
	}
	c := s.obtain(m.GroupId).classic
	defer s.forgetIfEmpty(c.group)
	j := join{classic: c, from: from, version: version, request: m, reply: reply, refuse: refuse}
	switch {
	case !c.accepts(m.MemberId), j.bytes() > s.options.Settings.MemberBytesMax(),
		c.weigh()-j.formerBytes()+j.bytes() > s.groupBytesMax():
		refuse(protocol.ErrGroupMaxSizeReached, "")
	case !c.supports(m.ProtocolType, m.Protocols):
		refuse(protocol.ErrInconsistentGroupProtocol, m.MemberId)
	case m.MemberId == "":
		j.anew()
	default:
		j.again()
	}
}

// accepts says whether the group has room for the member.
func (c *classic) accepts(id string) bool {
	most := c.groups.options.Settings.SizeMax
	switch c.state {
	case stateEmpty:
		return true
	case statePreparing:
		if m := c.members.At(id); m != nil && m.join != nil {
			return true
		}
		joined := 0
		for _, m := range c.members.All {
			if m.join != nil {
				joined++
			}
		}
		return joined < most
	default:
		return c.members.At(id) != nil || c.members.Len() < most
	}
}

// join is one JoinGroup request.
type join struct {
	classic *classic
	from    Client
	version int16
	request *protocol.JoinGroupRequest
	reply   func(*protocol.JoinGroupResponse, error)
	refuse  func(protocol.Error, string)
}

func (j *join) bytes() int {
	n := memberOverhead
	for i := range j.request.Protocols {
		n = max(n, len(j.request.Protocols[i].Metadata)+memberOverhead)
	}
	return n
}

// formerBytes is what the group keeps of the same member: it is replaced.
func (j *join) formerBytes() int {
	id := j.request.MemberId
	if id == "" && j.request.GroupInstanceId.Valid {
		id = j.classic.static.At(j.request.GroupInstanceId.Value)
	}
	if m := j.classic.members.At(id); m != nil {
		return m.bytes()
	}
	return 0
}

// anew takes in a client that has no member id.
func (j *join) anew() {
	c, id := j.classic, j.classic.groups.newMemberID(j.from, j.request)
	instance := j.request.GroupInstanceId
	if !instance.Valid && j.version >= memberIDSince {
		c.expect(id, time.Duration(j.request.SessionTimeoutMs)*time.Millisecond)
		j.refuse(protocol.ErrMemberIdRequired, id)
		return
	}
	if instance.Valid {
		if old, known := c.static.Get(instance.Value); known {
			j.replace(c.members.At(old), id)
			return
		}
	}
	j.add(id)
}

// newMemberID makes a member's id. Operators recognise the client in it.
func (s *Groups) newMemberID(from Client, r *protocol.JoinGroupRequest) string {
	id := s.options.NewID()
	name := from.ID
	if r.GroupInstanceId.Valid {
		name = r.GroupInstanceId.Value
	}
	h := hex.EncodeToString(id[:])
	suffix := "-" + h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
	if most := math.MaxInt16 - len(suffix); len(name) > most { // the id must fit into a protocol string
		name = strings.ToValidUTF8(name[:most], "")
	}
	return name + suffix
}

// expect waits for a member to join with the id that it was given.
func (c *classic) expect(id string, wait time.Duration) {
	a := &alarm{}
	a.set(c.groups.host, wait, func() {
		c.forget(id)
		if c.state == statePreparing {
			c.changed()
		}
		c.groups.forgetIfEmpty(c.group)
	})
	c.expected.Set(id, a)
}

// add makes the client a member.
func (j *join) add(id string) {
	c, r := j.classic, j.request
	m := &member{id: id, instance: r.GroupInstanceId, client: j.from, isNew: true}
	j.update(m)
	c.protocolType = protocol.String(r.ProtocolType)
	c.add(m)
	c.grown = c.grown || c.state == statePreparing && c.initial
	c.weigh()
	c.watch(m, newMemberWait)
	c.changed()
}

// update takes over what the request says of the member, and leaves the member waiting for the next generation.
func (j *join) update(m *member) {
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
	m.join = j.reply
}

// again takes in a client that knows its member id.
func (j *join) again() {
	c, r := j.classic, j.request
	if _, expected := c.expected.Get(r.MemberId); expected && !r.GroupInstanceId.Valid {
		c.forget(r.MemberId)
		j.add(r.MemberId)
		return
	}
	m, err := c.check(r.MemberId, r.GroupInstanceId)
	if err != nil {
		code, _ := err.(protocol.Error)
		j.refuse(code, r.MemberId)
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
		j.refuse(protocol.ErrUnknownMemberId, r.MemberId)
	case c.state == stateCompleting && same, c.state == stateStable && same && !isLeader:
		// The client did not get the answer to its last join, or nothing has changed: this generation goes on.
		later(c.groups, j.reply, c.invitation(m))
	default:
		if m.join != nil { // the client has given up its earlier request
			later(c.groups, m.join, &protocol.JoinGroupResponse{ErrorCode: protocol.ErrRebalanceInProgress, GenerationId: -1, MemberId: m.id})
		}
		j.update(m)
		c.weigh()
		c.changed()
	}
}

// replace has a new process take the place of a static member (KIP-345). Its partitions stay with it, so the others need not stop.
func (j *join) replace(old *member, id string) {
	c := j.classic
	leader, wasLeader := c.leader, c.leader == old.id
	old.session.stop()
	if old.join != nil {
		later(c.groups, old.join, &protocol.JoinGroupResponse{ErrorCode: protocol.ErrFencedInstanceId, GenerationId: -1, MemberId: old.id})
	}
	if old.sync != nil {
		later(c.groups, old.sync, &protocol.SyncGroupResponse{ErrorCode: protocol.ErrFencedInstanceId})
	}
	m := &member{id: id, instance: old.instance, client: j.from, assignment: old.assignment}
	j.update(m)
	c.members.Delete(old.id)
	c.unsynced.Delete(old.id)
	c.add(m)
	if wasLeader {
		c.leader = id
	}
	c.weigh()
	c.watch(m, m.sessionTimeout)
	if c.state != stateStable || c.choose() != c.protocol.Value {
		c.changed()
		return
	}
	c.record()
	answer := c.invitation(m)
	if wasLeader && j.version < skipSince {
		// This client would assign partitions anew, and nobody else would learn of it. So it is not told that it leads.
		answer.Leader, answer.Members = leader, nil
	}
	answer.SkipAssignment = wasLeader && j.version >= skipSince
	m.join = nil
	later(c.groups, j.reply, answer)
}

// invitation is what a member is told of the present generation. The leader learns of everybody.
func (c *classic) invitation(m *member) *protocol.JoinGroupResponse {
	answer := &protocol.JoinGroupResponse{
		GenerationId: c.generation, ProtocolType: c.protocolType, ProtocolName: c.protocol, Leader: c.leader, MemberId: m.id,
	}
	if c.leader != m.id {
		return answer
	}
	for _, other := range c.members.All {
		metadata, _ := other.has(c.protocol.Value)
		answer.Members = append(answer.Members, protocol.JoinGroupResponseMember{
			MemberId: other.id, GroupInstanceId: other.instance, Metadata: metadata,
		})
	}
	return answer
}
