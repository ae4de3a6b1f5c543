package groups

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// This file draws the requests of members that speak the classic protocol.

func (g *group) joinRequest(w who, protocols []protocol.JoinGroupRequestProtocol) *protocol.JoinGroupRequest {
	r := &protocol.JoinGroupRequest{
		GroupId: g.id, MemberId: w.id, GroupInstanceId: w.instance, ProtocolType: g.usualType, Protocols: protocols,
		SessionTimeoutMs: milliseconds(g.timeout(sessionLeast, sessionMost)), RebalanceTimeoutMs: milliseconds(g.timeout(rebalanceLeast, rebalanceMost)),
	}
	if g.consumer != nil {
		r.ProtocolType = consumerType
	} else if len(g.members) > 0 {
		r.ProtocolType = g.protocolType
	}
	return r
}

// spoil at times gives a JoinGroup a value at a bound, or one that may not fit the group.
func (g *group) spoil(r *protocol.JoinGroupRequest) *protocol.JoinGroupRequest {
	switch least, most := sessionLeast*g.unit, sessionMost*g.unit; g.Below(24) {
	case 0, 1, 2:
		r.SessionTimeoutMs = milliseconds(scenario.Pick(g, least-time.Millisecond, least, most, most+time.Millisecond))
	case 3:
		r.ProtocolType = scenario.Pick(g, "", "connect", consumerType)
	case 4:
		r.Protocols = scenario.Pick(g, nil, []protocol.JoinGroupRequestProtocol{{Name: "range", Metadata: []byte{1}}})
	}
	return r
}

func (g *group) drawProtocols() []protocol.JoinGroupRequestProtocol {
	names := scenario.Shuffled(g, []string{"range", "roundrobin", "sticky"})[:scenario.Pick(g, 1, 2, 2, 3, 3)]
	return g.subscribe(names, g.drawNames(), nil)
}

// joinAnew has a client without a member id join. If it is given one, it mostly comes back with it.
func (g *group) joinAnew() {
	client, id := g.drawClient(), ""
	r := g.spoil(g.joinRequest(who{instance: g.drawInstance()}, g.drawProtocols()))
	g.step(func() { id = g.join(client, r) })
	if id != "" && !g.OneIn(5) {
		again := *r
		again.MemberId = id
		g.step(func() { g.join(client, &again) })
	}
}

// joinAgain has a member join again, or somebody who has an id and is none.
func (g *group) joinAgain() {
	g.step(func() {
		members := g.those((*member).isClassic)
		if len(members) == 0 || g.OneIn(5) {
			g.join(g.drawClient(), g.joinRequest(g.stranger(), g.drawProtocols()))
			return
		}
		m := scenario.Pick(g, members...)
		g.join(m.client, g.spoil(g.joinRequest(m.who, scenario.Pick(g, m.protocols, g.renewed(m), g.drawProtocols()))))
	})
}

// renewed returns a member's protocols with the partitions that it says it has now.
func (g *group) renewed(m *member) []protocol.JoinGroupRequestProtocol {
	s, ok := readSubscription(m.protocols[0].Metadata)
	if !ok {
		return m.protocols
	}
	var names []string
	for _, p := range m.protocols {
		names = append(names, p.Name)
	}
	if g.consumer != nil {
		return g.subscribe(names, s.Topics, g.drawOwned(m))
	}
	has, _ := g.readAssignment(m.assignment, 0)
	return g.subscribe(names, s.Topics, has)
}

// syncRequest returns a SyncGroup that is right for a member. Any member brings an assignment along, and only the leader's may count.
func (g *group) syncRequest(w who) *protocol.SyncGroupRequest {
	r := &protocol.SyncGroupRequest{GroupId: g.id, GenerationId: g.generationOf(w), MemberId: w.id, GroupInstanceId: w.instance, Assignments: g.deal()}
	if m := g.member(w.id); m != nil && m.isClassic() && g.generationOf(w) > 0 && !g.OneIn(4) {
		r.ProtocolType, r.ProtocolName = g.protocolOf(m)
	}
	return r
}

// deal draws an assignment of all partitions. At times it leaves a member out, names a stranger, or has user data.
func (g *group) deal() (rows []protocol.SyncGroupRequestAssignment) {
	parts := make([]places, len(g.members)+1)
	for i := range parts {
		parts[i] = places{}
	}
	for _, p := range g.allPlaces() {
		scenario.Pick(g, parts...)[p] = 0
	}
	for i, m := range g.members {
		if !g.OneIn(8) {
			rows = append(rows, protocol.SyncGroupRequestAssignment{MemberId: m.id, Assignment: g.assignmentOf(parts[i], int16(g.Below(4)), g.OneIn(20))})
		}
	}
	return scenario.Shuffled(g, append(rows, protocol.SyncGroupRequestAssignment{MemberId: "nobody", Assignment: []byte("nothing")}))
}

func knowsItsID(m *member) bool { return !m.isNew }

func (g *group) syncOne() {
	g.step(func() {
		w := g.speaker(knowsItsID)
		r := g.syncRequest(w)
		if r.GenerationId = g.drawGeneration(w); g.OneIn(5) {
			*scenario.Pick(g, &r.ProtocolType, &r.ProtocolName) = protocol.String("another")
		}
		g.sync(r)
	})
}

func (g *group) beatOne() {
	g.step(func() {
		w := g.speaker(knowsItsID)
		g.beat(w, g.drawGeneration(w))
	})
}

func (g *group) leaveSome() {
	g.step(func() {
		var all []who
		for range scenario.Pick(g, 1, 1, 2, 3) {
			w := g.speaker(func(*member) bool { return true })
			if w.instance.Valid && g.OneIn(2) {
				w.id = ""
			}
			all = append(all, w)
		}
		g.leave(all)
	})
}

// rebalance has the members of the classic protocol do what the group waits for. At times one of them does not.
func (g *group) rebalance() {
	lazy := g.speaker(func(*member) bool { return g.OneIn(12) }).id
	if g.state == preparing {
		for _, e := range slices.Clone(g.expected) {
			g.step(func() { g.join(anyClient, g.joinRequest(who{id: e.id}, g.drawProtocols())) })
		}
	}
	g.stepEach(func(m *member) bool {
		return m.id != lazy && m.isClassic() && m.join == nil && (g.state == preparing || g.consumer != nil)
	}, func(m *member) { g.join(m.client, g.joinRequest(m.who, g.renewed(m))) })
	for g.isInitial && !g.isUnsure {
		g.pass(g.joinLimit.at.from)
	}
	g.stepEach(func(m *member) bool {
		return m.id != lazy && m.isClassic() && (m.isUnsynced || g.consumer != nil)
	}, func(m *member) { g.sync(g.syncRequest(m.who)) })
}
