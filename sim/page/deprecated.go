package page

import (
	"barnabas/linearizability"
)

// This file keeps former exported names compiling.

// Deprecated: Use ClientEvents.
func OfClients(h *linearizability.History, f *linearizability.Finding) (events []Event) {
	return ClientEvents(h, f)
}

// Deprecated: Use FromFinding.
func OfFinding(h *linearizability.History, f *linearizability.Finding) *Page {
	return FromFinding(h, f)
}

// Deprecated: Use MarkEvidence.
func (p *Page) Rests(on Records, named ...string) { p.MarkEvidence(on, named...) }

// Deprecated: Use MarkMentionedEvidence.
func (p *Page) RestsOnNamed() { p.MarkMentionedEvidence() }

// Deprecated: Use Guarantee.
func Promise(invariant string) string { return Guarantee(invariant) }
