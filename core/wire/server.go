package wire

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/fence"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// Handler serves a request. It runs on the event loop and must not block. It must complete the
// request exactly once, immediately or later.
type Handler func(*Request)

// Server manages the connections of one or more listeners.
type Server struct {
	observer Observer // nil outside the simulator

	loop           *task.Loop
	work           env.Workers
	handle         Handler
	open           map[uint64]*Connection
	pending        []*Connection // connections with responses to send at the end of the step
	log            event.Logger
	serving        bool
	suppressedLogs int          // log lines that rateLimitedLog has dropped
	quietUntil     task.Instant // log lines are suppressed until then
	probe          env.Probe
	maxIdle        time.Duration
	backlog        backlog
	early          []*Connection // connections that received requests before Serve
	traffic        Traffic
	saslConfigs    []*SASLConfig        // by listener index; nil for a listener without SASL
	elapsed        func() time.Duration // time spent in the current step; nil if not measured
	onRespond      func(*Request)       // called with each completed request before its response is sent
	isTimed        func() bool
	// rules that derive principals from client certificates; see SetPrincipalMapping
	principalMappings []*security.PrincipalMapper
	toRecycle         []*Request // requests encoded in this step
	freeRequests      []*Request
	freeBuffers       []*sendBuffer
	maxWaitingBytes   int64
	maxUnsentBytes    int
	fence             fence.Receiver[*Connection]
	abandoned         int // requests in progress whose connections have ended
}

// Limits bounds the resources that clients can hold.
type Limits struct {
	// IdleMax is how long a connection may be idle before it is closed. A negative value means
	// forever.
	IdleMax time.Duration
	// UnsentBytesMax bounds the unsent responses of all connections together. Zero or less means
	// unlimited.
	UnsentBytesMax int64
}

// NewServer returns a server that hands requests to handle. The observer may be nil.
func NewServer(e env.Env, limits Limits, observer Observer, handle Handler) *Server {
	s := &Server{
		loop: e.Loop, work: e.Work, handle: handle, open: make(map[uint64]*Connection), log: e.Log, probe: e.Probe, maxIdle: limits.IdleMax,
		elapsed: e.Elapsed, maxWaitingBytes: int64(e.Knobs.Of(simhook.KnobQueuedBehindPoll)), maxUnsentBytes: e.Knobs.Of(simhook.KnobUnsent),
		observer: observer,
	}
	s.backlog.server, s.backlog.maxBytes = s, max(0, limits.UnsentBytesMax)
	return s
}

// SetReplicaCheck sets the function that reports whether the client of a Fetch with a replica ID may
// act as a broker, which exempts the request from UnsentBytesMax. By default every client may.
func (s *Server) SetReplicaCheck(mayReplicate func(*Request) bool) {
	s.backlog.mayReplicate = mayReplicate
}

// Accept returns the accept function for the listener with the given index.
func (s *Server) Accept(listener int) func(env.Conn) env.ConnHandler {
	return func(c env.Conn) env.ConnHandler { return s.accept(c, listener) }
}

func (s *Server) accept(c env.Conn, listener int) env.ConnHandler {
	principal, err := s.tlsPrincipal(c, listener)
	if err != nil {
		event.NetworkConnectionRefused.Logf(s.rateLimitedLog(),
			"closing a connection from %s: %v", c.RemoteAddress(), err)
		return nil
	}
	connection := &Connection{server: s, conn: c, listener: listener, principal: principal, opened: s.loop.Now()}
	s.open[c.ID()] = connection
	s.traffic.Accepted++
	connection.lastActive = s.loop.Now()
	connection.armIdleTimer()
	if listener < len(s.saslConfigs) && s.saslConfigs[listener] != nil {
		connection.sasl = newSASLSession(s.saslConfigs[listener], connection)
	}
	return connection
}

// Serve starts dispatching requests, and sending responses at the end of each step. Sending runs
// after the step-end hooks registered earlier, so that their responses go out in the same step.
// Before Serve, connections are accepted and their requests wait, which lets a broker hold its
// address during recovery.
func (s *Server) Serve() {
	s.serving = true
	s.loop.AtStepEnd(s.flush)
	early := s.early
	s.early = nil
	for _, c := range early {
		c.dispatch()
	}
}

// connectionIDs returns the sorted IDs of the open connections.
func (s *Server) connectionIDs() []uint64 { return slices.Sorted(maps.Keys(s.open)) }

// Connections returns how many connections are open.
func (s *Server) Connections() int { return len(s.open) }

// Abandoned returns how many requests are in progress whose connections have ended.
func (s *Server) Abandoned() int { return s.abandoned }

// UnsentBytes returns the bytes that count toward Limits.UnsentBytesMax.
func (s *Server) UnsentBytes() int64 { return s.backlog.bytes }

// rateLimitedLog returns the sink for a line about a misbehaving client. It is nil if such a line
// was logged within logInterval.
func (s *Server) rateLimitedLog() event.Logger {
	now := s.loop.Now()
	if now < s.quietUntil {
		s.suppressedLogs++
		return nil
	}
	suppressed := s.suppressedLogs
	s.quietUntil, s.suppressedLogs = now.Add(logInterval), 0
	return event.Handler(func(entry event.Entry) {
		if suppressed > 0 {
			entry.Text += fmt.Sprintf(" (and %d more connections since the last such line)", suppressed)
			entry = entry.Add("suppressed", suppressed)
		}
		entry.Forward(s.log)
	})
}

// flush sends the responses of this step, with one send per connection.
func (s *Server) flush() {
	for i, c := range s.pending {
		c.send()
		s.pending[i] = nil
	}
	s.pending = s.pending[:0]
	// Recycle only now, because a handler may access its request until the end of the step.
	for i, r := range s.toRecycle {
		r.onEncoded()
		*r = Request{}
		s.freeRequests = append(s.freeRequests, r)
		s.toRecycle[i] = nil
	}
	s.toRecycle = s.toRecycle[:0]
}

// newRequest returns an empty Request, from the pool if possible.
func (s *Server) newRequest() *Request {
	last := len(s.freeRequests) - 1
	if last < 0 {
		return &Request{}
	}
	r := s.freeRequests[last]
	s.freeRequests = s.freeRequests[:last]
	return r
}

// startRequest passes a decoded request to the handler, and rejects one that failed to decode.
func (s *Server) startRequest(r *Request) {
	err := r.Facts.Err
	if err == nil {
		if mutant.On(mutant.FrameUsedAfterRelease) && r.Header.RequestApiKey == protocol.KeyProduce {
			r.releaseFrameEarly()
		}
		if login := r.connection.sasl; login != nil && login.intercept(r) {
			return
		}
		if !s.admit(r) {
			return
		}
		if s.observer != nil {
			s.observer.OnRequestStarted(r)
		}
		s.handleTimed(r)
		return
	}
	if errors.Is(err, errUnauthenticated) && r.connection.sasl.rejectMidExchange(r) {
		return
	}
	var unsupported *protocol.UnsupportedError
	if errors.As(err, &unsupported) && unsupported.Known && unsupported.Key == protocol.KeyApiVersions {
		// Respond in version 0 with UNSUPPORTED_VERSION and the supported range, so that the client
		// can retry with a version in it (KIP-511).
		api, _ := protocol.APIByKey(protocol.KeyApiVersions)
		r.Header.RequestApiVersion = 0
		r.Respond(&protocol.ApiVersionsResponse{
			ErrorCode: protocol.ErrUnsupportedVersion,
			ApiKeys:   []protocol.ApiVersion{{ApiKey: api.Key, MinVersion: api.Min, MaxVersion: api.Max}},
		}, nil)
		return
	}
	r.CloseConnection(fmt.Errorf("request from %s: %w", r.connection.conn.RemoteAddress(), err))
}

// logInterval is the minimum time between log lines about misbehaving clients.
const logInterval = time.Second
