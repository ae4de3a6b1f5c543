package groups

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model of a group tracks its members and offsets. It is a classic group (classic.go) unless
// its consumer field is set (consumer.go). Members keep their models when the group is converted
// (migration.go).

type group struct {
	*harness
	id      string
	members []*member // sorted by ID
	offsets map[namedPartition]committedOffset
	classicState
	consumer *consumerGroupState

	sessionTimeout, heartbeatInterval time.Duration    // for the consumer protocol
	commonProtocolType                string           // the protocol type that most members join with
	knownMembers                      []memberIdentity // every client that was ever issued a member ID
}

// memberIdentity is how a request identifies a member.
type memberIdentity struct {
	id         string
	instanceID protocol.NullString
}

type member struct {
	memberIdentity
	client           string
	rebalanceTimeout time.Duration
	sessionTimer     *deadline // expires its session
	protocols        []protocol.JoinGroupRequestProtocol
	sessionTimeout   time.Duration // classic members only
	classicMemberState
	consumerMemberState
}

// isClassic reports whether the member uses the classic protocol, in either group type.
func (m *member) isClassic() bool { return len(m.protocols) > 0 }

// isActive reports whether the member uses the consumer protocol and has not left temporarily.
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

// reset removes an empty group.
func (g *group) reset() {
	g.classicState, g.consumer = classicState{}, nil
	clear(g.offsets)
}

// isIdle reports whether the group has neither members nor pending members.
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

// staticMember returns the member with this group.instance.id, or nil.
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

// validateMember returns the member that a request identifies, or the expected error.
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

// resetSessionTimer restarts a member's session timeout.
func (g *group) resetSessionTimer(m *member) {
	session := g.sessionTimeout
	if m.isClassic() {
		session = m.sessionTimeout
	}
	m.sessionTimer = g.newDeadline(session, func() { g.expireMember(m, "its session timeout") })
}

// expireMember removes a member whose timeout has expired.
func (g *group) expireMember(m *member, limit string) {
	g.Step("%s: %s is removed after %s", g.id, m.id, limit)
	if g.consumer != nil {
		g.removeConsumers(m)
		return
	}
	g.removeClassic(m)
	g.maybeRebalance()
}

// isSubscribedTo reports whether any member may be subscribed to the topic.
func (g *group) isSubscribedTo(topic string) bool {
	if g.consumer != nil {
		return g.findMember(func(m *member) bool { return m.isSubscribedTo(topic) }) != nil
	}
	return len(g.members) > 0 && (!g.hasKnownSubscriptions || slices.Contains(g.subscribedTopics, topic))
}

// randomNonMember returns an identity that is not a member, usually that of a former one.
func (g *group) randomNonMember() memberIdentity {
	removed := slices.DeleteFunc(slices.Clone(g.knownMembers), func(w memberIdentity) bool { return g.member(w.id) != nil })
	if len(removed) == 0 {
		return memberIdentity{id: g.unique("nobody-")}
	}
	return scenario.Pick(g, removed[max(0, len(removed)-3):]...)
}

// randomSender usually returns one of the wanted members. Sometimes it returns a non-member, or a
// member with a wrong or missing group.instance.id.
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

// randomInstanceID returns a random group.instance.id, or null.
func (g *group) randomInstanceID() protocol.NullString {
	if g.Below(5) < 2 {
		return protocol.String(scenario.Pick(g, "east", "west", "north"))
	}
	return protocol.NullString{}
}

// generationOf returns a member's correct generation or member epoch.
func (g *group) generationOf(w memberIdentity) int32 {
	if m := g.member(w.id); m != nil && g.consumer != nil {
		return m.epoch
	}
	return g.generation
}

// randomGeneration returns a generation or member epoch that is usually correct.
func (g *group) randomGeneration(w memberIdentity) int32 {
	return g.generationOf(w) + scenario.Pick[int32](g, 0, 0, 0, 0, 0, 0, 0, -1, -1, 1)
}

// randomVersion returns a random version of a request, at least minInstanceVersion if it must carry
// a group.instance.id.
func (g *group) randomVersion(request protocol.Message, instanceID protocol.NullString, minInstanceVersion int16) int16 {
	if !instanceID.Valid {
		minInstanceVersion = 0
	}
	if g.OneIn(3) {
		return g.Version(request, scenario.Latest, scenario.Latest)
	}
	return g.Version(request, minInstanceVersion, scenario.Latest)
}

// mostVoted returns the names with the most votes, sorted.
func mostVoted(votes []string) (names []string) {
	counts, highest := make(map[string]int), 0
	for _, name := range votes {
		counts[name]++
		highest = max(highest, counts[name])
	}
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(votes))), func(name string) bool { return counts[name] < highest })
}
