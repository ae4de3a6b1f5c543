package wire

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
)

// Handler decides about a request. It runs on the loop, does not wait, and sees to it that the request is answered once,
// now or later.
type Handler func(*Request)

// Server makes connections of what a listener accepts.
type Server struct {
	loop              *task.Loop
	work              env.Workers
	handle            Handler
	open              map[uint64]*Connection
	pending           []*Connection // have answers to send at the end of the step
	log               func(string)
	serving           bool
	suppressedLogs    int          // complaints
	quietUntil        task.Instant // until then no more complaints are said
	probe             env.Probe
	maxIdle           time.Duration
	backlog           backlog
	early             []*Connection // have requests from before Serve
	traffic           Traffic
	saslConfigs       []*SASLConfig        // of the listeners, by number; nil: everybody may come in
	elapsed           func() time.Duration // of the present step; nil: none
	onRespond         func(*Request)       // see OnRespond
	isTimed           func() bool
	principalMappings []*security.PrincipalMapper // see SetPrincipalMapping
	toRecycle         []*Request                  // encoded in this step, and to be used again
	freeRequests      []*Request
	freeBuffers       []*sendBuffer
	maxWaitingBytes   int64
	maxUnsentBytes    int
	abandoned         int // see Abandoned
}

// Limits bound what clients may do to a server.
type Limits struct {
	// IdleMax closes a connection that has asked for nothing for so long; negative: never.
	IdleMax time.Duration
	// UnsentBytesMax bounds the answers that have not left, of all connections together; zero or less: no bound.
	UnsentBytesMax int64
}

// NewServer returns a server that hands requests to handle.
func NewServer(e env.Env, limits Limits, handle Handler) *Server {
	s := &Server{
		loop: e.Loop, work: e.Work, handle: handle, open: make(map[uint64]*Connection), log: e.Talk.Say, probe: e.Probe, maxIdle: limits.IdleMax,
		elapsed: e.Elapsed, maxWaitingBytes: int64(e.Limits.Of(env.LimitQueuedBehindPoll)), maxUnsentBytes: e.Limits.Of(env.LimitUnsent),
	}
	s.backlog.server, s.backlog.maxBytes = s, max(0, limits.UnsentBytesMax)
	return s
}

// Accept takes a connection; give it to env.Network.Listen.
func (s *Server) Accept(c env.Conn) env.ConnHandler { return s.accept(c, 0) }

// AcceptAt returns what takes the connections of one of several listeners. They are told apart by the number.
func (s *Server) AcceptAt(listener int) func(env.Conn) env.ConnHandler {
	return func(c env.Conn) env.ConnHandler { return s.accept(c, listener) }
}

func (s *Server) accept(c env.Conn, listener int) env.ConnHandler {
	principal, err := s.tlsPrincipal(c, listener)
	if err != nil {
		s.logRateLimited(fmt.Sprintf("closing a connection of %s: %v", c.RemoteAddress(), err))
		return nil
	}
	connection := &Connection{server: s, conn: c, listener: listener, principal: principal}
	s.open[c.ID()] = connection
	s.traffic.Accepted++
	connection.lastActive = s.loop.Now()
	connection.armIdleTimer()
	if listener < len(s.saslConfigs) && s.saslConfigs[listener] != nil {
		connection.sasl = newSASLSession(s.saslConfigs[listener], connection)
	}
	return connection
}

// Serve begins to hand out requests, and to send answers at the end of every step: after the hooks that were registered
// before, so that what they answer leaves with the same step. Until then connections are taken and their requests wait, so that a broker can hold
// its address while it recovers.
func (s *Server) Serve() {
	s.serving = true
	s.loop.AtStepEnd(s.flush)
	early := s.early
	s.early = nil
	for _, c := range early {
		c.dispatch()
	}
}

// connectionIDs returns the numbers of the open connections, in order.
func (s *Server) connectionIDs() []uint64 { return slices.Sorted(maps.Keys(s.open)) }

// Connections returns how many connections are open.
func (s *Server) Connections() int { return len(s.open) }

// Abandoned returns how many requests are in progress whose connections have ended.
func (s *Server) Abandoned() int { return s.abandoned }

// logRateLimited tells the operator of a client that does wrong, at most once in a while.
func (s *Server) logRateLimited(line string) {
	now := s.loop.Now()
	if now < s.quietUntil {
		s.suppressedLogs++
		return
	}
	if s.suppressedLogs > 0 {
		line += fmt.Sprintf(" (and %d more connections since the last such line)", s.suppressedLogs)
	}
	s.quietUntil, s.suppressedLogs = now.Add(logInterval), 0
	s.log(line)
}

// flush sends what the step answered, one send a connection.
func (s *Server) flush() {
	for i, c := range s.pending {
		c.send()
		s.pending[i] = nil
	}
	s.pending = s.pending[:0]
	// Only now: who answered may look at its request until the step is over.
	for i, r := range s.toRecycle {
		r.onEncoded()
		*r = Request{}
		s.freeRequests = append(s.freeRequests, r)
		s.toRecycle[i] = nil
	}
	s.toRecycle = s.toRecycle[:0]
}

// newRequest returns a request with nothing in it.
func (s *Server) newRequest() *Request {
	last := len(s.freeRequests) - 1
	if last < 0 {
		return &Request{}
	}
	r := s.freeRequests[last]
	s.freeRequests = s.freeRequests[:last]
	return r
}

// startRequest answers what can't be decoded and hands the rest to the handler.
func (s *Server) startRequest(r *Request) {
	err := r.Facts.Err
	if err == nil {
		if mutant.On(mutant.FrameUsedAfterRelease) && r.Header.RequestApiKey == protocol.KeyProduce {
			r.frame.Facts = nil // its bytes alone are given back
			r.frame.Release()
			r.frame = &env.Frame{}
		}
		if login := r.connection.sasl; login == nil || !login.intercept(r) {
			s.handleTimed(r)
		}
		return
	}
	if errors.Is(err, errUnauthenticated) && r.connection.sasl.rejectMidExchange(r) {
		return
	}
	var unsupported *protocol.UnsupportedError
	if errors.As(err, &unsupported) && unsupported.Known && unsupported.Key == protocol.KeyApiVersions {
		// Body version 0, error 35 and our own range, so that the client can come back with a version we know (KIP-511).
		api, _ := protocol.APIByKey(protocol.KeyApiVersions)
		r.Header.RequestApiVersion = 0
		r.Respond(&protocol.ApiVersionsResponse{
			ErrorCode: protocol.ErrUnsupportedVersion,
			ApiKeys:   []protocol.ApiVersion{{ApiKey: api.Key, MinVersion: api.Min, MaxVersion: api.Max}},
		}, nil)
		return
	}
	r.CloseConnection(fmt.Errorf("request of %s: %w", r.connection.conn.RemoteAddress(), err))
}

// logInterval is how long complaints are only counted after one was said.
const logInterval = time.Second
