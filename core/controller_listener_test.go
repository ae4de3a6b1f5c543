package core_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/task"
)

// busyControllerPort is a network on which another program has the controller's port.
type busyControllerPort struct {
	env.Network
	node *node
}

func (n busyControllerPort) Listen(
	address string, options env.ConnOptions, accept func(env.Conn) env.ConnHandler,
) *task.Pending[env.Listener] {
	if strings.HasSuffix(address, ":9093") {
		return task.Completed[env.Listener](n.node.loop, nil, env.ErrAddressInUse)
	}
	return n.Network.Listen(address, options, accept)
}

// startWithBusyControllerPort starts the node, and gives it time to become ready or to fail.
func (n *node) startWithBusyControllerPort() {
	n.network = func(inner env.Network) env.Network { return busyControllerPort{inner, n} }
	n.start()
	n.network = nil
	n.cluster.advance(10 * time.Second)
}

// The only voter starts without its controller listener only if no other broker depends on it.
// Otherwise it would look healthy, and the other brokers would never get a controller again.
func TestTheOnlyVoterNeedsItsListenerUnlessItIsAlone(t *testing.T) {
	c := newNodes(t, 1, 2, config.Pair{Name: "controller.quorum.voters", Value: "1@n0:9093"})
	voter, other := c.nodes[0], c.nodes[1]
	voter.startWithBusyControllerPort()
	isWarning := func(line string) bool { return strings.Contains(line, "continuing as a single-node cluster") }
	if !voter.ready || !slices.ContainsFunc(voter.logs, isWarning) {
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
