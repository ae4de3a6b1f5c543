package core

import (
	"fmt"

	"barnabas/core/wire"
)

// A node of another cluster may take a node's address, as with a reused pod IP or a wrong data path.
// Node IDs, epochs and topic names repeat between clusters, so a node names its cluster on each
// connection (rule T8).

// clusterID returns "" until the data directory is open.
func (b *Broker) clusterID() string {
	if b.directory == nil {
		return ""
	}
	return b.directory.Identity.ClusterID
}

// admitCluster closes the connection and returns false if the request is from a node of another
// cluster. The sender then treats this node as unreachable. Clients name no cluster.
func (b *Broker) admitCluster(r *wire.Request) bool {
	sender := r.Header.ClusterId
	if sender == "" || sender == b.clusterID() {
		return true
	}
	r.CloseConnection(fmt.Errorf("the node at %s belongs to cluster %.64q, but this node to cluster %q",
		r.RemoteAddress(), sender, b.clusterID()))
	return false
}
