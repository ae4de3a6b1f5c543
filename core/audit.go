package core

import (
	"barnabas/core/assert"
	"barnabas/core/wire"
)

// Audit has each part of the broker compute anew what it derives from its state, and say what does not fit. Call it between two steps. It changes
// nothing.
func (b *Broker) Audit(a *assert.Audit) {
	if b.failure != nil || b.stopped != nil {
		return // what waited was answered, and the rest goes with the process
	}
	b.image.Audit(a.For("metadata"))
	if b.directory != nil {
		b.directory.Audit(a.For("storage"))
	}
	if b.isRegistered && b.replicas != nil {
		b.replicas.Audit(a.For("replicas"), &b.image)
	}
	for _, s := range []*wire.Server{b.server, b.controllerServer} {
		if s != nil {
			s.Audit(a.For("connections"))
		}
	}
	if b.handlers != nil && b.isRegistered {
		b.handlers.Audit(a.For("requests"))
	}
	if b.quorum != nil {
		b.quorum.Audit(a.For("quorum"))
	}
}
