package precondition

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/violation"
)

// This file checks that a coordinator removes a member only at a request, or after its session timeout
// or rebalance timeout. The responses to the member's requests show the earliest time at which each
// timeout can have started.

type memberKey struct{ group, member string }

func (k memberKey) clone() memberKey {
	return memberKey{strings.Clone(k.group), strings.Clone(k.member)}
}

// timeouts are those of a member. The zero value justifies any removal.
type timeouts struct {
	session, rebalance time.Duration
	groupType          string // whose config has the session timeout; "" in the classic protocol
}

// membership is what this process has told a member.
type membership struct {
	renewedAt task.Instant // its session timeout has started then or later

	// These are for the classic protocol.
	isUnconfirmed bool         // it has only had heartbeats without an error, as while its group is loading
	rebalancingAt task.Instant // its rebalance timeout has started then or later
	isRebalancing bool         // it has joined or was told to, and has not synced since
	firstJoin     uint64       // the starts of its JoinGroup requests since then, or 0
	lastJoin      uint64

	// syncedGeneration is that of its latest successful SyncGroup at this process, or 0. A static member
	// belongs to a later generation without having joined it, and its time to sync then runs.
	syncedGeneration int32

	removal *memberRemoval // the latest one, of a member of a classic group
}

// memberRemoval is a removal without a request.
type memberRemoval struct {
	sequence     uint64
	at, loadedAt task.Instant
}

func (p *Process) membershipOf(key memberKey) *membership {
	if p.members[key] == nil {
		p.members[key.clone()] = &membership{}
	}
	return p.members[key]
}

// heartbeat is a heartbeat of a consumer, streams or share group.
type heartbeat struct {
	memberKey
	groupType          string
	epoch, rebalanceMs int32
}

func heartbeatOf(m protocol.Message) (_ heartbeat, isHeartbeat bool) {
	switch m := m.(type) {
	case *protocol.ConsumerGroupHeartbeatRequest:
		return heartbeat{memberKey{m.GroupId, m.MemberId}, "consumer", m.MemberEpoch, m.RebalanceTimeoutMs}, true
	case *protocol.StreamsGroupHeartbeatRequest:
		return heartbeat{memberKey{m.GroupId, m.MemberId}, "streams", m.MemberEpoch, m.RebalanceTimeoutMs}, true
	case *protocol.ShareGroupHeartbeatRequest:
		return heartbeat{memberKey{m.GroupId, m.MemberId}, "share", m.MemberEpoch, 0}, true
	}
	return heartbeat{}, false
}

// recordTimeouts records the timeouts that apply to a heartbeat. It may omit an unchanged rebalance
// timeout. A classic member stays one until a response shows that the heartbeat was accepted.
func (p *Process) recordTimeouts(h heartbeat, isAccepted bool) {
	rebalance := time.Duration(h.rebalanceMs) * time.Millisecond
	if h.rebalanceMs < 0 {
		rebalance = p.run.memberTimeouts[h.memberKey].rebalance
	}
	next := timeouts{p.sessionTimeout(h.group, h.groupType), rebalance, h.groupType}
	if known, isKnown := p.run.memberTimeouts[h.memberKey]; isKnown && known.groupType == "" && !isAccepted {
		next.groupType = ""
	}
	p.run.lowerTimeouts(h.memberKey, next)
}

func (p *Process) sessionTimeout(group, groupType string) time.Duration {
	overrides := func(name string) (string, bool) { return p.image().GroupSetting(group, name) }
	return p.broker.RunningConfig.OfGroup(overrides).Times(groupType).Session
}

func (c *Checker) lowerTimeouts(key memberKey, next timeouts) {
	known, isKnown := c.memberTimeouts[key]
	if isKnown {
		next.session, next.rebalance = min(next.session, known.session), min(next.rebalance, known.rebalance)
	}
	if next != known || !isKnown {
		c.memberTimeouts[key.clone()] = next
	}
}

// recordJoin records a JoinGroup request as soon as its member's ID is known.
func (p *Process) recordJoin(m *protocol.JoinGroupRequest, member string, started *request) {
	if member == "" {
		return
	}
	key, session := memberKey{m.GroupId, member}, time.Duration(m.SessionTimeoutMs)*time.Millisecond
	rebalance := time.Duration(m.RebalanceTimeoutMs) * time.Millisecond
	if rebalance < 0 { // version 0
		rebalance = session
	}
	p.run.lowerTimeouts(key, timeouts{session: session, rebalance: rebalance})
	s := p.membershipOf(key)
	s.isRebalancing, s.firstJoin, s.lastJoin = true, cmp.Or(s.firstJoin, started.since), max(s.lastJoin, started.since)
}

// recordMemberResponse records a response that confirms a membership.
func (p *Process) recordMemberResponse(r *wire.Request, started *request) {
	switch response := r.InterceptedResponse().(type) {
	case *protocol.JoinGroupResponse:
		if response.ErrorCode == protocol.ErrNone {
			p.recordJoined(r.Message.(*protocol.JoinGroupRequest), response.MemberId, started)
		}
	case *protocol.SyncGroupResponse:
		m := r.Message.(*protocol.SyncGroupRequest)
		if response.ErrorCode != protocol.ErrNone {
			return
		}
		s := p.renew(memberKey{m.GroupId, m.MemberId}, started)
		s.syncedGeneration = m.GenerationId
		if s.lastJoin < started.since {
			s.rebalancingAt, s.isRebalancing, s.firstJoin = max(s.rebalancingAt, started.at), false, 0
		}
	case *protocol.HeartbeatResponse:
		m := r.Message.(*protocol.HeartbeatRequest)
		mustRejoin := response.ErrorCode == protocol.ErrRebalanceInProgress
		if response.ErrorCode != protocol.ErrNone && !mustRejoin {
			return
		}
		key := memberKey{m.GroupId, m.MemberId}
		wasConfirmed := p.isConfirmedMember(key)
		s := p.renew(key, started)
		s.isUnconfirmed, s.isRebalancing = !wasConfirmed && !mustRejoin, s.isRebalancing || mustRejoin
		awaitsSync := s.syncedGeneration != 0 && s.syncedGeneration != m.GenerationId
		if !s.isRebalancing && !awaitsSync {
			s.rebalancingAt = max(s.rebalancingAt, started.at)
		}
	case *protocol.ConsumerGroupHeartbeatResponse:
		p.recordHeartbeat(r.Message, response.ErrorCode, started)
	case *protocol.StreamsGroupHeartbeatResponse:
		p.recordHeartbeat(r.Message, response.ErrorCode, started)
	case *protocol.ShareGroupHeartbeatResponse:
		p.recordHeartbeat(r.Message, response.ErrorCode, started)
	}
}

func (p *Process) recordHeartbeat(m protocol.Message, code protocol.Error, started *request) {
	if h, _ := heartbeatOf(m); code == protocol.ErrNone && h.epoch >= 0 {
		p.recordTimeouts(h, true)
		p.renew(h.memberKey, started)
	}
}

func (p *Process) renew(key memberKey, started *request) *membership {
	s := p.membershipOf(key)
	s.renewedAt, s.isUnconfirmed = max(s.renewedAt, started.at), false
	return s
}

// isConfirmedMember reports whether this process has shown that it knows the member.
func (p *Process) isConfirmedMember(key memberKey) bool {
	return p.members[key] != nil && !p.members[key].isUnconfirmed
}

// recordJoined records that a member has learned its generation.
func (p *Process) recordJoined(m *protocol.JoinGroupRequest, member string, started *request) {
	key := memberKey{m.GroupId, member}
	p.recordJoin(m, member, started)
	s := p.renew(key, started)
	// The time to sync starts with this response, unless it repeats a lost one, or the generation may
	// have begun without this static member.
	mayBeRepeated := s.firstJoin != started.since || m.GroupInstanceId.Valid && m.MemberId != ""
	if !mayBeRepeated {
		s.rebalancingAt = p.now()
	}
	// Only this response shows that the request was handled before a removal that has overtaken it.
	if s.removal != nil && s.removal.sequence > started.since {
		p.checkTimedOut(key, *s.removal, s.rebalancingAt)
	}
}

// OnMemberRemoved implements the observer of package group.
func (p *Process) OnMemberRemoved(group, member string) {
	key := memberKey{group, member}
	t, w := p.coordinatorOf(protocol.ConsumerOffsets, group, 0)
	isOfEarlierHistory := p.run.env.FirstProducerID != 0 && !p.isConfirmedMember(key) // rule S54
	if t == nil || isOfEarlierHistory || p.isRemovalRequested(key) {
		return
	}
	s, removal := p.membershipOf(key), memberRemoval{p.run.next(), p.now(), t.beganAt}
	assignments := t.group(group).members[member]
	switch {
	case p.run.memberTimeouts[key].groupType != "":
		p.checkTimedOut(key, removal, t.revokingSince(assignments, w))
	case assignments.latest() != nil: // a consumer group accepts a JoinGroup of a removed member
		p.checkTimedOut(key, removal, s.rebalancingAt)
	default:
		s.removal = &removal
		p.checkTimedOut(key, removal, s.rebalancingAt)
	}
}

// isRemovalRequested reports whether a request in progress removes or replaces the member, or may do so
// by an instance ID.
func (p *Process) isRemovalRequested(key memberKey) bool {
	return anyRequest(p, func(_ *wire.Request, m protocol.Message) bool {
		switch m := m.(type) {
		case *protocol.LeaveGroupRequest:
			return m.GroupId == key.group && (m.MemberId == key.member ||
				slices.ContainsFunc(m.Members, func(id protocol.MemberIdentity) bool {
					return id.MemberId == key.member || id.MemberId == ""
				}))
		case *protocol.JoinGroupRequest:
			return m.GroupId == key.group && m.MemberId == "" && m.GroupInstanceId.Valid &&
				p.run.memberTimeouts[key].groupType != ""
		}
		h, isHeartbeat := heartbeatOf(m)
		return isHeartbeat && h.memberKey == key && h.epoch < 0
	})
}

// revokingSince returns when a member's current revocation was appended in this term. It is Never
// without a revocation, or while the member cannot know of it because it is not committed.
func (t *term) revokingSince(v *version[*assignment], w window) task.Instant {
	var first *batch
	for ; v != nil && v.value != nil && v.value.isRevoking; v = v.previous {
		first = v.batch
	}
	switch {
	case first == nil || first.end > w.committed:
		return task.Never
	case first.epoch != t.epoch:
		return t.beganAt
	}
	return first.at
}

// checkTimedOut checks a removal without a request. A new coordinator restarts both timeouts.
func (p *Process) checkTimedOut(key memberKey, removal memberRemoval, rebalancingAt task.Instant) {
	limits := p.run.memberTimeouts[key]
	if limits.groupType != "" {
		limits.session = min(limits.session, p.sessionTimeout(key.group, limits.groupType))
	}
	idle := removal.at.Sub(max(p.membershipOf(key).renewedAt, removal.loadedAt))
	hasTimedOut, rebalance := idle >= limits.session, "has not started"
	if rebalancingAt <= removal.at {
		elapsed := removal.at.Sub(max(rebalancingAt, removal.loadedAt))
		hasTimedOut, rebalance = hasTimedOut || elapsed >= limits.rebalance, fmt.Sprintf("has run for at most %v", elapsed)
	}
	if !p.require(unjustifiedGroupChange, hasTimedOut) {
		p.reportf(unjustifiedGroupChange,
			"removes member %.100q of group %.100q after at most %v of its session timeout of %v, "+
				"and its rebalance timeout of %v %s",
			key.member, violation.Group(key.group), idle, limits.session, limits.rebalance, rebalance)
	}
}
