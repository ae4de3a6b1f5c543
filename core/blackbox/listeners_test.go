package blackbox

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// withListeners starts three brokers with two listeners each. Each element of names holds the names
// of the external listener (port 9192) and the internal one. The advertised address of the external
// listener is unreachable in this network.
func withListeners(t *testing.T, names ...string) *cluster {
	c := newNodes(t, 1, 3)
	for i, n := range c.nodes {
		outer, inner, _ := strings.Cut(names[i], " ")
		host := c.Network.HostOf(n.machine.Node)
		listeners, advertised := fmt.Sprintf("%s://%s:9092,CONTROLLER://%s:9093", inner, host, host), ""
		if outer != "" {
			listeners = fmt.Sprintf("%s://%s:9192,%s", outer, host, listeners)
		}
		if outer == "OUTER" {
			advertised = fmt.Sprintf("%s://outside:%d", outer, n.id)
		}
		n.setConfig("listeners", listeners)
		n.setConfig("advertised.listeners", advertised)
		n.setConfig("inter.broker.listener.name", inner)
		n.setConfig("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,INNER:PLAINTEXT,OUTER:PLAINTEXT,CONTROLLER:PLAINTEXT")
		n.start()
	}
	c.awaitAllReady()
	return c
}

// advertised returns the broker addresses and partition leaders that a client on the given port
// sees.
func (c *cluster) advertised(to *node, port int, topic string) string {
	c.t.Helper()
	var all []string
	metadata := c.requestAt(to, port, protocoltest.Metadata(topic)).(*protocol.MetadataResponse)
	cluster := c.requestAt(to, port, protocol.NewDescribeClusterRequest()).(*protocol.DescribeClusterResponse)
	for i, b := range metadata.Brokers {
		if d := cluster.Brokers[i]; b.Host != d.Host || b.Port != d.Port || len(cluster.Brokers) != len(metadata.Brokers) {
			c.t.Errorf("Metadata says %+v, DescribeCluster %+v", metadata.Brokers, cluster.Brokers)
		}
		all = append(all, fmt.Sprintf("%d=%s:%d", b.NodeId, b.Host, b.Port))
	}
	for _, p := range metadata.Topics[0].Partitions {
		all = append(all, fmt.Sprintf("%d:%d", p.PartitionIndex, p.LeaderId))
		if p.ErrorCode != protocol.ErrNone {
			all = append(all, fmt.Sprint(p.ErrorCode))
		}
	}
	return strings.Join(all, " ")
}

// createTopicPerBroker creates a topic with one partition led by each broker.
func (c *cluster) createTopicPerBroker(topic string) {
	c.t.Helper()
	m := protocoltest.CreateAssignedTopic(topic, [][]int32{{1, 2, 3}, {2, 3, 1}, {3, 1, 2}})
	if response := c.request(c.nodes[0], m).(*protocol.CreateTopicsResponse); response.Topics[0].ErrorCode != protocol.ErrNone {
		c.t.Fatalf("%+v", response)
	}
}

// A client gets the broker addresses of the listener that it connected to, and brokers replicate
// over the inter-broker listener.
func TestEachListenerHasItsAddresses(t *testing.T) {
	for _, f := range []struct {
		third, outer, inner string // the third broker's listener names, and what clients see
	}{
		{
			"OUTER INNER", "1=outside:1 2=outside:2 3=outside:3 0:1 1:2 2:3",
			"1=n0:9092 2=n1:9092 3=n2:9092 0:1 1:2 2:3",
		},
		{ // the third broker has no external listener
			" INNER", "1=outside:1 2=outside:2 0:1 1:2 2:-1 " + protocol.ErrListenerNotFound.Error(),
			"1=n0:9092 2=n1:9092 3=n2:9092 0:1 1:2 2:3",
		},
		{ // the third broker uses one name for all listeners, as early releases do
			"PLAINTEXT PLAINTEXT", "1=outside:1 2=outside:2 3=n2:9192 0:1 1:2 2:3",
			"1=n0:9092 2=n1:9092 3=n2:9092 0:1 1:2 2:3",
		},
	} {
		c := withListeners(t, "OUTER INNER", "OUTER INNER", f.third)
		c.createTopicPerBroker("t")
		c.wait("all brokers know the topic", func() bool { return c.nodes[0].partition("t") != nil })
		if outer, inner := c.advertised(c.nodes[0], 9192, "t"), c.advertised(c.nodes[0], 9092, "t"); outer != f.outer || inner != f.inner {
			t.Errorf("third broker with %s: external clients see\n%s, want\n%s\ninternal clients see\n%s, want\n%s", f.third, outer, f.outer, inner, f.inner)
		}
		if f.third != "PLAINTEXT PLAINTEXT" && !c.produce("t", "x") {
			t.Errorf("third broker with %s: replication failed", f.third)
		}
	}
}
