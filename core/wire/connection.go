package wire

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
)

// Handler decides about a request. It runs on the loop, does not wait, and sees to it that the request is answered once,
// now or later.
type Handler func(*Request)

// Server makes connections of what a listener accepts.
type Server struct {
	loop       *task.Loop
	work       env.Work
	handle     Handler
	open       map[uint64]*Connection
	pending    []*Connection // have answers to send at the end of the step
	say        func(string)
	serving    bool
	unsaid     int          // complaints
	quietUntil task.Instant // until then no more complaints are said
	probe      env.Probe
	idleMax    time.Duration
	backlog    backlog
	early      []*Connection // have requests from before Serve
	traffic    Traffic
	gates      []*Gate              // of the listeners, by number; nil: everybody may come in
	elapsed    func() time.Duration // of the present step; nil: none
	answering  func(*Request)       // see WhenAnswering
	isTimed    func() bool
	names      []*security.Mapping // see NameClients
	over       []*Request          // encoded in this step, and to be used again
	unused     []*Request
	spare      []*sending
	aheadMax   int64
	unsentMax  int
	abandoned  int // see Abandoned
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
		loop: e.Loop, work: e.Work, handle: handle, open: make(map[uint64]*Connection), say: e.Talk.Say, probe: e.Probe, idleMax: limits.IdleMax,
		elapsed: e.Elapsed, aheadMax: int64(e.Limits.Of(env.LimitAhead)), unsentMax: e.Limits.Of(env.LimitUnsent),
	}
	s.backlog.server, s.backlog.max = s, max(0, limits.UnsentBytesMax)
	return s
}

// Accept takes a connection; give it to env.Network.Listen.
func (s *Server) Accept(c env.Conn) env.ConnHandler { return s.accept(c, 0) }

// AcceptAt returns what takes the connections of one of several listeners. They are told apart by the number.
func (s *Server) AcceptAt(listener int) func(env.Conn) env.ConnHandler {
	return func(c env.Conn) env.ConnHandler { return s.accept(c, listener) }
}

func (s *Server) accept(c env.Conn, listener int) env.ConnHandler {
	principal, err := s.certified(c, listener)
	if err != nil {
		s.complain(fmt.Sprintf("closing a connection of %s: %v", c.RemoteAddress(), err))
		return nil
	}
	connection := &Connection{server: s, conn: c, listener: listener, principal: principal}
	s.open[c.ID()] = connection
	s.traffic.Accepted++
	connection.used = s.loop.Now()
	connection.watchIdle()
	if listener < len(s.gates) && s.gates[listener] != nil {
		connection.login = newLogin(s.gates[listener], connection)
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
		c.start()
	}
}

// ids returns the numbers of the open connections, in order.
func (s *Server) ids() []uint64 { return slices.Sorted(maps.Keys(s.open)) }

// Connections returns how many connections are open.
func (s *Server) Connections() int { return len(s.open) }

// Abandoned returns how many requests are in progress whose connections have ended.
func (s *Server) Abandoned() int { return s.abandoned }

// complain tells the operator of a client that does wrong, at most once in a while.
func (s *Server) complain(line string) {
	now := s.loop.Now()
	if now < s.quietUntil {
		s.unsaid++
		return
	}
	if s.unsaid > 0 {
		line += fmt.Sprintf(" (and %d more connections since the last such line)", s.unsaid)
	}
	s.quietUntil, s.unsaid = now.Add(quiet), 0
	s.say(line)
}

// quiet is how long complaints are only counted after one was said.
const quiet = time.Second

// flush sends what the step answered, one send a connection.
func (s *Server) flush() {
	for i, c := range s.pending {
		c.send()
		s.pending[i] = nil
	}
	s.pending = s.pending[:0]
	// Only now: who answered may look at its request until the step is over.
	for i, r := range s.over {
		r.encoded()
		*r = Request{}
		s.unused = append(s.unused, r)
		s.over[i] = nil
	}
	s.over = s.over[:0]
}

// request returns a request with nothing in it.
func (s *Server) request() *Request {
	last := len(s.unused) - 1
	if last < 0 {
		return &Request{}
	}
	r := s.unused[last]
	s.unused = s.unused[:last]
	return r
}

// Connection is one client's connection.
type Connection struct {
	server    *Server
	conn      env.Conn
	listener  int // the number of the one that it came in on
	principal security.Principal
	login     *login                    // nil: nobody has to say who it is
	waiting   ordered.Queue[*env.Frame] // held back by the barrier
	ahead     int64                     // bytes of those
	active    ordered.Queue[*Request]   // started, in order; the first is the next to be answered
	out       *sending                  // nil: nothing yet
	release   []func()                  // of the answers in out
	queued    bool
	closed    bool
	holding   int   // so many requests hold later ones back
	unsent    int   // bytes of answers that have not left
	crowded   bool  // it waits until the answers of all leave room
	owes      int   // its place among those whose clients have something to read
	taken     int64 // bytes, at the last look
	// owesSince is when its client last took something, or had nothing to take.
	owesSince task.Instant
	used      task.Instant // when the last request came, or was answered
	idle      *task.Timer
	over      func() // see WhenOver
}

// WhenOver has f called when the connection has ended, instead of what was given before.
func (c *Connection) WhenOver(f func()) { c.over = f }

// Closed reports whether the connection has ended.
func (c *Connection) Closed() bool { return c.closed }

// ID returns the connection's number in this process.
func (c *Connection) ID() uint64 { return c.conn.ID() }

// Listener returns the number of the listener that the client came in on.
func (c *Connection) Listener() int { return c.listener }

// Principal returns who the client is.
func (c *Connection) Principal() security.Principal { return c.principal }

// RemoteAddress returns the client's address, host:port.
func (c *Connection) RemoteAddress() string { return c.conn.RemoteAddress() }

// LocalAddress returns the address the client came in on.
func (c *Connection) LocalAddress() string { return c.conn.LocalAddress() }

// Mute has the connection begin no further requests for so long, as Kafka does with clients that it throttles.
func (c *Connection) Mute(d time.Duration) {
	c.server.loop.At(c.server.loop.Now().Add(d), c.Pause())
}

// Pause keeps the connection from starting further requests until resume is called, once.
func (c *Connection) Pause() (resume func()) {
	c.holding++
	return func() {
		c.holding--
		c.start()
	}
}

// watchIdle closes the connection when it is due, or looks again when it may be.
func (c *Connection) watchIdle() {
	if c.server.idleMax < 0 {
		return
	}
	c.idle = c.server.loop.At(c.used.Add(c.server.idleMax), func() {
		if c.server.loop.Now().Sub(c.used) < c.server.idleMax || c.active.Len() > 0 || c.holding > 0 {
			c.used = max(c.used, c.server.loop.Now().Add(-c.server.idleMax/2))
			c.watchIdle()
			return
		}
		c.server.traffic.Idle++
		c.conn.Close()
		delete(c.server.open, c.conn.ID())
		c.end()
	})
}

// OnFrame takes one request.
func (c *Connection) OnFrame(f *env.Frame) {
	if c.closed {
		f.Release()
		return
	}
	c.used = c.server.loop.Now()
	c.server.traffic.received(f)
	if c.login != nil {
		if !c.login.admits() {
			f.Release()
			return
		}
		if c.login.isRaw {
			c.login.token(f)
			return
		}
		f.Facts.(*Facts).came = c.used
	}
	c.waiting.Push(f)
	c.ahead += int64(len(f.Bytes))
	if !c.server.serving {
		c.server.early = append(c.server.early, c)
		return
	}
	c.start()
	if c.isPressed() {
		c.OnHurry()
	}
}

// OnHurry has a request that waits wait no longer.
func (c *Connection) OnHurry() {
	if c.active.Len() > 0 {
		c.active.First().press()
	}
}

// isPressed says whether so much has come behind a request that waits that it should wait no longer: all clients share the memory.
func (c *Connection) isPressed() bool { return c.ahead >= c.server.aheadMax || c.closed }

// start begins requests as far as the barrier allows (rule T4).
func (c *Connection) start() {
	for c.waiting.Len() > 0 && !c.closed && c.holding == 0 && c.unsent < c.server.unsentMax {
		f := c.waiting.First()
		overlaps := isProduce(f)
		if c.active.Len() > 0 && !(overlaps && c.active.Last().Header.RequestApiKey == protocol.KeyProduce) ||
			c.server.backlog.holds(c, apiKey(f.Bytes)) {
			return
		}
		c.waiting.Pop()
		c.ahead -= int64(len(f.Bytes))
		facts, ok := f.Facts.(*Facts)
		assert.That(ok, "frames of a server are inspected by Inspect")
		r := c.server.request()
		*r = Request{
			Header: facts.Header, Message: facts.Message, Facts: facts, Arrived: c.server.loop.Now(),
			connection: c, frame: f,
		}
		c.active.Push(r)
		c.server.begin(r)
	}
}

// begin answers what can't be decoded and hands the rest to the handler.
func (s *Server) begin(r *Request) {
	err := r.Facts.Err
	if err == nil {
		if mutant.On(mutant.FrameUsedAfterRelease) && r.Header.RequestApiKey == protocol.KeyProduce {
			r.frame.Facts = nil // its bytes alone are given back
			r.frame.Release()
			r.frame = &env.Frame{}
		}
		if login := r.connection.login; login == nil || !login.takes(r) {
			s.time(r)
		}
		return
	}
	if errors.Is(err, errStranger) && r.connection.login.interrupts(r) {
		return
	}
	var unsupported *protocol.UnsupportedError
	if errors.As(err, &unsupported) && unsupported.Known && unsupported.Key == protocol.KeyApiVersions {
		// Body version 0, error 35 and our own range, so that the client can come back with a version we know (KIP-511).
		api, _ := protocol.APIByKey(protocol.KeyApiVersions)
		r.Header.RequestApiVersion = 0
		r.Answer(&protocol.ApiVersionsResponse{
			ErrorCode: protocol.ErrUnsupportedVersion,
			ApiKeys:   []protocol.ApiVersion{{ApiKey: api.Key, MinVersion: api.Min, MaxVersion: api.Max}},
		}, nil)
		return
	}
	r.Refuse(fmt.Errorf("request of %s: %w", r.connection.conn.RemoteAddress(), err))
}

// advance encodes the answers that are due, in order, and starts what they held back.
func (c *Connection) advance() {
	now := c.server.loop.Now()
	if mutant.On(mutant.IdleSinceAsked) {
		now = c.used
	}
	c.used = now
	for c.active.Len() > 0 && c.active.First().isReady() && !c.closed {
		r := c.active.Pop()
		c.server.answered(r)
		if !r.silent && !c.encode(r) {
			r.finish()
			return
		}
		if r.release != nil {
			c.release = append(c.release, r.release)
		}
		r.frame.Release()
		r.frame, r.Message, r.Facts = nil, nil, nil
		if r.encoded != nil {
			c.server.over = append(c.server.over, r)
		}
	}
	if !c.queued && !c.closed {
		c.queued = true
		c.server.pending = append(c.server.pending, c)
	}
	c.start()
}

// encode adds the answer to what leaves at the end of the step. If it can't be written, the connection ends, after the answers before it.
func (c *Connection) encode(r *Request) bool {
	if r.written != nil && c.out != nil && r.unwritten == nil {
		c.send()
	}
	if c.out == nil {
		c.out = c.server.sending(c)
	}
	before := c.out.writer.Len()
	switch {
	case r.written == nil:
		r.write(&c.out.writer)
	case r.unwritten == nil:
		c.out.writer = *r.written
	}
	if r.unwritten != nil {
		if c.out.bytes == 0 { // nothing stands before it
			c.out.over()
			c.out = nil
		}
		c.close(&c.server.traffic.Unwritten, r.unwritten.Error())
		return false
	}
	bytes := c.out.writer.Len() - before
	c.out.bytes += bytes
	c.server.backlog.add(c, bytes)
	return true
}

// send lets the encoded answers leave.
func (c *Connection) send() {
	c.queued = false
	out := c.out
	c.out = nil
	switch {
	case out != nil && !c.closed:
		out.release, c.release = c.release, out.release
		out.parts = out.writer.Pieces(out.parts)
		c.server.traffic.sent(out.parts)
		c.conn.Send(out.parts, out.sent) // the network owns it until then
		return
	case out != nil:
		c.server.backlog.leave(c, out.bytes)
		out.over()
	}
	release := c.release
	c.release = nil
	runAll(release)
}

func runAll(functions []func()) {
	for _, f := range functions {
		f()
	}
}

// refuse closes the connection from our side, after what was answered before has left.
func (c *Connection) refuse(reason error) {
	c.close(&c.server.traffic.Refused, reason.Error())
}

// close does that, counts it and says why.
func (c *Connection) close(counted *int64, why string) {
	if c.closed {
		return
	}
	*counted++
	c.server.complain("closing a connection: " + why)
	c.send()
	c.conn.Close()
	c.end()
}

// OnClose is told that the connection ended.
func (c *Connection) OnClose(err error) {
	if errors.Is(err, env.ErrFrameLength) {
		c.server.complain(fmt.Sprintf("closing a connection of %s: %v", c.conn.RemoteAddress(), err))
	}
	delete(c.server.open, c.conn.ID())
	c.end()
}

// end gives up everything that was held for the client. Requests still in progress go on; nobody reads their answers. Those that wait for
// news are told not to: there may be none for as long as the client wished to wait.
func (c *Connection) end() {
	if c.closed {
		return
	}
	c.closed = true
	c.idle.Stop()
	if c.login != nil {
		c.login.timer.Stop()
	}
	for _, f := range c.waiting.Rest() {
		if mutant.On(mutant.WaitingFramesKept) {
			continue
		}
		f.Release()
	}
	runAll(c.release)
	c.release = nil
	for _, r := range c.active.Rest() {
		if r.isReady() { // else when it is
			r.finish()
			continue
		}
		r.abandoned = true
		c.server.abandoned++
		if mutant.On(mutant.ClosedFetchWaits) {
			continue
		}
		c.server.loop.Later(r.press)
	}
	if c.over != nil {
		c.over()
	}
}
