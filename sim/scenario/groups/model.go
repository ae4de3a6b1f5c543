package groups

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model of a group knows its members and its offsets. The group speaks the classic protocol (classic.go), unless it has a consumer
// (consumer.go). Members keep their models when the group changes its protocol (mixed.go).

type group struct {
	*stage
	id      string
	members []*member // by id
	offsets map[named]committed
	classic
	consumer *consumer

	session, interval time.Duration // of members of the new protocol
	usualType         string        // the protocol type with which most members join
	past              []who         // all that were ever given a member id
}

// who is how a request names a member.
type who struct {
	id       string
	instance protocol.NullString
}

type member struct {
	who
	client    string
	patience  time.Duration // its rebalance timeout
	silence   *alarm        // ends its session
	protocols []protocol.JoinGroupRequestProtocol
	session   time.Duration // of a member with protocols
	inClassic
	inConsumer
}

// isClassic says whether the member speaks the classic protocol, in whatever group.
func (m *member) isClassic() bool { return len(m.protocols) > 0 }

// isActive says whether the member speaks the new protocol, and has not left for a while.
func (m *member) isActive() bool { return !m.isClassic() && m.epoch != epochAway }

func newGroup(s *stage, id string) *group {
	return &group{
		stage: s, id: id, offsets: make(map[named]committed), usualType: scenario.Pick(s, consumerType, consumerType, consumerType, consumerType, "connect"),
		session: s.duration("group.consumer.session.timeout.ms"), interval: s.duration("group.consumer.heartbeat.interval.ms"),
	}
}

func (g *group) exists() bool {
	return g.consumer != nil || g.protocolType != "" || len(g.offsets) > 0 || len(g.expected) > 0
}

func (g *group) forgetIfUnused() {
	if !g.exists() {
		g.forget()
	}
}

// forget removes a group that has no members.
func (g *group) forget() {
	g.classic, g.consumer = classic{}, nil
	clear(g.offsets)
}

// isIdle says whether the group has no members, and waits for none.
func (g *group) isIdle() bool {
	return len(g.members) == 0 && g.state == empty && len(g.expected) == 0
}

func (g *group) those(wanted func(*member) bool) []*member {
	return slices.DeleteFunc(slices.Clone(g.members), func(m *member) bool { return !wanted(m) })
}

func (g *group) first(wanted func(*member) bool) *member {
	if at := slices.IndexFunc(g.members, wanted); at >= 0 {
		return g.members[at]
	}
	return nil
}

func (g *group) member(id string) *member {
	return g.first(func(m *member) bool { return m.id == id })
}

// holder returns the member that has a group.instance.id, or nil.
func (g *group) holder(instance protocol.NullString) *member {
	return g.first(func(m *member) bool { return instance.Valid && m.instance == instance })
}

func (g *group) add(m *member) {
	g.members = append(g.members, m)
	slices.SortFunc(g.members, func(a, b *member) int { return cmp.Compare(a.id, b.id) })
	if !slices.Contains(g.past, m.who) {
		g.past = append(g.past, m.who)
	}
}

func (g *group) drop(m *member) {
	g.members = g.those(func(other *member) bool { return other != m })
}

// find returns the member that a request may speak for, or the error that the request gets.
func (g *group) find(w who) (*member, protocol.Error) {
	m, holder := g.member(w.id), g.holder(w.instance)
	switch {
	case holder != nil && holder != m:
		return nil, protocol.ErrFencedInstanceId
	case m == nil || w.instance.Valid && holder == nil:
		return nil, protocol.ErrUnknownMemberId
	}
	return m, protocol.ErrNone
}

// watch begins a member's session anew.
func (g *group) watch(m *member) {
	session := g.session
	if m.isClassic() {
		session = m.session
	}
	m.silence = g.after(session, func() { g.lose(m, "its session") })
}

// lose takes a member out whose time is up.
func (g *group) lose(m *member, limit string) {
	g.Step("%s: %s is given up after %s", g.id, m.id, limit)
	if g.consumer != nil {
		g.removeConsumers(m)
		return
	}
	g.removeClassic(m)
	g.changed()
}

// reads says whether members may read the topic.
func (g *group) reads(topic string) bool {
	if g.consumer != nil {
		return g.first(func(m *member) bool { return m.reads(topic) }) != nil
	}
	return len(g.members) > 0 && (!g.isReadable || slices.Contains(g.subscribed, topic))
}

// stranger draws somebody who is no member, and mostly was one.
func (g *group) stranger() who {
	gone := slices.DeleteFunc(slices.Clone(g.past), func(w who) bool { return g.member(w.id) != nil })
	if len(gone) == 0 {
		return who{id: g.unique("nobody-")}
	}
	return scenario.Pick(g, gone[max(0, len(gone)-3):]...)
}

// speaker mostly draws one of the wanted members. At times it draws a stranger, or a member with another one's group.instance.id, or without its own.
func (g *group) speaker(wanted func(*member) bool) who {
	members := g.those(wanted)
	if len(members) == 0 || g.OneIn(8) {
		return g.stranger()
	}
	w := scenario.Pick(g, members...).who
	if g.OneIn(8) {
		w.instance = scenario.Pick(g, g.members...).instance
	}
	return w
}

// drawInstance draws a group.instance.id, or none.
func (g *group) drawInstance() protocol.NullString {
	if g.Below(5) < 2 {
		return protocol.String(scenario.Pick(g, "east", "west", "north"))
	}
	return protocol.NullString{}
}

// generationOf returns the generation or member epoch that is right for a member.
func (g *group) generationOf(w who) int32 {
	if m := g.member(w.id); m != nil && g.consumer != nil {
		return m.epoch
	}
	return g.generation
}

// drawGeneration mostly draws the generation or member epoch that is right.
func (g *group) drawGeneration(w who) int32 {
	return g.generationOf(w) + scenario.Pick[int32](g, 0, 0, 0, 0, 0, 0, 0, -1, -1, 1)
}

// versionFor draws a version of a request, which has a place for a group.instance.id from some version on.
func (g *group) versionFor(request protocol.Message, instance protocol.NullString, instanceSince int16) int16 {
	if !instance.Valid {
		instanceSince = 0
	}
	if g.OneIn(3) {
		return g.Version(request, scenario.Latest, scenario.Latest)
	}
	return g.Version(request, instanceSince, scenario.Latest)
}

// elected returns the names that have the most votes, in ascending order.
func elected(votes []string) (names []string) {
	counts, most := make(map[string]int), 0
	for _, name := range votes {
		counts[name]++
		most = max(most, counts[name])
	}
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(votes))), func(name string) bool { return counts[name] < most })
}
