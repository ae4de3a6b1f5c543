package check

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// This file checks that the requests between nodes carry what their receivers need to fence
// abandoned ones (rule T11), and to reject those for another node (rule T8). An omission does harm only
// in a rare race, but shows on the wire at once.

// PeerRequests watches the connections that the nodes of one run dial.
type PeerRequests struct {
	senders map[string]*sender // by the ID in their reports
}

// sender holds the connections of one process to one address.
type sender struct {
	origin    *network
	abandoned map[string]bool // by connection number
}

// Watch returns the network of a process. It passes the findings of rule T11 to report, and those of
// rule T8 to reportUnnamed.
func (c *PeerRequests) Watch(e env.Env, report, reportUnnamed func(finding string)) env.Network {
	if c.senders == nil {
		c.senders = map[string]*sender{}
	}
	return &network{e.Network, e.Loop, c, report, reportUnnamed}
}

type network struct {
	env.Network
	loop    *task.Loop
	checker *PeerRequests

	report, reportUnnamed func(finding string)
}

// Dial implements env.Network.
func (n *network) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	c := &conn{handler: handler, network: n}
	dialed := task.NewPending[env.Conn](n.loop)
	n.Network.Dial(address, options, c).Then(func(inner env.Conn, err error) {
		if err != nil {
			dialed.Complete(nil, err)
			return
		}
		c.Conn = inner
		dialed.Complete(c, nil)
	})
	return dialed
}

// conn is a dialed connection, and its handler.
type conn struct {
	env.Conn
	handler env.ConnHandler
	network *network

	sender      *sender // nil before the first report, which follows any SASL exchange
	number      string
	reported    []string // the open connections according to the last report on this one
	inFlight    int
	hasResponse bool // to a request with a report
	naming      naming
}

// headerBudget bounds the memory for decoding a header.
const headerBudget = 1 << 20

// Send implements env.Conn. The first part has the length prefix and the header of one request.
func (c *conn) Send(parts [][]byte, sent func()) {
	h, err := protocol.DecodeRequestHeader(protocol.NewReader(parts[0][4:], headerBudget))
	if err != nil {
		panic(err)
	}
	c.checkNaming(&h)
	if h.Connections != "" {
		c.recordReport(strings.Fields(strings.Clone(h.Connections)))
	}
	// The requests before the first response may have been encoded before the dial.
	if c.hasResponse && c.isOrigin() {
		c.check(&h)
	}
	c.inFlight++
	c.Conn.Send(parts, sent)
}

// recordReport takes the sender's ID, this connection's number, a clock, and the open connections.
func (c *conn) recordReport(fields []string) {
	senders := c.network.checker.senders
	if senders[fields[0]] == nil {
		senders[fields[0]] = &sender{c.network, map[string]bool{}}
	}
	c.sender, c.number, c.reported = senders[fields[0]], fields[1], fields[3:]
}

// isOrigin is false for a connection that relays the requests of another process (rule T13).
func (c *conn) isOrigin() bool { return c.sender != nil && c.sender.origin == c.network }

func (c *conn) check(h *protocol.RequestHeader) {
	api, _ := protocol.APIByKey(h.RequestApiKey)
	switch {
	case !isTagged(h):
	case slices.ContainsFunc(c.reported, func(number string) bool { return c.sender.abandoned[number] }):
		c.network.report(fmt.Sprintf("%s to %s does not report an abandoned connection", api.Name, c.RemoteAddress()))
	case h.ExpiresMs <= 0 && h.RequestApiKey != protocol.KeyFetch:
		c.network.report(fmt.Sprintf("%s to %s never expires", api.Name, c.RemoteAddress()))
	}
}

// Close implements env.Conn.
func (c *conn) Close() {
	c.end()
	c.Conn.Close()
}

func (c *conn) end() {
	if c.inFlight > 0 && c.isOrigin() {
		c.sender.abandoned[c.number] = true
	}
}

// OnFrame implements env.ConnHandler.
func (c *conn) OnFrame(f *env.Frame) {
	c.inFlight, c.hasResponse = c.inFlight-1, c.sender != nil
	c.handler.OnFrame(f)
}

// OnClose implements env.ConnHandler.
func (c *conn) OnClose(err error) {
	c.end()
	c.handler.OnClose(err)
}

func (c *conn) OnMemoryPressure() { c.handler.OnMemoryPressure() }
