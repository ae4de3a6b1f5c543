package api

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// endpoint returns a broker's endpoint on the listener that the client connected to, if the broker
// has that listener.
func (h *Handlers) endpoint(r *wire.Request, b *metadata.Broker) (at protocol.BrokerEndpoint, has bool) {
	return h.options.EndpointOf(b, r.Connection())
}

// nodeEndpoint returns a broker's endpoint for a leader hint (KIP-951), and whether the client can
// reach it.
func (h *Handlers) nodeEndpoint(r *wire.Request, id int32) (node protocol.FetchNodeEndpoint, reached bool) {
	b, known := h.image().Brokers.Get(id)
	if !known {
		return node, false
	}
	at, has := h.endpoint(r, b)
	return protocol.FetchNodeEndpoint{NodeId: id, Host: at.Host, Port: int32(at.Port), Rack: b.Rack}, has
}

// appendUnique appends node unless nodes already contains it.
func appendUnique[N comparable](nodes []N, node N) []N {
	if slices.Contains(nodes, node) {
		return nodes
	}
	return append(nodes, node)
}

// listenerView is the cluster as seen from one listener. Brokers without that listener are
// unreachable for the client, so they are reported as offline and never as leaders.
type listenerView struct {
	unreachable            []int32        // brokers without the listener, and this one if it is withdrawn
	unreachableLeaderError protocol.Error // reported for the partitions that they lead
}

func (h *Handlers) listenerView(r *wire.Request) listenerView {
	n := listenerView{unreachableLeaderError: protocol.ErrListenerNotFound}
	if r.Header.RequestApiKey == protocol.KeyMetadata && r.Header.RequestApiVersion < 6 {
		n.unreachableLeaderError = protocol.ErrLeaderNotAvailable
	}
	if self := h.options.Self; h.isWithdrawn(self) {
		n.unreachable, n.unreachableLeaderError = []int32{self}, protocol.ErrLeaderNotAvailable
		h.redirect(r)
	}
	for id, b := range h.image().Brokers.All {
		if _, has := h.endpoint(r, b); !has {
			n.unreachable = append(n.unreachable, id)
		}
	}
	return n
}

// leader returns the partition's leader, or NoLeader and an error code if it has none that the
// client can reach.
func (n listenerView) leader(p *metadata.Partition) (int32, protocol.Error) {
	switch {
	case p.Leader == metadata.NoLeader:
		return metadata.NoLeader, protocol.ErrLeaderNotAvailable
	case slices.Contains(n.unreachable, p.Leader):
		return metadata.NoLeader, n.unreachableLeaderError
	}
	return p.Leader, protocol.ErrNone
}

// offlineReplicas returns the replicas on brokers that are fenced, unregistered or unreachable for
// the client.
func (n listenerView) offlineReplicas(image *metadata.Image, p *metadata.Partition) (ids []int32) {
	for _, replica := range p.Replicas {
		if b, ok := image.Brokers.Get(replica); !ok || b.Fenced || slices.Contains(n.unreachable, replica) {
			ids = append(ids, replica)
		}
	}
	return ids
}
