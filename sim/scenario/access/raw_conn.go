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

// slack is more than a request takes that has nothing to wait for, with its ways there and back.
const slack = 250 * time.Millisecond

// line is a connection on which the scenario sends any bytes that it likes. Unlike a scenario.Conn, it is not made again after it ended.
type line struct {
	r           *scenario.Run
	conn        env.Conn
	clientID    string
	correlation int32
	news        *task.Signal
	frames      []arrival
	unread      []*env.Frame // see isDeaf
	isDeaf      bool         // it holds on to frames, so that the network brings no more
	ended       task.Instant // 0: it is open
}

// arrival is a frame that has come.
type arrival struct {
	bytes []byte
	at    task.Instant
}

// dial connects as the user that a certificate would name. "" is ANONYMOUS.
func dial(r *scenario.Run, address, user string) *line {
	l := &line{r: r, clientID: "scenario", correlation: int32(r.Below(1<<32) - 1<<31), news: task.NewSignal(r.Env().Loop)}
	options := env.ConnOptions{FrameBytesMax: 64 << 20, FramesHeldMax: 1}
	if user != "" {
		options.Listener = simnet.Shows(user)
	}
	var err error
	if l.conn, err = r.Env().Network.Dial(address, options, l).Wait(r.Task()); err != nil {
		r.Wrong("no connection to %s: %v", address, err)
	}
	return l
}

// OnFrame keeps a frame for next.
func (l *line) OnFrame(f *env.Frame) {
	l.frames = append(l.frames, arrival{slices.Clone(f.Bytes), l.r.Now()})
	if l.unread = append(l.unread, f); !l.isDeaf {
		l.listen()
	}
	l.news.Raise()
}

// OnClose notes when the connection ended.
func (l *line) OnClose(error) {
	l.ended = l.r.Now()
	l.news.Raise()
}

// listen ends isDeaf.
func (l *line) listen() {
	unread := l.unread
	l.unread, l.isDeaf = nil, false
	for _, f := range unread {
		f.Release()
	}
}

func (l *line) close() { l.conn.Close() }

func (l *line) write(p []byte) { l.conn.Send([][]byte{p}, nil) }

// framed puts the length before the bytes.
func framed(p []byte) []byte { return append(binary.BigEndian.AppendUint32(nil, uint32(len(p))), p...) }

// call is a request on a line.
type call struct {
	header   protocol.RequestHeader
	bytes    []byte       // without the length
	sent, at task.Instant // when it was made, and when its answer came
}

// prepare encodes a request, which is to be sent at once.
func (l *line) prepare(request protocol.Message, version int16) *call {
	l.correlation++
	api, _ := protocol.APIByKey(request.APIKey())
	c := &call{sent: l.r.Now(), header: protocol.RequestHeader{
		RequestApiKey: api.Key, RequestApiVersion: min(version, api.Max), CorrelationId: l.correlation, ClientId: protocol.String(l.clientID),
	}}
	w := protocol.NewWriter(nil)
	if err := protocol.EncodeRequest(w, c.header, request); err != nil {
		l.r.Wrong("%s can't be written: %v", api.Name, err)
	}
	l.r.Asked(request, c.header.RequestApiVersion)
	c.bytes = slices.Concat(w.Pieces(nil)...)[4:]
	return c
}

func (l *line) send(request protocol.Message, version int16) *call {
	c := l.prepare(request, version)
	l.write(framed(c.bytes))
	return c
}

// next waits for a frame. There is none if the connection has ended.
func (l *line) next() (f arrival, has bool) {
	const patience = time.Minute
	for deadline := l.r.Now().Add(patience); len(l.frames) == 0 && l.ended == 0; l.news.Wait(l.r.Task(), deadline) {
		if l.r.Now() >= deadline {
			l.r.Missing("the broker neither answers nor closes the connection for %v", patience)
		}
	}
	if len(l.frames) == 0 {
		return f, false
	}
	f, l.frames = l.frames[0], l.frames[1:]
	return f, true
}

// receive returns the next answer, which must be that to the call. It is nil if the connection has ended.
func (l *line) receive(c *call) protocol.Message {
	f, has := l.next()
	if !has {
		return nil
	}
	var reader protocol.Reader
	reader.Reset(f.bytes, 64<<20)
	correlation, answer, err := protocol.DecodeResponse(&reader, c.header.RequestApiKey, c.header.RequestApiVersion)
	if c.at = f.at; err != nil || correlation != c.header.CorrelationId {
		l.r.Wrong("the next answer is not that to %+v: its correlation id is %d: %v", c.header, correlation, err)
	}
	return answer
}

// answer is receive where the connection must not end.
func (l *line) answer(c *call) protocol.Message {
	answer := l.receive(c)
	if answer == nil {
		l.r.Wrong("the broker closes the connection instead of answering %+v", c.header)
	}
	return answer
}

func (l *line) ask(request protocol.Message, version int16) protocol.Message {
	return l.answer(l.send(request, version))
}

// ping sends a request that takes no time, and that only clients who have logged in may send.
func (l *line) ping() *call { return l.send(protocol.NewDescribeClusterRequest(), 0) }

// awaitEnd reports it if the broker sends anything more, or does not close the connection so long after since.
func (l *line) awaitEnd(since task.Instant, after time.Duration) {
	if f, has := l.next(); has {
		l.r.Wrong("the broker sends %d bytes instead of closing the connection", len(f.bytes))
	}
	judgeTime(l.r, "the end of the connection", l.ended.Sub(since), after)
}

// awaitEndNow is awaitEnd without a time to wait for.
func (l *line) awaitEndNow() {
	if l.ended == 0 || len(l.frames) > 0 {
		l.awaitEnd(l.r.Now(), 0)
	}
}

// judgeTime reports it if something comes too early or too late.
func judgeTime(r *scenario.Run, what string, took, wanted time.Duration) {
	if took < wanted || took > wanted+slack {
		r.Wrong("%s comes after %v, and right is %v", what, took, wanted)
	}
}
