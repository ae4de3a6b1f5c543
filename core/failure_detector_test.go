package core_test

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/sim/simworld"
)

// timeToRecover returns how long it takes until a record is acknowledged again.
func (c *cluster) timeToRecover(topic string) time.Duration {
	c.t.Helper()
	begun := c.Kernel.Now()
	c.wait("a record is acknowledged", func() bool { return c.produce(topic, "x") })
	return c.Kernel.Now().Sub(begun)
}

// A crashed process refuses connections and is replaced immediately, even if it was the controller.
// An unresponsive machine may only be partitioned, so it keeps its partitions until its session
// expires.
func TestADeadLeaderIsReplacedAtOnce(t *testing.T) {
	for _, x := range []struct {
		what              string
		controller, quiet bool
		least, most       time.Duration
	}{
		{"the leader dies", false, false, 0, 3 * time.Second},
		{"the leader dies, which is the controller too", true, false, 0, 6 * time.Second},
		{"the leader's machine is unresponsive", false, true, 7 * time.Second, 14 * time.Second},
	} {
		c := newCluster(t, 1, 3)
		c.awaitAllReady()
		for n := 0; ; n++ { // create topics until the right broker leads one
			topic := strings.Repeat("t", n+1)
			c.createTopic(topic, c.nodes[0])
			leader := c.leader(topic)
			if (leader == c.controller()) != x.controller {
				continue
			}
			c.advance(12 * time.Second) // the controller has now been active for a full session
			if x.quiet {
				c.isolate(leader)
			} else {
				leader.crash(false)
			}
			leader.ready = false
			took := c.timeToRecover(topic)
			t.Logf("%s: the next record is acknowledged after %v", x.what, took)
			if took < x.least || took > x.most {
				t.Errorf("%s: the next record is acknowledged after %v", x.what, took)
			}
			break
		}
	}
}

// isolate blocks all traffic to and from a node.
func (c *cluster) isolate(n *node) {
	for _, other := range append([]*simworld.Machine{c.client}, c.machinesExcept(n)...) {
		c.Network.Block(n.machine.Node, other.Node)
		c.Network.Block(other.Node, n.machine.Node)
	}
}

func (c *cluster) machinesExcept(n *node) (all []*simworld.Machine) {
	for _, other := range c.nodes {
		if other != n {
			all = append(all, other.machine)
		}
	}
	return all
}

// Brokers that are all paused together, as on a sleeping laptop, are not fenced: the controller
// could not have received any heartbeat.
func TestNobodyIsFencedForTimeInWhichAllStoodStill(t *testing.T) {
	c := newCluster(t, 1, 3, config.Pair{Name: "leader.imbalance.check.interval.seconds", Value: "3600"})
	c.awaitAllReady()
	c.createTopic("t", c.nodes[0])
	c.advance(3 * time.Second)
	epoch := c.nodes[0].partition("t").LeaderEpoch
	for _, n := range c.nodes {
		n.machine.Node.Pause()
	}
	c.advance(30 * time.Second)
	for _, n := range c.nodes {
		n.machine.Node.Resume()
	}
	c.advance(15 * time.Second)
	for _, n := range c.nodes {
		if p := n.partition("t"); p.LeaderEpoch != epoch || len(p.ISR) != 3 {
			t.Errorf("broker %d: %+v", n.id, *p)
		}
		if output := strings.Join(n.logs, "\n"); strings.Contains(output, "fencing it and moving its leaderships") {
			t.Errorf("log of broker %d:\n%s", n.id, output)
		}
	}
}
