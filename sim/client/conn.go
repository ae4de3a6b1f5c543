package client

import (
	"errors"
	"fmt"
	"math"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Conn is the client's connection to a broker. It tells which requests are sent, and which of them are not answered.
type Conn struct {
	peer     *wire.Peer
	client   *Client
	address  string
	mayBlock bool // for what others do: a request may take as long as they like
	dials    int  // connections that were made
}

// MemberClientID is how members of consumer groups call themselves at coordinators, which let them wait for each other.
const MemberClientID = "member"

// SharedConn returns one of the two connections to a broker.
func (c *Client) SharedConn(address string, second bool) *Conn {
	pair, ok := c.conns[address]
	if !ok {
		pair = &[2]*Conn{}
		for i := range pair {
			pair[i] = c.NewConn(address, "sim")
		}
		c.conns[address] = pair
	}
	if second {
		return pair[1]
	}
	return pair[0]
}

// NewConn returns a connection of its own to a broker. name is the client id.
func (c *Client) NewConn(address, name string) *Conn { return c.NewConnAs(address, name, "") }

// NewConnAs returns a connection of a user that brokers know by name; "": of one that shows none.
func (c *Client) NewConnAs(address, name, user string) *Conn {
	e := c.env
	if user != "" {
		e.Network = principalNetwork{e.Network, user}
	}
	l := &Conn{client: c, address: address, mayBlock: name == MemberClientID}
	e.Network = dialCounter{e.Network, &l.dials}
	l.peer = wire.NewPeer(e, address, name, MaxFrameBytes)
	l.peer.SetCorrelationID(math.MaxInt32 - 20) // so that every client comes to the end of the numbers
	return l
}

// Address returns the address of the broker.
func (l *Conn) Address() string { return l.address }

// Close closes the connection.
func (l *Conn) Close() { l.peer.Close() }

// Send sends a request and returns its answer.
func (l *Conn) Send(m protocol.Message, version int16, timeout time.Duration) *task.Pending[*wire.Reply] {
	hooks := l.client.Hooks()
	hooks.CountRequest(m.APIKey(), version)
	sentAt, current := l.client.Now(), l.client.metadataCurrentAt(l.address)
	response := l.peer.Send(m, version, timeout)
	response.Then(func(reply *wire.Reply, err error) {
		if err == nil {
			for _, reason := range hooks.UnjustifiedErrors(l.address, m, reply.Message, sentAt, current) {
				l.client.reportUnjustifiedError("%s", reason)
			}
		}
		// With a request whose time is over go those behind it.
		if late := l.client.Now().Sub(sentAt) >= timeout; late || !errors.Is(err, wire.ErrPeerTimeout) {
			l.checkNoResponse(m.APIKey(), version, sentAt, err)
		}
	})
	return response
}

// checkNoResponse judges that there is no answer. Who sent the request tries again, and would never tell.
func (l *Conn) checkNoResponse(key, version int16, sentAt task.Instant, err error) {
	api, _ := protocol.APIByKey(key)
	switch {
	case err == nil:
	case errors.Is(err, wire.ErrPeerTimeout) && l.mayBlock:
	case errors.Is(err, wire.ErrPeerTimeout):
		l.client.Hooks().RequestTimedOut(l.address, api.Name, sentAt)
	case !IsNetworkError(err):
		l.client.Hooks().Violate("UnexpectedError", fmt.Sprintf("%s in version %d has no good answer: %v", api.Name, version, err))
	}
}
