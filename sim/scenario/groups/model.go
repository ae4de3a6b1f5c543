package groups

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model of a group knows its members and its offsets. The group speaks the classic protocol (classic.go), unless it has a consumer
// (consumer.go). Members keep their models when the group changes its protocol (migration.go).

type group struct {
	*harness
	id      string
	members []*member // by id
	offsets map[namedPartition]committedOffset
	classicState
	consumer *consumerGroupState

	sessionTimeout, heartbeatInterval time.Duration    // of members of the new protocol
	commonProtocolType                string           // the protocol type with which most members join
	knownMembers                      []memberIdentity // all that were ever given a member id
}

// memberIdentity is how a request names a member.
type memberIdentity struct {
	id         string
	instanceID protocol.NullString
}

type member struct {
	memberIdentity
	client           string
	rebalanceTimeout time.Duration // its rebalance timeout
	sessionTimer     *deadline     // ends its session
	protocols        []protocol.JoinGroupRequestProtocol
	sessionTimeout   time.Duration // of a member with protocols
	classicMemberState
	consumerMemberState
}

// isClassic says whether the member speaks the classic protocol, in whatever group.
func (m *member) isClassic() bool { return len(m.protocols) > 0 }

// isActive says whether the member speaks the new protocol, and has not left for a while.
func (m *member) isActive() bool { return !m.isClassic() && m.epoch != staticLeaveEpoch }

func newGroup(s *harness, id string) *group {
	return &group{
		harness: s, id: id, offsets: make(map[namedPartition]committedOffset), commonProtocolType: scenario.Pick(s, consumerProtocolType, consumerProtocolType, consumerProtocolType, consumerProtocolType, "connect"),
		sessionTimeout: s.durationConfig("group.consumer.session.timeout.ms"), heartbeatInterval: s.durationConfig("group.consumer.heartbeat.interval.ms"),
	}
}

func (g *group) exists() bool {
	return g.consumer != nil || g.protocolType != "" || len(g.offsets) > 0 || len(g.pendingMembers) > 0
}

func (g *group) resetIfUnused() {
	if !g.exists() {
		g.reset()
	}
}

// reset removes a group that has no members.
func (g *group) reset() {
	g.classicState, g.consumer = classicState{}, nil
	clear(g.offsets)
}

// isIdle says whether the group has no members, and waits for none.
func (g *group) isIdle() bool {
	return len(g.members) == 0 && g.state == empty && len(g.pendingMembers) == 0
}

func (g *group) filterMembers(wanted func(*member) bool) []*member {
	return slices.DeleteFunc(slices.Clone(g.members), func(m *member) bool { return !wanted(m) })
}

func (g *group) findMember(wanted func(*member) bool) *member {
	if at := slices.IndexFunc(g.members, wanted); at >= 0 {
		return g.members[at]
	}
	return nil
}

func (g *group) member(id string) *member {
	return g.findMember(func(m *member) bool { return m.id == id })
}

// staticMember returns the member that has a group.instance.id, or nil.
func (g *group) staticMember(instanceID protocol.NullString) *member {
	return g.findMember(func(m *member) bool { return instanceID.Valid && m.instanceID == instanceID })
}

func (g *group) addMember(m *member) {
	g.members = append(g.members, m)
	slices.SortFunc(g.members, func(a, b *member) int { return cmp.Compare(a.id, b.id) })
	if !slices.Contains(g.knownMembers, m.memberIdentity) {
		g.knownMembers = append(g.knownMembers, m.memberIdentity)
	}
}

func (g *group) removeMember(m *member) {
	g.members = g.filterMembers(func(other *member) bool { return other != m })
}

// validateMember returns the member that a request may speak for, or the error that the request gets.
func (g *group) validateMember(w memberIdentity) (*member, protocol.Error) {
	m, holder := g.member(w.id), g.staticMember(w.instanceID)
	switch {
	case holder != nil && holder != m:
		return nil, protocol.ErrFencedInstanceId
	case m == nil || w.instanceID.Valid && holder == nil:
		return nil, protocol.ErrUnknownMemberId
	}
	return m, protocol.ErrNone
}

// resetSessionTimer begins a member's session anew.
func (g *group) resetSessionTimer(m *member) {
	session := g.sessionTimeout
	if m.isClassic() {
		session = m.sessionTimeout
	}
	m.sessionTimer = g.newDeadline(session, func() { g.expireMember(m, "its session") })
}

// expireMember takes a member out whose time is up.
func (g *group) expireMember(m *member, limit string) {
	g.Step("%s: %s is given up after %s", g.id, m.id, limit)
	if g.consumer != nil {
		g.removeConsumers(m)
		return
	}
	g.removeClassic(m)
	g.maybeRebalance()
}

// isSubscribedTo says whether members may read the topic.
func (g *group) isSubscribedTo(topic string) bool {
	if g.consumer != nil {
		return g.findMember(func(m *member) bool { return m.isSubscribedTo(topic) }) != nil
	}
	return len(g.members) > 0 && (!g.hasKnownSubscriptions || slices.Contains(g.subscribedTopics, topic))
}

// randomNonMember draws somebody who is no member, and mostly was one.
func (g *group) randomNonMember() memberIdentity {
	removed := slices.DeleteFunc(slices.Clone(g.knownMembers), func(w memberIdentity) bool { return g.member(w.id) != nil })
	if len(removed) == 0 {
		return memberIdentity{id: g.unique("nobody-")}
	}
	return scenario.Pick(g, removed[max(0, len(removed)-3):]...)
}

// randomSender mostly draws one of the wanted members. At times it draws a stranger, or a member with another one's group.instance.id, or without its own.
func (g *group) randomSender(wanted func(*member) bool) memberIdentity {
	members := g.filterMembers(wanted)
	if len(members) == 0 || g.OneIn(8) {
		return g.randomNonMember()
	}
	w := scenario.Pick(g, members...).memberIdentity
	if g.OneIn(8) {
		w.instanceID = scenario.Pick(g, g.members...).instanceID
	}
	return w
}

// randomInstanceID draws a group.instance.id, or none.
func (g *group) randomInstanceID() protocol.NullString {
	if g.Below(5) < 2 {
		return protocol.String(scenario.Pick(g, "east", "west", "north"))
	}
	return protocol.NullString{}
}

// generationOf returns the generation or member epoch that is right for a member.
func (g *group) generationOf(w memberIdentity) int32 {
	if m := g.member(w.id); m != nil && g.consumer != nil {
		return m.epoch
	}
	return g.generation
}

// randomGeneration mostly draws the generation or member epoch that is right.
func (g *group) randomGeneration(w memberIdentity) int32 {
	return g.generationOf(w) + scenario.Pick[int32](g, 0, 0, 0, 0, 0, 0, 0, -1, -1, 1)
}

// randomVersion draws a version of a request, which has a place for a group.instance.id from some version on.
func (g *group) randomVersion(request protocol.Message, instanceID protocol.NullString, minInstanceVersion int16) int16 {
	if !instanceID.Valid {
		minInstanceVersion = 0
	}
	if g.OneIn(3) {
		return g.Version(request, scenario.Latest, scenario.Latest)
	}
	return g.Version(request, minInstanceVersion, scenario.Latest)
}

// mostVoted returns the names that have the most votes, in ascending order.
func mostVoted(votes []string) (names []string) {
	counts, highest := make(map[string]int), 0
	for _, name := range votes {
		counts[name]++
		highest = max(highest, counts[name])
	}
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(votes))), func(name string) bool { return counts[name] < highest })
}
