package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// expectCordoned checks each way in which broker 3 could get a new replica. The topic "old" is on
// brokers 1 and 2.
func (c *cluster) expectCordoned() {
	c.t.Helper()
	manual := protocoltest.CreatePartitions("old", 2, time.Minute)
	manual.Topics[0].Assignments = []protocol.CreatePartitionsAssignment{{BrokerIds: []int32{1, 3}}}
	for name, step := range map[string]struct {
		request protocol.Message
		want    protocol.Error
	}{
		"three replicas":    {protocoltest.CreateTopic("new", 1, 3), protocol.ErrInvalidReplicationFactor},
		"manual assignment": {protocoltest.CreateAssignedTopic("new", [][]int32{{1, 3}}), protocol.ErrInvalidReplicaAssignment},
		"manual partition":  {manual, protocol.ErrInvalidReplicaAssignment},
		"reassignment":      {protocoltest.Reassign("old", 0, []int32{1, 3}, time.Minute), protocol.ErrInvalidReplicaAssignment},
	} {
		if got := c.errorOf(step.request); got != step.want {
			c.t.Errorf("%s: got %v, want %v", name, got, step.want)
		}
	}
	name := fmt.Sprint("placed", c.nodes[0].broker.Image().Topics.Len())
	c.mustSucceed(protocoltest.CreateTopic(name, 3, 2))
	c.mustSucceed(protocoltest.CreatePartitions(name, 6, time.Minute))
	for _, p := range c.nodes[0].broker.Image().Topics.At(name).Partitions.All {
		if slices.Contains(p.Replicas, 3) {
			c.t.Errorf("%s-%d was placed on brokers %d", name, p.ID, p.Replicas)
		}
	}
}

func TestDynamicCordon(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	set := func(broker, name, value string) protocol.Message {
		return protocoltest.IncrementalAlterConfigs(metadata.ResourceBroker, broker, name, value)
	}
	c.mustSucceed(protocoltest.CreateAssignedTopic("old", [][]int32{{1, 2}}))
	c.mustSucceed(protocoltest.CreateAssignedTopic("hosted", [][]int32{{3, 1}}))
	c.mustSucceed(set("3", "cordoned.log.dirs", "*"))
	c.expectCordoned()
	c.mustSucceed(protocoltest.Reassign("hosted", 0, []int32{3, 2}, time.Minute)) // adds no replica to broker 3
	for _, n := range c.nodes {
		response := c.request(n, protocol.NewDescribeLogDirsRequest()).(*protocol.DescribeLogDirsResponse)
		if got := response.Results[0].IsCordoned; got != (n.id == 3) {
			t.Errorf("broker %d: IsCordoned is %t", n.id, got)
		}
	}
	for _, m := range []protocol.Message{set("", "cordoned.log.dirs", "*"), set("3", "metadata.log.dir", "/other")} {
		if got := c.errorOf(m); got != protocol.ErrInvalidRequest {
			t.Errorf("%+v: got %v, want INVALID_REQUEST", m, got)
		}
	}
	c.mustSucceed(set("3", "cordoned.log.dirs", ""))
	c.mustSucceed(protocoltest.CreateTopic("new", 1, 3))
}

// A static cordon is in the metadata, so it also applies while the broker is down.
func TestStaticCordon(t *testing.T) {
	c := newNodes(t, 1, 3)
	cordoned := c.nodes[2]
	cordoned.setConfig("cordoned.log.dirs", "*")
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	c.mustSucceed(protocoltest.CreateAssignedTopic("old", [][]int32{{1, 2}}))
	c.expectCordoned()
	cordoned.crash(false)
	c.advance(15 * time.Second)
	c.expectCordoned()
	cordoned.start()
	c.wait("broker 3 is ready again", func() bool {
		if !c.nodes[0].broker.Image().IsCordoned(3) {
			t.Fatal("the restart has lifted the cordon")
		}
		return cordoned.ready
	})
	cordoned.crash(false)
	cordoned.configs = nil
	cordoned.start()
	c.awaitAllReady()
	c.mustSucceed(protocoltest.CreateTopic("new", 1, 3))
}
