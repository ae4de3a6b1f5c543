package core

import (
	"barnabas/core/assert"
	"barnabas/core/wire"
)

// Audit makes each component recompute its derived state and report inconsistencies. It must be
// called between two steps, and changes nothing.
func (b *Broker) Audit(a *assert.Audit) {
	if b.failure != nil || b.stopped != nil {
		return // waiting requests were failed, and the remaining state dies with the process
	}
	b.image.Audit(a.For("metadata"))
	if b.directory != nil {
		b.directory.Audit(a.For("storage"))
	}
	if b.isRegistered && b.replicas != nil {
		b.replicas.Audit(a.For("replicas"), &b.image)
		b.tier.Audit(a.For("tiered storage"))
		b.tier.AuditReads(a.For("remote reads"))
	}
	for _, s := range []*wire.Server{b.server, b.controllerServer} {
		if s != nil {
			s.Audit(a.For("connections"))
		}
	}
	if b.handlers != nil && b.isRegistered {
		b.handlers.Audit(a.For("requests"))
	}
	if b.controller != nil && b.quorum.IsLeader() {
		b.controller.Audit(a.For("controller"))
	}
	if b.quorum != nil {
		b.quorum.Audit(a.For("quorum"))
	}
}
