package groups

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// findClassic is find for SyncGroup and Heartbeat, which name a generation.
func (g *group) findClassic(w who, generation int32) (*member, protocol.Error) {
	m, code := g.find(w)
	switch {
	case m == nil:
		return nil, code
	case !m.isClassic():
		return nil, protocol.ErrUnknownMemberId
	case generation != g.generationOf(w):
		return nil, protocol.ErrIllegalGeneration
	}
	return m, protocol.ErrNone
}

// protocolOf returns the protocol type and the protocol that are right in a member's SyncGroup.
func (g *group) protocolOf(m *member) (protocolType, name protocol.NullString) {
	if g.consumer != nil {
		return protocol.String(consumerType), protocol.String(m.protocols[0].Name)
	}
	return protocol.String(g.protocolType), protocol.String(g.chosen)
}

// sync sends a SyncGroup and has the model follow.
func (g *group) sync(r *protocol.SyncGroupRequest) {
	version := g.versionFor(r, r.GroupInstanceId, 3)
	r.ProtocolType, r.ProtocolName = since(version, 5, r.ProtocolType), since(version, 5, r.ProtocolName)
	g.Step("%s: SyncGroup v%d of %s in generation %d", g.id, version, r.MemberId, r.GenerationId)
	c := g.post(anyClient, r, version)
	m, code := g.findClassic(who{r.MemberId, r.GroupInstanceId}, r.GenerationId)
	if m == nil {
		g.refused(c, code)
		return
	}
	switch protocolType, name := g.protocolOf(m); {
	case r.ProtocolType.Valid && r.ProtocolType != protocolType, r.ProtocolName.Valid && r.ProtocolName != name:
		g.refused(c, protocol.ErrInconsistentGroupProtocol)
	case g.consumer != nil:
		g.syncConsumer(m, c, r)
	case g.state == preparing:
		g.refused(c, protocol.ErrRebalanceInProgress)
		m.tell(g.at)
	default:
		g.answerSync(m, protocol.ErrRebalanceInProgress)
		m.sync, m.isUnsynced = c, false
		if g.state == stable {
			g.answerSync(m, protocol.ErrNone)
		} else if m.id == g.leader {
			g.assign(r.Assignments)
		}
	}
}

// assign takes the leader's assignment. Members that it leaves out get nothing.
func (g *group) assign(parts []protocol.SyncGroupRequestAssignment) {
	for _, m := range g.members {
		m.assignment = nil
		if at := slices.IndexFunc(parts, func(p protocol.SyncGroupRequestAssignment) bool { return p.MemberId == m.id }); at >= 0 {
			m.assignment = parts[at].Assignment
		}
		g.answerSync(m, protocol.ErrNone)
	}
	g.state = stable
	g.record()
}

// beat sends a Heartbeat and has the model follow.
func (g *group) beat(w who, generation int32) {
	r := &protocol.HeartbeatRequest{GroupId: g.id, GenerationId: generation, MemberId: w.id, GroupInstanceId: w.instance}
	g.Step("%s: Heartbeat of %s in generation %d", g.id, w.id, generation)
	answer := ask[*protocol.HeartbeatResponse](g, anyClient, r, g.versionFor(r, w.instance, 3))
	m, code := g.findClassic(w, generation)
	if m != nil {
		g.watch(m)
		m.beat(g.at)
		if g.state == preparing {
			code = protocol.ErrRebalanceInProgress
			m.tell(g.at)
		} else if g.consumer != nil && g.hasNews(m) {
			code = protocol.ErrRebalanceInProgress
			g.awaitJoin(m)
		}
	}
	g.Expect(answer, code)
}

// batchSince is the version of LeaveGroup from which on it names several members.
const batchSince = 3

// leave sends a LeaveGroup and has the model follow.
func (g *group) leave(all []who) {
	r := &protocol.LeaveGroupRequest{GroupId: g.id}
	version := g.versionFor(r, all[0].instance, batchSince)
	if len(all) > 1 {
		version = max(version, batchSince)
	}
	if version < batchSince {
		r.MemberId = all[0].id
	}
	for _, w := range since(version, batchSince, all) {
		r.Members = append(r.Members, protocol.MemberIdentity{MemberId: w.id, GroupInstanceId: w.instance})
	}
	g.Step("%s: LeaveGroup v%d of %v", g.id, version, all)
	answer := ask[*protocol.LeaveGroupResponse](g, anyClient, r, version)
	want := protocol.LeaveGroupResponse{Members: g.takeOut(all)}
	if version < batchSince {
		want = protocol.LeaveGroupResponse{ErrorCode: want.Members[0].ErrorCode}
	}
	scenario.Same(g.Run, "the answer to LeaveGroup", *answer, want)
}

// takeOut removes those of a LeaveGroup that may leave. A static member may be named by its group.instance.id alone.
func (g *group) takeOut(all []who) (rows []protocol.MemberResponse) {
	var gone []*member
	for _, w := range all {
		row := protocol.MemberResponse{MemberId: w.id, GroupInstanceId: w.instance}
		if holder := g.holder(w.instance); w.id == "" && holder != nil {
			w.id = holder.id
		}
		var m *member
		if !g.stopExpecting(w.id) {
			m, row.ErrorCode = g.find(w)
		}
		if m != nil && g.consumer == nil {
			g.removeClassic(m)
		} else if m != nil && !slices.Contains(gone, m) {
			gone = append(gone, m)
		}
		rows = append(rows, row)
	}
	if len(gone) > 0 {
		g.removeConsumers(gone...)
	} else if g.state != empty && slices.ContainsFunc(rows, func(row protocol.MemberResponse) bool { return row.ErrorCode == protocol.ErrNone }) {
		g.changed()
	}
	return rows
}
