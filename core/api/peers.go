package api

import (
	"barnabas/core/ordered"
	"barnabas/core/wire"
)

// peers are the ways to other brokers, for one purpose.
type peers struct {
	handlers *Handlers
	name     string                          // what the other brokers see as the client
	all      ordered.Map[string, *wire.Peer] // by address
}

// elementsMax returns how many elements one request to another broker may have (rule T7).
func (h *Handlers) elementsMax(key int16) int {
	return wire.ElementsMax(h.env.Limits, key, h.options.FrameBytesMax)
}

// to returns the way to another broker, or nil if its address is not known.
func (p *peers) to(broker int32) *wire.Peer {
	h := p.handlers
	address, known := h.options.AddressOf(broker)
	if !known {
		return nil
	}
	peer := p.all.At(address)
	if peer == nil {
		peer = wire.NewPeer(h.env, address, p.name, h.options.FrameBytesMax)
		p.all.Set(address, peer)
	}
	return peer
}
