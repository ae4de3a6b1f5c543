package access

import (
	"encoding/binary"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/scenario"
	"barnabas/sim/simnet"
)

// slack is an upper bound on the round-trip time of a request that does not wait for anything.
const slack = 250 * time.Millisecond

// rawConn is a connection on which a scenario can send arbitrary bytes. Unlike a scenario.Conn, it
// does not reconnect.
type rawConn struct {
	r           *scenario.Run
	conn        env.Conn
	clientID    string
	correlation int32
	changed     *task.Signal
	frames      []receivedFrame
	unread      []*env.Frame // frames held back while isPaused is set
	isPaused    bool         // frames are not released, so the network delivers no more
	closedAt    task.Instant // 0 while the connection is open
}

type receivedFrame struct {
	bytes []byte
	at    task.Instant
}

// dial connects as the given user, as if authenticated by a certificate. The user "" is ANONYMOUS.
func dial(r *scenario.Run, address, user string) *rawConn {
	return dialFrom(r, address, user, int32(r.Below(1<<32)-1<<31))
}

// dialFrom is dial with a given first correlation ID.
func dialFrom(r *scenario.Run, address, user string, correlation int32) *rawConn {
	l := &rawConn{r: r, clientID: "scenario", correlation: correlation, changed: task.NewSignal(r.Env().Loop)}
	options := env.ConnOptions{FrameBytesMax: 64 << 20, FramesHeldMax: 1}
	if user != "" {
		options.Listener = simnet.ListenerForSubject(user)
	}
	var err error
	if l.conn, err = r.Env().Network.Dial(address, options, l).Wait(r.Task()); err != nil {
		r.Wrong("cannot connect to %s: %v", address, err)
	}
	return l
}

// OnFrame queues a frame for nextFrame.
func (l *rawConn) OnFrame(f *env.Frame) {
	l.frames = append(l.frames, receivedFrame{slices.Clone(f.Bytes), l.r.Now()})
	if l.unread = append(l.unread, f); !l.isPaused {
		l.resumeReading()
	}
	l.changed.Raise()
}

// OnClose records when the connection closed.
func (l *rawConn) OnClose(error) {
	l.closedAt = l.r.Now()
	l.changed.Raise()
}

func (*rawConn) OnMemoryPressure() {}

// resumeReading clears isPaused and releases the unread frames.
func (l *rawConn) resumeReading() {
	unread := l.unread
	l.unread, l.isPaused = nil, false
	for _, f := range unread {
		f.Release()
	}
}

func (l *rawConn) close() { l.conn.Close() }

func (l *rawConn) write(p []byte) { l.conn.Send([][]byte{p}, nil) }

// framed prepends the length prefix to p.
func framed(p []byte) []byte { return append(binary.BigEndian.AppendUint32(nil, uint32(len(p))), p...) }

// call is a request on a rawConn.
type call struct {
	header              protocol.RequestHeader
	bytes               []byte // without the length prefix
	sentAt, respondedAt task.Instant
}

// prepare encodes a request, which the caller must send immediately.
func (l *rawConn) prepare(request protocol.Message, version int16) *call {
	l.correlation++
	api, _ := protocol.APIByKey(request.APIKey())
	c := &call{sentAt: l.r.Now(), header: protocol.RequestHeader{
		RequestApiKey: api.Key, RequestApiVersion: min(version, api.Max), CorrelationId: l.correlation, ClientId: protocol.String(l.clientID),
	}}
	w := protocol.NewWriter(nil)
	if err := protocol.EncodeRequest(w, c.header, request); err != nil {
		l.r.Wrong("cannot encode %s: %v", api.Name, err)
	}
	l.r.OnRequest(request, c.header.RequestApiVersion)
	c.bytes = slices.Concat(w.Pieces(nil)...)[4:]
	return c
}

func (l *rawConn) send(request protocol.Message, version int16) *call {
	c := l.prepare(request, version)
	l.write(framed(c.bytes))
	return c
}

// nextFrame waits for the next frame. It returns false if the connection has closed.
func (l *rawConn) nextFrame() (f receivedFrame, has bool) {
	const patience = time.Minute
	for deadline := l.r.Now().Add(patience); len(l.frames) == 0 && l.closedAt == 0; l.changed.Wait(l.r.Task(), deadline) {
		if l.r.Now() >= deadline {
			l.r.Missing("the broker neither responded nor closed the connection within %v", patience)
		}
	}
	if len(l.frames) == 0 {
		return f, false
	}
	f, l.frames = l.frames[0], l.frames[1:]
	return f, true
}

// receive returns the next response, which must belong to c, or nil if the connection has closed.
func (l *rawConn) receive(c *call) protocol.Message {
	f, has := l.nextFrame()
	if !has {
		return nil
	}
	var reader protocol.Reader
	reader.Reset(f.bytes, 64<<20)
	correlation, response, err := protocol.DecodeResponse(&reader, c.header.RequestApiKey, c.header.RequestApiVersion)
	if c.respondedAt = f.at; err != nil || correlation != c.header.CorrelationId {
		l.r.Wrong("correlation ID of the next response: got %d, want %d; decoding error: %v", correlation, c.header.CorrelationId, err)
	}
	return response
}

// mustReceive returns the next response, which must belong to c. It reports a violation if the
// connection has closed.
func (l *rawConn) mustReceive(c *call) protocol.Message {
	response := l.receive(c)
	if response == nil {
		l.r.Wrong("the broker closed the connection instead of responding to request %d with API key %d", c.header.CorrelationId, c.header.RequestApiKey)
	}
	return response
}

func (l *rawConn) roundTrip(request protocol.Message, version int16) protocol.Message {
	return l.mustReceive(l.send(request, version))
}

// ping sends a request that completes immediately and that only authenticated clients may send.
func (l *rawConn) ping() *call { return l.send(protocol.NewDescribeClusterRequest(), 0) }

// awaitClose checks that the broker sends nothing more and closes the connection at since+after.
func (l *rawConn) awaitClose(since task.Instant, after time.Duration) {
	if f, has := l.nextFrame(); has {
		l.r.Wrong("the broker sent %d bytes instead of closing the connection", len(f.bytes))
	}
	checkDuration(l.r, "the connection close", l.closedAt.Sub(since), after)
}

// awaitImmediateClose checks that the broker closes the connection now.
func (l *rawConn) awaitImmediateClose() {
	if l.closedAt == 0 || len(l.frames) > 0 {
		l.awaitClose(l.r.Now(), 0)
	}
}

// checkDuration reports a violation if an event came too early or too late.
func checkDuration(r *scenario.Run, what string, took, wanted time.Duration) {
	if took < wanted || took > wanted+slack {
		r.Wrong("%s came after %v, want %v", what, took, wanted)
	}
}
