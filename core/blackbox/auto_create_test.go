package blackbox

import (
	"fmt"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// If broker configs differ, an auto-created topic gets the defaults of the broker that received the
// request, regardless of which node is the controller.
func TestAutoCreatedTopicHasTheRequestedBrokersDefaults(t *testing.T) {
	c := newNodes(t, 1, 3)
	for _, n := range c.nodes {
		n.setConfig("num.partitions", fmt.Sprint(n.id+1))
		n.setConfig("default.replication.factor", fmt.Sprint(n.id))
		n.start()
	}
	c.awaitAllReady()
	for _, n := range c.nodes {
		topic := c.request(n, protocoltest.Metadata(fmt.Sprint("from-", n.id))).(*protocol.MetadataResponse).Topics[0]
		if len(topic.Partitions) != int(n.id)+1 || len(topic.Partitions[0].ReplicaNodes) != int(n.id) {
			t.Errorf("broker %d: %+v", n.id, topic)
		}
	}
}
