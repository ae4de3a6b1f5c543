package groups

import (
	"reflect"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// joining is a JoinGroup that was sent.
type joining struct {
	*call
	who
	request *protocol.JoinGroupRequest
}

// The versions of JoinGroup from which on a dynamic member is given its id first, and a leader may be told to assign nothing.
const idFirstSince, skipSince = 4, 9

// newMemberWait is how long a member may wait for its first generation.
const newMemberWait = 5 * time.Minute

// join sends a JoinGroup and has the model follow. It returns the member id that the client is told to join with, or "".
func (g *group) join(client string, r *protocol.JoinGroupRequest) (required string) {
	version := g.versionFor(r, r.GroupInstanceId, 5)
	g.Step("%s: JoinGroup v%d of %q, instance %q, with %d protocols", g.id, version, r.MemberId, r.GroupInstanceId.Value, len(r.Protocols))
	j := joining{g.post(client, r, version), who{r.MemberId, r.GroupInstanceId}, r}
	switch session := fromMilliseconds(r.SessionTimeoutMs); {
	case g.id == "":
		g.refused(j.call, protocol.ErrInvalidGroupId)
	case session < sessionLeast*g.unit || session > sessionMost*g.unit:
		g.refused(j.call, protocol.ErrInvalidSessionTimeout)
	case g.consumer != nil && len(g.members) > 0:
		return g.joinConsumer(j)
	case j.id != "" && (g.consumer != nil || !g.exists()):
		g.refused(j.call, protocol.ErrUnknownMemberId)
	case g.consumer != nil:
		g.generation, g.consumer = g.consumer.epoch, nil
		fallthrough
	default:
		return g.joinClassic(j)
	}
	return ""
}

func (g *group) joinClassic(j joining) (required string) {
	switch {
	case !g.hasRoom(g.member(j.id)):
		g.refused(j.call, protocol.ErrGroupMaxSizeReached)
	case j.request.ProtocolType == "" || len(g.members) > 0 && j.request.ProtocolType != g.protocolType || !g.fits(j):
		g.refused(j.call, protocol.ErrInconsistentGroupProtocol)
	case j.needsID():
		id := g.requiredID(j)
		g.expected = append(g.expected, expected{id, g.after(fromMilliseconds(j.request.SessionTimeoutMs), func() {
			if g.stopExpecting(id); g.state == preparing {
				g.changed()
			}
		})})
		return id
	case j.id == "" && g.holder(j.instance) != nil:
		g.replaceClassic(g.holder(j.instance), j)
	case j.id == "":
		g.admit(g.learnID(), j)
	case !j.instance.Valid && g.stopExpecting(j.id):
		g.admit(j.id, j)
	default:
		g.rejoin(j)
	}
	return ""
}

// hasRoom says whether group.max.size lets a member join, or a new one. During a rebalance only those count that have joined.
func (g *group) hasRoom(m *member) bool {
	if g.state == preparing {
		return m != nil && m.join != nil || len(g.those(hasJoined)) < g.number("group.max.size")
	}
	return m != nil || len(g.members) < g.number("group.max.size")
}

// fits says whether the client has a protocol that all members have.
func (g *group) fits(j joining) bool {
	return slices.ContainsFunc(j.request.Protocols, func(p protocol.JoinGroupRequestProtocol) bool { return g.suitsAll(p.Name) })
}

func (j joining) needsID() bool { return j.id == "" && !j.instance.Valid && j.version >= idFirstSince }

func (g *group) requiredID(j joining) string {
	g.refused(j.call, protocol.ErrMemberIdRequired)
	id := g.fresh(answerOf[*protocol.JoinGroupResponse](g.stage, j.call).MemberId)
	g.past = append(g.past, who{id: id})
	return id
}

// fresh returns a member id that the coordinator has made. Nobody may have had it before.
func (g *group) fresh(id string) string {
	if id == "" || slices.ContainsFunc(g.past, func(w who) bool { return w.id == id }) {
		g.Wrong("a new member has the id %q, which is not new", id)
	}
	return id
}

// learnID finds the id of the member that has just joined. Its own answer may still wait.
func (g *group) learnID() string {
	for _, m := range g.describeClassic(g.coordinator(), scenario.Latest, g.id)[0].Members {
		if g.member(m.MemberId) == nil {
			return g.fresh(m.MemberId)
		}
	}
	g.Wrong("the group has no new member")
	return ""
}

func (g *group) stopExpecting(id string) (was bool) {
	before := len(g.expected)
	g.expected = slices.DeleteFunc(g.expected, func(e expected) bool { return e.id == id })
	return len(g.expected) < before
}

// update gives the member what the request says of it.
func (j joining) update(m *member) {
	m.protocols, m.session, m.patience = j.request.Protocols, fromMilliseconds(j.request.SessionTimeoutMs), fromMilliseconds(j.request.RebalanceTimeoutMs)
	if j.version == 0 {
		m.patience = m.session
	}
}

func (g *group) newClassic(id string, j joining) *member {
	m := &member{who: who{id, j.instance}, client: j.client, inClassic: inClassic{join: j.call}}
	j.update(m)
	m.begin(g.at)
	g.add(m)
	return m
}

func (g *group) admit(id string, j joining) {
	m := g.newClassic(id, j)
	m.isNew, m.silence = true, g.after(newMemberWait, func() { g.lose(m, "its wait for a first generation") })
	g.protocolType, g.hasGrown = j.request.ProtocolType, true
	g.changed()
}

// rejoin follows a member that joins with its id. If it brings nothing new, the generation goes on, unless the leader of a stable group asks.
func (g *group) rejoin(j joining) {
	m, code := g.find(j.who)
	if m == nil {
		g.refused(j.call, code)
		return
	}
	if reflect.DeepEqual(m.protocols, j.request.Protocols) && (g.state == completing || g.state == stable && g.leader != m.id) {
		g.judgeJoin(j.call, g.invitation(m, j.version))
		return
	}
	g.refused(m.join, protocol.ErrRebalanceInProgress)
	j.update(m)
	m.join = j.call
	g.changed()
}

// replaceClassic follows a static member's next process. A stable group goes on without a rebalance, if the vote stays the same.
func (g *group) replaceClassic(old *member, j joining) {
	id, leads := g.learnID(), g.leader == old.id
	g.refused(old.join, protocol.ErrFencedInstanceId)
	g.refused(old.sync, protocol.ErrFencedInstanceId)
	g.drop(old)
	m := g.newClassic(id, j)
	if m.assignment = old.assignment; leads {
		g.leader = id
	}
	g.watch(m)
	if g.state != stable || g.vote() != g.chosen {
		g.changed()
		return
	}
	want := g.invitation(m, j.version)
	if want.SkipAssignment = leads && j.version >= skipSince; leads && j.version < skipSince {
		want.Leader, want.Members = old.id, nil
	}
	g.judgeJoin(j.call, want)
	m.join = nil
	g.record()
}
