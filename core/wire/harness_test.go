package wire_test

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/wire"
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
	"barnabas/sim/simnet"
	"barnabas/sim/simworld"
)

// harness is a simulated server node and client node.
type harness struct {
	*simworld.World
	t                *testing.T
	serverNode       *kernel.Node
	clientNode       *kernel.Node
	started          []*wire.Request // passed to the handler, in order
	pausesConnection bool            // the handler pauses the connection
	logs             []string
	lastAccepted     env.ConnHandler // the handler of the last accepted connection
	// maxUnsentBytes limits the unsent response bytes of all connections. 0 means no limit.
	maxUnsentBytes int64
	mayReplicate   func(*wire.Request) bool
	// respondsImmediately makes the handler respond in the step in which a request arrives.
	respondsImmediately bool
	// elapsed returns the time spent in the current step. If it is nil, steps take no time.
	elapsed func() time.Duration
}

func newHarness(t *testing.T) *harness {
	w := &harness{World: simworld.New(env.NewRandom(3, 4)), t: t}
	for _, node := range []**kernel.Node{&w.serverNode, &w.clientNode} {
		*node = w.Add(simdisk.Plain(simdisk.Ordered)).Node
		(*node).Start()
	}
	w.Network.DialTimeout = 100 * time.Millisecond
	return w
}

func (w *harness) env(n *kernel.Node) env.Env {
	return env.Env{
		Loop: n.Loop(), Work: env.InlineWorkers{Loop: n.Loop()}, Network: w.Network.Endpoint(n), Probe: env.NoProbe{},
		Log: event.Func(testLogger{w}.logLine), Fail: testLogger{w}.Fail, Elapsed: w.elapsed,
	}
}

type testLogger struct{ w *harness }

func (t testLogger) logLine(line string) { t.w.logs = append(t.w.logs, line) }
func (t testLogger) Fail(reason error)   { t.w.t.Error(reason) }

// on runs f in one step of the node and lets its effects propagate.
func (w *harness) on(n *kernel.Node, f func()) {
	w.t.Helper()
	done := false
	n.Deliver(w.Kernel.Now(), kernel.KindControl, false, 0, kernel.Call(func() { f(); done = true }))
	w.advance(5 * time.Millisecond)
	if !done {
		w.t.Fatal("the node did not run the step")
	}
}

func (w *harness) advance(d time.Duration) { w.Kernel.Run(w.Kernel.Now().Add(d)) }

const address = "n0:9092"

func connOptions() env.ConnOptions {
	return env.ConnOptions{FrameBytesMax: 1 << 20, FramesHeldMax: 64, Inspect: wire.NewInspect(env.InlineWorkers{}, 1<<20, nil, nil)}
}

// serve returns a server that appends requests to w.started. It calls Serve if atOnce is set.
func (w *harness) serve(idleMax time.Duration, atOnce bool) *wire.Server {
	e := w.env(w.serverNode)
	s := wire.NewServer(e, wire.Limits{IdleMax: idleMax, UnsentBytesMax: w.maxUnsentBytes}, nil, func(r *wire.Request) {
		w.started = append(w.started, r)
		if w.respondsImmediately {
			w.respond(r)
		}
		if w.pausesConnection {
			r.PauseConnection()
		}
	})
	s.SetReplicaCheck(w.mayReplicate)
	w.on(w.serverNode, func() {
		e.Network.Listen(address, connOptions(), func(c env.Conn) env.ConnHandler {
			w.lastAccepted = s.Accept(0)(c)
			return w.lastAccepted
		})
		if atOnce {
			s.Serve()
		}
	})
	return s
}

// keys returns one letter per started request, in order.
func (w *harness) keys() string {
	text := ""
	for _, r := range w.started {
		text += letter(r.Header.RequestApiKey)
	}
	return text
}

func letter(key int16) string {
	for l, m := range messages() {
		if m.APIKey() == key {
			return string(l)
		}
	}
	return "?"
}

// messages returns a sample request for each letter.
func messages() map[rune]protocol.Message {
	return map[rune]protocol.Message{
		'P': protocol.NewProduceRequest(), 'F': protocol.NewFetchRequest(), 'M': protocol.NewMetadataRequest(),
		'V': protocol.NewApiVersionsRequest(), 'I': protocol.NewInitProducerIdRequest(),
	}
}

// respond sends an empty response to a started request.
func (w *harness) respond(r *wire.Request) {
	r.Respond(protocol.NewResponse(r.Header.RequestApiKey), nil)
}

// conn is the client end of a connection that sends raw bytes.
type conn struct {
	w           *harness
	conn        env.Conn
	got         []int32 // correlation IDs, in order of arrival
	frames      [][]byte
	closed      bool
	counter     int32
	holdsFrames bool // frames are not released, so the network reads at most FramesHeldMax
	held        []*env.Frame
}

func (w *harness) dial() *conn { return w.dialHolding(64) }

// dialHolding connects a client that reads at most framesHeldMax unreleased responses.
func (w *harness) dialHolding(framesHeldMax int) *conn {
	w.t.Helper()
	c := &conn{w: w}
	e := w.env(w.clientNode)
	w.on(w.clientNode, func() {
		e.Network.Dial(address, env.ConnOptions{FrameBytesMax: 1 << 20, FramesHeldMax: framesHeldMax}, c).Then(func(x env.Conn, err error) {
			if err != nil {
				w.t.Error(err)
			}
			c.conn = x
		})
	})
	return c
}

// OnFrame records a response.
func (c *conn) OnFrame(f *env.Frame) {
	if len(f.Bytes) >= 4 { // a shorter frame has no response header
		c.got = append(c.got, int32(f.Bytes[0])<<24|int32(f.Bytes[1])<<16|int32(f.Bytes[2])<<8|int32(f.Bytes[3]))
	}
	c.frames = append(c.frames, append([]byte(nil), f.Bytes...))
	if c.holdsFrames {
		c.held = append(c.held, f)
		return
	}
	f.Release()
}

// OnClose records that the connection closed.
func (c *conn) OnClose(error) { c.closed = true }

func (*conn) OnMemoryPressure() {}

// send sends raw bytes.
func (c *conn) send(p []byte) {
	c.w.t.Helper()
	c.w.on(c.w.clientNode, func() { c.conn.Send([][]byte{p}, nil) })
}

// sendRequests sends one request per letter, with correlation IDs counting from 1.
func (c *conn) sendRequests(letters string) {
	c.w.t.Helper()
	var all []byte
	for _, l := range letters {
		c.counter++
		all = append(all, request(messages()[l], c.counter)...)
	}
	c.send(all)
}

// request encodes a request in the latest version.
func request(m protocol.Message, correlation int32) []byte {
	api, _ := protocol.APIByKey(m.APIKey())
	return requestAt(m, api.Max, correlation)
}

func requestAt(m protocol.Message, version int16, correlation int32) []byte {
	w := protocol.NewWriter(nil)
	h := protocol.RequestHeader{RequestApiVersion: version, CorrelationId: correlation, ClientId: protocol.String("test")}
	if err := protocol.EncodeRequest(w, h, m); err != nil {
		panic(err)
	}
	var all []byte
	for _, p := range w.Pieces(nil) {
		all = append(all, p...)
	}
	return all
}

// slowNetwork returns a one-way latency of about 300 ms.
func slowNetwork() simnet.Faults {
	return simnet.Faults{DelayMin: 300 * time.Millisecond, DelayMean: time.Millisecond}
}
