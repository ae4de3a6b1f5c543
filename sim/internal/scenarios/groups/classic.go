package groups

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model of a classic group tracks its state, its generation, the pending requests and the
// group's latest record. It checks the response to a pending request at the moment that it is due.
// It learns a new leader from the responses, because any member that has joined may be chosen.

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

const consumerProtocolType = "consumer"

// generationState is what the members of a generation have in common.
type generationState struct {
	generation                 int32
	protocolType, protocolName string
	leader                     string
	emptiedAt                  timeRange // when the last member left
}

type classicState struct {
	generationState
	state                   state
	isInitial, hasNewMember bool // the rebalance started in an empty group; a member joined during the current delay
	pendingMembers          []pendingMember
	joinTimer, syncTimer    *deadline
	subscribedTopics        []string // the topics of this generation
	hasKnownSubscriptions   bool     // the coordinator knows the subscribed topics
	persisted               generationState
	persistedMembers        []member
}

// pendingMember is a member ID that was issued but has not joined yet.
type pendingMember struct {
	id       string
	deadline *deadline
}

// classicMemberState is the state of a member in a classic group.
type classicMemberState struct {
	assignment                 []byte
	awaitingJoin, awaitingSync *call // pending requests
	isNew, isUnsynced          bool
	heartbeatTracker
}

func (m *member) metadata(name string) []byte {
	for _, p := range m.protocols {
		if p.Name == name {
			return p.Metadata
		}
	}
	return nil
}

// isSupportedByAll reports whether all classic members support a protocol.
func (g *group) isSupportedByAll(name string) bool {
	return g.findMember(func(m *member) bool { return m.isClassic() && m.metadata(name) == nil }) == nil
}

// selectProtocol returns the protocol with the most votes among those that all members support.
// Ties are broken by name.
func (g *group) selectProtocol() string {
	var votes []string
	for _, m := range g.members {
		at := slices.IndexFunc(m.protocols, func(p protocol.JoinGroupRequestProtocol) bool { return g.isSupportedByAll(p.Name) })
		votes = append(votes, m.protocols[at].Name)
	}
	return mostVoted(votes)[0]
}

func (g *group) updateSubscribedTopics() {
	g.subscribedTopics, g.hasKnownSubscriptions = nil, g.protocolType == consumerProtocolType
	for _, m := range g.members {
		s, ok := decodeSubscription(m.metadata(g.protocolName))
		g.subscribedTopics, g.hasKnownSubscriptions = append(g.subscribedTopics, s.Topics...), g.hasKnownSubscriptions && ok
	}
}

func (g *group) rebalanceTimeout() (highest time.Duration) {
	for _, m := range g.members {
		highest = max(highest, m.rebalanceTimeout)
	}
	return highest
}

func hasJoined(m *member) bool { return m.awaitingJoin != nil }

// maybeRebalance models a membership change, which starts a rebalance or may complete the current
// one.
func (g *group) maybeRebalance() {
	if g.state != preparing {
		g.prepareRebalance()
	}
	if !g.isInitial && len(g.pendingMembers) == 0 && len(g.filterMembers(hasJoined)) == len(g.members) {
		g.completeJoin()
	}
}

func (g *group) prepareRebalance() {
	for _, m := range g.members {
		m.isNotified, m.isUnsynced = false, false
		if g.state == completing {
			m.assignment = nil
			g.checkSyncResponse(m, protocol.ErrRebalanceInProgress)
		}
	}
	g.isInitial, g.state, g.syncTimer = g.state == empty, preparing, nil
	if delay := g.durationConfig("group.initial.rebalance.delay.ms"); g.isInitial {
		g.delayInitialRebalance(delay, g.rebalanceTimeout()-delay)
	} else {
		g.joinTimer = g.newDeadline(g.rebalanceTimeout(), g.onJoinTimeout)
	}
}

// delayInitialRebalance models the initial delay, which is extended while members keep joining, up
// to the rebalance timeout.
func (g *group) delayInitialRebalance(delay, left time.Duration) {
	g.hasNewMember = false
	g.joinTimer = g.newDeadline(delay, func() {
		if g.hasNewMember && left > 0 {
			g.delayInitialRebalance(min(delay, left), left-delay)
		} else {
			g.completeJoin()
		}
	})
}

// completeJoin starts a generation without the dynamic members that have not joined. Static members
// stay.
func (g *group) completeJoin() {
	g.Step("%s: the rebalance after generation %d completes", g.id, g.generation)
	g.members = g.filterMembers(func(m *member) bool { return m.awaitingJoin != nil || m.instanceID.Valid })
	joined := g.filterMembers(hasJoined)
	if len(joined) == 0 && len(g.members) > 0 {
		g.joinTimer = g.newDeadline(g.rebalanceTimeout(), g.completeJoin)
		return
	}
	g.generation++
	g.joinTimer, g.isInitial = nil, false
	if len(g.members) == 0 {
		g.state, g.protocolName, g.leader, g.emptiedAt = empty, "", "", g.decidedAt
		g.updateSubscribedTopics()
		g.persist()
		return
	}
	if !slices.Contains(joined, g.member(g.leader)) {
		g.leader = responseOf[*protocol.JoinGroupResponse](g.harness, joined[0].awaitingJoin).Leader
	}
	g.state, g.protocolName = completing, g.selectProtocol()
	g.updateSubscribedTopics()
	for _, m := range joined {
		g.checkJoinResponse(m.awaitingJoin, g.joinResponse(m, m.awaitingJoin.version))
	}
	if !slices.Contains(joined, g.member(g.leader)) {
		g.Wrong("the leader %q has not joined", g.leader)
	}
	for _, m := range g.members {
		m.awaitingJoin, m.isNew, m.isUnsynced = nil, false, true
		m.startGeneration(g.decidedAt)
		g.resetSessionTimer(m)
	}
	g.syncTimer = g.newDeadline(g.rebalanceTimeout(), g.onSyncTimeout)
}

func (g *group) onSyncTimeout() {
	late := g.filterMembers(func(m *member) bool { return m.isUnsynced })
	g.Step("%s: the sync timeout expires, with %d members missing", g.id, len(late))
	g.syncTimer = nil
	for _, m := range late {
		g.removeClassic(m)
	}
	if len(late) > 0 {
		g.maybeRebalance()
	}
}

func (g *group) removeClassic(m *member) {
	g.expectError(m.awaitingJoin, protocol.ErrUnknownMemberId)
	g.expectError(m.awaitingSync, protocol.ErrUnknownMemberId)
	g.removeMember(m)
}

// joinResponse returns a member's expected response for the current generation.
func (g *group) joinResponse(m *member, version int16) protocol.JoinGroupResponse {
	want := protocol.JoinGroupResponse{
		GenerationId: g.generation, ProtocolType: ifVersion(version, 7, protocol.String(g.protocolType)), ProtocolName: protocol.String(g.protocolName),
		Leader: g.leader, MemberId: m.id,
	}
	for _, other := range g.filterMembers(func(*member) bool { return m.id == g.leader }) {
		want.Members = append(want.Members, protocol.JoinGroupResponseMember{
			MemberId: other.id, GroupInstanceId: ifVersion(version, 5, other.instanceID), Metadata: other.metadata(g.protocolName),
		})
	}
	return want
}

func (g *group) checkJoinResponse(c *call, want protocol.JoinGroupResponse) {
	got := responseOf[*protocol.JoinGroupResponse](g.harness, c)
	g.Expect(got)
	slices.SortFunc(got.Members, func(a, b protocol.JoinGroupResponseMember) int { return cmp.Compare(a.MemberId, b.MemberId) })
	scenario.Same(g.Run, "JoinGroup response", *got, want)
}

// checkSyncResponse checks the response to a member's pending SyncGroup, if any.
func (g *group) checkSyncResponse(m *member, code protocol.Error) {
	c := m.awaitingSync
	if c == nil {
		return
	}
	m.awaitingSync = nil
	g.resetSessionTimer(m)
	if g.expectError(c, code); code != protocol.ErrNone {
		m.markNotified(g.decidedAt)
		return
	}
	scenario.Same(g.Run, "SyncGroup response", *responseOf[*protocol.SyncGroupResponse](g.harness, c), protocol.SyncGroupResponse{
		ProtocolType: ifVersion(c.version, 5, protocol.String(g.protocolType)), ProtocolName: ifVersion(c.version, 5, protocol.String(g.protocolName)),
		Assignment: m.assignment,
	})
}

// persist records the state that a new coordinator would load. It includes only the selected
// protocol of each member.
func (g *group) persist() {
	g.persisted, g.persistedMembers = g.generationState, nil
	for _, m := range g.members {
		g.persistedMembers = append(g.persistedMembers, member{
			memberIdentity: m.memberIdentity, client: m.client, rebalanceTimeout: m.rebalanceTimeout, sessionTimeout: m.sessionTimeout, classicMemberState: classicMemberState{assignment: m.assignment},
			protocols: []protocol.JoinGroupRequestProtocol{{Name: g.protocolName, Metadata: m.metadata(g.protocolName)}},
		})
	}
}

// restoreClassic resets the group to its latest record.
func (g *group) restoreClassic() {
	g.classicState, g.members = classicState{generationState: g.persisted, persisted: g.persisted, persistedMembers: g.persistedMembers}, nil
	for _, m := range g.persistedMembers {
		g.state = stable
		g.addMember(&m)
		m.startGeneration(g.decidedAt)
		g.resetSessionTimer(&m)
	}
	g.updateSubscribedTopics()
	if len(g.members) > g.intConfig("group.max.size") {
		g.prepareRebalance()
	}
}
