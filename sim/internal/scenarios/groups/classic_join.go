package groups

import (
	"reflect"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// joinCall is a JoinGroup in flight.
type joinCall struct {
	*call
	memberIdentity
	request *protocol.JoinGroupRequest
}

// The first versions of JoinGroup with MEMBER_ID_REQUIRED, and with SkipAssignment.
const memberIDRequiredVersion, skipAssignmentVersion = 4, 9

// newMemberJoinTimeout is how long a member may wait for its first generation.
const newMemberJoinTimeout = 5 * time.Minute

// join sends a JoinGroup and updates the model. It returns the member ID that the client must join
// again with, or "".
func (g *group) join(client string, r *protocol.JoinGroupRequest) (required string) {
	version := g.randomVersion(r, r.GroupInstanceId, 5)
	g.Step("%s: JoinGroup v%d of %q, instance %q, with %d protocols", g.id, version, r.MemberId, r.GroupInstanceId.Value, len(r.Protocols))
	j := joinCall{g.sendDeferred(client, r, version), memberIdentity{r.MemberId, r.GroupInstanceId}, r}
	switch session := fromMilliseconds(r.SessionTimeoutMs); {
	case g.id == "":
		g.expectError(j.call, protocol.ErrInvalidGroupId)
	case session < minSession*g.unit || session > maxSession*g.unit:
		g.expectError(j.call, protocol.ErrInvalidSessionTimeout)
	case g.consumer != nil && len(g.members) > 0:
		return g.joinConsumer(j)
	case j.id != "" && (g.consumer != nil || !g.exists()):
		g.expectError(j.call, protocol.ErrUnknownMemberId)
	case g.consumer != nil:
		g.generation, g.consumer = g.consumer.epoch, nil
		fallthrough
	default:
		return g.joinClassic(j)
	}
	return ""
}

func (g *group) joinClassic(j joinCall) (required string) {
	switch {
	case !g.hasCapacityFor(g.member(j.id)):
		g.expectError(j.call, protocol.ErrGroupMaxSizeReached)
	case j.request.ProtocolType == "" || len(g.members) > 0 && j.request.ProtocolType != g.protocolType || !g.sharesProtocol(j):
		g.expectError(j.call, protocol.ErrInconsistentGroupProtocol)
	case j.needsID():
		id := g.expectMemberIDRequired(j)
		g.pendingMembers = append(g.pendingMembers, pendingMember{id, g.newDeadline(fromMilliseconds(j.request.SessionTimeoutMs), func() {
			if g.removePendingMember(id); g.state == preparing {
				g.maybeRebalance()
			}
		})})
		return id
	case j.id == "" && g.staticMember(j.instanceID) != nil:
		g.replaceStaticClassic(g.staticMember(j.instanceID), j)
	case j.id == "":
		g.addNewMember(g.discoverMemberID(), j)
	case !j.instanceID.Valid && g.removePendingMember(j.id):
		g.addNewMember(j.id, j)
	default:
		g.rejoin(j)
	}
	return ""
}

// hasCapacityFor reports whether group.max.size admits a member, or a new one if m is nil. During a
// rebalance only the members that have joined count.
func (g *group) hasCapacityFor(m *member) bool {
	if g.state == preparing {
		return m != nil && m.awaitingJoin != nil || len(g.filterMembers(hasJoined)) < g.intConfig("group.max.size")
	}
	return m != nil || len(g.members) < g.intConfig("group.max.size")
}

// sharesProtocol reports whether the client has a protocol that all members support.
func (g *group) sharesProtocol(j joinCall) bool {
	return slices.ContainsFunc(j.request.Protocols, func(p protocol.JoinGroupRequestProtocol) bool { return g.isSupportedByAll(p.Name) })
}

func (j joinCall) needsID() bool {
	return j.id == "" && !j.instanceID.Valid && j.version >= memberIDRequiredVersion
}

func (g *group) expectMemberIDRequired(j joinCall) string {
	g.expectError(j.call, protocol.ErrMemberIdRequired)
	id := g.checkNewMemberID(responseOf[*protocol.JoinGroupResponse](g.harness, j.call).MemberId)
	g.knownMembers = append(g.knownMembers, memberIdentity{id: id})
	return id
}

// checkNewMemberID checks that a member ID from the coordinator was never used before, and returns
// it.
func (g *group) checkNewMemberID(id string) string {
	if id == "" || slices.ContainsFunc(g.knownMembers, func(w memberIdentity) bool { return w.id == id }) {
		g.Wrong("a new member got ID %q, which is empty or was used before", id)
	}
	return id
}

// discoverMemberID finds the ID of the member that has just joined, whose response may still be
// pending.
func (g *group) discoverMemberID() string {
	for _, m := range g.describeClassic(g.coordinator(), scenario.Latest, g.id)[0].Members {
		if g.member(m.MemberId) == nil {
			return g.checkNewMemberID(m.MemberId)
		}
	}
	g.Wrong("the group has no new member")
	return ""
}

func (g *group) removePendingMember(id string) (was bool) {
	before := len(g.pendingMembers)
	g.pendingMembers = slices.DeleteFunc(g.pendingMembers, func(e pendingMember) bool { return e.id == id })
	return len(g.pendingMembers) < before
}

// updateMember updates the member from the request.
func (j joinCall) updateMember(m *member) {
	m.protocols, m.sessionTimeout, m.rebalanceTimeout = j.request.Protocols, fromMilliseconds(j.request.SessionTimeoutMs), fromMilliseconds(j.request.RebalanceTimeoutMs)
	if j.version == 0 {
		m.rebalanceTimeout = m.sessionTimeout
	}
}

func (g *group) newClassicMember(id string, j joinCall) *member {
	m := &member{memberIdentity: memberIdentity{id, j.instanceID}, client: j.client, classicMemberState: classicMemberState{awaitingJoin: j.call}}
	j.updateMember(m)
	m.startGeneration(g.decidedAt)
	g.addMember(m)
	return m
}

func (g *group) addNewMember(id string, j joinCall) {
	m := g.newClassicMember(id, j)
	m.isNew, m.sessionTimer = true, g.newDeadline(newMemberJoinTimeout, func() { g.expireMember(m, "the join timeout for new members") })
	g.protocolType, g.hasNewMember = j.request.ProtocolType, true
	g.maybeRebalance()
}

// rejoin models a member that joins with its ID. If nothing changed, the generation continues,
// unless the member is the leader of a stable group. The response then renews the member's session.
func (g *group) rejoin(j joinCall) {
	m, code := g.validateMember(j.memberIdentity)
	if m == nil {
		g.expectError(j.call, code)
		return
	}
	if reflect.DeepEqual(m.protocols, j.request.Protocols) && (g.state == completing || g.state == stable && g.leader != m.id) {
		g.checkJoinResponse(j.call, g.joinResponse(m, j.version))
		g.resetSessionTimer(m)
		return
	}
	g.expectError(m.awaitingJoin, protocol.ErrRebalanceInProgress)
	j.updateMember(m)
	m.awaitingJoin = j.call
	g.maybeRebalance()
}

// replaceStaticClassic models the restart of a static member. A stable group does not rebalance
// unless the selected protocol would change.
func (g *group) replaceStaticClassic(old *member, j joinCall) {
	id, leads := g.discoverMemberID(), g.leader == old.id
	g.expectError(old.awaitingJoin, protocol.ErrFencedInstanceId)
	g.expectError(old.awaitingSync, protocol.ErrFencedInstanceId)
	g.removeMember(old)
	m := g.newClassicMember(id, j)
	if m.assignment = old.assignment; leads {
		g.leader = id
	}
	g.resetSessionTimer(m)
	if g.state != stable || g.selectProtocol() != g.protocolName {
		g.maybeRebalance()
		return
	}
	want := g.joinResponse(m, j.version)
	if want.SkipAssignment = leads && j.version >= skipAssignmentVersion; leads && j.version < skipAssignmentVersion {
		want.Leader, want.Members = old.id, nil
	}
	g.checkJoinResponse(j.call, want)
	m.awaitingJoin = nil
	g.persist()
}
