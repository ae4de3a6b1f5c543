package client

import (
	"errors"
	"fmt"
	"math"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/excuse"
)

// Conn is a client's connection to a broker. It reports each request to the hooks, and checks error
// responses and timeouts.
type Conn struct {
	peer     *wire.Peer
	client   *Client
	address  string
	mayBlock bool // requests may block on other clients, so a timeout is not a violation
	dials    int  // number of times the connection was dialed
	mayWait  int  // requests in flight that may wait for another node
	// lastResponseAt is when the latest response arrived, and servedFrom when the one before it did.
	// The broker could not begin the latest request earlier, unless both were Produce (rule T4).
	lastResponseAt, servedFrom task.Instant
}

// MemberClientID is the client ID of group members. Their requests may block at the coordinator
// until other members act, so timeouts on such connections are not violations.
const MemberClientID = "member"

// SharedConn returns one of the two connections to a broker that the client's actors share.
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

// NewConn returns a new, unshared connection to a broker. name is the client ID.
func (c *Client) NewConn(address, name string) *Conn { return c.NewConnAs(address, name, "") }

// NewConnAs returns a new, unshared connection to a broker, authenticated as user. An empty user is
// anonymous. name is the client ID.
func (c *Client) NewConnAs(address, name, user string) *Conn {
	e := c.env
	if user != "" {
		e.Network = principalNetwork{e.Network, user}
	}
	l := &Conn{client: c, address: address, mayBlock: name == MemberClientID}
	e.Network = dialCounter{e.Network, &l.dials}
	l.peer = wire.NewPeer(e, address, name, MaxFrameBytes, nil)
	l.peer.SetCorrelationID(math.MaxInt32 - 20) // so that correlation IDs wrap around in every run
	return l
}

// Address returns the address of the broker.
func (l *Conn) Address() string { return l.address }

// Close closes the connection.
func (l *Conn) Close() { l.peer.Close() }

// Send sends a request and returns its pending response.
func (l *Conn) Send(m protocol.Message, version int16, timeout time.Duration) *task.Pending[*wire.Reply] {
	hooks := l.client.Hooks()
	hooks.CountRequest(m.APIKey(), version)
	sentAt, current := l.client.Now(), l.client.metadataCurrentAt(l.address)
	needsPeer := hooks.NeedsNoPeer == nil || !hooks.NeedsNoPeer(l.address, m)
	if needsPeer {
		l.mayWait++
	}
	isQueued := l.mayWait > 0
	response := l.peer.Send(m, version, timeout)
	response.Then(func(reply *wire.Reply, err error) {
		if needsPeer {
			l.mayWait--
		}
		if err == nil {
			if key := m.APIKey(); key != protocol.KeyProduce && key != protocol.KeyFetch {
				hooks.Examined(excuse.TimeoutCheck(isQueued), l.address, sentAt)
			}
			l.servedFrom, l.lastResponseAt = l.lastResponseAt, l.client.Now()
			for _, reason := range hooks.UnjustifiedErrors(l.address, m, reply.Message, sentAt, current) {
				l.client.reportUnjustifiedError("%s", reason)
			}
		}
		if errors.Is(err, wire.ErrPeerTimeout) {
			l.client.avoided, l.client.avoidUntil = l.address, l.client.Now().Add(RequestTimeout)
		}
		// A timeout also fails the requests queued behind it. Check only the one that timed out.
		if late := l.client.Now().Sub(sentAt) >= timeout; late || !errors.Is(err, wire.ErrPeerTimeout) {
			l.checkNoResponse(m.APIKey(), version, sentAt, isQueued, err)
		}
	})
	return response
}

// checkNoResponse checks a request that failed without a response. Callers retry such requests, so
// the failure would otherwise go unnoticed.
func (l *Conn) checkNoResponse(key, version int16, sentAt task.Instant, isQueued bool, err error) {
	api, _ := protocol.APIByKey(key)
	switch {
	case err == nil:
	case errors.Is(err, wire.ErrPeerTimeout) && l.mayBlock:
	case errors.Is(err, wire.ErrPeerTimeout):
		l.client.Hooks().RequestTimedOut(l.address, api.Name, sentAt, isQueued)
	case !IsNetworkError(err):
		l.client.Hooks().Violate("UnexpectedError", fmt.Sprintf("%s v%d: invalid response: %v", api.Name, version, err))
	}
}
