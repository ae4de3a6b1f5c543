package api

import (
	"barnabas/core/ordered"
	"barnabas/core/wire"
)

// peerPool holds one connection to each other broker, for traffic that needs no peerBatcher.
type peerPool struct {
	handlers  *Handlers
	clientID  string // sent in request headers
	byAddress ordered.Map[string, *wire.Peer]
}

// maxRequestElements returns the maximum number of array elements in one inter-broker request (rule
// T7).
func (h *Handlers) maxRequestElements(key int16) int {
	return wire.ElementsMax(h.env.Knobs, key, h.options.FrameBytesMax)
}

// get returns the peer for a broker, or nil if its address is unknown.
func (p *peerPool) get(broker int32) *wire.Peer {
	h := p.handlers
	address, known := h.options.AddressOf(broker)
	if !known {
		return nil
	}
	peer := p.byAddress.At(address)
	if peer == nil {
		peer = wire.NewPeer(h.env, address, p.clientID, h.options.FrameBytesMax, h.options.WireObserver)
		p.byAddress.Set(address, peer)
	}
	peer.ExpectNode(broker)
	return peer
}

// coordinatorPartition returns the partition of an internal topic that holds a key. Requires: the
// topic exists.
func (h *Handlers) coordinatorPartition(topic, key string) awaitedPartition {
	return awaitedPartition{topic, PartitionOf(key, h.image().Topics.At(topic).Partitions.Len())}
}
