package blackbox

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
)

// differingConfigs returns what all running brokers report.
func (c *cluster) differingConfigs(brokers ...*node) (details []string) {
	c.advance(10 * time.Second)
	counted := 0
	for _, n := range brokers {
		counted += n.scrape().DifferingConfigs
		request := &protocol.DescribeLogDirsRequest{Topics: []protocol.DescribableLogDirTopic{}, IncludeConditions: true}
		for _, row := range c.request(n, request).(*protocol.DescribeLogDirsResponse).Results[0].Conditions {
			if row.Name == "configs-differ" {
				details = append(details, row.Detail)
			}
		}
	}
	if counted != len(details) {
		c.t.Errorf("the metrics count %d configs, but the conditions are %q", counted, details)
	}
	return details
}

func TestDifferingSafetyConfigsAreReported(t *testing.T) {
	c := newNodes(t, 1, 4, config.Pair{Name: "controller.quorum.voters", Value: "4@n3:9093"})
	brokers := c.nodes[:3]
	for _, n := range brokers {
		n.setConfig("process.roles", "broker")
		n.setConfig("min.insync.replicas", "2")
		n.setConfig("log.retention.hours", "1") // a controller does not need it
	}
	c.nodes[3].setConfig("process.roles", "controller")
	c.nodes[3].setConfig("min.insync.replicas", "1")
	c.nodes[3].setConfig("listeners", "CONTROLLER://n3:9093")
	brokers[1].setConfig("log.retention.ms", "3600000")
	brokers[2].setConfig("log.retention.hours", "2")
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	want := []string{
		"min.insync.replicas is 2 on nodes 1, 2, 3; 1 on node 4",
		"log.retention.ms is 3600000 on nodes 1, 2; 7200000 on node 3",
	}
	if got := c.differingConfigs(brokers...); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	c.stop(brokers[0])
	want = []string{
		"min.insync.replicas is 2 on nodes 2, 3; 1 on node 4",
		"log.retention.ms is 3600000 on node 2; 7200000 on node 3",
	}
	if got := c.differingConfigs(brokers[1:]...); !slices.Equal(got, want) {
		t.Errorf("without broker 1: got %q, want %q", got, want)
	}

	c.stop(brokers[2])
	c.stop(c.nodes[3])
	brokers[2].setConfig("log.retention.hours", "1")
	c.nodes[3].setConfig("min.insync.replicas", "2")
	for _, n := range []*node{c.nodes[3], brokers[2], brokers[0]} {
		n.start()
	}
	c.awaitAllReady()
	if got := c.differingConfigs(brokers...); len(got) > 0 {
		t.Errorf("with equal configs: got %q", got)
	}
}
