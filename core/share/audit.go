package share

import "barnabas/core/assert"

// Audit recounts the in-flight records and checks that the spans are ordered.
func (p *Partition) Audit(a *assert.Audit) {
	open, at := int64(0), p.start
	for i := range p.spans {
		s := &p.spans[i]
		if s.First != at || s.Last < s.First {
			a.Failf("records %d to %d follow offset %d", s.First, s.Last, at)
		}
		if (s.State == Acquired) != (s.holder != nil) {
			a.Failf("records %d to %d are in state %d, and a member has them: %t", s.First, s.Last, s.State, s.holder != nil)
		}
		if at = s.Last + 1; !s.State.isTerminal() {
			open += int64(s.Last-s.First) + 1
		}
	}
	if at != p.end {
		a.Failf("something is known of records up to offset %d, and they end at %d", at, p.end)
	}
	if open != p.inFlight {
		a.Failf("%d records are open, and %d are counted", open, p.inFlight)
	}
	if p.persistedVersion > p.version || p.pendingWrite != nil && p.pendingWrite.version > p.version {
		a.Failf("%d changes are written, and there were %d", p.persistedVersion, p.version)
	}
}
