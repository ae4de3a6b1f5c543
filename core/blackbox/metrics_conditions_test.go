package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/sim/scenario"
)

// conditions returns the longest duration of each condition that the broker reports.
func (n *node) conditions() map[string]time.Duration {
	request := &protocol.DescribeLogDirsRequest{Topics: []protocol.DescribableLogDirTopic{}, IncludeConditions: true}
	found := make(map[string]time.Duration)
	for _, row := range n.cluster.request(n, request).(*protocol.DescribeLogDirsResponse).Results[0].Conditions {
		found[row.Name] = max(found[row.Name], time.Duration(row.DurationMs)*time.Millisecond)
	}
	return found
}

// backlogOf returns the sums of a group that reads one topic.
func (n *node) backlogOf(group string) core.GroupTopicMetrics {
	n.cluster.t.Helper()
	all := n.scrape().ByGroupTopic
	i := slices.IndexFunc(all, func(g core.GroupTopicMetrics) bool { return g.Group == group })
	if i < 0 {
		n.cluster.t.Fatalf("group %s is not in %+v", group, all)
	}
	return all[i]
}

// retryUntilAccepted repeats a request while its coordinator loads or a transaction ends.
func (c *cluster) retryUntilAccepted(to *node, m protocol.Message) (response protocol.Message) {
	c.t.Helper()
	for range 100 {
		if response = c.request(to, m); scenario.Code(response) == protocol.ErrNone {
			return response
		}
		c.advance(100 * time.Millisecond)
	}
	c.t.Fatalf("%T: %+v", m, response)
	return nil
}

func (c *cluster) commitOrders(coordinator *node, group string, offset int64) {
	c.t.Helper()
	m := protocoltest.OffsetCommit(group, "orders", protocol.OffsetCommitRequestPartition{CommittedOffset: offset})
	if code := scenario.Code(c.requestVersion(coordinator, 9092, m, 9)); code != protocol.ErrNone {
		c.t.Fatalf("commit of %s: %v", group, code)
	}
}

// beginTransaction writes one record to the topic "orders".
func (c *cluster) beginTransaction() (end func(commits bool)) {
	c.request(c.nodes[0], &protocol.FindCoordinatorRequest{KeyType: 1, CoordinatorKeys: []string{"checkout"}})
	c.advance(time.Second)
	coordinator, leader := c.leader("__transaction_state"), c.leader("orders")
	p := c.retryUntilAccepted(coordinator, protocoltest.InitProducerID("checkout", time.Minute)).(*protocol.InitProducerIdResponse)
	b := record.NewBuilder(nil, record.TransactionalBatch, -1)
	b.SetProducer(p.ProducerId, p.ProducerEpoch, 0)
	b.Append(int64(c.env.Clock.Wall()), nil, []byte("x"))
	produce := protocoltest.Produce(leader.partition("orders").TopicID, 0, b.Finish(0), 5*time.Second)
	produce.TransactionalId = protocol.String("checkout")
	c.retryUntilAccepted(leader, produce)
	return func(commits bool) {
		c.retryUntilAccepted(coordinator, &protocol.EndTxnRequest{
			TransactionalId: "checkout", ProducerId: p.ProducerId, ProducerEpoch: p.ProducerEpoch, Committed: commits,
		})
		c.advance(time.Second)
	}
}

func TestOnlyRecordsWaitForAGroup(t *testing.T) {
	for _, placement := range []string{"leader", "follower", "none"} {
		t.Run("the coordinator's replica is "+placement, func(t *testing.T) {
			c, n := newGroupCluster(t, 3)
			other := c.nodes[n.id%3]
			c.createAssigned("orders", map[string][]int32{"leader": {n.id}, "follower": {other.id, n.id}, "none": {other.id}}[placement]...)
			expectWaiting := func(when string, want ...string) {
				t.Helper()
				var got []string
				for range 3 { // a partition gets one scan in each sample
					n.scrape()
				}
				for _, g := range n.scrape().ByGroupTopic {
					if g.WaitingSince != 0 {
						got = append(got, g.Group)
					}
				}
				if !slices.Equal(got, want) {
					t.Errorf("%s: records wait for %q, want %q", when, got, want)
				}
			}
			c.beginTransaction()(true)
			c.commitOrders(n, "ahead", 100)
			c.commitOrders(n, "behind", 0)
			c.commitOrders(n, "done", 1)
			expectWaiting("before a marker", "behind")
			if ahead, done := n.backlogOf("ahead"), n.backlogOf("done"); ahead.BeyondEnd != 1 || done.BeyondEnd != 0 || done.Lag != 1 {
				t.Errorf("got %+v and %+v; want only the first beyond the end, and a lag of 1 for the second", ahead, done)
			}
			end := c.beginTransaction()
			expectWaiting("in an open transaction", "behind", "done")
			end(false)
			expectWaiting("after its abort", "behind")

			c.stop(c.nodes...)
			for _, each := range c.nodes {
				each.start()
			}
			c.awaitAllReady()
			c.advance(time.Minute)
			n = c.leader("__consumer_offsets")
			expectWaiting("after a restart", "behind")

			c.retryUntilAccepted(c.leader("orders"), trimRequest("orders", 4))
			c.advance(time.Second)
			if behind, done := n.backlogOf("behind"), n.backlogOf("done"); behind.Expired != 4 || done.Expired != 0 {
				t.Errorf("expired offsets: got %d and %d, want 4 and 0", behind.Expired, done.Expired)
			}
		})
	}
}

func TestRecordsWaitForGroupsWithoutOffsets(t *testing.T) {
	c, n := newGroupCluster(t, 1)
	c.createAssigned("orders", n.id)
	c.produce("orders", "before")
	c.retryUntilAccepted(n, protocoltest.JoinConsumerGroup("member", "AAAAAAAAAAAAAAAAAAAAAQ", time.Minute, "orders"))
	c.retryUntilAccepted(n, protocoltest.AlterShareGroupOffset("share", "orders", 0, 1))
	if got := n.conditions(); len(got) > 0 {
		t.Errorf("before new records: got %v, want no condition", got)
	}
	c.produce("orders", "after")
	for _, group := range []string{"member", "share"} {
		if got := n.backlogOf(group); got.Lag != 1 || got.WaitingSince == 0 {
			t.Errorf("got %+v, want one waiting record", got)
		}
	}
	c.advance(20 * time.Second)
	if got := n.conditions()["group-stalled"]; got.Truncate(time.Second) != 20*time.Second {
		t.Errorf("stalled for %v, want 20s", got)
	}
}

func TestPlacementAndMissingNodes(t *testing.T) {
	c := newNodes(t, 1, 4)
	for i, n := range c.nodes {
		n.setConfig("broker.rack", fmt.Sprint(i/2))
		n.start()
	}
	c.awaitAllReady()
	n := c.nodes[0]
	c.createAssigned("one-rack", 1, 2)
	c.createAssigned("all-racks", 1, 2, 3)
	c.createAssigned("single", 1)
	if _, isReported := n.conditions()["rack-diversity"]; !isReported || n.scrape().RackDiversityLost != 1 {
		t.Errorf("reported: %t, and %d partitions; want 1", isReported, n.scrape().RackDiversityLost)
	}

	c.stop(c.nodes[3]) // it has no replica
	c.advance(10 * time.Second)
	if got := c.activeController().scrape().Node; len(got.MissingBrokers) > 0 || !slices.Equal(got.MissingVoters, []int32{4}) {
		t.Errorf("got %+v, want only voter 4 missing", got)
	}
	c.nodes[3].start()
	c.awaitAllReady()
	c.stop(c.nodes[2])
	if got := n.scrape().Node; !slices.Equal(got.MissingBrokers, []int32{3}) || got.ClusterID == "" || !got.IsBroker {
		t.Errorf("got %+v, want a broker that misses broker 3", got)
	}
}

func TestReassignmentThatLosesGroundIsStalled(t *testing.T) {
	c := newCluster(t, 1, 2)
	c.awaitAllReady()
	n := c.nodes[0]
	c.createAssigned("orders", 1)
	write := func(records int) {
		for range records {
			c.produce("orders", string(make([]byte, 10_000)))
		}
	}
	write(300)
	c.alterConfig(topicResource, "orders", "follower.replication.throttled.replicas", "*")
	c.alterConfig(brokerResource, "2", "follower.replication.throttled.rate", "20000")
	reassign := protocoltest.Reassign("orders", 0, []int32{1, 2}, time.Minute)
	reassign.AllowReplicationFactorChange = true
	c.retryUntilAccepted(n, reassign)
	stalledAfter := func(recordsPerMinute int) (stalled time.Duration) {
		for range 3 {
			write(recordsPerMinute)
			c.advance(time.Minute)
			stalled = n.conditions()["reassignment-stalled"]
		}
		return stalled
	}
	if got := stalledAfter(300); got < 2*time.Minute {
		t.Errorf("with writes above the throttle: stalled for %v, want 2m", got)
	}
	c.alterConfig(brokerResource, "2", "follower.replication.throttled.rate", "35000")
	if got := stalledAfter(0); got > time.Second || n.scrape().ReassignmentProgress == 0 {
		t.Errorf("without writes: stalled for %v, want a running reassignment that makes progress", got)
	}
	c.advance(5 * time.Minute)
	if m := n.scrape(); m.Reassigning != 0 || m.ReassignmentProgress != 0 {
		t.Errorf("at the end: got %d reassigning, and progress at %d", m.Reassigning, m.ReassignmentProgress)
	}
}

func TestRejectionsAreErrorsThatAreNotRoutine(t *testing.T) {
	c := newCluster(t, 1, 1)
	c.awaitAllReady()
	n := c.nodes[0]
	for range 3 {
		c.request(n, protocoltest.CreateTopic("orders", 1, 1))
		c.request(n, protocoltest.DeleteTopic("missing", time.Second))
		c.advance(6 * time.Minute)
	}
	want := core.RequestError{APIKey: protocol.KeyDeleteTopics, Error: protocol.ErrUnknownTopicOrPartition}
	if got := n.scrape().Rejections; len(got) != 1 || got[want] != 3 {
		t.Errorf("got %v, want 3 of %v", got, want)
	}
	if got := n.conditions()["rejections"]; got.Truncate(time.Minute) != 12*time.Minute {
		t.Errorf("the streak has lasted %v, want 12m", got)
	}
	sizes := c.request(n, &protocol.DescribeLogDirsRequest{IncludeConditions: true}).(*protocol.DescribeLogDirsResponse)
	if got := sizes.Results[0].Conditions; got != nil {
		t.Errorf("in a request for all topics: got %v, want no condition", got)
	}
	c.advance(6 * time.Minute)
	if got := n.conditions(); len(got) > 0 {
		t.Errorf("after a pause: got %v, want no condition", got)
	}
}
