package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// electUnclean requests an unclean leader election for the partition and returns the result.
func (c *cluster) electUnclean(topic string) protocol.Error {
	c.t.Helper()
	m := protocoltest.ElectLeader(protocoltest.Unclean, topic, 0, time.Minute)
	response := c.request(c.nodes[0], m).(*protocol.ElectLeadersResponse)
	return response.ReplicaElectionResults[0].PartitionResult[0].ErrorCode
}

// logged reports whether any broker has logged the text.
func (c *cluster) logged(what string) bool {
	return slices.ContainsFunc(c.nodes, func(n *node) bool {
		return slices.ContainsFunc(n.logs, func(line string) bool { return strings.Contains(line, what) })
	})
}

// All brokers stop in turn, and the last one returns with an empty disk. No replica truncates its
// log because of that. With min.insync.replicas=2 another replica is known to have all records and
// becomes the leader. Otherwise the partition stays offline until an operator requests an unclean
// election.
func TestTheLastReplicaComesBackWithAnEmptyDisk(t *testing.T) {
	for _, minISR := range []string{"1", "2"} {
		c := newCluster(t, 1, 3, config.Pair{Name: "min.insync.replicas", Value: minISR})
		c.awaitAllReady()
		c.createTopic("t", c.nodes[0])
		var acked []string
		for i := range 20 {
			if v := fmt.Sprint(i); c.produce("t", v) {
				acked = append(acked, v)
			}
		}
		for _, n := range c.nodes {
			c.stop(n)
		}
		c.nodes[2].machine.ReplaceDisk(disk)
		for _, n := range c.nodes {
			n.start()
		}
		c.awaitAllReady()
		c.advance(10 * time.Second)
		waits := c.logged("t-0 has no leader: broker 3 had the last complete replica")
		if p := c.nodes[0].partition("t"); waits != (minISR == "1") || waits != (p.Leader < 0) {
			t.Errorf("min.insync.replicas=%s: %+v; logged as leaderless: %t", minISR, *p, waits)
		}
		if waits {
			if code := c.electUnclean("t"); code != protocol.ErrNone || !c.logged("t-0 continues with the log of broker 2") {
				t.Errorf("min.insync.replicas=%s: an unclean election: %v", minISR, code)
			}
			// Alerts and log filters depend on the event's name and level.
			if errors := c.controller().metrics().LastErrors; errors[event.ControllerUncleanElection.Name] == 0 {
				t.Errorf("errors after an operator's unclean election: got %v, want one for the election", errors)
			}
		}
		c.wait("all replicas are in sync again", func() bool { return len(c.nodes[0].partition("t").ISR) == 3 })
		if got := c.consume("t"); len(acked) != 20 || !slices.Equal(got, acked) {
			t.Errorf("min.insync.replicas=%s: got %d records, but three replicas acknowledged %d", minISR, len(got), len(acked))
		}
	}
}

// A partition whose only replica has a new disk waits, and restarts empty after an unclean election.
func TestTheOnlyReplicaHasANewDisk(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	c.createReplicatedTopic("t", c.nodes[0], 1)
	if !c.produce("t", "lost") {
		t.Fatal("produce failed")
	}
	n := c.leader("t")
	n.crash(true)
	n.machine.ReplaceDisk(disk)
	n.start()
	c.awaitAllReady()
	if p := c.nodes[0].partition("t"); p.Leader >= 0 || !c.logged("t-0 has no leader") {
		t.Fatalf("the partition does not wait: %+v", *p)
	}
	if code := c.electUnclean("t"); code != protocol.ErrNone {
		t.Fatalf("unclean election: %v", code)
	}
	if !c.produce("t", "kept") || !slices.Equal(c.consume("t"), []string{"kept"}) || !c.logged("t-0 restarts empty") {
		t.Errorf("the partition is %+v", *c.nodes[0].partition("t"))
	}
}
