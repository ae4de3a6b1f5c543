package wire

import (
	"errors"
	"fmt"
	"math"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// ErrPeerTimeout means that a request got no response in time. Its outcome is unknown.
var ErrPeerTimeout = errors.New("the broker did not respond in time")

// ErrUnsent means that a request was never sent because no connection could be established, or that
// the wrong node has rejected it. It had no effect.
var ErrUnsent = errors.New("the broker could not be reached")

// unsentError matches ErrUnsent and wraps the connection error.
type unsentError struct{ error }

func (e unsentError) Unwrap() error        { return e.error }
func (e unsentError) Is(target error) bool { return target == ErrUnsent }

// Reply is a response from another node.
type Reply struct {
	Message protocol.Message // the message's byte slices point into the frame
	frame   *env.Frame
}

// Release frees the response's frame. The byte slices of Message must not be used afterwards.
func (r *Reply) Release() {
	if r.frame != nil {
		r.frame.Release()
		r.frame = nil
	}
}

// Peer is a client connection to another node. It connects on demand and reconnects after a
// failure. Responses arrive in request order.
type Peer struct {
	env      env.Env
	address  string
	clientID string
	observer Observer // nil outside the simulator
	options  env.ConnOptions

	conn          env.Conn
	dialing       bool
	correlationID int32
	unsent        [][][]byte // requests encoded while dialing
	inFlight      ordered.Queue[*inFlightRequest]
	onTimeout     func() // the callback of request timers, bound once
	onLost        func() // see OnLost

	announced       announcedAPIs // the APIs that the peer serves on the current connection
	hasNamedCluster bool          // a request on the current connection has carried the cluster ID

	node         int32 // see ExpectNode
	isRelayed    bool  // see RelayThrough
	hasNamedNode bool  // a request on the current connection has carried node
	failures     failureStreak
	fence        peerFence

	redials       bool // see RedialAfterTimeout
	isDialOverdue bool // a request has timed out during the latest dial
	latestDial    *peerHandler

	retired bool // close the connection once no request is in flight
	wasSent bool // the requests in flight were handed to a connection
}

type inFlightRequest struct {
	key, version  int16
	correlationID int32
	namesNode     bool
	sentAt        task.Instant
	pending       *task.Pending[*Reply]
	timer         task.Timer
}

// FetchResponseBytesMax is the frame limit of a peer that fetches a log. A response holds at least
// one whole batch, which may have been stored under a higher socket.request.max.bytes.
const FetchResponseBytesMax = math.MaxInt32

// NewPeer returns a peer that is not connected yet. The observer may be nil.
func NewPeer(e env.Env, address, clientID string, frameBytesMax int, observer Observer) *Peer {
	p := &Peer{
		env: e, address: address, clientID: clientID, node: anyNode, fence: newPeerFence(e.Network, address),
		observer: observer,
	}
	p.options = env.ConnOptions{FrameBytesMax: frameBytesMax, FramesHeldMax: 16, ResetOnClose: p.fence.fencing != nil}
	p.onTimeout = func() {
		p.isDialOverdue = true
		p.fail(ErrPeerTimeout)
	}
	return p
}

// SetCorrelationID sets the last used correlation ID. The next request uses its successor, wrapping
// from the largest int32 to the smallest.
func (p *Peer) SetCorrelationID(correlation int32) { p.correlationID = correlation }

// Send sends a request. The result is its response, or an error if none arrives within the timeout.
// A timeout or a network error closes the connection.
func (p *Peer) Send(m protocol.Message, version int16, timeout time.Duration) *task.Pending[*Reply] {
	return p.send(m, version, timeout, nil)
}

// send is Send. A request that this node relays keeps the fence of its original header.
func (p *Peer) send(m protocol.Message, version int16, timeout time.Duration, original *protocol.RequestHeader) *task.Pending[*Reply] {
	now := p.env.Loop.Now()
	q := &inFlightRequest{key: m.APIKey(), version: version, sentAt: now, pending: task.NewPending[*Reply](p.env.Loop)}
	if p.observer != nil {
		p.observer.OnRequestSent(p, m)
	}
	p.noteRequest()
	p.correlationID++
	q.correlationID = p.correlationID
	w := protocol.NewWriter(make([]byte, 0, initialMessageBytes))
	header := protocol.RequestHeader{
		RequestApiVersion: version, CorrelationId: q.correlationID, ClientId: protocol.String(p.clientID),
		ClusterId: p.clusterIDFor(m, version), Recipient: p.recipientFor(m, version),
	}
	if original != nil {
		header.Connections, header.Leadership, header.ExpiresMs = original.Connections, original.Leadership, original.ExpiresMs
	} else if hasTaggedHeader(m, version) {
		p.fence.stamp(&header, m, now, timeout)
	}
	if err := protocol.EncodeRequest(w, header, m); err != nil {
		q.pending.Complete(nil, err)
		return q.pending
	}
	if original == nil {
		p.fence.onSent(&header)
	}
	p.hasNamedCluster = p.hasNamedCluster || header.ClusterId != ""
	q.namesNode = header.Recipient != ""
	p.hasNamedNode = p.hasNamedNode || q.namesNode
	p.inFlight.Push(q)
	p.env.Loop.Arm(&q.timer, now.Add(timeout), p.onTimeout)
	if p.conn == nil {
		p.unsent = append(p.unsent, w.Pieces(nil))
		p.dial()
	} else {
		p.conn.Send(w.Pieces(nil), nil)
	}
	return q.pending
}

func (p *Peer) dial() {
	if p.dialing && !(p.redials && p.isDialOverdue) {
		return
	}
	h := &peerHandler{peer: p}
	p.dialing, p.isDialOverdue, p.latestDial = true, false, h
	p.env.Network.Dial(p.address, p.options, h).Then(func(c env.Conn, err error) {
		if h == p.latestDial {
			p.dialing = false
		}
		if mutant.On(mutant.UnansweredDialIsFinal) && errors.Is(err, env.ErrNoResponse) {
			p.dialing, p.redials = true, false
		}
		if err != nil {
			if h == p.latestDial && p.conn == nil {
				p.fail(fmt.Errorf("broker at %s: %w", p.address, err))
			}
			return
		}
		if p.conn != nil { // another dial was faster
			c.Close()
			return
		}
		h.conn = c
		p.conn, p.wasSent = c, true
		for _, parts := range p.unsent {
			c.Send(parts, nil)
		}
		p.unsent = nil
		if p.inFlight.Len() == 0 { // all requests timed out while dialing
			p.Close()
		}
	})
}

// RedialAfterTimeout makes the first request after a timeout dial again, even if a dial is still in
// progress. That dial may hang long after the network has recovered. It may also just be slow, so
// the first dial to succeed is used.
func (p *Peer) RedialAfterTimeout() { p.redials = true }

// OnLost sets a function to call when the other side closes the connection, or the peer replaces it.
// The owner thus learns of every disconnect: it causes the others itself, or they fail its requests.
func (p *Peer) OnLost(f func()) { p.onLost = f }

func (p *Peer) reportLost() {
	if p.onLost != nil {
		p.onLost()
	}
}

// Retire closes the connection once all requests in flight have completed. Send must not be called
// afterwards.
func (p *Peer) Retire() {
	if p.retired = true; p.inFlight.Len() == 0 {
		p.Close()
	}
}

// Close closes the connection and fails the requests in flight. The next request does not wait for a
// dial in progress, which may hang long after the network has recovered.
func (p *Peer) Close() {
	p.dialing, p.latestDial = false, nil
	p.disconnect(env.ErrClosed)
}

// fail disconnects because of the other node or the network.
func (p *Peer) fail(err error) {
	if p.inFlight.Len() > 0 {
		p.noteFailure(err)
	}
	p.disconnect(err)
}

func (p *Peer) disconnect(err error) {
	if p.conn != nil {
		p.conn.Close()
		p.conn = nil
	}
	if p.observer != nil {
		p.observer.OnDisconnected(p)
	}
	p.fence.onDisconnect(p.wasSent && p.inFlight.Len() > 0) // before a callback sends the retry
	if !p.wasSent {
		err = unsentError{err}
	}
	p.wasSent, p.hasNamedCluster, p.hasNamedNode = false, false, false
	inFlight := p.inFlight
	p.inFlight, p.unsent = ordered.Queue[*inFlightRequest]{}, nil
	for _, q := range inFlight.Drain() {
		q.timer.Stop()
		q.pending.Complete(nil, err)
	}
}

// peerHandler is bound to one connection, so that late events from a previous connection can be
// ignored.
type peerHandler struct {
	peer *Peer
	conn env.Conn
}

func (h *peerHandler) isCurrent() bool { return h.peer.conn != nil && h.peer.conn == h.conn }

// OnFrame matches a response with the oldest request in flight.
func (h *peerHandler) OnFrame(f *env.Frame) {
	p := h.peer
	if !h.isCurrent() || p.inFlight.Len() == 0 {
		f.Release()
		return
	}
	q := p.inFlight.First()
	if err := q.checkWrongNode(f.Bytes); err != nil {
		f.Release()
		p.fail(err)
		return
	}
	var r protocol.Reader
	r.Reset(f.Bytes, decodeBudget(f.Bytes))
	correlation, m, err := protocol.DecodeResponse(&r, q.key, q.version)
	if err == nil && correlation != q.correlationID {
		err = fmt.Errorf("broker at %s: correlation ID: got %d, want %d", p.address, correlation, q.correlationID)
	}
	if err != nil {
		f.Release()
		p.fail(err)
		return
	}
	p.inFlight.Pop()
	q.timer.Stop()
	p.fence.onResponse(q.sentAt)
	if p.observer != nil {
		p.observer.OnResponseReceived(p, m)
	}
	q.pending.Complete(&Reply{Message: m, frame: f}, nil)
	p.noteResponse(m)
	if p.retired && p.inFlight.Len() == 0 {
		p.Close()
	}
}

// OnClose fails the requests in flight when the connection has closed.
func (h *peerHandler) OnClose(err error) {
	if h.isCurrent() {
		if err == nil {
			err = env.ErrClosed
		}
		h.peer.conn = nil
		h.peer.fail(err)
		h.peer.reportLost()
	}
}

func (*peerHandler) OnMemoryPressure() {}
