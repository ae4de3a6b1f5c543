package groups

import "time"

// The model knows each deadline of a group only as a time range, because a client cannot observe
// when the coordinator handles a request. A walk sends no request near a deadline. It checks the
// groups just before the range, and again just after it.

// timeRange bounds the time of an event, measured from the start of the run.
type timeRange struct{ from, to time.Duration }

func (a timeRange) plus(d time.Duration) timeRange { return timeRange{a.from + d, a.to + d} }

func latest(a, b timeRange) timeRange { return timeRange{max(a.from, b.from), max(a.to, b.to)} }

// deadline is the model of one of the coordinator's timers.
type deadline struct {
	at       timeRange
	fire     func() // applies the timer's effect to the model
	commutes bool   // the order of two such deadlines does not matter
}

const (
	checkTime = 150 * time.Millisecond // upper bound on the duration of a check
	stepTime  = 2 * time.Second        // upper bound on the duration of a step
)

func (s *harness) now() time.Duration { return s.Now().Sub(0) }

// newDeadline returns a deadline that is d after the current request.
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

// advanceTo waits until the given time, and further until no deadline is near. It then checks the
// touched groups, or all groups if a deadline expired.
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
			s.Step("a deadline of %s is about to expire", g.id)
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

// isOrderAmbiguous reports whether another deadline may fire before this one, with a different
// result.
func (g *group) isOrderAmbiguous(a *deadline) bool {
	for _, b := range g.deadlines() {
		if b != a && b.at.from <= a.at.to && !(a.commutes && b.commutes) {
			return true
		}
	}
	return false
}

// deadlines returns the pending deadlines.
func (g *group) deadlines() (all []*deadline) {
	add := func(a *deadline, commutes bool) {
		if a != nil {
			a.commutes = commutes
			all = append(all, a)
		}
	}
	isMixed := g.consumer != nil && len(g.filterMembers((*member).isClassic)) > 0
	for _, m := range g.members {
		// a member with a pending request does not expire
		if m.isNew || m.awaitingJoin == nil && m.awaitingSync == nil {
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
