package producers

import (
	"barnabas/core/assert"
	"barnabas/core/record"
)

// Audit checks the invariant that lets AbortedIn stop early without missing an aborted transaction.
func (t *Transactions) Audit(a *assert.Audit, log string) {
	first := record.Offset(-1)
	for _, at := range t.open.All {
		if first < 0 || at < first {
			first = at
		}
	}
	if t.open.Len() > 0 && first != t.firstOpen {
		a.Failf("%s: first open transaction: actual offset %d, cached %d", log, first, t.firstOpen)
	}
	marker, stable := record.Offset(-1), record.Offset(-1)
	for _, one := range t.aborted {
		if one.Marker <= marker || one.First < stable {
			a.Failf("%s: the aborted transaction from offset %d to %d is hidden by the one that ended at %d with last stable offset %d",
				log, one.First, one.Marker, marker, stable)
		}
		marker, stable = one.Marker, max(stable, one.Stable)
	}
	if t.open.Len() > 0 && first < stable {
		a.Failf("%s: a transaction is open at offset %d, but an aborted one records last stable offset %d", log, first, stable)
	}
}

// Hash feeds the state to add in a fixed order.
func (p *State) Hash(add func(uint64)) {
	for id, known := range p.All {
		add(uint64(id))
		for _, b := range known.Window() {
			add(uint64(b.FirstSequence)<<32 | uint64(uint32(b.LastSequence)))
			add(uint64(b.Base))
		}
	}
	for id, first := range p.Txns.open.All {
		add(uint64(id)<<32 ^ uint64(first))
	}
	for _, a := range p.Txns.aborted {
		add(uint64(a.Marker))
	}
}

// Audit checks the counters of the state and its transactions at the log end.
func (p *State) Audit(a *assert.Audit, log string) {
	count := 0
	for range p.entriesAtEnd {
		count++
	}
	if count != p.count {
		a.Failf("%s: producers: actual %d, counter %d", log, count, p.count)
	}
	p.Txns.Audit(a, log)
}
