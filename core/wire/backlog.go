package wire

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
)

// backlog bounds the answers that have not left, of all connections together: they hold memory for as long as their clients
// don't read. Once there are as many, requests wait: all of a client that has something to read, and of the others fetches. Produce
// never does, as its answers are small, and the rest has an eighth more. So what there is at most is that, and one answer more. A
// client that takes nothing for slowClientTimeout while others wait is closed, those first that have waited longest.
type backlog struct {
	server      *Server
	maxBytes    int64 // 0: no bound
	bytes       int64
	connections []*Connection // whose clients have something to read
	waiting     ordered.Queue[func()]
	timer       *task.Timer
}

// slowClientTimeout is how long a client may take nothing of its answers when they take what others need, and slowClientCheckInterval how
// often it is looked at.
const (
	slowClientTimeout       = 5 * time.Second
	slowClientCheckInterval = time.Second
)

func (b *backlog) isFull() bool { return b.maxBytes > 0 && b.bytes >= b.maxBytes }

// add counts an answer that is to leave.
func (b *backlog) add(c *Connection, bytes int) {
	if c.unsentBytes == 0 {
		c.lastProgress, c.backlogIndex = b.server.loop.Now(), len(b.connections)
		b.connections = append(b.connections, c)
	}
	wasFull := b.isFull()
	c.unsentBytes += bytes
	b.bytes += int64(bytes)
	if !wasFull && b.isFull() {
		b.server.traffic.Crowded++
		b.server.probe.Sometimes(env.ProbeResponseMemoryFull)
		b.timer = b.server.loop.At(b.server.loop.Now().Add(slowClientCheckInterval), b.closeSlowest)
	}
}

// remove counts what has left, or never will.
func (b *backlog) remove(c *Connection, bytes int) {
	wasFull := b.isFull()
	c.unsentBytes -= bytes
	b.bytes -= int64(bytes)
	c.lastProgress = b.server.loop.Now()
	if c.unsentBytes == 0 {
		last := len(b.connections) - 1
		b.connections[c.backlogIndex] = b.connections[last]
		b.connections[c.backlogIndex].backlogIndex = c.backlogIndex
		b.connections[last] = nil
		b.connections = b.connections[:last]
	}
	if wasFull && !b.isFull() {
		b.timer.Stop()
		if mutant.On(mutant.CrowdedForgotten) {
			return
		}
		for b.waiting.Len() > 0 && !b.isFull() {
			b.waiting.Pop()()
		}
	}
}

// blocks says whether the request has to wait, and then has the connection look at it again.
func (b *backlog) blocks(c *Connection, key int16) bool {
	short := c.unsentBytes == 0 && (key == protocol.KeyProduce || key != protocol.KeyFetch && b.bytes < b.maxBytes+b.maxBytes/8)
	if !b.isFull() || short {
		return false
	}
	if !c.awaitsBacklog {
		c.awaitsBacklog = true
		b.waiting.Push(func() {
			c.awaitsBacklog = false
			c.dispatch()
		})
	}
	return true
}

// closeSlowest closes as many of the clients that take nothing as would make room.
func (b *backlog) closeSlowest() {
	now := b.server.loop.Now()
	var left int64 // of the others
	var slow []*Connection
	for _, c := range b.connections {
		if c.closed {
			continue
		}
		if taken := c.conn.BytesSent(); taken != c.lastBytesSent {
			c.lastBytesSent, c.lastProgress = taken, now // it reads, if slowly: a long answer does not leave at once
		}
		left += int64(c.unsentBytes)
		slow = append(slow, c)
	}
	slices.SortFunc(slow, func(x, y *Connection) int {
		return cmp.Or(cmp.Compare(x.lastProgress, y.lastProgress), cmp.Compare(x.ID(), y.ID()))
	})
	for _, c := range slow {
		unread := now.Sub(c.lastProgress)
		if left < b.maxBytes || unread < slowClientTimeout {
			break
		}
		left -= int64(c.unsentBytes)
		c.close(&b.server.traffic.Unread, fmt.Sprintf("%s has not read %d bytes of answers for %v, and those of all clients "+
			"together are as many as may be (queued.max.response.bytes=%d)", c.conn.RemoteAddress(), c.unsentBytes, unread.Round(time.Second), b.maxBytes))
	}
	b.timer = b.server.loop.At(now.Add(slowClientCheckInterval), b.closeSlowest)
}

// AwaitBacklog says whether an answer that may be large has to wait, since too much is on its way to clients that don't read; then
// again is called when there may be room.
func (r *Request) AwaitBacklog(again func()) bool {
	b := &r.connection.server.backlog
	if !b.isFull() {
		return false
	}
	b.waiting.Push(again)
	return true
}

// isProduce says whether a frame is a produce request.
func isProduce(f *env.Frame) bool { return apiKey(f.Bytes) == protocol.KeyProduce }
