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
	b.image.Audit(a.Of("metadata"))
	if b.directory != nil {
		b.directory.Audit(a.Of("storage"))
	}
	if b.isRegistered && b.replicas != nil {
		b.replicas.Audit(a.Of("replicas"), &b.image)
	}
	for _, s := range []*wire.Server{b.server, b.controllerServer} {
		if s != nil {
			s.Audit(a.Of("connections"))
		}
	}
	if b.handlers != nil && b.isRegistered {
		b.handlers.Audit(a.Of("requests"))
	}
	if b.quorum != nil {
		b.quorum.Audit(a.Of("quorum"))
	}
}
