package groups

import (
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// This file draws the requests of members that speak the new protocol.

func speaksNew(m *member) bool { return !m.isClassic() }

func (s *stage) assignors() []string {
	return strings.Split(s.Setting("group.consumer.assignors"), ",")
}

// entry returns a heartbeat with which a client joins.
func (g *group) entry(w who, names ...string) *heartbeatRequest {
	r := g.heartbeatOf(w, 0)
	r.RebalanceTimeoutMs, r.TopicPartitions = milliseconds(g.timeout(rebalanceLeast, rebalanceMost)), places{}.rows()
	r.SubscribedTopicNames = names
	return r
}

func (g *group) drawSubscription(r *heartbeatRequest) {
	expression := protocol.String(scenario.Pick(g, "orders", "orders.*", ".*orders", "pay|orders", "none.*", ""))
	switch draw := g.Below(8); {
	case draw > 3 || r.MemberId == "" || g.usual != nil && !g.OneIn(8):
		r.SubscribedTopicNames = g.drawNames()
	case draw == 3:
		r.SubscribedTopicNames, r.SubscribedTopicRegex = append(g.drawNames(), g.drawNames()...), expression
	case draw == 2:
		r.SubscribedTopicNames, r.SubscribedTopicRegex = []string{}, expression
	default:
		r.SubscribedTopicRegex = expression
	}
}

// drawOptions at times has a heartbeat say what its member may change without a rebalance.
func (g *group) drawOptions(r *heartbeatRequest, oneIn int) {
	if g.OneIn(oneIn) {
		r.RackId = protocol.String(scenario.Pick(g, "rack-a", "rack-b"))
	}
	if g.OneIn(oneIn) {
		r.ServerAssignor = protocol.String(scenario.Pick(g, g.assignors()...))
	}
	if g.OneIn(oneIn) {
		r.RebalanceTimeoutMs = milliseconds(g.timeout(rebalanceLeast, rebalanceMost))
	}
}

// enter has a client join: a new one, the next process of a static member, or a member that has given up its partitions.
func (g *group) enter() {
	g.step(func() {
		w := who{g.unique(scenario.Pick(g, "a", "m", "z")), g.drawInstance()}
		away := g.first(func(m *member) bool { return m.epoch == epochAway })
		switch members := g.those(speaksNew); {
		case away != nil && g.OneIn(2):
			w.instance = away.instance
		case len(members) > 0 && g.OneIn(6):
			w = scenario.Pick(g, members...).who
		case g.OneIn(6):
			w.id = ""
		}
		r := g.entry(w)
		if holder := g.holder(w.instance); holder != nil && len(holder.names) > 0 && g.OneIn(2) {
			r.SubscribedTopicNames = holder.names
		} else {
			g.drawSubscription(r)
		}
		g.drawOptions(r, 3)
		g.heartbeat(g.drawClient(), r)
	})
}

// drawOwned draws what a member says it has. Of what it has to give up, that is nothing, some, or all.
func (g *group) drawOwned(m *member) places {
	owned := m.assigned.with(nil)
	if revoking := m.revoking.sorted(); len(revoking) > 0 && g.OneIn(2) {
		for _, p := range scenario.Some(g, revoking) {
			owned[p] = 0
		}
	}
	return owned
}

// report has a member send a heartbeat in a right or wrong epoch. fill adds to the request.
func (g *group) report(fill func(r *heartbeatRequest)) {
	g.step(func() {
		w, client := g.speaker(speaksNew), anyClient
		r := g.heartbeatOf(w, g.drawGeneration(w))
		if m := g.member(w.id); m != nil {
			if client = m.client; m.epoch == epochAway || g.OneIn(6) {
				r.MemberEpoch = m.previous
			}
			if !g.OneIn(3) {
				r.TopicPartitions = g.drawOwned(m).rows()
			}
			if g.OneIn(10) {
				r.TopicPartitions = m.assigned.with(scenario.Pick(g, g.members...).assigned).rows()
			}
		}
		r.MemberEpoch = max(r.MemberEpoch, 1)
		fill(r)
		g.heartbeat(client, r)
	})
}

func (g *group) reportOne() { g.report(func(r *heartbeatRequest) { g.drawOptions(r, 8) }) }

func (g *group) resubscribe() {
	g.report(func(r *heartbeatRequest) {
		g.drawSubscription(r)
		g.drawOptions(r, 4)
	})
}

// depart has a member leave. A static one mostly does so for a while.
func (g *group) depart() {
	g.step(func() {
		w := g.speaker(speaksNew)
		r := g.heartbeatOf(w, epochLeft)
		if w.instance.Valid && !g.OneIn(3) {
			r.MemberEpoch = epochAway
		}
		g.heartbeat(anyClient, r)
	})
}

// converge has all members do as they are told, for some rounds.
func (g *group) converge() {
	for range g.Between(1, 3) {
		g.stepEach((*member).isActive, func(m *member) {
			r := g.heartbeatOf(m.who, m.epoch)
			if len(m.revoking) > 0 {
				r.TopicPartitions = m.assigned.rows()
			}
			g.heartbeat(m.client, r)
		})
		if g.consumer != nil {
			g.stepEach(func(m *member) bool { return m.isClassic() && !m.isNew }, g.showLife)
			g.rebalance()
		}
	}
}

// changeTimes gives the group a session timeout and a heartbeat interval of its own. They count from each member's next heartbeat on.
func (g *group) changeTimes() {
	g.step(func() {
		g.session, g.interval = g.timeout(sessionLeast, sessionMost), fromMilliseconds(int32(g.Between(1000, 9000)))
		g.Step("%s gets a session of %v, and heartbeats every %v", g.id, g.session, g.interval)
		g.Set(scenario.GroupSettings, g.id, "consumer.session.timeout.ms", inMilliseconds(g.session))
		g.Set(scenario.GroupSettings, g.id, "consumer.heartbeat.interval.ms", inMilliseconds(g.interval))
	})
}

// sendNonsense sends heartbeats that make no sense in themselves. They must change nothing.
func (g *group) sendNonsense() {
	spoilers := []func(r *heartbeatRequest){
		func(r *heartbeatRequest) { r.MemberId = scenario.Pick(g, "", " ") },
		func(r *heartbeatRequest) { r.InstanceId = protocol.String("") },
		func(r *heartbeatRequest) { r.RackId = protocol.String("") },
		func(r *heartbeatRequest) { r.MemberEpoch = epochAway - 1 },
		func(r *heartbeatRequest) { r.MemberEpoch = epochAway },
		func(r *heartbeatRequest) { r.RebalanceTimeoutMs = -1 },
		func(r *heartbeatRequest) { r.TopicPartitions = nil },
		func(r *heartbeatRequest) { r.TopicPartitions = places{{g.topics[1].id, 0}: 0}.rows() },
		func(r *heartbeatRequest) { r.SubscribedTopicNames = nil },
	}
	refused := func(code protocol.Error, spoil func(r *heartbeatRequest)) {
		r := g.entry(who{id: g.unique("fool-")}, "pay")
		spoil(r)
		g.Step("%s: ConsumerGroupHeartbeat %+v", g.id, *r)
		g.Expect(ask[*heartbeatAnswer](g, anyClient, r, scenario.Latest), code)
	}
	g.step(func() {
		for _, spoil := range scenario.Some(g, spoilers) {
			refused(protocol.ErrInvalidRequest, spoil)
		}
		unknown := "range"
		if slices.Contains(g.assignors(), unknown) {
			unknown = "sticky"
		}
		refused(protocol.ErrUnsupportedAssignor, func(r *heartbeatRequest) { r.ServerAssignor = protocol.String(unknown) })
		refused(protocol.ErrInvalidRegularExpression, func(r *heartbeatRequest) {
			r.SubscribedTopicRegex = protocol.String(scenario.Pick(g, "[", "pay)|(orders"))
		})
	})
}
