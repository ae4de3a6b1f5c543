package wire

import (
	"barnabas/core/env"
	"barnabas/core/protocol"
)

// WithClusterID returns e with a network whose peers name a cluster once per connection (rule T8).
// clusterID returns "" while the ID is unknown. Apply it after all other wrappers of the network.
func WithClusterID(e env.Env, clusterID func() string) env.Env {
	n := nodeNetworkOf(e)
	n.clusterID = clusterID
	e.Network = n
	return e
}

// nodeNetwork is the network over which a node, as opposed to a client, reaches other nodes.
type nodeNetwork struct {
	env.Network
	clusterID func() string // nil without WithClusterID
	fencing   *fencing      // nil without WithFencing
}

// nodeNetworkOf returns a new nodeNetwork that behaves like the network of e.
func nodeNetworkOf(e env.Env) *nodeNetwork {
	if n, ok := e.Network.(*nodeNetwork); ok {
		clone := *n
		return &clone
	}
	return &nodeNetwork{Network: e.Network}
}

// clusterIDFor returns the cluster ID for a request's header, or "" if it needs none.
func (p *Peer) clusterIDFor(m protocol.Message, version int16) string {
	n, isNode := p.env.Network.(*nodeNetwork)
	if !isNode || n.clusterID == nil || p.hasNamedCluster || needsResponseFromAnyCluster(m) || !hasTaggedHeader(m, version) {
		return ""
	}
	return n.clusterID()
}

// needsResponseFromAnyCluster reports whether a request serves discovery, or has a cluster ID in its
// body, whose rejection the sender logs or retries.
func needsResponseFromAnyCluster(m protocol.Message) bool {
	switch m := m.(type) {
	case *protocol.ApiVersionsRequest, *protocol.DescribeClusterRequest, *protocol.EnvelopeRequest,
		*protocol.VoteRequest, *protocol.BeginQuorumEpochRequest, *protocol.EndQuorumEpochRequest:
		return true
	case *protocol.FetchRequest:
		return m.ClusterId.Valid // only the quorum sets it
	}
	return false
}
