package groups

import "time"

// The model knows each time limit of a group, but only as a span: a client does not see the instant at which the coordinator decides. A walk sends
// no request near a limit. It looks at the groups just before the span, and again just after it.

// timeRange is the time in which something happens, counted from the start of the play.
type timeRange struct{ from, to time.Duration }

func (a timeRange) plus(d time.Duration) timeRange { return timeRange{a.from + d, a.to + d} }

func latest(a, b timeRange) timeRange { return timeRange{max(a.from, b.from), max(a.to, b.to)} }

// deadline is a time limit.
type deadline struct {
	at       timeRange
	fire     func() // has the model do what the coordinator does then
	commutes bool   // of two such alarms it does not matter which rings first
}

const (
	checkTime = 150 * time.Millisecond // a look at the groups takes less
	stepTime  = 2 * time.Second        // a step takes less
)

func (s *harness) now() time.Duration { return s.Now().Sub(0) }

// newDeadline returns an alarm that counts from the present decision.
func (s *harness) newDeadline(d time.Duration, fire func()) *deadline {
	return &deadline{at: s.decidedAt.plus(d), fire: fire}
}

func (s *harness) sleepUntil(when time.Duration) {
	if when > s.now() {
		s.Sleep(when - s.now())
	}
}

func (s *harness) nextDeadline() (of *group, next *deadline) {
	for _, g := range s.groups {
		for _, a := range g.deadlines() {
			if next == nil || a.at.from < next.at.from {
				of, next = g, a
			}
		}
	}
	return of, next
}

// advanceTo lets time pass until then, and further until no limit is near. Then it checks these groups, or all if a limit has ended.
func (s *harness) advanceTo(until time.Duration, touched ...*group) {
	for !s.isAmbiguous {
		g, a := s.nextDeadline()
		if a == nil || a.at.from > max(until, s.now())+stepTime {
			s.sleepUntil(until)
			s.checkGroups(touched)
			return
		}
		if a.at.from-2*checkTime > s.now() {
			s.sleepUntil(a.at.from - checkTime)
			s.Step("a time limit of %s is about to end", g.id)
			s.checkGroups([]*group{g})
		}
		s.sleepUntil(a.at.to + checkTime)
		if s.isAmbiguous = g.isOrderAmbiguous(a); !s.isAmbiguous {
			s.decidedAt, touched = a.at, s.groups
			a.fire()
			g.resetIfUnused()
		}
	}
}

// isOrderAmbiguous says whether another alarm may ring before this one, and lead to something else.
func (g *group) isOrderAmbiguous(a *deadline) bool {
	for _, b := range g.deadlines() {
		if b != a && b.at.from <= a.at.to && !(a.commutes && b.commutes) {
			return true
		}
	}
	return false
}

// deadlines returns the time limits that run.
func (g *group) deadlines() (all []*deadline) {
	add := func(a *deadline, commutes bool) {
		if a != nil {
			a.commutes = commutes
			all = append(all, a)
		}
	}
	isMixed := g.consumer != nil && len(g.filterMembers((*member).isClassic)) > 0
	for _, m := range g.members {
		if m.isNew || m.awaitingJoin == nil && m.awaitingSync == nil { // who waits for the coordinator is not silent
			add(m.sessionTimer, !isMixed && !m.isNew)
		}
		add(m.rebalanceTimer, !isMixed)
	}
	for _, e := range g.pendingMembers {
		add(e.deadline, true)
	}
	add(g.joinTimer, false)
	add(g.syncTimer, false)
	return append(all, g.expiryDeadlines()...)
}
