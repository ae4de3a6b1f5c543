package wire

import (
	"fmt"
	"math"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// Request is one request from its arrival until it is answered.
type Request struct {
	Header  protocol.RequestHeader
	Message protocol.Message
	Facts   *Facts
	Arrived task.Instant
	Note    any // what its handler keeps about it until it is answered; nothing here looks at it

	connection       *Connection
	forwarded        *forwarded // nil: it did not arrive in an Envelope
	frame            *env.Frame
	response         protocol.Message
	release          func()
	onEncoded        func()
	responded        bool
	noResponse       bool
	pausesConnection bool             // later ones back
	isLarge          bool             // the answer is encoded apart from the loop
	isEncoding       bool             // that goes on
	encoded          *protocol.Writer // its outcome
	encodeErr        error            // why the answer does not fit the version it was asked in
	onPressure       func()           // see OnPressure
	abandoned        bool             // the connection ended before there was an answer
	interceptor      func()           // see InterceptResponse
	isIntercepted    bool             // the answer waits for Leave
	throttleTime     time.Duration    // see Throttle
	handlerStart     time.Duration    // of the step, when its handler did, if somebody asks for that
	handlerTime      time.Duration    // by its handler
}

// Connection returns where the request came from.
func (r *Request) Connection() *Connection { return r.connection }

// RemoteAddress returns the client's address, host:port.
func (r *Request) RemoteAddress() string { return r.connection.conn.RemoteAddress() }

// Bytes returns how long the request is.
func (r *Request) Bytes() int { return len(r.frame.Bytes) }

// Closed says whether the client is gone, so that an answer has no reader.
func (r *Request) Closed() bool { return r.connection.closed }

// Responded says whether the request was answered.
func (r *Request) Responded() bool { return r.responded }

// Respond gives the answer; release, if not nil, runs when its memory is no longer needed. The answer leaves when all
// earlier requests of the connection have theirs.
func (r *Request) Respond(m protocol.Message, release func()) {
	assert.That(!r.responded, "a request is answered once")
	r.responded, r.response, r.release = true, m, release
	r.complete()
}

func (r *Request) complete() {
	if f := r.connection.server.onRespond; f != nil {
		f(r)
	}
	if r.throttleTime > 0 {
		r.applyThrottle()
	}
	if f := r.interceptor; f != nil {
		r.interceptor, r.isIntercepted = nil, true
		f()
		return
	}
	r.ReleaseResponse()
}

// applyThrottle puts the throttle time into the response and mutes the connection for that long.
func (r *Request) applyThrottle() {
	ms := (r.throttleTime + time.Millisecond - 1).Milliseconds()
	if response, ok := r.response.(protocol.Throttled); ok {
		response.Throttle(int32(min(ms, math.MaxInt32)))
	}
	if mutant.On(mutant.ThrottledServed) {
		return
	}
	r.connection.Mute(time.Duration(ms) * time.Millisecond)
}

// Throttle has the client wait from the answer on. The answer says how long, and as long no other request of the connection is begun. Of several
// times the longest counts.
func (r *Request) Throttle(wait time.Duration) { r.throttleTime = max(r.throttleTime, wait) }

// InterceptResponse has f called when the answer is there, or when it is clear that there is none, in place of its leaving. It leaves with Leave,
// or is lost with Refuse.
func (r *Request) InterceptResponse(f func()) { r.interceptor = f }

// InterceptedResponse returns the answer that InterceptResponse has stopped. It may still be changed. Nil: there is none (Produce with acks=0).
func (r *Request) InterceptedResponse() protocol.Message { return r.response }

// ReleaseResponse lets an answer go that InterceptResponse has stopped.
func (r *Request) ReleaseResponse() {
	r.isIntercepted = false
	if r.isLarge && !r.noResponse && !r.connection.closed {
		r.encodeOffLoop()
		return
	}
	r.sendOrDiscard()
}

// EncodeOffLoop has the answer encoded apart from the loop (rule T2). It must not change from Answer on.
func (r *Request) EncodeOffLoop() { r.isLarge = true }

func (r *Request) encodeOffLoop() {
	w := protocol.NewWriter(nil)
	r.isEncoding = true
	r.connection.server.work.Do(func(int) { r.encode(w) }).Then(func(task.Done, error) {
		r.isEncoding, r.encoded = false, w
		r.sendOrDiscard()
	})
}

// encode encodes the answer. One that does not fit the version is a fault of the handler's. It costs one client its connection, and not
// all clients their broker.
func (r *Request) encode(w *protocol.Writer) {
	if err := r.encodeResponse(w); err != nil {
		api, _ := protocol.APIByKey(r.Header.RequestApiKey)
		r.encodeErr = fmt.Errorf("the answer to %s for its %s request (version %d) can't be written, which is a fault of this broker: %w",
			r.RemoteAddress(), api.Name, r.Header.RequestApiVersion, err)
	}
}

// isReady says whether the answer can leave.
func (r *Request) isReady() bool { return r.responded && !r.isEncoding && !r.isIntercepted }

// OnEncoded has f called at the end of the step in which the answer, or that there is none, was taken over. Nobody may look
// at the request from then on: it is used again. f is not called when the connection ends before.
func (r *Request) OnEncoded(f func()) { r.onEncoded = f }

// SkipResponse ends a request that has no answer (Produce with acks=0).
func (r *Request) SkipResponse() {
	assert.That(!r.responded, "a request is answered once")
	r.responded, r.noResponse = true, true
	r.complete()
}

// OnPressure has f called, once, when the connection ends, or when the client sends so much behind this request that it should not be let
// wait, or others wait for the memory: a client that waits for news, and lets more wait behind that, would hold it for as long as it likes.
func (r *Request) OnPressure(f func()) {
	r.onPressure = f
	if r.connection.isUnderPressure() {
		r.connection.server.loop.Later(r.signalPressure)
	}
}

func (r *Request) signalPressure() {
	if f := r.onPressure; f != nil && !r.responded {
		r.onPressure = nil
		f()
	}
}

// PauseConnection has the connection's later requests wait, also where they would overlap, until Proceed. Several requests may hold at once:
// one that was begun earlier may do so again.
func (r *Request) PauseConnection() {
	if !r.pausesConnection {
		r.pausesConnection = true
		r.connection.pauseCount++
	}
}

// ResumeConnection ends Hold. Call it once what later requests must not overtake has happened.
func (r *Request) ResumeConnection() {
	if r.pausesConnection {
		r.pausesConnection = false
		r.connection.pauseCount--
	}
	r.connection.dispatch()
}

// ResumeConnectionAfter ends Hold too, when f has gone on with this request: what that begins is before later requests.
func (r *Request) ResumeConnectionAfter(f func()) {
	c := r.connection
	if r.pausesConnection {
		r.pausesConnection = false
		c.pauseCount--
	}
	f()
	c.dispatch()
}

func (r *Request) sendOrDiscard() {
	if r.connection.closed {
		r.discard()
		return
	}
	r.connection.drainResponses()
}

// CloseConnection closes the connection: the request can't be answered in a way the client would understand.
func (r *Request) CloseConnection(reason error) {
	r.responded, r.noResponse, r.isIntercepted = true, true, false
	if r.connection.closed {
		r.discard()
		return
	}
	r.connection.reject(reason)
}

// discard gives up what a request holds when nobody reads its answer.
func (r *Request) discard() {
	if r.abandoned {
		r.abandoned = false
		r.connection.server.abandoned--
	}
	if r.release != nil {
		r.release()
	}
	if r.frame != nil {
		r.frame.Release()
		r.frame = nil
	}
}
