package nemesis

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/kernel"
)

// HeldRequests makes the clients' own requests meet a short-lived state. While the fault waits for its
// state, clients hold back the requests that delete or reconfigure something, for at most Timeout. When
// the fault fires, they all send them at once. To the checkers, those are late messages.
type HeldRequests struct {
	Header
	Timeout time.Duration `plan:"For"`

	until task.Instant
	conns []*holdingConn
	bytes []byte // the first held request of each connection
}

// heldAPIs are the requests that HeldRequests holds back.
var heldAPIs = []int16{
	protocol.KeyDeleteTopics, protocol.KeyDeleteRecords, protocol.KeyCreatePartitions, protocol.KeyAlterConfigs,
	protocol.KeyIncrementalAlterConfigs, protocol.KeyAlterPartitionReassignments, protocol.KeyElectLeaders,
	protocol.KeyDeleteGroups, protocol.KeyOffsetDelete, protocol.KeyLeaveGroup, protocol.KeyInitProducerId, protocol.KeyEndTxn,
}

// Effect implements Fault.
func (f *HeldRequests) Effect() Effect { return Effect{} }

func (f *HeldRequests) hold(n *Nemesis) {
	n.releaseRequests()
	n.held, f.until = f, n.Now().Add(f.Timeout)
	n.After(f.Timeout, func() {
		if n.held == f {
			n.releaseRequests()
		}
	})
}

func (f *HeldRequests) inject(n *Nemesis, _ *machine.Broker) {
	switch {
	case f.When == "":
		f.hold(n)
	case n.held != f:
	case len(f.conns) == 0: // wait for the next time
		n.waiting = append(n.waiting, f)
	default:
		f.release(n)
	}
}

func (f *HeldRequests) release(n *Nemesis) {
	n.Probe("requests-released")
	n.TraceFault("", fmt.Sprintf("clients send the requests that they have held back on %d connections", len(f.conns)))
	n.releaseRequests()
}

func (n *Nemesis) releaseRequests() {
	if n.held == nil {
		return
	}
	for _, c := range n.held.conns {
		if c.node.Incarnation() == c.incarnation {
			c.node.Deliver(n.Now(), kernel.KindControl, false, c.ID(), kernel.Call(c.flush))
		}
	}
	n.held = nil
}

// ClientNetwork returns the network for the client on the node.
func (n *Nemesis) ClientNetwork(node *kernel.Node, e *env.Env) env.Network {
	if !Has[*HeldRequests](n.Plan) && !Has[*Stretch](n.Plan) {
		return e.Network
	}
	return holdingNetwork{e.Network, n, node}
}

type holdingNetwork struct {
	env.Network
	nemesis *Nemesis
	node    *kernel.Node
}

// Dial implements env.Network. SASL sessions have deadlines of their own, so they hold nothing back.
func (h holdingNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	dialed := task.NewPending[env.Conn](h.node.Loop())
	h.Network.Dial(address, options, handler).Then(func(conn env.Conn, err error) {
		if at := slices.IndexFunc(h.nemesis.Brokers, func(b *machine.Broker) bool { return b.Address == address }); at >= 0 && err == nil {
			conn = &holdingConn{
				Conn: conn, nemesis: h.nemesis, node: h.node, incarnation: h.node.Incarnation(),
				link: excuse.Place{Broker: int32(at + 1), Peer: excuse.Clients, Client: h.node.Key},
			}
		}
		dialed.Complete(conn, err)
	})
	return dialed
}

// holdingConn is a client's connection. Once it holds a request back, later ones queue behind that.
type holdingConn struct {
	env.Conn
	incarnation int // of the process that dialed
	nemesis     *Nemesis
	node        *kernel.Node
	link        excuse.Place
	queued      []func()
}

// Send implements env.Conn. The parts begin with a request's length and API key.
func (c *holdingConn) Send(parts [][]byte, sent func()) {
	f := c.nemesis.held
	switch {
	case len(c.queued) > 0:
	case f != nil && len(parts[0]) >= 6 && slices.Contains(heldAPIs, int16(binary.BigEndian.Uint16(parts[0][4:]))):
		f.conns, f.bytes = append(f.conns, c), append(f.bytes, slices.Concat(parts...)...)
		c.nemesis.Causes.Record(excuse.LateMessage, c.link, f.until)
	default:
		c.Conn.Send(parts, sent)
		return
	}
	parts = slices.Clone(parts)
	c.queued = append(c.queued, func() { c.Conn.Send(parts, sent) })
}

func (c *holdingConn) flush() {
	for _, send := range c.queued {
		send()
	}
	c.queued = nil
}

// Close implements env.Conn.
func (c *holdingConn) Close() {
	c.flush()
	c.Conn.Close()
}
