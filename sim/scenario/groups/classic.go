package groups

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model of a classic group knows its state, its generation, which requests wait, and what the group's latest record says. It judges the answer to
// a waiting request at the moment when that is due. It takes a new leader from the answers, since any member that has joined may lead.

type state int

const (
	empty state = iota
	preparing
	completing
	stable
)

func (s state) String() string {
	return [...]string{"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"}[s]
}

const consumerType = "consumer"

// agreement is what the members of a generation have in common.
type agreement struct {
	generation           int32
	protocolType, chosen string
	leader               string
	emptied              span // when the last member went
}

type classic struct {
	agreement
	state                state
	isInitial, hasGrown  bool // the rebalance began in an empty group; a member came during its present delay
	expected             []expected
	joinLimit, syncLimit *alarm
	subscribed           []string // the topics of this generation
	isReadable           bool     // the coordinator knows these topics
	recorded             agreement
	recordedMembers      []member
}

// expected is a member id that was given out, and has not been joined with.
type expected struct {
	id    string
	alarm *alarm
}

// inClassic is what a member has in a classic group.
type inClassic struct {
	assignment        []byte
	join, sync        *call // that wait
	isNew, isUnsynced bool
	pulse
}

func (m *member) metadata(name string) []byte {
	for _, p := range m.protocols {
		if p.Name == name {
			return p.Metadata
		}
	}
	return nil
}

// suitsAll says whether all members of the classic protocol have a protocol.
func (g *group) suitsAll(name string) bool {
	return g.first(func(m *member) bool { return m.isClassic() && m.metadata(name) == nil }) == nil
}

// vote returns the protocol that most members prefer among those that all have. A tie goes by name.
func (g *group) vote() string {
	var votes []string
	for _, m := range g.members {
		at := slices.IndexFunc(m.protocols, func(p protocol.JoinGroupRequestProtocol) bool { return g.suitsAll(p.Name) })
		votes = append(votes, m.protocols[at].Name)
	}
	return elected(votes)[0]
}

func (g *group) noteSubscriptions() {
	g.subscribed, g.isReadable = nil, g.protocolType == consumerType
	for _, m := range g.members {
		s, ok := readSubscription(m.metadata(g.chosen))
		g.subscribed, g.isReadable = append(g.subscribed, s.Topics...), g.isReadable && ok
	}
}

func (g *group) rebalanceTimeout() (most time.Duration) {
	for _, m := range g.members {
		most = max(most, m.patience)
	}
	return most
}

func hasJoined(m *member) bool { return m.join != nil }

// changed follows a change of the members: a rebalance begins, or the one under way may end.
func (g *group) changed() {
	if g.state != preparing {
		g.prepare()
	}
	if !g.isInitial && len(g.expected) == 0 && len(g.those(hasJoined)) == len(g.members) {
		g.beginGeneration()
	}
}

func (g *group) prepare() {
	for _, m := range g.members {
		m.isTold, m.isUnsynced = false, false
		if g.state == completing {
			m.assignment = nil
			g.answerSync(m, protocol.ErrRebalanceInProgress)
		}
	}
	g.isInitial, g.state, g.syncLimit = g.state == empty, preparing, nil
	if delay := g.duration("group.initial.rebalance.delay.ms"); g.isInitial {
		g.awaitMore(delay, g.rebalanceTimeout()-delay)
	} else {
		g.joinLimit = g.after(g.rebalanceTimeout(), g.joinTimeIsUp)
	}
}

// awaitMore is the initial delay. It is repeated while members keep coming, up to the rebalance timeout.
func (g *group) awaitMore(delay, left time.Duration) {
	g.hasGrown = false
	g.joinLimit = g.after(delay, func() {
		if g.hasGrown && left > 0 {
			g.awaitMore(min(delay, left), left-delay)
		} else {
			g.beginGeneration()
		}
	})
}

// beginGeneration goes on without the dynamic members that have not joined. Static ones stay.
func (g *group) beginGeneration() {
	g.Step("%s: the rebalance after generation %d ends", g.id, g.generation)
	g.members = g.those(func(m *member) bool { return m.join != nil || m.instance.Valid })
	joined := g.those(hasJoined)
	if len(joined) == 0 && len(g.members) > 0 {
		g.joinLimit = g.after(g.rebalanceTimeout(), g.beginGeneration)
		return
	}
	g.generation++
	g.joinLimit, g.isInitial = nil, false
	if len(g.members) == 0 {
		g.state, g.chosen, g.leader, g.emptied = empty, "", "", g.at
		g.noteSubscriptions()
		g.record()
		return
	}
	if !slices.Contains(joined, g.member(g.leader)) {
		g.leader = answerOf[*protocol.JoinGroupResponse](g.stage, joined[0].join).Leader
	}
	g.state, g.chosen = completing, g.vote()
	g.noteSubscriptions()
	for _, m := range joined {
		g.judgeJoin(m.join, g.invitation(m, m.join.version))
	}
	if !slices.Contains(joined, g.member(g.leader)) {
		g.Wrong("the leader %q has not joined", g.leader)
	}
	for _, m := range g.members {
		m.join, m.isNew, m.isUnsynced = nil, false, true
		m.begin(g.at)
		g.watch(m)
	}
	g.syncLimit = g.after(g.rebalanceTimeout(), g.removeUnsynced)
}

func (g *group) removeUnsynced() {
	late := g.those(func(m *member) bool { return m.isUnsynced })
	g.Step("%s: the time to sync is up, and %d members are late", g.id, len(late))
	g.syncLimit = nil
	for _, m := range late {
		g.removeClassic(m)
	}
	if len(late) > 0 {
		g.changed()
	}
}

func (g *group) removeClassic(m *member) {
	g.refused(m.join, protocol.ErrUnknownMemberId)
	g.refused(m.sync, protocol.ErrUnknownMemberId)
	g.drop(m)
}

// invitation returns what a member is told of the present generation.
func (g *group) invitation(m *member, version int16) protocol.JoinGroupResponse {
	want := protocol.JoinGroupResponse{
		GenerationId: g.generation, ProtocolType: since(version, 7, protocol.String(g.protocolType)), ProtocolName: protocol.String(g.chosen),
		Leader: g.leader, MemberId: m.id,
	}
	for _, other := range g.those(func(*member) bool { return m.id == g.leader }) {
		want.Members = append(want.Members, protocol.JoinGroupResponseMember{
			MemberId: other.id, GroupInstanceId: since(version, 5, other.instance), Metadata: other.metadata(g.chosen),
		})
	}
	return want
}

func (g *group) judgeJoin(c *call, want protocol.JoinGroupResponse) {
	got := answerOf[*protocol.JoinGroupResponse](g.stage, c)
	g.Expect(got)
	slices.SortFunc(got.Members, func(a, b protocol.JoinGroupResponseMember) int { return cmp.Compare(a.MemberId, b.MemberId) })
	scenario.Same(g.Run, "the answer to JoinGroup", *got, want)
}

// answerSync judges the answer to a member's SyncGroup, if one waits.
func (g *group) answerSync(m *member, code protocol.Error) {
	c := m.sync
	if c == nil {
		return
	}
	m.sync = nil
	g.watch(m)
	if g.refused(c, code); code != protocol.ErrNone {
		m.tell(g.at)
		return
	}
	scenario.Same(g.Run, "the answer to SyncGroup", *answerOf[*protocol.SyncGroupResponse](g.stage, c), protocol.SyncGroupResponse{
		ProtocolType: since(c.version, 5, protocol.String(g.protocolType)), ProtocolName: since(c.version, 5, protocol.String(g.chosen)),
		Assignment: m.assignment,
	})
}

// record notes what the next coordinator will know. Of each member's protocols that is the chosen one alone.
func (g *group) record() {
	g.recorded, g.recordedMembers = g.agreement, nil
	for _, m := range g.members {
		g.recordedMembers = append(g.recordedMembers, member{
			who: m.who, client: m.client, patience: m.patience, session: m.session, inClassic: inClassic{assignment: m.assignment},
			protocols: []protocol.JoinGroupRequestProtocol{{Name: g.chosen, Metadata: m.metadata(g.chosen)}},
		})
	}
}

// restoreClassic makes the group what its latest record says.
func (g *group) restoreClassic() {
	g.classic, g.members = classic{agreement: g.recorded, recorded: g.recorded, recordedMembers: g.recordedMembers}, nil
	for _, m := range g.recordedMembers {
		g.state = stable
		g.add(&m)
		m.begin(g.at)
		g.watch(&m)
	}
	g.noteSubscriptions()
	if len(g.members) > g.number("group.max.size") {
		g.prepare()
	}
}
