package wire

import (
	"fmt"
	"strconv"
	"time"

	"barnabas/core/env"
	"barnabas/core/internal/fence"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// This file has both sides of the fence against abandoned requests between nodes (rule T11).

// WithFencing returns e with a network whose peers let the receiver fence the requests that they
// abandon. id must be unique to this call in the cluster's lifetime, and have no spaces. leadership
// returns a position in the history of the leaderships that the requests are for, or 0 if it is
// unknown; see Request.Predates. Only WithClusterID may wrap the network afterwards.
func WithFencing(e env.Env, id string, leadership func() int64) env.Env {
	if mutant.On(mutant.AbandonedRequestDelivered) {
		return e
	}
	n := nodeNetworkOf(e)
	n.fencing = &fencing{id: id, leadership: leadership, senders: map[string]*fence.Sender{}}
	e.Network = n
	return e
}

// fencing is the state that the peers of a network share.
type fencing struct {
	id         string
	leadership func() int64
	senders    map[string]*fence.Sender // by address
}

// peerFence is a Peer's part of the fence. Its methods do nothing without WithFencing.
type peerFence struct {
	*fencing
	sender     *fence.Sender
	connection fence.Connection
	// The receiver has sent its last response on the connection after this time.
	respondedAfter task.Instant
	hasResponse    bool
}

func newPeerFence(network env.Network, address string) peerFence {
	n, isNode := network.(*nodeNetwork)
	if !isNode || n.fencing == nil {
		return peerFence{}
	}
	f := n.fencing
	if f.senders[address] == nil {
		f.senders[address] = &fence.Sender{ID: f.id + "/" + strconv.Itoa(len(f.senders))}
	}
	return peerFence{fencing: f, sender: f.senders[address]}
}

// A forwarded request may wait long for its response, but must arrive within envelopeTransitTime, plus a
// second for each envelopeBytesPerSecond. Its client may retry it at another broker, of whose retry the
// sender knows nothing.
const (
	envelopeTransitTime    = 5 * time.Second
	envelopeBytesPerSecond = 16 << 10
)

// stamp sets the fence's fields in the header of a request that is sent now.
func (f *peerFence) stamp(h *protocol.RequestHeader, m protocol.Message, now task.Instant, timeout time.Duration) {
	if f.fencing == nil {
		return
	}
	h.Connections = f.sender.Report(&f.connection)
	if m.APIKey() == protocol.KeyFetch { // most requests are fetches, and they name their leader epochs
		return
	}
	h.Leadership = f.leadership()
	if envelope, ok := m.(*protocol.EnvelopeRequest); ok {
		timeout = min(timeout, envelopeTransitTime+time.Duration(len(envelope.RequestData)/envelopeBytesPerSecond)*time.Second)
	}
	if f.hasResponse {
		h.ExpiresMs = now.Add(timeout).Sub(f.respondedAfter).Milliseconds() + 1
	}
}

func (f *peerFence) onSent(h *protocol.RequestHeader) {
	if h.Connections != "" {
		f.sender.Reported(&f.connection)
	}
}

func (f *peerFence) onResponse(requestSentAt task.Instant) {
	f.respondedAfter, f.hasResponse = requestSentAt, true
}

func (f *peerFence) onDisconnect(abandonsRequests bool) {
	f.hasResponse = false
	if f.fencing != nil {
		f.sender.Close(&f.connection, abandonsRequests)
	}
}

// admit closes the connections that the sender of r has abandoned, and reports whether r may start.
// Closing them first keeps their queued requests from starting, and makes Closed true for those that
// are in progress. If r is abandoned itself, admit completes it.
func (s *Server) admit(r *Request) bool {
	if mutant.On(mutant.AbandonedRequestUnfenced) {
		return true
	}
	c, expiry := r.connection, r.Header.ExpiresMs
	isAbandoned := expiry > 0 && s.loop.Now().Sub(c.lastResponse)/time.Millisecond > time.Duration(expiry)
	if r.Header.Connections != "" && !c.awaitsLogin() {
		principal := c.principal.String()
		if s.isFromBroker(r) { // a relay passes another broker's reports on
			principal = ""
		}
		for _, closed := range s.fence.Receive(c, principal, r.Header.Connections) {
			if closed == c {
				isAbandoned = true
			} else {
				s.probe.Hit(simhook.ProbeAbandonedConnectionClosed)
				closed.disconnect()
			}
		}
	}
	if isAbandoned {
		s.probe.Hit(simhook.ProbeAbandonedRequestFenced)
		r.CloseConnection(fmt.Errorf("a request of the node at %s has arrived too late to take effect", r.RemoteAddress()))
	}
	return !isAbandoned
}

// Predates reports whether another node sent the request before it knew of a leadership of this node,
// which began at the given position. The request must then be rejected as by a node that does not lead:
// its sender may have abandoned it, and an intermediate leader may have executed its retry. It is false
// for clients.
func (r *Request) Predates(leadership int64) bool {
	if mutant.On(mutant.AbandonedRequestUnfenced) {
		return false
	}
	return r.Header.Leadership > 0 && r.Header.Leadership < leadership
}
