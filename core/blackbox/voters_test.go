package blackbox

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// DescribeQuorum reports when each voter last fetched, so that operators can tell a failed voter
// from one that has nothing to fetch.
func TestUnresponsiveVotersAreDetected(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	gone := c.nodes[2]
	describe := func() (leader int32, silences map[int32]time.Duration) {
		row := c.request(c.nodes[0], protocoltest.DescribeQuorum()).(*protocol.DescribeQuorumResponse).Topics[0].Partitions[0]
		silences = make(map[int32]time.Duration)
		var now int64
		for _, v := range row.CurrentVoters {
			if v.ReplicaId == row.LeaderId {
				now = v.LastFetchTimestamp
			}
		}
		for _, v := range row.CurrentVoters {
			if v.LastFetchTimestamp < 0 || v.LastCaughtUpTimestamp < 0 {
				t.Errorf("voter %d has fetched at %d, and caught up at %d", v.ReplicaId, v.LastFetchTimestamp, v.LastCaughtUpTimestamp)
			}
			silences[v.ReplicaId] = time.Duration(now-min(v.LastFetchTimestamp, v.LastCaughtUpTimestamp)) * time.Millisecond
		}
		return row.LeaderId, silences
	}
	c.advance(5 * time.Second)
	leader, silences := describe()
	for id, silence := range silences {
		if silence > time.Second {
			t.Errorf("live voter %d has not fetched for %v", id, silence)
		}
	}
	if leader == gone.id {
		gone = c.nodes[1]
	}
	gone.crash(false)
	c.advance(5 * time.Second)
	if _, silences = describe(); silences[gone.id] < 4*time.Second {
		t.Errorf("voter %d has been down for 5s, but its last fetch was %v ago", gone.id, silences[gone.id])
	}
}

// The active controller is removed from the voters repeatedly until one is left. That voter makes
// no decisions before it is the leader, and no broker fails.
func TestOneVoterIsLeft(t *testing.T) {
	for seed := range uint64(3) {
		c := newCluster(t, seed, 3, config.Pair{Name: "broker.heartbeat.interval.ms", Value: "50"})
		c.awaitAllReady()
		c.wait("kraft.version is 1", func() bool { return c.controller().broker.Quorum().KRaftVersion() == 1 })
		for left := 2; left > 0; left-- {
			gone := c.controller()
			m := protocol.NewRemoveRaftVoterRequest()
			m.VoterId, m.VoterDirectoryId = gone.id, gone.broker.Directory().Identity.Directory
			if response, _ := c.request(c.nodes[gone.id%3], m).(*protocol.RemoveRaftVoterResponse); response == nil || response.ErrorCode != protocol.ErrNone {
				t.Fatalf("seed %d: voter %d is not removed: %+v", seed, gone.id, response)
			}
			c.wait("another voter leads", func() bool {
				return slices.ContainsFunc(c.nodes, func(n *node) bool { return n != gone && n.broker.Quorum().IsLeader() })
			})
		}
		c.createReplicatedTopic("t", c.nodes[0], 3)
		if !c.produce("t", "a") {
			t.Errorf("seed %d: produce failed", seed)
		}
		for _, n := range c.nodes {
			if len(n.failures) > 0 {
				t.Errorf("seed %d: broker %d failed: %q", seed, n.id, n.failures)
			}
		}
	}
}
