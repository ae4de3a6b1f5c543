package share

import "barnabas/core/assert"

// Audit recounts the in-flight records and checks that the spans are ordered.
func (p *Partition) Audit(a *assert.Audit) {
	open, at := int64(0), p.start
	for i := range p.spans {
		s := &p.spans[i]
		if s.First != at || s.Last < s.First {
			a.Failf("span %d to %d is invalid or does not start at offset %d", s.First, s.Last, at)
		}
		if (s.State == Acquired) != (s.holder != nil) {
			a.Failf("span %d to %d is in state %d, has a holder: %t", s.First, s.Last, s.State, s.holder != nil)
		}
		if at = s.Last + 1; !s.State.isTerminal() {
			open += int64(s.Last-s.First) + 1
		}
	}
	if at != p.end {
		a.Failf("the spans end at offset %d, but the end offset is %d", at, p.end)
	}
	if open != p.inFlight {
		a.Failf("%d records are in flight, but the counter is %d", open, p.inFlight)
	}
	if p.persistedVersion > p.version || p.pendingWrite != nil && p.pendingWrite.version > p.version {
		a.Failf("persisted version %d, or that of the pending write, exceeds the current version %d", p.persistedVersion, p.version)
	}
}
