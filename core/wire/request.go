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

// Request is a client request, from its arrival until its response is encoded.
type Request struct {
	Header  protocol.RequestHeader
	Message protocol.Message
	Facts   *Facts
	Arrived task.Instant
	Note    any // for the handler's use; this package ignores it

	connection       *Connection
	forwarded        *forwarded // nil unless it arrived in an Envelope
	frame            *env.Frame
	response         protocol.Message
	release          func()
	onEncoded        func()
	responded        bool
	noResponse       bool
	pausesConnection bool             // later requests of the connection wait for ResumeConnection
	isLarge          bool             // a worker encodes the response, off the event loop
	isEncoding       bool             // a worker is encoding the response
	encoded          *protocol.Writer // the worker's result
	encodeErr        error            // why the response cannot be encoded in the request's version
	onPressure       func()           // makes the parked request respond early; see OnPressure
	abandoned        bool             // the connection closed before the response was ready
	interceptor      func()           // called instead of sending the response; see InterceptResponse
	isIntercepted    bool             // the response waits for ReleaseResponse
	throttleTime     time.Duration    // how long the connection is muted once the request completes
	handlerStart     time.Duration    // elapsed time in the step when the handler started, if timed
	handlerTime      time.Duration
}

// Received returns when the request was read. It starts later, at Arrived, if it waited behind others
// on its connection.
func (r *Request) Received() task.Instant { return r.Facts.receivedAt }

// Connection returns the connection that the request arrived on.
func (r *Request) Connection() *Connection { return r.connection }

// RemoteAddress returns the client's address, host:port.
func (r *Request) RemoteAddress() string { return r.connection.conn.RemoteAddress() }

// Bytes returns the size of the request's frame.
func (r *Request) Bytes() int { return len(r.frame.Bytes) }

// Closed reports whether the connection has closed, so that the response would be discarded.
func (r *Request) Closed() bool { return r.connection.closed }

// Responded reports whether the request has been completed.
func (r *Request) Responded() bool { return r.responded }

// Respond completes the request. The response is sent after those of all earlier requests on the
// connection. release, if not nil, runs when the response's memory is no longer needed.
func (r *Request) Respond(m protocol.Message, release func()) {
	assert.That(!r.responded, "a request must get only one response")
	r.responded, r.response, r.release = true, m, release
	r.complete()
}

func (r *Request) complete() {
	if o := r.connection.server.observer; o != nil {
		o.OnRequestCompleted(r)
	}
	if f := r.connection.server.onRespond; f != nil {
		f(r)
	}
	if r.throttleTime > 0 {
		r.applyThrottle()
	}
	if f := r.interceptor; f != nil {
		r.interceptor, r.isIntercepted = nil, true
		r.connection.server.backlog.endAdmission(r.connection) // an injected delay must not hold up other clients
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

// Throttle sets the response's throttle time, and mutes the connection for that long once the
// request completes. If it is called several times, the longest time applies.
func (r *Request) Throttle(wait time.Duration) { r.throttleTime = max(r.throttleTime, wait) }

// ThrottleTime returns the time that Throttle has set.
func (r *Request) ThrottleTime() time.Duration { return r.throttleTime }

// InterceptResponse holds the response back and calls f instead when the request completes, with or
// without a response. Afterwards ReleaseResponse sends it, or CloseConnection drops it.
func (r *Request) InterceptResponse(f func()) { r.interceptor = f }

// InterceptedResponse returns the response that InterceptResponse holds back, which may still be
// modified. It is nil for Produce with acks=0.
func (r *Request) InterceptedResponse() protocol.Message { return r.response }

// ReleaseResponse sends a response that InterceptResponse holds back.
func (r *Request) ReleaseResponse() {
	r.isIntercepted = false
	if r.isLarge && !r.noResponse && !r.connection.closed {
		r.encodeOffLoop()
		return
	}
	r.sendOrDiscard()
}

// EncodeOffLoop makes a worker encode the response (rule T2). The response must not be modified
// after Respond.
func (r *Request) EncodeOffLoop() { r.isLarge = true }

func (r *Request) encodeOffLoop() {
	w := protocol.NewWriter(nil)
	r.isEncoding = true
	r.connection.server.work.Do(func(int) { r.encode(w) }).Then(func(task.Done, error) {
		r.isEncoding, r.encoded = false, w
		r.sendOrDiscard()
	})
}

// encode encodes the response. A response that does not fit the request's version is a handler bug.
// It closes only this connection instead of crashing the broker.
func (r *Request) encode(w *protocol.Writer) {
	if err := r.encodeResponse(w); err != nil {
		api, _ := protocol.APIByKey(r.Header.RequestApiKey)
		r.encodeErr = fmt.Errorf("internal error: the response to %s for its %s request (version %d) cannot be encoded: %w",
			r.RemoteAddress(), api.Name, r.Header.RequestApiVersion, err)
	}
}

// isReady reports whether the response can be sent.
func (r *Request) isReady() bool { return r.responded && !r.isEncoding && !r.isIntercepted }

// OnEncoded sets a function to call at the end of the step in which the response was encoded or
// skipped. The Request is then recycled and must not be accessed. f is not called if the connection
// closes first.
func (r *Request) OnEncoded(f func()) { r.onEncoded = f }

// SkipResponse completes a request that has no response (Produce with acks=0).
func (r *Request) SkipResponse() {
	assert.That(!r.responded, "a request must get only one response")
	r.responded, r.noResponse = true, true
	r.complete()
}

// OnPressure sets a function that makes a parked request respond early. It is called at most once:
// when the connection closes, when too many bytes are queued behind the request, or when other
// clients wait for request memory. Without it, a long poll could pin that memory for as long as the
// client likes.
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

// PauseConnection keeps later requests of the connection from starting, even pipelined ones, until
// ResumeConnection. Several requests can pause a connection at once, because one that started
// earlier may pause again.
func (r *Request) PauseConnection() {
	if !r.pausesConnection {
		r.pausesConnection = true
		r.connection.pauseCount++
	}
}

// ResumeConnection undoes PauseConnection. Call it after the work that later requests must not
// overtake.
func (r *Request) ResumeConnection() {
	if r.pausesConnection {
		r.pausesConnection = false
		r.connection.pauseCount--
	}
	r.connection.dispatch()
}

// ResumeConnectionAfter undoes PauseConnection, but runs f before any later request starts.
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

// CloseConnection completes the request by closing its connection, when there is no response that
// the client would understand.
func (r *Request) CloseConnection(reason error) {
	r.responded, r.noResponse, r.isIntercepted = true, true, false
	if r.connection.closed {
		r.discard()
		return
	}
	r.connection.reject(reason)
}

// discard releases the resources of a request whose response will not be sent.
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
