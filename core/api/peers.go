package api

import (
	"barnabas/core/ordered"
	"barnabas/core/wire"
)

// peerPool are the ways to other brokers, for one purpose.
type peerPool struct {
	handlers  *Handlers
	clientID  string                          // what the other brokers see as the client
	byAddress ordered.Map[string, *wire.Peer] // by address
}

// maxRequestElements returns how many elements one request to another broker may have (rule T7).
func (h *Handlers) maxRequestElements(key int16) int {
	return wire.ElementsMax(h.env.Limits, key, h.options.FrameBytesMax)
}

// get returns the way to another broker, or nil if its address is not known.
func (p *peerPool) get(broker int32) *wire.Peer {
	h := p.handlers
	address, known := h.options.AddressOf(broker)
	if !known {
		return nil
	}
	peer := p.byAddress.At(address)
	if peer == nil {
		peer = wire.NewPeer(h.env, address, p.clientID, h.options.FrameBytesMax)
		p.byAddress.Set(address, peer)
	}
	return peer
}
