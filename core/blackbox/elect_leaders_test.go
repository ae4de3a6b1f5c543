package blackbox

import (
	"fmt"
	"slices"
	"testing"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/fuzz/sample"
)

// One request elects more leaders than a single metadata batch in a journal segment could record.
func TestElectionsThatExceedAJournalSegment(t *testing.T) {
	sample.Skip(t)
	const topics, partitions = 8, 250
	c := newNodes(t, 1, 3, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"})
	for _, n := range c.nodes[1:] {
		n.setConfig("process.roles", "broker")
	}
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	for i := range topics {
		topic := protocoltest.AssignedTopic(fmt.Sprint("t", i), slices.Repeat([][]int32{{2, 3}}, partitions))
		c.request(c.nodes[0], protocoltest.CreateTopics(0, topic))
	}
	allPartitionsHave := func(leader int32, isrSize int) func() bool {
		return func() bool {
			count := 0
			for _, topic := range c.nodes[0].broker.Image().Topics.All {
				for _, p := range topic.Partitions.All {
					if p.Leader == leader && len(p.ISR) == isrSize {
						count++
					}
				}
			}
			return count == topics*partitions
		}
	}
	c.nodes[1].crash(false)
	c.wait("broker 3 leads all partitions", allPartitionsHave(3, 1))
	c.nodes[1].start()
	c.wait("broker 2 is in sync", allPartitionsHave(3, 2))

	m := protocoltest.ElectAllLeaders(protocoltest.Preferred)
	for _, topic := range c.request(c.nodes[0], m).(*protocol.ElectLeadersResponse).ReplicaElectionResults {
		for _, p := range topic.PartitionResult {
			if p.ErrorCode != protocol.ErrNone {
				t.Fatalf("%s-%d: got %v, want no error", topic.Topic, p.PartitionId, p.ErrorCode)
			}
		}
	}
	c.wait("broker 2 leads all partitions", allPartitionsHave(2, 2))
}
