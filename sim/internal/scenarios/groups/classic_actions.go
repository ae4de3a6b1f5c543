package groups

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// This file generates the requests of classic members.

func (g *group) joinRequest(w memberIdentity, protocols []protocol.JoinGroupRequestProtocol) *protocol.JoinGroupRequest {
	r := &protocol.JoinGroupRequest{
		GroupId: g.id, MemberId: w.id, GroupInstanceId: w.instanceID, ProtocolType: g.commonProtocolType, Protocols: protocols,
		SessionTimeoutMs: milliseconds(g.randomTimeout(minSession, maxSession)), RebalanceTimeoutMs: milliseconds(g.randomTimeout(minRebalance, maxRebalance)),
	}
	if g.consumer != nil {
		r.ProtocolType = consumerProtocolType
	} else if len(g.members) > 0 {
		r.ProtocolType = g.protocolType
	}
	return r
}

// mutateJoin sometimes gives a JoinGroup a boundary value, or one that may be incompatible with the
// group.
func (g *group) mutateJoin(r *protocol.JoinGroupRequest) *protocol.JoinGroupRequest {
	switch lowest, highest := minSession*g.unit, maxSession*g.unit; g.Below(24) {
	case 0, 1, 2:
		r.SessionTimeoutMs = milliseconds(scenario.Pick(g, lowest-time.Millisecond, lowest, highest, highest+time.Millisecond))
	case 3:
		r.ProtocolType = scenario.Pick(g, "", "connect", consumerProtocolType)
	case 4:
		r.Protocols = scenario.Pick(g, nil, []protocol.JoinGroupRequestProtocol{{Name: "range", Metadata: []byte{1}}})
	}
	return r
}

func (g *group) randomProtocols() []protocol.JoinGroupRequestProtocol {
	names := scenario.Shuffled(g, []string{"range", "roundrobin", "sticky"})[:scenario.Pick(g, 1, 2, 2, 3, 3)]
	return g.subscriptionProtocols(names, g.randomTopicNames(), nil)
}

// joinNewMember joins without a member ID. If the client is issued one, it usually joins again with
// it.
func (g *group) joinNewMember() {
	client, id := g.randomClientID(), ""
	r := g.mutateJoin(g.joinRequest(memberIdentity{instanceID: g.randomInstanceID()}, g.randomProtocols()))
	g.step(func() { id = g.join(client, r) })
	if id != "" && !g.OneIn(5) {
		again := *r
		again.MemberId = id
		g.step(func() { g.join(client, &again) })
	}
}

// joinExistingMember rejoins as a member, or joins with an ID that is not a member's.
func (g *group) joinExistingMember() {
	g.step(func() {
		members := g.filterMembers((*member).isClassic)
		if len(members) == 0 || g.OneIn(5) {
			g.join(g.randomClientID(), g.joinRequest(g.randomNonMember(), g.randomProtocols()))
			return
		}
		m := scenario.Pick(g, members...)
		g.join(m.client, g.mutateJoin(g.joinRequest(m.memberIdentity, scenario.Pick(g, m.protocols, g.currentProtocols(m), g.randomProtocols()))))
	})
}

// restartStaticMember joins with a static member's instance ID and protocols, as its new process does.
// The coordinator may change next.
func (g *group) restartStaticMember() {
	members := g.filterMembers(func(m *member) bool { return m.isClassic() && m.instanceID.Valid })
	if len(members) == 0 {
		return
	}
	m := scenario.Pick(g, members...)
	g.step(func() { g.join(m.client, g.joinRequest(memberIdentity{instanceID: m.instanceID}, m.protocols)) })
	if g.OneIn(3) {
		g.changeCoordinator()
	}
}

// currentProtocols returns a member's protocols with its currently owned partitions.
func (g *group) currentProtocols(m *member) []protocol.JoinGroupRequestProtocol {
	s, ok := decodeSubscription(m.protocols[0].Metadata)
	if !ok {
		return m.protocols
	}
	var names []string
	for _, p := range m.protocols {
		names = append(names, p.Name)
	}
	if g.consumer != nil {
		return g.subscriptionProtocols(names, s.Topics, g.randomOwned(m))
	}
	has, _ := g.decodeAssignment(m.assignment, 0)
	return g.subscriptionProtocols(names, s.Topics, has)
}

// syncRequest returns a valid SyncGroup for a member. Every member sends an assignment, but only
// the leader's may take effect.
func (g *group) syncRequest(w memberIdentity) *protocol.SyncGroupRequest {
	r := &protocol.SyncGroupRequest{GroupId: g.id, GenerationId: g.generationOf(w), MemberId: w.id, GroupInstanceId: w.instanceID, Assignments: g.randomAssignment()}
	if m := g.member(w.id); m != nil && m.isClassic() && g.generationOf(w) > 0 && !g.OneIn(4) {
		r.ProtocolType, r.ProtocolName = g.protocolOf(m)
	}
	return r
}

// randomAssignment generates an assignment of all partitions. Sometimes it omits a member, names an
// unknown one, or has user data.
func (g *group) randomAssignment() (rows []protocol.SyncGroupRequestAssignment) {
	parts := make([]partitionSet, len(g.members)+1)
	for i := range parts {
		parts[i] = partitionSet{}
	}
	for _, p := range g.allPartitions() {
		scenario.Pick(g, parts...)[p] = 0
	}
	for i, m := range g.members {
		if !g.OneIn(8) {
			rows = append(rows, protocol.SyncGroupRequestAssignment{MemberId: m.id, Assignment: g.encodeAssignment(parts[i], int16(g.Below(4)), g.OneIn(20))})
		}
	}
	return scenario.Shuffled(g, append(rows, protocol.SyncGroupRequestAssignment{MemberId: "nobody", Assignment: []byte("nothing")}))
}

func hasMemberID(m *member) bool { return !m.isNew }

func (g *group) syncOne() {
	g.step(func() {
		w := g.randomSender(hasMemberID)
		r := g.syncRequest(w)
		if r.GenerationId = g.randomGeneration(w); g.OneIn(5) {
			*scenario.Pick(g, &r.ProtocolType, &r.ProtocolName) = protocol.String("another")
		}
		g.sync(r)
	})
}

func (g *group) heartbeatOne() {
	g.step(func() {
		w := g.randomSender(hasMemberID)
		g.classicHeartbeat(w, g.randomGeneration(w))
	})
}

func (g *group) leaveSome() {
	g.step(func() {
		var all []memberIdentity
		for range scenario.Pick(g, 1, 1, 2, 3) {
			w := g.randomSender(func(*member) bool { return true })
			if w.instanceID.Valid && g.OneIn(2) {
				w.id = ""
			}
			all = append(all, w)
		}
		g.leave(all)
	})
}

// rebalance makes the classic members send the requests that the group is waiting for. Sometimes
// one member does not.
func (g *group) rebalance() {
	skipped := g.randomSender(func(*member) bool { return g.OneIn(12) }).id
	g.rejoinExcept(skipped)
	g.stepEach(func(m *member) bool {
		return m.id != skipped && m.isClassic() && (m.isUnsynced || g.consumer != nil)
	}, func(m *member) { g.sync(g.syncRequest(m.memberIdentity)) })
}

// rejoinAll completes the first half of a rebalance, after which the group waits for SyncGroup.
func (g *group) rejoinAll() { g.rejoinExcept("") }

func (g *group) rejoinExcept(skipped string) {
	if g.state == preparing {
		for _, e := range slices.Clone(g.pendingMembers) {
			g.step(func() { g.join(anyClient, g.joinRequest(memberIdentity{id: e.id}, g.randomProtocols())) })
		}
	}
	g.stepEach(func(m *member) bool {
		return m.id != skipped && m.isClassic() && m.awaitingJoin == nil && (g.state == preparing || g.consumer != nil)
	}, func(m *member) { g.join(m.client, g.joinRequest(m.memberIdentity, g.currentProtocols(m))) })
	for g.isInitial && !g.isAmbiguous {
		g.advanceTo(g.joinTimer.at.from)
	}
}
