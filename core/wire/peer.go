package wire

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// ErrPeerTimeout is the error of a request that was not answered in time. Its effect is unknown.
var ErrPeerTimeout = errors.New("the broker did not answer in time")

// ErrUnsent is the error of a request that never left, since there was no connection to the broker. It has no effect.
var ErrUnsent = errors.New("the broker could not be reached")

// unsentError is such an error, with why there was no connection.
type unsentError struct{ error }

func (e unsentError) Unwrap() error        { return e.error }
func (e unsentError) Is(target error) bool { return target == ErrUnsent }

// Reply is the answer of another broker, or why there is none.
type Reply struct {
	Message protocol.Message // its bytes point into the frame
	frame   *env.Frame
}

// Release gives the answer's memory back; nothing of Message's bytes may be used afterwards.
func (r *Reply) Release() {
	if r.frame != nil {
		r.frame.Release()
		r.frame = nil
	}
}

// Peer is a connection to another broker, made when needed and again after it broke. Answers come in the order of the
// requests.
type Peer struct {
	env      env.Env
	address  string
	clientID string // our client id
	options  env.ConnOptions

	conn          env.Conn
	dialing       bool
	correlationID int32
	unsent        [][][]byte // encoded while dialling
	inFlight      ordered.Queue[*inFlightRequest]
	onTimeout     func() // what a question's timer calls
	onLost        func() // see OnLost

	announced announcedAPIs // see Serves

	retired bool // see Retire
	wasSent bool // what was asked has left
}

type inFlightRequest struct {
	key, version  int16
	correlationID int32
	pending       *task.Pending[*Reply]
	timer         task.Timer
}

// NewPeer returns a peer that is not connected yet.
func NewPeer(e env.Env, address, clientID string, frameBytesMax int) *Peer {
	p := &Peer{
		env: e, address: address, clientID: clientID,
		options: env.ConnOptions{FrameBytesMax: frameBytesMax, FramesHeldMax: 16},
	}
	p.onTimeout = func() { p.fail(ErrPeerTimeout) }
	return p
}

// SetCorrelationID has the next request be numbered with the one after the correlation id, as if so many had been sent. Behind the greatest one
// comes the least.
func (p *Peer) SetCorrelationID(correlation int32) { p.correlationID = correlation }

// Send sends a request and returns its answer, in time or not at all. After an error the connection is given up.
func (p *Peer) Send(m protocol.Message, version int16, timeout time.Duration) *task.Pending[*Reply] {
	q := &inFlightRequest{key: m.APIKey(), version: version, pending: task.NewPending[*Reply](p.env.Loop)}
	p.correlationID++
	q.correlationID = p.correlationID
	w := protocol.NewWriter(make([]byte, 0, initialMessageBytes))
	header := protocol.RequestHeader{
		RequestApiVersion: version, CorrelationId: q.correlationID, ClientId: protocol.String(p.clientID),
	}
	if err := protocol.EncodeRequest(w, header, m); err != nil {
		q.pending.Complete(nil, err)
		return q.pending
	}
	p.inFlight.Push(q)
	p.env.Loop.Arm(&q.timer, p.env.Loop.Now().Add(timeout), p.onTimeout)
	if p.conn == nil {
		p.unsent = append(p.unsent, w.Pieces(nil))
		p.dial()
	} else {
		p.conn.Send(w.Pieces(nil), nil)
	}
	return q.pending
}

func (p *Peer) dial() {
	if p.dialing {
		return
	}
	p.dialing = true
	h := &peerHandler{peer: p}
	p.env.Network.Dial(p.address, p.options, h).Then(func(c env.Conn, err error) {
		p.dialing = false
		if mutant.On(mutant.UnansweredDialIsFinal) && errors.Is(err, env.ErrNoResponse) {
			p.dialing = true
		}
		if err != nil {
			p.fail(fmt.Errorf("broker at %s: %w", p.address, err))
			return
		}
		h.conn = c
		p.conn, p.wasSent = c, true
		for _, parts := range p.unsent {
			c.Send(parts, nil)
		}
		p.unsent = nil
		if p.inFlight.Len() == 0 { // everything timed out meanwhile
			p.Close()
		}
	})
}

// OnLost has f called whenever the other side has ended the connection.
func (p *Peer) OnLost(f func()) { p.onLost = f }

// Retire gives the connection up when everything that was asked has its answer. Ask no more.
func (p *Peer) Retire() {
	if p.retired = true; p.inFlight.Len() == 0 {
		p.Close()
	}
}

// Close gives the connection up; what was asked fails.
func (p *Peer) Close() { p.fail(env.ErrClosed) }

func (p *Peer) fail(err error) {
	if p.conn != nil {
		p.conn.Close()
		p.conn = nil
	}
	if !p.wasSent {
		err = unsentError{err}
	}
	p.wasSent = false
	inFlight := p.inFlight
	p.inFlight, p.unsent = ordered.Queue[*inFlightRequest]{}, nil
	for _, q := range inFlight.Drain() {
		q.timer.Stop()
		q.pending.Complete(nil, err)
	}
}

// peerHandler belongs to one connection, so that what comes late from an old one is known as such.
type peerHandler struct {
	peer *Peer
	conn env.Conn
}

func (h *peerHandler) isCurrent() bool { return h.peer.conn != nil && h.peer.conn == h.conn }

// OnFrame matches an answer with the oldest question.
func (h *peerHandler) OnFrame(f *env.Frame) {
	p := h.peer
	if !h.isCurrent() || p.inFlight.Len() == 0 {
		f.Release()
		return
	}
	q := p.inFlight.First()
	var r protocol.Reader
	r.Reset(f.Bytes, decodeBudget(f.Bytes))
	correlation, m, err := protocol.DecodeResponse(&r, q.key, q.version)
	if err == nil && correlation != q.correlationID {
		err = fmt.Errorf("broker at %s answered request %d, expected %d", p.address, correlation, q.correlationID)
	}
	if err != nil {
		f.Release()
		p.fail(err)
		return
	}
	p.inFlight.Pop()
	q.timer.Stop()
	q.pending.Complete(&Reply{Message: m, frame: f}, nil)
	if p.retired && p.inFlight.Len() == 0 {
		p.Close()
	}
}

// OnClose is told that the connection ended.
func (h *peerHandler) OnClose(err error) {
	if h.isCurrent() {
		if err == nil {
			err = env.ErrClosed
		}
		h.peer.conn = nil
		h.peer.fail(err)
		if h.peer.onLost != nil {
			h.peer.onLost()
		}
	}
}
