package blackbox

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/task"
)

// busyPort is a network on which another program has one port.
type busyPort struct {
	env.Network
	node *node
	port string
}

func (n busyPort) Listen(
	address string, options env.ConnOptions, accept func(env.Conn) env.ConnHandler,
) *task.Pending[env.Listener] {
	if strings.HasSuffix(address, n.port) {
		return task.Completed[env.Listener](n.node.loop, nil, env.ErrAddressInUse)
	}
	return n.Network.Listen(address, options, accept)
}

// startWithBusyControllerPort starts the node, and gives it time to become ready or to fail.
func (n *node) startWithBusyControllerPort() {
	n.network = func(inner env.Network) env.Network { return busyPort{inner, n, ":9093"} }
	n.start()
	n.network = nil
	n.cluster.advance(10 * time.Second)
}

func (n *node) hasLogLine(text string) bool {
	return slices.ContainsFunc(n.logs, func(line string) bool { return strings.Contains(line, text) })
}

// newClusterWithOneVoter returns a running cluster of a voter and another broker.
func newClusterWithOneVoter(t *testing.T) (c *cluster, voter *node) {
	c = newNodes(t, 1, 2, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"})
	c.nodes[1].setConfig("process.roles", "broker")
	c.nodes[0].start()
	c.nodes[1].start()
	c.awaitAllReady()
	return c, c.nodes[0]
}

// The only voter starts without its controller listener only if no other broker depends on it.
// Otherwise it would look healthy, and the other brokers would never get a controller again.
func TestTheOnlyVoterNeedsItsListenerUnlessItIsAlone(t *testing.T) {
	c := newNodes(t, 1, 2, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"})
	voter, other := c.nodes[0], c.nodes[1]
	voter.startWithBusyControllerPort()
	if !voter.ready || !voter.hasLogLine("continuing as a single-node cluster") {
		t.Fatalf("a single node: ready %t, failures %q, log %q", voter.ready, voter.failures, voter.logs)
	}

	voter.crash(false)
	voter.start()
	other.setConfig("process.roles", "broker")
	other.start()
	c.awaitAllReady()
	voter.crash(false)
	voter.startWithBusyControllerPort()
	if voter.ready || len(voter.failures) == 0 || !strings.Contains(voter.failures[0], "broker 2 is registered") {
		t.Fatalf("with another broker: ready %t, failures %q", voter.ready, voter.failures)
	}

	voter.crash(false)
	voter.failures = nil
	voter.start()
	c.awaitAllReady()
	c.createReplicatedTopic("both", other, 2)
}

func TestADedicatedControllerNeedsItsListener(t *testing.T) {
	n := newNodes(t, 1, 1).nodes[0]
	n.setConfig("process.roles", "controller")
	n.setConfig("listeners", "CONTROLLER://n0:9093")
	n.startWithBusyControllerPort()
	if n.ready || len(n.failures) == 0 || !strings.Contains(n.failures[0], "cannot open the controller listener") {
		t.Fatalf("ready %t, failures %q", n.ready, n.failures)
	}
}

func TestABusyControllerPortKeepsWhatTheLastShutdownProved(t *testing.T) {
	for _, voters := range []int{1, 3} {
		for _, isClean := range []bool{true, false} {
			var c *cluster
			if voters == 1 {
				c, _ = newClusterWithOneVoter(t)
			} else {
				c = newCluster(t, 1, voters)
				c.awaitAllReady()
			}
			n := c.nodes[0]
			if isClean {
				c.stop(n)
			} else {
				n.crash(false)
			}
			n.startWithBusyControllerPort()
			if len(n.failures) != 1 {
				t.Fatalf("%d voters: got failures %q, want one", voters, n.failures)
			}
			n.crash(false)
			n.failures = nil
			n.start()
			c.awaitAllReady()
			if got := n.broker.Directory().ClosedCleanly(); got != isClean {
				t.Errorf("%d voters: closed cleanly: got %t, want %t", voters, got, isClean)
			}
		}
	}
}

func TestTheOnlyVoterStartsWithItsFirstListener(t *testing.T) {
	c, voter := newClusterWithOneVoter(t)
	c.stop(voter)
	voter.setConfig("controller.listener.names", "CONTROLLER,SECOND")
	voter.setConfig("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECOND:PLAINTEXT")
	voter.setConfig("listeners", "PLAINTEXT://n0:9092,CONTROLLER://n0:9093,SECOND://n0:9094")
	voter.network = func(inner env.Network) env.Network { return busyPort{inner, voter, ":9094"} }
	voter.start()
	c.awaitAllReady()
	c.createReplicatedTopic("both", c.nodes[1], 2)
	if !voter.hasLogLine("n0:9094") || voter.hasLogLine("single-node cluster") {
		t.Errorf("got log %q, want a warning about the second listener only", voter.logs)
	}
}

func TestTheOnlyVoterWarnsOfAMissingListener(t *testing.T) {
	c, voter := newClusterWithOneVoter(t)
	c.stop(voter)
	voter.setConfig("listeners", "PLAINTEXT://n0:9092")
	voter.start()
	c.wait("the voter is ready", func() bool { return voter.ready })
	if !voter.hasLogLine("broker 2 is registered") {
		t.Errorf("got log %q, want a warning about broker 2", voter.logs)
	}
}
