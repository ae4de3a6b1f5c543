package api

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// endpoint returns where the client reaches a broker, if that has the listener on which the client came in.
func (h *Handlers) endpoint(r *wire.Request, b *metadata.Broker) (at protocol.BrokerEndpoint, has bool) {
	return h.options.EndpointOf(b, r.Connection())
}

// nodeOf returns a broker that leads something as a refusal names it, if the client can reach it.
func (h *Handlers) nodeOf(r *wire.Request, id int32) (node protocol.FetchNodeEndpoint, reached bool) {
	b, known := h.image().Brokers.Get(id)
	if !known {
		return node, false
	}
	at, has := h.endpoint(r, b)
	return protocol.FetchNodeEndpoint{NodeId: id, Host: at.Host, Port: int32(at.Port), Rack: b.Rack}, has
}

// withNode returns the nodes with one more, unless that is among them.
func withNode[N comparable](nodes []N, node N) []N {
	if slices.Contains(nodes, node) {
		return nodes
	}
	return append(nodes, node)
}

// near is what a client can reach: the brokers that have the listener on which it came in. To that client the others are offline, and
// lead nothing.
type near struct {
	lacking     []int32        // the others
	ledByOthers protocol.Error // what is said of partitions that they lead
}

func (h *Handlers) near(r *wire.Request) near {
	n := near{ledByOthers: protocol.ErrListenerNotFound}
	if r.Header.RequestApiKey == protocol.KeyMetadata && r.Header.RequestApiVersion < 6 {
		n.ledByOthers = protocol.ErrLeaderNotAvailable
	}
	for id, b := range h.image().Brokers.All {
		if _, has := h.endpoint(r, b); !has {
			n.lacking = append(n.lacking, id)
		}
	}
	return n
}

// leader returns who leads the partition, and the error if the client can't reach anybody who does.
func (n near) leader(p *metadata.Partition) (int32, protocol.Error) {
	switch {
	case p.Leader == metadata.NoLeader:
		return metadata.NoLeader, protocol.ErrLeaderNotAvailable
	case slices.Contains(n.lacking, p.Leader):
		return metadata.NoLeader, n.ledByOthers
	}
	return p.Leader, protocol.ErrNone
}

// offline returns the replicas on brokers that are fenced, gone, or out of the client's reach.
func (n near) offline(image *metadata.Image, p *metadata.Partition) (ids []int32) {
	for _, replica := range p.Replicas {
		if b, ok := image.Brokers.Get(replica); !ok || b.Fenced || slices.Contains(n.lacking, replica) {
			ids = append(ids, replica)
		}
	}
	return ids
}
