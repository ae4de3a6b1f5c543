package core

import "barnabas/core/wire"

// fenceAbandonedRequests makes this node's requests carry what their receivers need for rule T11. A
// request to a broker is for a leader that the metadata names, and one to a controller is for the leader
// of a quorum epoch.
func (b *Broker) fenceAbandonedRequests() {
	id := b.incarnation.String()
	b.env = wire.WithFencing(b.env, id+"/broker", func() int64 { return int64(b.image.End) })
	b.controllerEnv = wire.WithFencing(b.controllerEnv, id+"/controller", func() int64 {
		if b.quorum == nil {
			return 0
		}
		return int64(b.quorum.Epoch())
	})
}

// abandonForwardedRequests closes the connections that carry clients' requests to a controller. Their
// clients must have been disconnected, so that no request is retried.
func (b *Broker) abandonForwardedRequests() {
	var peers []*wire.Peer // a callback of Close may change the lists
	for _, p := range b.retiredPeers {
		if p.channel >= channelForwarding {
			peers = append(peers, p.Peer)
		}
	}
	for i := channelForwarding; i < channelCount; i++ {
		for _, p := range b.controllerPeers[i].All {
			peers = append(peers, p)
		}
	}
	for _, p := range peers {
		p.Close()
	}
}
