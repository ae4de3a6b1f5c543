package iosched

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/internal/ioclass"
)

// Audit recomputes the scheduler's counters from the operations that have not completed.
func (s *Scheduler) Audit(a *assert.Audit) {
	var writeBytes [ioclass.NumClasses]int
	countWrite := func(o *operation) { // a write is either queued, or has one piece in flight
		if o.kind.isWrite() {
			writeBytes[o.class.Base()] += o.size
		}
	}
	inFlight := 0
	for _, p := range s.issued {
		countWrite(p.operation)
		if !p.operation.isCached {
			inFlight += p.operation.cost(p.size)
		}
	}
	if inFlight != s.inFlight {
		a.Failf("cost in flight: actual %d, counter %d", inFlight, s.inFlight)
	}
	for c := range ioclass.NumClasses {
		l := &s.lanes[c]
		for o := range l.queue.All {
			countWrite(o)
		}
		if writeBytes[c] != l.writeBytes {
			a.Failf("%v: bytes of incomplete writes: actual %d, counter %d", c, writeBytes[c], l.writeBytes)
		}
		s.auditLane(a, c)
	}
}

// auditLane checks a class's part of the window, and that nothing waits without a reason.
func (s *Scheduler) auditLane(a *assert.Audit, c ioclass.Class) {
	l, occupied := &s.lanes[c], 0
	for _, p := range l.inFlight {
		occupied += p.occupancy
		if p.lane != l || !slices.Contains(s.issued, p) {
			a.Failf("%v: the window has a piece that is completed or overdue", c)
		}
	}
	if occupied != l.occupied {
		a.Failf("%v: occupancy: actual %d, counter %d", c, occupied, l.occupied)
	}
	if len(l.roomWaiters) > 0 && s.hasRoom(l) {
		a.Failf("%v: %d writers wait although there is room", c, len(l.roomWaiters))
	}
	if l.queue.Len() > 0 && (s.occupied() == 0 || !s.timer.IsSet()) {
		a.Failf("%v: %d operations are queued, but the window is empty or the timer is not set", c, l.queue.Len())
	}
}

func (s *Scheduler) addIssued(p *piece) {
	p.issuedIndex, s.issued = len(s.issued), append(s.issued, p)
}

func (s *Scheduler) removeIssued(p *piece) {
	last := s.issued[len(s.issued)-1]
	s.issued[p.issuedIndex], last.issuedIndex = last, p.issuedIndex
	s.issued = s.issued[:len(s.issued)-1]
}
