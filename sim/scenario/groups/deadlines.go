package groups

import "time"

// The model knows each time limit of a group, but only as a span: a client does not see the instant at which the coordinator decides. A walk sends
// no request near a limit. It looks at the groups just before the span, and again just after it.

// span is the time in which something happens, counted from the start of the play.
type span struct{ from, to time.Duration }

func (a span) plus(d time.Duration) span { return span{a.from + d, a.to + d} }

func later(a, b span) span { return span{max(a.from, b.from), max(a.to, b.to)} }

// alarm is a time limit.
type alarm struct {
	at       span
	ring     func() // has the model do what the coordinator does then
	commutes bool   // of two such alarms it does not matter which rings first
}

const (
	slack  = 150 * time.Millisecond // a look at the groups takes less
	margin = 2 * time.Second        // a step takes less
)

func (s *stage) now() time.Duration { return s.Now().Sub(0) }

// after returns an alarm that counts from the present decision.
func (s *stage) after(d time.Duration, ring func()) *alarm {
	return &alarm{at: s.at.plus(d), ring: ring}
}

func (s *stage) sleepUntil(when time.Duration) {
	if when > s.now() {
		s.Sleep(when - s.now())
	}
}

func (s *stage) nextAlarm() (of *group, next *alarm) {
	for _, g := range s.groups {
		for _, a := range g.alarms() {
			if next == nil || a.at.from < next.at.from {
				of, next = g, a
			}
		}
	}
	return of, next
}

// pass lets time pass until then, and further until no limit is near. Then it checks these groups, or all if a limit has ended.
func (s *stage) pass(until time.Duration, touched ...*group) {
	for !s.isUnsure {
		g, a := s.nextAlarm()
		if a == nil || a.at.from > max(until, s.now())+margin {
			s.sleepUntil(until)
			s.check(touched)
			return
		}
		if a.at.from-2*slack > s.now() {
			s.sleepUntil(a.at.from - slack)
			s.Step("a time limit of %s is about to end", g.id)
			s.check([]*group{g})
		}
		s.sleepUntil(a.at.to + slack)
		if s.isUnsure = g.hasRival(a); !s.isUnsure {
			s.at, touched = a.at, s.groups
			a.ring()
			g.forgetIfUnused()
		}
	}
}

// hasRival says whether another alarm may ring before this one, and lead to something else.
func (g *group) hasRival(a *alarm) bool {
	for _, b := range g.alarms() {
		if b != a && b.at.from <= a.at.to && !(a.commutes && b.commutes) {
			return true
		}
	}
	return false
}

// alarms returns the time limits that run.
func (g *group) alarms() (all []*alarm) {
	add := func(a *alarm, commutes bool) {
		if a != nil {
			a.commutes = commutes
			all = append(all, a)
		}
	}
	isMixed := g.consumer != nil && len(g.those((*member).isClassic)) > 0
	for _, m := range g.members {
		if m.isNew || m.join == nil && m.sync == nil { // who waits for the coordinator is not silent
			add(m.silence, !isMixed && !m.isNew)
		}
		add(m.limit, !isMixed)
	}
	for _, e := range g.expected {
		add(e.alarm, true)
	}
	add(g.joinLimit, false)
	add(g.syncLimit, false)
	return append(all, g.expiries()...)
}
