package groups

import (
	"time"

	"barnabas/sim/scenario"
)

// action is a step that a walk may take on a group, with a relative weight.
type action struct {
	weight int
	run    func(g *group)
}

func classicWalk(r *scenario.Run) {
	s := newHarness(r, 1)
	s.takeActions(70, []action{
		{7, (*group).joinNewMember},
		{4, (*group).joinExistingMember},
		{4, (*group).syncOne},
		{3, (*group).heartbeatOne},
		{3, (*group).leaveSome},
		{7, (*group).rebalance},
		{3, (*group).commitSome},
		{1, (*group).deleteOffsets},
		{1, (*group).deleteGroups},
		{1, (*group).deleteAndRecreate},
		{2, (*group).slowRebalance},
		{1, (*group).listGroups},
		{3, (*group).idle},
		{2, (*group).awaitDeadline},
		{2, (*group).changeCoordinator},
	})
	// A rolling restart of static members, in every state of the group.
	s.randomWalk(16, []action{
		{4, (*group).restartStaticMember},
		{2, (*group).joinNewMember},
		{2, (*group).rejoinAll},
		{2, (*group).rebalance},
	})
}

func consumerWalk(r *scenario.Run) {
	newHarness(r, 1).randomWalk(70, []action{
		{8, (*group).joinConsumerMember},
		{12, (*group).consumerHeartbeatOne},
		{5, (*group).resubscribe},
		{4, (*group).leaveConsumerMember},
		{1, (*group).leaveSome},
		{3, (*group).converge},
		{1, (*group).sendInvalidHeartbeats},
		{6, (*group).commitSome},
		{2, (*group).fetchSome},
		{1, (*group).deleteOffsets},
		{1, (*group).deleteGroups},
		{1, (*group).listGroups},
		{3, (*group).changeTopic},
		{1, (*group).alterTimeouts},
		{2, (*group).idle},
		{1, (*group).awaitDeadline},
		{3, (*group).changeCoordinator},
	})
}

func mixedWalk(r *scenario.Run) {
	newHarness(r, 1).randomWalk(60, []action{
		{6, (*group).joinNewMember},
		{4, (*group).joinExistingMember},
		{3, (*group).syncOne},
		{4, (*group).heartbeatOne},
		{2, (*group).leaveSome},
		{5, (*group).rebalance},
		{5, (*group).joinConsumerMember},
		{4, (*group).consumerHeartbeatOne},
		{4, (*group).leaveConsumerMember},
		{3, (*group).converge},
		{3, (*group).commitSome},
		{1, (*group).fetchSome},
		{1, (*group).deleteGroups},
		{1, (*group).changeTopic},
		{2, (*group).idle},
		{1, (*group).awaitDeadline},
		{3, (*group).changeCoordinator},
	})
}

func offsetsWalk(r *scenario.Run) {
	newHarness(r, 4).randomWalk(70, []action{
		{14, (*group).commitSome},
		{10, (*group).fetchSome},
		{4, (*group).deleteOffsets},
		{2, (*group).deleteGroups},
		{3, (*group).listGroups},
		{2, (*group).describeGroups},
		{3, (*group).changeTopic},
		{2, (*group).joinAndRebalance},
		{1, (*group).joinConsumerMember},
		{2, (*group).leaveAll},
		{1, (*group).sendToWrongCoordinator},
		{2, (*group).changeCoordinator},
	})
}

func expiryWalk(r *scenario.Run) {
	newHarness(r, 3).randomWalk(70, []action{
		{12, (*group).commitSome},
		{3, (*group).joinAndRebalance},
		{1, (*group).joinExistingMember},
		{1, (*group).joinNewMember},
		{2, (*group).joinConsumerMember},
		{1, (*group).resubscribe},
		{3, (*group).leaveAll},
		{6, (*group).ageOffsets},
		{2, (*group).changeCoordinator},
	})
}

// maxWalkTime limits the simulated time of a walk, because even idle time costs events.
const maxWalkTime = 7 * time.Minute

// takeActions takes count random actions.
func (s *harness) takeActions(count int, actions []action) {
	var weighted []func(*group)
	for _, m := range actions {
		for range m.weight {
			weighted = append(weighted, m.run)
		}
	}
	for ; count > 0 && s.now() < maxWalkTime && !s.isAmbiguous; count-- {
		scenario.Pick(s, weighted...)(scenario.Pick(s, s.groups...))
	}
}

// randomWalk ends a scenario with count random actions. Reloading the log must then reproduce the groups.
func (s *harness) randomWalk(count int, actions []action) {
	s.takeActions(count, actions)
	g := s.groups[0]
	g.changeCoordinator()
	switch {
	case s.isAmbiguous:
	case s.expiryInterval() > 0:
		g.jumpClockForward()
	case s.unit == shortUnit && s.OneIn(2):
		g.stallCoordinator()
	}
	s.drainPendingRequests()
}

// drainPendingRequests completes the requests that wait for other members, which would otherwise be
// reported as a leak in the broker.
func (s *harness) drainPendingRequests() {
	for _, g := range s.groups {
		g.leaveAll()
	}
	if s.isAmbiguous {
		s.Restart(s.Nodes()...)
	}
}

// step sends and checks one request, and then compares the group with its description.
func (g *group) step(act func()) {
	if g.isAmbiguous {
		return
	}
	act()
	g.resetIfUnused()
	g.advanceTo(0, g)
}

// stepEach takes a step for each wanted member, in random order. It skips members that were removed
// in the meantime.
func (g *group) stepEach(wanted func(*member) bool, act func(*member)) {
	for _, m := range scenario.Shuffled(g, g.members) {
		if g.member(m.id) == m && wanted(m) {
			g.step(func() { act(m) })
		}
	}
}
