package api

import (
	"errors"
	"slices"
	"time"

	"barnabas/core/internal/adaptive"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// This file sends the work of coordinators and leaders to other brokers in batches (rule T10). A
// broker handles one request of a connection at a time (rule T4), and responds only after a commit.
// So the calls that wait for a broker share a request, and each request has a connection to itself.
//
// A slow partition would delay the other calls of its requests. The receiver therefore responds
// without it (see partialResponse). The sender repeats those calls, keeps the partition out of the
// other partitions' requests from then on, and holds its calls back while one of them is overdue.

const (
	// maxPeerConnections bounds a batcher's connections to one broker. Slow partitions get half.
	maxPeerConnections = 16
	// maxPromptRequests is how many requests of a lane may be in flight and not yet overdue, before
	// further calls wait to fill a batch.
	maxPromptRequests = 2
	// overdueTime is the time after which a request is taken to wait for a slow partition.
	overdueTime = 100 * time.Millisecond
	// slowPartitionTime is how long slow partitions are remembered after the last slow response.
	slowPartitionTime = 30 * time.Second
)

// peerCall is one operation on another broker. It must be idempotent.
type peerCall struct {
	class    callClass
	awaits   awaitedPartition
	elements int // array elements that it adds to a request (rule T7)
	work     any // for the batchCodec
	// If not nil, isObsolete reports that the call must not be sent anymore.
	isObsolete func() bool
	// done gets the call's result from the batchCodec, or nil if the outcome is unknown.
	done     func(result any)
	deadline task.Instant // it is not sent after that
}

// callClass is equal for calls that may share a request.
type callClass struct {
	codec batchCodec
	group string
}

// awaitedPartition is the partition whose commit a call waits for.
type awaitedPartition struct {
	topic string
	index int32
}

// batchCodec converts between calls and the messages of an API.
type batchCodec interface {
	encode(calls []*peerCall) (m protocol.Message, version int16)
	// decode returns the results in call order. Any other number of results fails all calls.
	decode(calls []*peerCall, response protocol.Message) []callResult
}

type callResult struct {
	value        any
	isUnfinished bool // the receiver has responded without waiting for it
}

// peerBatcher sends one kind of traffic to all other brokers.
type peerBatcher struct {
	handlers *Handlers
	clientID string
	timeout  time.Duration // the base of each queue's timeout
	elements int           // limit of a request
	queues   ordered.Map[int32, *peerQueue]
}

func (h *Handlers) newPeerBatcher(clientID string, key int16, timeout time.Duration) *peerBatcher {
	return &peerBatcher{handlers: h, clientID: clientID, timeout: timeout, elements: h.maxRequestElements(key)}
}

// send queues a call. Calls are not ordered, and done is never called before send returns.
func (b *peerBatcher) send(broker int32, c *peerCall) {
	loop := b.handlers.env.Loop
	address, known := b.handlers.options.AddressOf(broker)
	if !known {
		loop.Later(func() { c.done(nil) })
		return
	}
	q := b.queues.At(broker)
	if q == nil || q.address != address {
		route := &peerRoute{batcher: b, broker: broker, address: address, relay: directRoute, lastTried: b.handlers.options.Self}
		q = newPeerQueue(b, loop, func() peerConnection { return route.connect(route.relay) })
		q.address, q.onFailure, route.onChange = address, route.onFailure, q.onRouteChange
		q.isLeaderOf = func(p awaitedPartition) bool { return b.handlers.isLedBy(p, broker) }
		b.queues.Set(broker, q)
	}
	q.add(c)
}

func (h *Handlers) isLedBy(p awaitedPartition, broker int32) bool {
	return h.partitionExists(p.topic, p.index) && h.image().Topics.At(p.topic).Partitions.At(p.index).Leader == broker
}

// peerConnection is the part of wire.Peer that a peerQueue uses.
type peerConnection interface {
	Send(m protocol.Message, version int16, timeout time.Duration) *task.Pending[*wire.Reply]
	Close()
}

// peerQueue holds a batcher's calls to one broker.
type peerQueue struct {
	batcher    *peerBatcher
	loop       *task.Loop
	address    string
	connect    func() peerConnection
	timeout    adaptive.Timeout // for a call to be sent, and then for its response
	isLeaderOf func(awaitedPartition) bool
	onFailure  func() // called when a request has got no response
	route      int    // counts the changes of the route

	idle                   []peerConnection // the most recently used is last
	busy                   []peerConnection // each has a request in flight
	inFlight, slowInFlight int
	lanes                  map[laneKey]*lane
	turns                  ordered.Queue[*lane] // the lanes that have calls
	overdue                map[awaitedPartition]*peerRequest
	slow                   map[awaitedPartition]bool
	slowUntil              task.Instant
	isFlushQueued          bool
}

type laneKey struct {
	callClass
	isSlow bool
}

// lane holds the calls that may share a request.
type lane struct {
	laneKey
	calls          ordered.Queue[*peerCall]
	elements       int // of calls
	promptRequests int
}

// peerRequest is a batch in flight.
type peerRequest struct {
	lane        *lane
	calls       []*peerCall
	held        []*peerCall // later calls for its partitions
	isOverdue   bool
	leaderCheck task.Timer
}

func newPeerQueue(b *peerBatcher, loop *task.Loop, connect func() peerConnection) *peerQueue {
	return &peerQueue{
		batcher: b, loop: loop, connect: connect, lanes: map[laneKey]*lane{}, timeout: adaptive.Timeout{Base: b.timeout},
		overdue: map[awaitedPartition]*peerRequest{}, slow: map[awaitedPartition]bool{}, onFailure: func() {},
	}
}

func (q *peerQueue) add(c *peerCall) {
	if len(q.slow) > 0 && q.loop.Now() > q.slowUntil {
		clear(q.slow)
	}
	c.deadline = q.loop.Now().Add(q.timeout.Duration())
	q.enqueue(c)
}

func (q *peerQueue) enqueue(c *peerCall) {
	key := laneKey{c.class, q.slow[c.awaits]}
	l := q.lanes[key]
	if l == nil {
		l = &lane{laneKey: key}
		q.lanes[key] = l
	}
	if l.calls.Len() == 0 {
		q.turns.Push(l)
	}
	l.calls.Push(c)
	l.elements += c.elements
	q.flushLater()
}

// flushLater lets the other calls of this step join the batch.
func (q *peerQueue) flushLater() {
	if !q.isFlushQueued {
		q.isFlushQueued = true
		q.loop.Later(q.flush)
	}
}

// flush sends one request for each lane in turn, until no lane may send.
func (q *peerQueue) flush() {
	q.isFlushQueued = false
	for skipped := 0; skipped < q.turns.Len() && q.inFlight < maxPeerConnections; skipped++ {
		l := q.turns.Pop()
		isDue := l.promptRequests < maxPromptRequests || l.elements >= q.batcher.elements
		if isDue && (!l.isSlow || q.slowInFlight < maxPeerConnections/2) {
			q.sendRequest(&peerRequest{lane: l, calls: q.takeBatch(l)})
			skipped = -1
		}
		if l.calls.Len() > 0 {
			q.turns.Push(l)
		}
		q.removeIfUnused(l)
	}
}

func (q *peerQueue) removeIfUnused(l *lane) {
	if l.calls.Len() == 0 && l.promptRequests == 0 {
		delete(q.lanes, l.laneKey)
	}
}

// takeBatch removes the calls of the next request from a lane. It may return none.
func (q *peerQueue) takeBatch(l *lane) (batch []*peerCall) {
	for room := q.batcher.elements; l.calls.Len() > 0 && (batch == nil || l.calls.First().elements <= room); {
		c := l.calls.Pop()
		l.elements -= c.elements
		switch ahead := q.overdue[c.awaits]; {
		case q.loop.Now() >= c.deadline, c.isObsolete != nil && c.isObsolete():
			q.loop.Later(func() { c.done(nil) })
		case ahead != nil:
			ahead.held = append(ahead.held, c)
		case q.slow[c.awaits] != l.isSlow:
			q.enqueue(c)
		default:
			batch, room = append(batch, c), room-c.elements
		}
	}
	return batch
}

func (q *peerQueue) sendRequest(r *peerRequest) {
	if len(r.calls) == 0 {
		return
	}
	if len(q.idle) == 0 {
		q.idle = append(q.idle, q.connect())
	}
	connection := q.idle[len(q.idle)-1]
	q.idle = q.idle[:len(q.idle)-1]
	q.countInFlight(r, 1)
	r.lane.promptRequests++
	timer := q.loop.At(q.loop.Now().Add(overdueTime), func() { q.onOverdue(r) })
	m, version := r.lane.codec.encode(r.calls)
	sentAt, route := q.loop.Now(), q.route
	if q.timeout.Duration() > q.timeout.Base {
		q.watchLeader(r, connection)
	}
	q.busy = append(q.busy, connection)
	connection.Send(m, version, q.timeout.Duration()).Then(func(reply *wire.Reply, err error) {
		timer.Stop()
		r.leaderCheck.Stop()
		q.busy = slices.DeleteFunc(q.busy, func(c peerConnection) bool { return c == connection })
		if errors.Is(err, wire.ErrUnsent) {
			q.timeout.Reset()
		} else {
			q.timeout.Observe(q.loop.Now(), q.loop.Now().Sub(sentAt))
		}
		var results []callResult
		if err == nil {
			results = r.lane.codec.decode(r.calls, reply.Message)
			reply.Release()
		} else {
			q.closeIdle() // if they are dead too, each would cost another timeout
			q.onFailure()
		}
		if route == q.route {
			q.idle = append(q.idle, connection)
		} else {
			connection.Close()
		}
		q.onResponse(r, results)
	})
}

func (q *peerQueue) closeIdle() {
	for _, connection := range q.idle {
		connection.Close()
	}
}

// onRouteChange makes later requests use new connections. A relay is chosen only after the other
// routes have failed, so their requests are abandoned instead of waiting for their timeouts.
func (q *peerQueue) onRouteChange(isRelayed bool) {
	q.closeIdle()
	q.idle = nil
	q.route++
	if isRelayed {
		for _, connection := range slices.Clone(q.busy) {
			connection.Close()
		}
	}
}

// watchLeader abandons a request once one of its partitions has another leader, so that a grown
// timeout does not delay a failover (rule T12).
func (q *peerQueue) watchLeader(r *peerRequest, connection peerConnection) {
	q.loop.Arm(&r.leaderCheck, q.loop.Now().Add(overdueTime), func() {
		if slices.ContainsFunc(r.calls, func(c *peerCall) bool { return !q.isLeaderOf(c.awaits) }) {
			connection.Close()
		} else {
			q.watchLeader(r, connection)
		}
	})
}

func (q *peerQueue) countInFlight(r *peerRequest, delta int) {
	q.inFlight += delta
	if r.lane.isSlow {
		q.slowInFlight += delta
	}
}

func (q *peerQueue) onOverdue(r *peerRequest) {
	r.isOverdue = true
	for _, c := range r.calls {
		if q.overdue[c.awaits] == nil {
			q.overdue[c.awaits] = r
		}
	}
	r.lane.promptRequests--
	q.removeIfUnused(r.lane)
	q.flushLater()
}

// onResponse ends a request. It updates the queue before it completes the calls, whose callbacks may
// add others.
func (q *peerQueue) onResponse(r *peerRequest, results []callResult) {
	q.countInFlight(r, -1)
	if !r.isOverdue {
		r.lane.promptRequests--
		q.removeIfUnused(r.lane)
	}
	q.flushLater()
	hasFailed := len(results) != len(r.calls)
	isPartial := !hasFailed && slices.ContainsFunc(results, func(result callResult) bool { return result.isUnfinished })
	for i, c := range r.calls {
		if q.overdue[c.awaits] == r {
			delete(q.overdue, c.awaits)
		}
		if r.isOverdue && (!isPartial || results[i].isUnfinished) {
			q.slow[c.awaits], q.slowUntil = true, q.loop.Now().Add(slowPartitionTime)
		} else {
			delete(q.slow, c.awaits)
		}
	}
	if hasFailed { // the held calls fail too, so that their callers look up the broker again
		for _, c := range slices.Concat(r.calls, r.held) {
			c.done(nil)
		}
		return
	}
	for i, c := range r.calls {
		if results[i].isUnfinished && r.isOverdue {
			q.enqueue(c)
		} else {
			c.done(results[i].value)
		}
	}
	for _, c := range r.held {
		q.enqueue(c)
	}
}
