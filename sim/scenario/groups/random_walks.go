package groups

import (
	"time"

	"barnabas/sim/scenario"
)

// move is something that a walk may do to a group. Its weight says how often.
type move struct {
	weight int
	play   func(g *group)
}

func classicWalk(r *scenario.Run) {
	newStage(r, 1).walk(70, []move{
		{7, (*group).joinAnew},
		{4, (*group).joinAgain},
		{4, (*group).syncOne},
		{3, (*group).beatOne},
		{3, (*group).leaveSome},
		{7, (*group).rebalance},
		{3, (*group).commitSome},
		{1, (*group).deleteOffsets},
		{1, (*group).deleteGroups},
		{1, (*group).startOver},
		{2, (*group).straggle},
		{1, (*group).listGroups},
		{3, (*group).linger},
		{2, (*group).awaitAlarm},
		{2, (*group).changeCoordinator},
	})
}

func consumerWalk(r *scenario.Run) {
	newStage(r, 1).walk(70, []move{
		{8, (*group).enter},
		{12, (*group).reportOne},
		{5, (*group).resubscribe},
		{4, (*group).depart},
		{1, (*group).leaveSome},
		{3, (*group).converge},
		{1, (*group).sendNonsense},
		{6, (*group).commitSome},
		{2, (*group).fetchSome},
		{1, (*group).deleteOffsets},
		{1, (*group).deleteGroups},
		{1, (*group).listGroups},
		{3, (*group).changeTopic},
		{1, (*group).changeTimes},
		{2, (*group).linger},
		{1, (*group).awaitAlarm},
		{3, (*group).changeCoordinator},
	})
}

func mixedWalk(r *scenario.Run) {
	newStage(r, 1).walk(60, []move{
		{6, (*group).joinAnew},
		{4, (*group).joinAgain},
		{3, (*group).syncOne},
		{4, (*group).beatOne},
		{2, (*group).leaveSome},
		{5, (*group).rebalance},
		{5, (*group).enter},
		{4, (*group).reportOne},
		{4, (*group).depart},
		{3, (*group).converge},
		{3, (*group).commitSome},
		{1, (*group).fetchSome},
		{1, (*group).deleteGroups},
		{1, (*group).changeTopic},
		{2, (*group).linger},
		{1, (*group).awaitAlarm},
		{3, (*group).changeCoordinator},
	})
}

func offsetsWalk(r *scenario.Run) {
	newStage(r, 4).walk(70, []move{
		{14, (*group).commitSome},
		{10, (*group).fetchSome},
		{4, (*group).deleteOffsets},
		{2, (*group).deleteGroups},
		{3, (*group).listGroups},
		{2, (*group).describeGroups},
		{3, (*group).changeTopic},
		{2, (*group).settleIn},
		{1, (*group).enter},
		{2, (*group).clearOut},
		{1, (*group).askElsewhere},
		{2, (*group).changeCoordinator},
	})
}

func expiryWalk(r *scenario.Run) {
	newStage(r, 3).walk(70, []move{
		{12, (*group).commitSome},
		{3, (*group).settleIn},
		{1, (*group).joinAgain},
		{2, (*group).enter},
		{1, (*group).resubscribe},
		{3, (*group).clearOut},
		{6, (*group).age},
		{2, (*group).changeCoordinator},
	})
}

// walkTime bounds the virtual time of a walk, which costs events even while nothing happens.
const walkTime = 7 * time.Minute

// walk draws so many moves. At the end the groups must be what the log makes of them.
func (s *stage) walk(count int, moves []move) {
	var plays []func(*group)
	for _, m := range moves {
		for range m.weight {
			plays = append(plays, m.play)
		}
	}
	for ; count > 0 && s.now() < walkTime && !s.isUnsure; count-- {
		scenario.Pick(s, plays...)(scenario.Pick(s, s.groups...))
	}
	g := s.groups[0]
	g.changeCoordinator()
	switch {
	case s.isUnsure:
	case s.sweepInterval() > 0:
		g.outliveClock()
	case s.unit == shortUnit && s.OneIn(2):
		g.standStill()
	}
	s.endWaiting()
}

// endWaiting leaves no request behind that waits for other members: it would count as a leak of the broker.
func (s *stage) endWaiting() {
	for _, g := range s.groups {
		g.clearOut()
	}
	if s.isUnsure {
		s.Restart(s.Nodes()...)
	}
}

// step has one request sent and judged. Then it compares the group with its description.
func (g *group) step(act func()) {
	if g.isUnsure {
		return
	}
	act()
	g.forgetIfUnused()
	g.pass(0, g)
}

// stepEach is a step for each member, in a drawn order. It leaves out members that are gone when their turn comes.
func (g *group) stepEach(wanted func(*member) bool, act func(*member)) {
	for _, m := range scenario.Shuffled(g, g.members) {
		if g.member(m.id) == m && wanted(m) {
			g.step(func() { act(m) })
		}
	}
}
