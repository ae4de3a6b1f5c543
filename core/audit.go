package core

import (
	"barnabas/core/assert"
	"barnabas/core/internal/health"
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
		b.sessions.audit(a)
	}
	if b.quorum != nil {
		b.quorum.Audit(a.For("quorum"))
	}
}

// audit checks that the controller treats a live broker as impaired only for a reason in the broker's
// latest report, and always if its disk is full. The verdict may lag by a heartbeat.
func (s *brokerSessions) audit(a *assert.Audit) {
	for id, h := range s.health.All {
		if !a.Quiet || !s.isAlive(id) {
			continue
		}
		hasReason := h.isDiskFull || h.report.IsStuck() || h.report == health.ReportRecovering || h.slow.givesWay()
		if isImpaired := s.broker.controller.IsDiskFull(id); isImpaired && !hasReason || !isImpaired && h.isDiskFull {
			a.Failf("the verdict on broker %d (impaired: %t) contradicts its heartbeats", id, isImpaired)
		}
	}
}
