package groups

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// findClassic returns the member of a SyncGroup or Heartbeat, which also names a generation, or the
// expected error.
func (g *group) findClassic(w memberIdentity, generation int32) (*member, protocol.Error) {
	m, code := g.validateMember(w)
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

// protocolOf returns the protocol type and name that a member's SyncGroup must have. The name is
// empty while the group has chosen none.
func (g *group) protocolOf(m *member) (protocolType, name protocol.NullString) {
	if g.consumer != nil {
		return protocol.String(consumerProtocolType), protocol.String(m.protocols[0].Name)
	}
	return protocol.String(g.protocolType), protocol.String(g.protocolName)
}

// sync sends a SyncGroup and updates the model.
func (g *group) sync(r *protocol.SyncGroupRequest) {
	version := g.randomVersion(r, r.GroupInstanceId, 3)
	r.ProtocolType, r.ProtocolName = ifVersion(version, 5, r.ProtocolType), ifVersion(version, 5, r.ProtocolName)
	g.Step("%s: SyncGroup v%d of %s in generation %d", g.id, version, r.MemberId, r.GenerationId)
	c := g.sendDeferred(anyClient, r, version)
	m, code := g.findClassic(memberIdentity{r.MemberId, r.GroupInstanceId}, r.GenerationId)
	if m == nil {
		g.expectError(c, code)
		return
	}
	switch protocolType, name := g.protocolOf(m); {
	case r.ProtocolType.Valid && r.ProtocolType != protocolType, r.ProtocolName.Valid && name.Value != "" && r.ProtocolName != name:
		g.expectError(c, protocol.ErrInconsistentGroupProtocol)
	case g.consumer != nil:
		g.syncConsumer(m, c, r)
	case g.state == preparing:
		g.expectError(c, protocol.ErrRebalanceInProgress)
		m.markNotified(g.decidedAt)
	default:
		g.checkSyncResponse(m, protocol.ErrRebalanceInProgress)
		m.awaitingSync, m.isUnsynced = c, false
		if g.state == stable {
			g.checkSyncResponse(m, protocol.ErrNone)
		} else if m.id == g.leader {
			g.applyAssignment(r.Assignments)
		}
	}
}

// applyAssignment applies the leader's assignment. Members that it omits get an empty one.
func (g *group) applyAssignment(parts []protocol.SyncGroupRequestAssignment) {
	for _, m := range g.members {
		m.assignment = nil
		if at := slices.IndexFunc(parts, func(p protocol.SyncGroupRequestAssignment) bool { return p.MemberId == m.id }); at >= 0 {
			m.assignment = parts[at].Assignment
		}
		g.checkSyncResponse(m, protocol.ErrNone)
	}
	g.state = stable
	g.persist()
}

// classicHeartbeat sends a Heartbeat and updates the model.
func (g *group) classicHeartbeat(w memberIdentity, generation int32) {
	r := &protocol.HeartbeatRequest{GroupId: g.id, GenerationId: generation, MemberId: w.id, GroupInstanceId: w.instanceID}
	g.Step("%s: Heartbeat of %s in generation %d", g.id, w.id, generation)
	response := roundTrip[*protocol.HeartbeatResponse](g, anyClient, r, g.randomVersion(r, w.instanceID, 3))
	m, code := g.findClassic(w, generation)
	if m != nil {
		g.resetSessionTimer(m)
		m.onHeartbeat(g.decidedAt)
		if g.state == preparing {
			code = protocol.ErrRebalanceInProgress
			m.markNotified(g.decidedAt)
		} else if g.consumer != nil && g.mustRejoin(m) {
			code = protocol.ErrRebalanceInProgress
			g.startJoinTimer(m)
		}
	}
	g.Expect(response, code)
}

// batchLeaveVersion is the first version of LeaveGroup that names several members.
const batchLeaveVersion = 3

// leave sends a LeaveGroup and updates the model.
func (g *group) leave(all []memberIdentity) {
	r := &protocol.LeaveGroupRequest{GroupId: g.id}
	version := g.randomVersion(r, all[0].instanceID, batchLeaveVersion)
	if len(all) > 1 {
		version = max(version, batchLeaveVersion)
	}
	if version < batchLeaveVersion {
		r.MemberId = all[0].id
	}
	for _, w := range ifVersion(version, batchLeaveVersion, all) {
		r.Members = append(r.Members, protocol.MemberIdentity{MemberId: w.id, GroupInstanceId: w.instanceID})
	}
	g.Step("%s: LeaveGroup v%d of %v", g.id, version, all)
	response := roundTrip[*protocol.LeaveGroupResponse](g, anyClient, r, version)
	want := protocol.LeaveGroupResponse{Members: g.removeLeaving(all)}
	if version < batchLeaveVersion {
		want = protocol.LeaveGroupResponse{ErrorCode: want.Members[0].ErrorCode}
	}
	scenario.Same(g.Run, "LeaveGroup response", *response, want)
}

// removeLeaving removes the valid members of a LeaveGroup. A static member may be identified by its
// group.instance.id alone.
func (g *group) removeLeaving(all []memberIdentity) (rows []protocol.MemberResponse) {
	var removed []*member
	for _, w := range all {
		row := protocol.MemberResponse{MemberId: w.id, GroupInstanceId: w.instanceID}
		if holder := g.staticMember(w.instanceID); w.id == "" && holder != nil {
			w.id = holder.id
		}
		var m *member
		if !g.removePendingMember(w.id) {
			m, row.ErrorCode = g.validateMember(w)
		}
		if m != nil && g.consumer == nil {
			g.removeClassic(m)
		} else if m != nil && !slices.Contains(removed, m) {
			removed = append(removed, m)
		}
		rows = append(rows, row)
	}
	if len(removed) > 0 {
		g.removeConsumers(removed...)
	} else if g.state != empty && slices.ContainsFunc(rows, func(row protocol.MemberResponse) bool { return row.ErrorCode == protocol.ErrNone }) {
		g.maybeRebalance()
	}
	return rows
}
