package groups

import (
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// This file generates the requests of members that use the consumer protocol.

func usesConsumerProtocol(m *member) bool { return !m.isClassic() }

func (s *harness) assignors() []string {
	return strings.Split(s.Setting("group.consumer.assignors"), ",")
}

// joinHeartbeat returns a heartbeat with which a client joins.
func (g *group) joinHeartbeat(w memberIdentity, names ...string) *heartbeatRequest {
	r := g.newHeartbeat(w, 0)
	r.RebalanceTimeoutMs, r.TopicPartitions = milliseconds(g.randomTimeout(minRebalance, maxRebalance)), partitionSet{}.rows()
	r.SubscribedTopicNames = names
	return r
}

func (g *group) randomizeSubscription(r *heartbeatRequest) {
	regex := protocol.String(scenario.Pick(g, "orders", "orders.*", ".*orders", "pay|orders", "none.*", ""))
	switch choice := g.Below(8); {
	case choice > 3 || r.MemberId == "" || g.commonTopics != nil && !g.OneIn(8):
		r.SubscribedTopicNames = g.randomTopicNames()
	case choice == 3:
		r.SubscribedTopicNames, r.SubscribedTopicRegex = append(g.randomTopicNames(), g.randomTopicNames()...), regex
	case choice == 2:
		r.SubscribedTopicNames, r.SubscribedTopicRegex = []string{}, regex
	default:
		r.SubscribedTopicRegex = regex
	}
}

// randomizeOptions sometimes sets the heartbeat fields that may change without a rebalance.
func (g *group) randomizeOptions(r *heartbeatRequest, oneIn int) {
	if g.OneIn(oneIn) {
		r.RackId = protocol.String(scenario.Pick(g, "rack-a", "rack-b"))
	}
	if g.OneIn(oneIn) {
		r.ServerAssignor = protocol.String(scenario.Pick(g, g.assignors()...))
	}
	if g.OneIn(oneIn) {
		r.RebalanceTimeoutMs = milliseconds(g.randomTimeout(minRebalance, maxRebalance))
	}
}

// joinConsumerMember joins a new client, a restarted static member, or a member that has abandoned
// its partitions.
func (g *group) joinConsumerMember() {
	g.step(func() {
		w := memberIdentity{g.unique(scenario.Pick(g, "a", "m", "z")), g.randomInstanceID()}
		away := g.findMember(func(m *member) bool { return m.epoch == staticLeaveEpoch })
		switch members := g.filterMembers(usesConsumerProtocol); {
		case away != nil && g.OneIn(2):
			w.instanceID = away.instanceID
		case len(members) > 0 && g.OneIn(6):
			w = scenario.Pick(g, members...).memberIdentity
		case g.OneIn(6):
			w.id = ""
		}
		r := g.joinHeartbeat(w)
		if holder := g.staticMember(w.instanceID); holder != nil && len(holder.topicNames) > 0 && g.OneIn(2) {
			r.SubscribedTopicNames = holder.topicNames
		} else {
			g.randomizeSubscription(r)
		}
		g.randomizeOptions(r, 3)
		g.heartbeat(g.randomClientID(), r)
	})
}

// randomOwned returns the partitions that a member reports as owned, including none, some or all of
// those pending revocation.
func (g *group) randomOwned(m *member) partitionSet {
	owned := m.assigned.union(nil)
	if revoking := m.revoking.sorted(); len(revoking) > 0 && g.OneIn(2) {
		for _, p := range scenario.Some(g, revoking) {
			owned[p] = 0
		}
	}
	return owned
}

// sendRandomHeartbeat sends a member's heartbeat with a valid or invalid epoch. fill completes the
// request.
func (g *group) sendRandomHeartbeat(fill func(r *heartbeatRequest)) {
	g.step(func() {
		w, client := g.randomSender(usesConsumerProtocol), anyClient
		r := g.newHeartbeat(w, g.randomGeneration(w))
		if m := g.member(w.id); m != nil {
			if client = m.client; m.epoch == staticLeaveEpoch || g.OneIn(6) {
				r.MemberEpoch = m.previousEpoch
			}
			if !g.OneIn(3) {
				r.TopicPartitions = g.randomOwned(m).rows()
			}
			if g.OneIn(10) {
				r.TopicPartitions = m.assigned.union(scenario.Pick(g, g.members...).assigned).rows()
			}
		}
		r.MemberEpoch = max(r.MemberEpoch, 1)
		fill(r)
		g.heartbeat(client, r)
	})
}

func (g *group) consumerHeartbeatOne() {
	g.sendRandomHeartbeat(func(r *heartbeatRequest) { g.randomizeOptions(r, 8) })
}

func (g *group) resubscribe() {
	g.sendRandomHeartbeat(func(r *heartbeatRequest) {
		g.randomizeSubscription(r)
		g.randomizeOptions(r, 4)
	})
}

// leaveConsumerMember makes a member leave. A static member usually leaves temporarily.
func (g *group) leaveConsumerMember() {
	g.step(func() {
		w := g.randomSender(usesConsumerProtocol)
		r := g.newHeartbeat(w, leaveEpoch)
		if w.instanceID.Valid && !g.OneIn(3) {
			r.MemberEpoch = staticLeaveEpoch
		}
		g.heartbeat(anyClient, r)
	})
}

// converge makes all members follow their assignments for several rounds.
func (g *group) converge() {
	for range g.Between(1, 3) {
		g.stepEach((*member).isActive, func(m *member) {
			r := g.newHeartbeat(m.memberIdentity, m.epoch)
			if len(m.revoking) > 0 {
				r.TopicPartitions = m.assigned.rows()
			}
			g.heartbeat(m.client, r)
		})
		if g.consumer != nil {
			g.stepEach(func(m *member) bool { return m.isClassic() && !m.isNew }, g.keepAlive)
			g.rebalance()
		}
	}
}

// alterTimeouts overrides the group's session timeout and heartbeat interval. They apply from each
// member's next heartbeat.
func (g *group) alterTimeouts() {
	g.step(func() {
		g.sessionTimeout, g.heartbeatInterval = g.randomTimeout(minSession, maxSession), fromMilliseconds(int32(g.Between(1000, 9000)))
		g.Step("%s: set the session timeout to %v and the heartbeat interval to %v", g.id, g.sessionTimeout, g.heartbeatInterval)
		g.Set(scenario.GroupSettings, g.id, "consumer.session.timeout.ms", formatMillis(g.sessionTimeout))
		g.Set(scenario.GroupSettings, g.id, "consumer.heartbeat.interval.ms", formatMillis(g.heartbeatInterval))
	})
}

// sendInvalidHeartbeats sends malformed heartbeats, which must change nothing.
func (g *group) sendInvalidHeartbeats() {
	mutations := []func(r *heartbeatRequest){
		func(r *heartbeatRequest) { r.MemberId = scenario.Pick(g, "", " ") },
		func(r *heartbeatRequest) { r.InstanceId = protocol.String("") },
		func(r *heartbeatRequest) { r.RackId = protocol.String("") },
		func(r *heartbeatRequest) { r.MemberEpoch = staticLeaveEpoch - 1 },
		func(r *heartbeatRequest) { r.MemberEpoch = staticLeaveEpoch },
		func(r *heartbeatRequest) { r.RebalanceTimeoutMs = -1 },
		func(r *heartbeatRequest) { r.TopicPartitions = nil },
		func(r *heartbeatRequest) { r.TopicPartitions = partitionSet{{g.topics[1].id, 0}: 0}.rows() },
		func(r *heartbeatRequest) { r.SubscribedTopicNames = nil },
	}
	expectError := func(code protocol.Error, mutate func(r *heartbeatRequest)) {
		r := g.joinHeartbeat(memberIdentity{id: g.unique("fool-")}, "pay")
		mutate(r)
		g.Step("%s: ConsumerGroupHeartbeat %+v", g.id, *r)
		g.Expect(roundTrip[*heartbeatResponse](g, anyClient, r, scenario.Latest), code)
	}
	g.step(func() {
		for _, mutate := range scenario.Some(g, mutations) {
			expectError(protocol.ErrInvalidRequest, mutate)
		}
		unknown := "range"
		if slices.Contains(g.assignors(), unknown) {
			unknown = "sticky"
		}
		expectError(protocol.ErrUnsupportedAssignor, func(r *heartbeatRequest) { r.ServerAssignor = protocol.String(unknown) })
		expectError(protocol.ErrInvalidRegularExpression, func(r *heartbeatRequest) {
			r.SubscribedTopicRegex = protocol.String(scenario.Pick(g, "[", "pay)|(orders"))
		})
	})
}
