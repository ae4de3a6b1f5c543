package check

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// naming is what the requests on a connection have named so far (rule T8).
type naming struct{ hasNode, hasCluster bool }

// checkNaming checks that a connection names its node and its cluster before a request that relies on
// them. The search for the cluster or its leader accepts any node, and the requests of the quorum and
// envelopes have the cluster ID in their bodies.
func (c *conn) checkNaming(h *protocol.RequestHeader) {
	n := &c.naming
	n.hasNode, n.hasCluster = n.hasNode || h.Recipient != "", n.hasCluster || h.ClusterId != ""
	if n.hasNode && n.hasCluster || !isTagged(h) {
		return
	}
	needsNode, needsCluster := true, true
	switch h.RequestApiKey {
	case protocol.KeyApiVersions, protocol.KeyDescribeCluster, protocol.KeySaslAuthenticate:
		return
	case protocol.KeyEnvelope, protocol.KeyVote, protocol.KeyBeginQuorumEpoch, protocol.KeyEndQuorumEpoch:
		needsCluster = false
	case protocol.KeyFetch:
		needsNode = h.ClientId.Value == wire.ClientFetcher
		needsCluster = needsNode
	}
	api, _ := protocol.APIByKey(h.RequestApiKey)
	switch {
	case needsNode && !n.hasNode:
		c.network.reportUnnamed(fmt.Sprintf("sends a %s request to %s without naming its node (rule T8)", api.Name, c.RemoteAddress()))
	case needsCluster && !n.hasCluster:
		c.network.reportUnnamed(fmt.Sprintf("sends a %s request to %s without naming its cluster (rule T8)", api.Name, c.RemoteAddress()))
	}
}

// isTagged reports whether the header's version has tagged fields.
func isTagged(h *protocol.RequestHeader) bool {
	const firstTaggedHeader = 2
	api, _ := protocol.APIByKey(h.RequestApiKey)
	return api.RequestHeaderVersion(h.RequestApiVersion) >= firstTaggedHeader
}
