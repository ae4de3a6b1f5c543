package wire

import (
	"math"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// backlog bounds the memory held by unsent responses across all connections, and puts the cost on the
// clients that do not read (rule T9).
//
// Fetches shrink as the backlog grows, but each returns at least one batch, so it can still fill up.
// A reserve above the limit then serves the responses that will not stay for long; see priority.
//
// A follower's Fetch never waits and comes on top, because slow consumers must not shrink the ISR.
type backlog struct {
	server       *Server
	maxBytes     int64 // 0 means unlimited
	bytes        int64
	granted      int64         // room that is kept for resumed fetches; see grant
	admitted     int64         // room that is kept for responses that are not encoded yet; see TakeRoom
	overshoot    int64         // by how much the last admitted responses exceeded the reserve of priorityPrompt
	connections  []*Connection // the connections with unsent responses
	waiting      [priorityCount]ordered.Queue[func()]
	nonFetches   ordered.Queue[func()] // the waiters of prioritySmall that need only hasRoomForNonFetch
	untried      []*func()             // the bulk waiters that were not suspect, oldest first; see nextWaiter
	isNewestNext bool
	timer        *task.Timer // set while the backlog is crowded
	nextLog      task.Instant
	mayReplicate func(*Request) bool // see SetReplicaCheck
}

// priority is how many eighths of the limit a response may use as a reserve.
type priority int

const (
	// priorityBulk is for a large fetch beyond its connection's window, and for all requests behind
	// an unsent response.
	priorityBulk priority = iota
	// priorityTrial is for such a fetch if its connection is not suspected of being slow. It has no
	// queue, so a burst of new slow clients cannot keep this part of the reserve from later ones.
	priorityTrial
	// priorityPrompt is for a fetch within its connection's window, or within smallFetchBytes.
	priorityPrompt
	// prioritySmall is for the smallest fetches and all other requests.
	prioritySmall
	priorityCount
)

const (
	// smallFetchBytes is about what a socket's buffer takes at once. No fetch is limited to less.
	smallFetchBytes = 64 << 10
	// smallFetchDivisor limits a fetch of prioritySmall to a fraction of the limit, so that it takes
	// hundreds of frozen clients to use up the last eighth of the reserve.
	smallFetchDivisor = 4096
	// promptSendTime is how soon a client must take a response to keep its window.
	promptSendTime = 250 * time.Millisecond
	// windowDivisor limits a window to a fraction of the free memory.
	windowDivisor = 16
)

func (b *backlog) hasRoom(p priority) bool {
	if mutant.On(mutant.SlowConsumersTakeReserve) && b.isFull() {
		return false
	}
	used := b.bytes + b.admitted
	if p == priorityBulk {
		used += b.granted
	}
	return b.maxBytes == 0 || b.excess(used, p) < 0
}

// excess returns by how much the bytes exceed the limit and the priority's reserve.
func (b *backlog) excess(bytes int64, p priority) int64 {
	return bytes - b.maxBytes - b.maxBytes/8*int64(p)
}

func (b *backlog) isFull() bool { return b.maxBytes > 0 && b.bytes >= b.maxBytes }

// isCrowded reports whether the backlog has at least halved the size of a new client's fetch.
func (b *backlog) isCrowded() bool { return b.maxBytes > 0 && b.bytes > b.maxBytes/4 }

// add counts an encoded response toward the unsent bytes of its connection and of the server.
func (b *backlog) add(c *Connection, bytes int) {
	now := b.server.loop.Now()
	if c.unsentBytes == 0 {
		c.unsentSince, c.lastProgress, c.backlogIndex = now, now, len(b.connections)
		b.connections = append(b.connections, c)
	}
	wasCrowded, wasFull := b.isCrowded(), b.isFull()
	c.unsentBytes += bytes
	b.endAdmission(c)
	if before := b.excess(b.bytes, priorityPrompt); before < 0 {
		b.overshoot = max(before+b.admitted+int64(bytes), 0)
	}
	b.bytes += int64(bytes)
	if !wasCrowded && b.isCrowded() {
		b.scheduleCheck()
	}
	if !wasFull && b.isFull() {
		b.server.traffic.BacklogFull++
		b.server.probe.Hit(simhook.ProbeResponseMemoryFull)
	}
}

// remove accounts for bytes that were sent or discarded, and resumes waiting requests if there is
// room.
func (b *backlog) remove(c *Connection, bytes int) {
	if mutant.On(mutant.ClosedResponsesCounted) && c.closed {
		return
	}
	wasCrowded := b.isCrowded()
	c.unsentBytes -= bytes
	b.bytes -= int64(bytes)
	c.lastProgress = b.server.loop.Now()
	c.windowBytes = max(c.windowBytes, 2*int64(bytes))
	if c.isSlow() {
		c.windowBytes, c.isSuspect = 0, true
	} else if bytes > smallFetchBytes {
		c.isSuspect = false
	}
	b.endGrant(c)
	if c.unsentBytes == 0 {
		last := len(b.connections) - 1
		b.connections[c.backlogIndex] = b.connections[last]
		b.connections[c.backlogIndex].backlogIndex = c.backlogIndex
		b.connections[last] = nil
		b.connections = b.connections[:last]
	}
	if wasCrowded && !b.isCrowded() {
		b.timer.Stop()
	}
	b.resumeWaiting()
}

// grant resumes a fetch that has waited for room, and keeps the room while it loads its records.
// Otherwise each sent response would resume all waiting fetches, and each would read from disk.
func (b *backlog) grant(c *Connection, bytes int, again func()) {
	b.endGrant(c)
	c.grantedBytes = min(int64(bytes), b.maxBytes)
	b.granted += c.grantedBytes
	unsent := c.unsentBytes
	again()
	if c.closed || c.unsentBytes > unsent {
		b.endGrant(c)
		return
	}
	c.grantTimer = b.server.loop.At(b.server.loop.Now().Add(promptSendTime), func() {
		b.endGrant(c)
		b.resumeWaiting()
	})
}

func (b *backlog) endGrant(c *Connection) {
	c.grantTimer.Stop()
	b.granted, c.grantedBytes, c.grantTimer = b.granted-c.grantedBytes, 0, nil
}

func (b *backlog) resumeWaiting() {
	if mutant.On(mutant.CrowdedForgotten) {
		return
	}
	// The requests of prioritySmall include fetches that have not started, and must not overtake those
	// that have.
	for _, p := range [...]priority{priorityPrompt, prioritySmall, priorityBulk} {
		for p == prioritySmall && b.nonFetches.Len() > 0 && b.hasRoomForNonFetch() {
			b.nonFetches.Pop()()
		}
		for b.waiting[p].Len() > 0 && b.hasRoom(p) {
			b.nextWaiter(p)()
		}
	}
}

// nextWaiter alternates between the oldest waiter and the newest untried one. A new client thus need
// not wait until each of many frozen ones has been tried, and none of those starves.
func (b *backlog) nextWaiter(p priority) func() {
	if p == priorityBulk && len(b.untried) > 0 {
		b.isNewestNext = !b.isNewestNext
		if b.isNewestNext {
			return *b.untried[len(b.untried)-1]
		}
	}
	return b.waiting[p].Pop()
}

// queueBulk makes a large fetch wait for a grant.
func (b *backlog) queueBulk(c *Connection, bytes int, again func()) {
	var resume func()
	resume = func() {
		resume = func() {} // it may still be in the queue
		b.untried = slices.DeleteFunc(b.untried, func(other *func()) bool { return other == &resume })
		b.grant(c, bytes, again)
	}
	if !c.isSuspect {
		b.untried = append(b.untried, &resume)
	}
	c.isSuspect = true
	b.waiting[priorityBulk].Push(func() { resume() })
}

// isSlow reports whether a connection in the backlog has been there for too long to keep its window.
func (c *Connection) isSlow() bool { return c.server.loop.Now().Sub(c.unsentSince) > promptSendTime }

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

// hasSmallResponse reports whether an API never waits for other clients' responses.
func hasSmallResponse(key int16) bool {
	switch key {
	case protocol.KeyProduce, protocol.KeyApiVersions, protocol.KeyHeartbeat, protocol.KeyConsumerGroupHeartbeat,
		protocol.KeyShareGroupHeartbeat, protocol.KeyStreamsGroupHeartbeat:
		return true
	}
	return false
}

// hasRoomForNonFetch is hasRoom for the other requests of prioritySmall. One fetch response can be
// larger than the whole reserve, and must then delay only other fetches.
func (b *backlog) hasRoomForNonFetch() bool { return b.excess(b.bytes-b.overshoot, prioritySmall) < 0 }

// blocks reports whether a request must wait. If so, the connection is resumed when there is room.
func (b *backlog) blocks(c *Connection, key int16, facts *Facts) bool {
	p := prioritySmall
	if c.unsentBytes > 0 {
		p = priorityBulk
	}
	if b.hasRoom(p) || c.isFollowerFetch(facts) {
		return false
	}
	queue := &b.waiting[p]
	if p == prioritySmall && key != protocol.KeyFetch && key != protocol.KeyShareFetch {
		if hasSmallResponse(key) || b.hasRoomForNonFetch() {
			return false
		}
		queue = &b.nonFetches
	}
	if !c.awaitsBacklog[p] {
		c.awaitsBacklog[p] = true
		queue.Push(func() {
			c.awaitsBacklog[p] = false
			c.dispatch()
		})
	}
	return true
}

// FetchAllowance returns how many record bytes a consumer's fetch may read now. All clients share the
// lower half of the backlog, and each fetch may take half of what is left of it. Beyond that, a client
// gets only its window.
func (r *Request) FetchAllowance() int {
	b := &r.connection.server.backlog
	if b.maxBytes == 0 {
		return math.MaxInt
	}
	used := b.bytes + b.admitted
	shared := (b.maxBytes/2 - used) / 2
	window := min(r.connection.windowBytes, (b.maxBytes-used)/windowDivisor)
	return int(min(max(shared, window, smallFetchBytes), math.MaxInt))
}

func (c *Connection) fetchPriority(bytes int) priority {
	switch {
	case int64(bytes) <= min(smallFetchBytes, c.server.backlog.maxBytes/smallFetchDivisor):
		return prioritySmall
	case int64(bytes) <= max(smallFetchBytes, c.windowBytes):
		return priorityPrompt
	}
	return priorityBulk
}

// HasRoom reports whether the backlog admits a response with this many record bytes.
func (r *Request) HasRoom(bytes int) bool {
	c := r.connection
	p, isOnTrial := c.fetchPriority(bytes), !c.isSuspect
	if mutant.On(mutant.NewConsumerQueues) {
		isOnTrial = false
	}
	if isOnTrial || c.grantedBytes > 0 {
		p = max(p, priorityTrial)
	}
	return c.server.backlog.hasRoom(p) || c.isFollowerFetch(r.Facts)
}

// TakeRoom is HasRoom for a caller that then responds. It keeps the room until the response is encoded,
// which takes several steps for many partitions (rule T2).
func (r *Request) TakeRoom(bytes int) bool {
	if !r.HasRoom(bytes) {
		return false
	}
	if c := r.connection; !c.closed {
		c.admittedBytes += int64(bytes)
		c.server.backlog.admitted += int64(bytes)
	}
	return true
}

// endAdmission frees the room that TakeRoom has kept. Waiters resume only later in the step, when an
// encoded response has taken its place.
func (b *backlog) endAdmission(c *Connection) {
	if c.admittedBytes == 0 {
		return
	}
	if !b.hasRoom(priorityBulk) { // otherwise nothing waits
		b.server.loop.Later(b.resumeWaiting)
	}
	b.admitted, c.admittedBytes = b.admitted-c.admittedBytes, 0
}

// AwaitRoom reports whether such a response must wait. If so, again is called when there may be room.
func (r *Request) AwaitRoom(bytes int, again func()) bool {
	if r.HasRoom(bytes) {
		return false
	}
	c, b := r.connection, &r.connection.server.backlog
	if p := c.fetchPriority(bytes); p > priorityBulk {
		b.waiting[p].Push(again)
	} else {
		b.queueBulk(c, bytes, again)
	}
	return true
}

func isProduce(f *env.Frame) bool { return apiKey(f.Bytes) == protocol.KeyProduce }
