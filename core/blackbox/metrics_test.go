package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

func (n *node) scrape() (m core.Metrics) {
	n.machine.Do(func() { n.machine.Node.Loop().Go("metrics", func(t *task.Task) { m = n.broker.Metrics(t) }) })
	n.cluster.wait("the metrics are collected", func() bool { return m.Blocked != nil })
	return m
}

// newGroupCluster returns a cluster, and the coordinator of all its groups.
func newGroupCluster(t *testing.T, size int) (*cluster, *node) {
	c := newCluster(t, 1, size, config.Pair{Name: "offsets.topic.num.partitions", Value: "1"},
		config.Pair{Name: "transaction.state.log.num.partitions", Value: "1"})
	c.awaitAllReady()
	c.request(c.nodes[0], &protocol.FindCoordinatorRequest{CoordinatorKeys: []string{"billing"}})
	c.advance(time.Second)
	return c, c.leader("__consumer_offsets")
}

// resetRequest commits offset 0 in the first partitions of a topic. It needs version 9.
func resetRequest(group, topic string, partitions int32) *protocol.OffsetCommitRequest {
	m := protocol.NewOffsetCommitRequest()
	m.GroupId, m.Topics = group, []protocol.OffsetCommitRequestTopic{{Name: topic}}
	for p := range partitions {
		m.Topics[0].Partitions = append(m.Topics[0].Partitions, protocol.OffsetCommitRequestPartition{PartitionIndex: p})
	}
	return m
}

func TestLagSumsCoverOmittedSeries(t *testing.T) {
	const groups, partitions = 70, 50
	c, n := newGroupCluster(t, 1)
	c.request(n, protocoltest.CreateTopic("orders", partitions, 1))
	for i := range groups {
		c.requestVersion(n, 9092, resetRequest(fmt.Sprint(i), "orders", partitions), 9)
	}
	for range 3 {
		c.produce("orders", "x")
	}
	c.request(n, trimRequest("orders", 1))
	m := n.scrape()
	if len(m.ByGroupTopic) != groups || len(m.ByGroup) != core.SeriesMax || m.LeftOut != groups*partitions-core.SeriesMax {
		t.Fatalf("got %d sums, %d series and %d omitted", len(m.ByGroupTopic), len(m.ByGroup), m.LeftOut)
	}
	for _, sum := range m.ByGroupTopic {
		hasSeries := slices.Contains(m.ByGroup, core.GroupMetrics{Group: sum.Group, Topic: "orders", Lag: 2})
		if sum.Lag != 2 || sum.Expired != 1 || !hasSeries {
			t.Errorf("got %+v, series %t; want lag 2, 1 expired and a series for the lagging partition", sum, hasSeries)
		}
	}
}

func TestLagIgnoresAnUnfinishedCopy(t *testing.T) {
	c, coordinator := newGroupCluster(t, 3)
	leader := c.nodes[coordinator.id%3]
	must := func(m protocol.Message) {
		t.Helper()
		if code := scenario.Code(c.request(coordinator, m)); code != protocol.ErrNone {
			t.Fatalf("%T: %v", m, code)
		}
	}
	set := func(kind int8, name, key, value string) {
		must(&protocol.AlterConfigsRequest{Resources: []protocol.AlterConfigsResource{{
			ResourceType: kind, ResourceName: name, Configs: []protocol.AlterableConfig{{Name: key, Value: protocol.String(value)}},
		}}})
	}
	must(createTopic("orders", leader.id))
	set(metadata.ResourceTopic, "orders", "follower.replication.throttled.replicas", "*")
	set(metadata.ResourceBroker, fmt.Sprint(coordinator.id), "follower.replication.throttled.rate", "1")
	c.requestVersion(coordinator, 9092, resetRequest("billing", "orders", 1), 9)
	for range 30 {
		c.produce("orders", string(make([]byte, 10_000)))
	}
	must(&protocol.AlterPartitionReassignmentsRequest{AllowReplicationFactorChange: true, Topics: []protocol.ReassignableTopic{{
		Name: "orders", Partitions: []protocol.ReassignablePartition{{Replicas: []int32{leader.id, coordinator.id}}},
	}}})
	c.advance(time.Second)
	if m := leader.scrape(); m.Reassigning != 1 || m.UnderReplicated != 0 {
		t.Errorf("got %d reassigning and %d under-replicated, want 1 and 0", m.Reassigning, m.UnderReplicated)
	}
	if got := coordinator.scrape().ByGroupTopic; len(got) != 1 || got[0].Lag != 30 {
		t.Errorf("during the copy: got %+v, want lag 30", got)
	}
	leader.crash(false)
	if m := coordinator.scrape(); len(m.ByGroup) != 0 || m.ByGroupTopic[0].Unknown != 1 {
		t.Errorf("without the leader: got %+v and %+v, want an unknown lag", m.ByGroup, m.ByGroupTopic)
	}
}

func TestFailoverAndErrorsAreCounted(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	controller := c.activeController()
	leader := c.nodes[controller.id%3]
	replicas := [][]int32{{leader.id, controller.id}}
	for range 3 {
		c.request(controller, protocoltest.CreateTopics(0, protocoltest.AssignedTopic("orders", replicas)))
	}
	leader.crash(false)
	c.advance(15 * time.Second)
	if m := controller.scrape(); m.FencedBrokers != 1 || m.NotPreferred != 1 {
		t.Errorf("got %d fenced and %d not preferred, want 1 of each", m.FencedBrokers, m.NotPreferred)
	}
	leader.start()
	c.advance(time.Minute)
	m := controller.scrape()
	want := core.ControllerMetrics{IsActive: true, Epoch: m.Controller.Epoch, Elections: 2, ISRShrinks: 1, ISRExpands: 1}
	if m.Controller != want || leader.scrape().Controller != (core.ControllerMetrics{Epoch: want.Epoch}) {
		t.Errorf("got %+v, and %+v elsewhere; want %+v only on the controller", m.Controller, leader.scrape().Controller, want)
	}
	if got := m.RequestErrors[core.RequestError{APIKey: protocol.KeyCreateTopics, Error: protocol.ErrTopicAlreadyExists}]; got != 2 {
		t.Errorf("TOPIC_ALREADY_EXISTS: got %d, want 2", got)
	}
}
