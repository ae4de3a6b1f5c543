package blackbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simworld"
)

// timeToRecover returns how long it takes until a record is acknowledged again.
func (c *cluster) timeToRecover(topic string) time.Duration {
	c.t.Helper()
	begun := c.Kernel.Now()
	c.wait("a record is acknowledged", func() bool { return c.produce(topic, "x") })
	return c.Kernel.Now().Sub(begun)
}

// newFailoverCluster returns three brokers that each lead one topic, so that followers have parked
// fetches. The topic of a broker is named by ledTopic.
func newFailoverCluster(t *testing.T, seed uint64, network func(env.Network) env.Network) *cluster {
	c := newNodes(t, seed, 3)
	for _, n := range c.nodes {
		n.network = network
		n.start()
	}
	c.awaitAllReady()
	for _, n := range c.nodes {
		c.createAssigned(ledTopic(n), n.id, n.id%3+1, (n.id+1)%3+1)
	}
	return c
}

func ledTopic(n *node) string { return fmt.Sprint("led-by-", n.id) }

// victim returns the active controller, or another broker.
func (c *cluster) victim(isController bool) *node {
	active := c.activeAmong(c.nodes)
	if isController {
		return active
	}
	return c.nodes[active.id%3]
}

// A crashed process refuses connections, and is replaced as soon as that is confirmed: also if it
// was the controller, in a cluster's first seconds, and if it crashes again right after a restart.
func TestFailoverTimeAfterACrash(t *testing.T) {
	const limit = 1400 * time.Millisecond
	for seed := range sample.Size(t, 2, uint64(12)) {
		isController, age := seed%2 == 1, time.Duration(seed/2%2)*12*time.Second
		c := newFailoverCluster(t, seed, nil)
		c.advance(age + time.Duration(seed)*70*time.Millisecond)
		for round := range 3 {
			victim := c.victim(isController)
			topic := fmt.Sprint("round-", round)
			c.createAssigned(topic, victim.id, victim.id%3+1, (victim.id+1)%3+1)
			c.timeToRecover(topic)
			victim.crash(false)
			took := c.timeToRecover(topic)
			result := fmt.Sprintf("seed %d, controller %t, cluster age %v, round %d: %v", seed, isController, age, round, took)
			if t.Log(result); took < time.Second || took > limit {
				t.Errorf("%s until the next acknowledgement, want 1s to %v", result, limit)
			}
			victim.start()
			c.awaitAllReady()
		}
	}
}

// An unresponsive machine may only be partitioned, so it keeps its partitions until its session
// expires.
func TestUnresponsiveLeaderKeepsItsSession(t *testing.T) {
	c := newFailoverCluster(t, 1, nil)
	victim := c.victim(false)
	c.isolate(victim)
	victim.ready = false
	if took := c.timeToRecover(ledTopic(victim)); took < 7*time.Second || took > 14*time.Second {
		t.Errorf("the next record is acknowledged after %v, want 7s to 14s", took)
	}
}

// firewall refuses connections to the hosts that it lists.
type firewall struct {
	env.Network
	rejected map[string]bool
}

func (f firewall) Dial(address string, o env.ConnOptions, h env.ConnHandler) *task.Pending[env.Conn] {
	if host, _, _ := strings.Cut(address, ":"); f.rejected[host] {
		address = host + ":1" // a closed port
	}
	return f.Network.Dial(address, o, h)
}

// newFirewalledCluster returns a cluster, and a function that resets a node's connections and
// refuses new ones to the given nodes for some time.
func newFirewalledCluster(t *testing.T, seed uint64) (c *cluster, blip func(*node, time.Duration, ...*node)) {
	rejected := map[string]bool{}
	c = newFailoverCluster(t, seed, func(n env.Network) env.Network { return firewall{n, rejected} })
	return c, func(reset *node, d time.Duration, refusing ...*node) {
		for _, n := range refusing {
			rejected[c.Network.HostOf(n.machine.Node)] = true
		}
		for _, other := range c.machinesExcept(reset) {
			c.Network.Reset(reset.machine.Node, other.Node)
		}
		c.advance(d)
		clear(rejected)
	}
}

// timesFenced counts how often a controller has declared a broker dead.
func (c *cluster) timesFenced() (count int) {
	for _, n := range c.nodes {
		count += strings.Count(strings.Join(n.logs, "\n"), "fencing it and moving its leaderships")
	}
	return count
}

// A live broker is not fenced if it refuses connections briefly, or if it can still send heartbeats.
func TestLiveBrokerSurvivesRefusedConnections(t *testing.T) {
	for seed := range uint64(8) {
		c, blip := newFirewalledCluster(t, seed)
		c.advance(10*time.Second + time.Duration(seed)*70*time.Millisecond)
		isController := seed%2 == 1
		epoch := c.nodes[0].broker.Quorum().Epoch()
		blip(c.victim(isController), 120*time.Millisecond, c.nodes...)
		if c.advance(2 * time.Second); c.nodes[0].broker.Quorum().Epoch() != epoch {
			t.Errorf("seed %d: 120ms of refused connections caused an election", seed)
		}
		blip(c.victim(isController), 800*time.Millisecond, c.nodes...)
		c.advance(3 * time.Second)
		victim := c.victim(isController)
		blip(victim, 4*time.Second, victim)
		if c.advance(3 * time.Second); c.timesFenced() > 0 {
			t.Errorf("seed %d, controller %t: a live broker was fenced", seed, isController)
		}
	}
}

// A process that was wrongly declared dead is not declared dead again for a session timeout.
func TestFalsePositivesAreRateLimited(t *testing.T) {
	c, blip := newFirewalledCluster(t, 1)
	victim := c.victim(false)
	for _, step := range []struct {
		pause time.Duration
		want  int
	}{{time.Second, 1}, {2 * time.Second, 1}, {9 * time.Second, 2}} {
		c.advance(step.pause)
		if blip(victim, 1500*time.Millisecond, c.nodes...); c.timesFenced() != step.want {
			t.Fatalf("times fenced after a pause of %v: got %d, want %d", step.pause, c.timesFenced(), step.want)
		}
	}
}

// The listener of an exiting process can outlive its heartbeat connection, and accept the first probe.
func TestCrashIsDetectedAfterAnAcceptedProbe(t *testing.T) {
	c := newFailoverCluster(t, 1, nil)
	victim := c.victim(false)
	victim.machine.Node.Pause()
	c.Network.Reset(victim.machine.Node, c.victim(true).machine.Node)
	c.advance(50 * time.Millisecond)
	victim.crash(false)
	if took := c.timeToRecover(ledTopic(victim)); took > 2*time.Second {
		t.Errorf("the next record is acknowledged after %v, want at most 2s", took)
	}
}

// When a whole cluster restarts, the brokers that start first wait a session timeout for the others.
func TestSlowStarterIsNotSuspected(t *testing.T) {
	c := newFailoverCluster(t, 1, nil)
	slow := c.victim(true)
	for _, n := range c.nodes {
		n.crash(false)
	}
	for _, n := range c.nodes {
		if n != slow {
			n.start()
		}
	}
	c.activeAmong(c.nodes)
	if c.advance(5 * time.Second); c.timesFenced() > 0 {
		t.Error("the former controller was fenced before its session expired")
	}
}

// A dial that hangs during a partition must not delay the quorum after the network has recovered.
func TestQuorumRecoversDespiteHungDials(t *testing.T) {
	c := newFailoverCluster(t, 1, nil)
	for _, n := range c.nodes {
		c.isolate(n)
	}
	c.advance(6 * time.Second)
	for _, n := range c.nodes {
		for _, other := range c.machinesExcept(n) {
			c.Network.Unblock(n.machine.Node, other.Node)
			c.Network.Unblock(other.Node, n.machine.Node)
		}
	}
	start := c.Kernel.Now()
	c.activeAmong(c.nodes)
	if took := c.Kernel.Now().Sub(start); took > 4*time.Second {
		t.Errorf("a controller is active after %v, want at most 4s", took)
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
func TestNoBrokerIsFencedForAClusterWideStall(t *testing.T) {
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
