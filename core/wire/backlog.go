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

// backlog bounds the memory held by unsent responses across all connections, which grows while
// clients do not read. When it is full, a connection with unsent responses starts no further
// requests. On other connections Fetch waits, Produce never does because its responses are small,
// and all other requests continue until the backlog is an eighth over the limit. So the total is at
// most that plus one response. While it is full, clients that have read nothing for
// slowClientTimeout are disconnected, longest stalled first.
//
// A follower's Fetch never waits and comes on top, because slow consumers must not shrink the ISR.
type backlog struct {
	server       *Server
	maxBytes     int64 // 0 means unlimited
	bytes        int64
	connections  []*Connection // the connections with unsent responses
	waiting      ordered.Queue[func()]
	timer        *task.Timer
	mayReplicate func(*Request) bool // see SetReplicaCheck
}

// slowClientTimeout is how long a client may read nothing while the backlog is full.
// slowClientCheckInterval is how often that is checked.
const (
	slowClientTimeout       = 5 * time.Second
	slowClientCheckInterval = time.Second
)

func (b *backlog) isFull() bool { return b.maxBytes > 0 && b.bytes >= b.maxBytes }

// add counts an encoded response toward the unsent bytes of its connection and of the server.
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

// remove accounts for bytes that were sent or discarded, and resumes waiting requests if there is
// room.
func (b *backlog) remove(c *Connection, bytes int) {
	if mutant.On(mutant.ClosedResponsesCounted) && c.closed {
		return
	}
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

// isFollowerFetch reports whether a request is a Fetch with a replica ID from a client that may act
// as a broker.
func (c *Connection) isFollowerFetch(facts *Facts) bool {
	m, ok := facts.Message.(*protocol.FetchRequest)
	if !ok || max(m.ReplicaId, m.ReplicaState.ReplicaId) < 0 {
		return false
	}
	mayReplicate := c.server.backlog.mayReplicate
	return mayReplicate == nil || mayReplicate(&Request{Header: facts.Header, Message: m, Facts: facts, connection: c})
}

// blocks reports whether a request must wait. If so, the connection is resumed when there is room.
func (b *backlog) blocks(c *Connection, key int16, facts *Facts) bool {
	short := c.unsentBytes == 0 && (key == protocol.KeyProduce || key != protocol.KeyFetch && b.bytes < b.maxBytes+b.maxBytes/8)
	if !b.isFull() || short || c.isFollowerFetch(facts) {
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

// closeSlowest closes just enough stalled connections to bring the backlog below its limit.
func (b *backlog) closeSlowest() {
	now := b.server.loop.Now()
	var left int64 // bytes of the connections that stay open
	var slow []*Connection
	for _, c := range b.connections {
		if c.closed {
			continue
		}
		if taken := c.conn.BytesSent(); taken != c.lastBytesSent {
			c.lastBytesSent, c.lastProgress = taken, now // slow but progressing, as with a large response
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
		c.close(&b.server.traffic.Unread, fmt.Sprintf("%s has not read %d bytes of responses for %v, and unread "+
			"responses of all clients have reached the limit (queued.max.response.bytes=%d)", c.conn.RemoteAddress(), c.unsentBytes, unread.Round(time.Second), b.maxBytes))
	}
	b.timer = b.server.loop.At(now.Add(slowClientCheckInterval), b.closeSlowest)
}

// AwaitBacklog reports whether a potentially large response must wait because the backlog is full.
// If so, again is called when there may be room.
func (r *Request) AwaitBacklog(again func()) bool {
	b := &r.connection.server.backlog
	if !b.isFull() || r.connection.isFollowerFetch(r.Facts) {
		return false
	}
	b.waiting.Push(again)
	return true
}

func isProduce(f *env.Frame) bool { return apiKey(f.Bytes) == protocol.KeyProduce }
