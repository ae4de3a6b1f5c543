package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// rewritingNetwork changes the requests that a node sends.
type rewritingNetwork struct {
	env.Network
	node    *node
	rewrite func(address string, m protocol.Message)
}

type rewritingConn struct {
	env.Conn
	rewrite func(protocol.Message)
}

func (n rewritingNetwork) Dial(address string, o env.ConnOptions, h env.ConnHandler) *task.Pending[env.Conn] {
	dialed := task.NewPending[env.Conn](n.node.loop)
	n.Network.Dial(address, o, h).Then(func(c env.Conn, err error) {
		dialed.Complete(&rewritingConn{c, func(m protocol.Message) { n.rewrite(address, m) }}, err)
	})
	return dialed
}

func (c *rewritingConn) Send(parts [][]byte, sent func()) {
	r, w := protocol.NewReader(slices.Concat(parts...)[4:], 1<<20), protocol.NewWriter(nil)
	header, err := protocol.DecodeRequestHeader(r)
	if err != nil {
		panic(err)
	}
	m := protocol.NewRequest(header.RequestApiKey)
	m.Decode(r, header.RequestApiVersion)
	c.rewrite(m)
	if err := protocol.EncodeRequest(w, header, m); err != nil {
		panic(err)
	}
	c.Conn.Send([][]byte{w.Bytes()}, sent)
}

// restartRewriting restarts the node with a rewritingNetwork, and does not wait for it.
func (c *cluster) restartRewriting(n *node, rewrite func(address string, m protocol.Message)) {
	c.stop(n)
	n.network = func(network env.Network) env.Network { return rewritingNetwork{network, n, rewrite} }
	n.start()
}

// imitateOldVoter makes a voter respond to the probe as releases before 0.9 do, which check the epoch
// of every FetchSnapshot.
func (c *cluster) imitateOldVoter(voter *node, isOld *bool) func(string, protocol.Message) {
	host := c.Network.HostOf(voter.machine.Node)
	return func(address string, m protocol.Message) {
		if m, ok := m.(*protocol.FetchSnapshotRequest); ok && *isOld && strings.HasPrefix(address, host+":") {
			m.ReplicaId = 99
		}
	}
}

func tooOld(n *node) string { return fmt.Sprintf("node %d %v", n.id, wire.ErrOldRelease) }

func TestNodeDoesNotFollowAnOldLeader(t *testing.T) {
	c := newClusterOfOneVoter(t, 2)
	voter, n, isOld := c.nodes[0], c.nodes[1], true
	c.restartRewriting(n, c.imitateOldVoter(voter, &isOld))
	c.advance(30 * time.Second)
	if n.ready || !c.logged(tooOld(voter)) {
		t.Fatalf("ready: %t; logs: %q", n.ready, n.logs)
	}
	if got := n.broker.Quorum().DescribeNoLeader(); got != tooOld(voter) {
		t.Errorf("the cause of the wait: got %q, want %q", got, tooOld(voter))
	}
	isOld = false
	c.awaitAllReady()
}

func TestLeaderReportsAnOldVoter(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	old, isOld := c.nodes[2], true
	for _, n := range c.nodes[:2] {
		c.restartRewriting(n, c.imitateOldVoter(old, &isOld))
	}
	c.stop(old)
	c.wait("the others elect a leader", func() bool { return c.nodes[0].ready && c.nodes[1].ready })
	leader := c.activeController()
	leader.logs = nil
	old.start()
	c.wait("the leader reports it", func() bool {
		return slices.ContainsFunc(leader.logs, func(line string) bool { return strings.Contains(line, tooOld(old)) })
	})
}

func TestControllerAdmitsRelease09ButNoOlderBroker(t *testing.T) {
	c := newClusterOfOneVoter(t, 2)
	n, isOld := c.nodes[1], false
	c.restartRewriting(n, func(_ string, m protocol.Message) {
		if m, ok := m.(*protocol.BrokerHeartbeatRequest); ok {
			m.Release = 0
			if isOld {
				m.SafetyConfigs = ""
			}
		}
	})
	c.awaitAllReady()
	if c.logged(tooOld(n)) {
		t.Fatal("release 0.9 was taken for an older one")
	}
	isOld = true
	c.wait("the broker is fenced", func() bool { return c.nodes[0].broker.Image().Brokers.At(n.id).Fenced })
	if !c.logged(tooOld(n)) {
		t.Errorf("the controller has not said why: %q", c.nodes[0].logs)
	}
	isOld = false
	c.wait("the broker is unfenced", func() bool { return !c.nodes[0].broker.Image().Brokers.At(n.id).Fenced })
}
