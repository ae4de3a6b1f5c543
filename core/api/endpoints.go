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

// nodeEndpoint returns a broker that leads something as a refusal names it, if the client can reach it.
func (h *Handlers) nodeEndpoint(r *wire.Request, id int32) (node protocol.FetchNodeEndpoint, reached bool) {
	b, known := h.image().Brokers.Get(id)
	if !known {
		return node, false
	}
	at, has := h.endpoint(r, b)
	return protocol.FetchNodeEndpoint{NodeId: id, Host: at.Host, Port: int32(at.Port), Rack: b.Rack}, has
}

// appendUnique returns the nodes with one more, unless that is among them.
func appendUnique[N comparable](nodes []N, node N) []N {
	if slices.Contains(nodes, node) {
		return nodes
	}
	return append(nodes, node)
}

// listenerView is what a client can reach: the brokers that have the listener on which it came in. To that client the others are offline, and
// lead nothing.
type listenerView struct {
	unreachable            []int32        // the others
	unreachableLeaderError protocol.Error // what is said of partitions that they lead
}

func (h *Handlers) listenerView(r *wire.Request) listenerView {
	n := listenerView{unreachableLeaderError: protocol.ErrListenerNotFound}
	if r.Header.RequestApiKey == protocol.KeyMetadata && r.Header.RequestApiVersion < 6 {
		n.unreachableLeaderError = protocol.ErrLeaderNotAvailable
	}
	for id, b := range h.image().Brokers.All {
		if _, has := h.endpoint(r, b); !has {
			n.unreachable = append(n.unreachable, id)
		}
	}
	return n
}

// leader returns who leads the partition, and the error if the client can't reach anybody who does.
func (n listenerView) leader(p *metadata.Partition) (int32, protocol.Error) {
	switch {
	case p.Leader == metadata.NoLeader:
		return metadata.NoLeader, protocol.ErrLeaderNotAvailable
	case slices.Contains(n.unreachable, p.Leader):
		return metadata.NoLeader, n.unreachableLeaderError
	}
	return p.Leader, protocol.ErrNone
}

// offlineReplicas returns the replicas on brokers that are fenced, gone, or out of the client's reach.
func (n listenerView) offlineReplicas(image *metadata.Image, p *metadata.Partition) (ids []int32) {
	for _, replica := range p.Replicas {
		if b, ok := image.Brokers.Get(replica); !ok || b.Fenced || slices.Contains(n.unreachable, replica) {
			ids = append(ids, replica)
		}
	}
	return ids
}
