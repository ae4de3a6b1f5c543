package api

import (
	"time"

	"barnabas/core/internal/health"
	"barnabas/core/metadata"
	"barnabas/core/wire"
)

// This file sends clients away from a broker that others may have replaced (rule S36).

// redirectDelay is how long a client keeps its connection to a broker that gives way. That is enough
// to ask for the other brokers' addresses.
const redirectDelay = 2 * time.Second

func (h *Handlers) health() health.State {
	if h.options.Health == nil {
		return health.State{}
	}
	return *h.options.Health
}

// redirect closes the client's connection soon if the broker gives way, so that the client asks
// another broker for metadata. r may be nil.
func (h *Handlers) redirect(r *wire.Request) {
	if r != nil && h.health().GivesWay() {
		r.Connection().DisconnectAfter(redirectDelay, func() bool { return h.health().GivesWay() })
	}
}

// yieldsWrites reports whether another broker may lead the partition without this broker's knowledge.
// If so, it also redirects the client.
func (h *Handlers) yieldsWrites(r *wire.Request, p *metadata.Partition) bool {
	s := h.health()
	if !s.GivesWay() || p == nil {
		return false
	}
	yields := s.IsDeposed || s.HasRivalAmong(p.ISR) || s.HasRivalAmong(p.ELR)
	if yields {
		h.redirect(r)
	}
	return yields
}

// coordinates reports whether this broker may act as the coordinator of a key, provided that it leads
// the key's partition. topic may be nil.
func (h *Handlers) coordinates(r *wire.Request, topic *metadata.Topic, key string) bool {
	if topic == nil || !h.health().GivesWay() {
		return topic != nil
	}
	return !h.yieldsWrites(r, topic.Partitions.At(PartitionOf(key, topic.Partitions.Len())))
}

// isWithdrawn reports whether the broker is this one, and must not be named to clients.
func (h *Handlers) isWithdrawn(broker int32) bool {
	return broker == h.options.Self && h.health().IsReplaced
}
