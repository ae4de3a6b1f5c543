package simnet

import (
	"fmt"
	"hash/crc32"
	"time"

	"barnabas/core/task"
	"barnabas/sim/kernel"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// chunk is a piece of a stream in flight: the data that one read by the receiver returns.
type chunk struct {
	from, to     *connEnd
	bytes        []byte
	consumed     int // bytes already consumed by the splitter
	streamOffset int64
	sentAt       task.Instant
	arrival      task.Instant
	fin          bool // end of stream
}

// maxSplits limits how many chunks are split off one write. The remainder is sent in one piece.
const maxSplits = 4

// key identifies this direction of the connection in random choices.
func (e *connEnd) key() uint64 { return e.number }

// pump transmits as much queued data as the flow control window allows.
func (e *connEnd) pump() {
	if e.closed || e.isStreamEnded || e.endpoint.dead {
		return
	}
	n, done := e.host.network, 0
	if e.waitingSince == 0 && e.lastArrival <= n.now() {
		e.busySince = n.now()
	}
	for pieces := 0; e.queuedBytes > 0 && !e.pumpDeferred; pieces++ {
		size := min(e.queuedBytes, n.window()-e.inFlight)
		if size <= 0 {
			break
		}
		if pieces < maxSplits {
			size = e.chunkSize(size)
		}
		done += e.write(size)
	}
	e.trackWindowWait()
	if e.queuedBytes == 0 {
		done += e.dequeue(nil, 0) // empty sends complete too
	}
	if done > 0 {
		e.scheduleSentCallbacks(done)
	}
	if e.closing && !e.finSent {
		e.pumpClose()
	}
}

// trackWindowWait reports data that has waited long for a lowered window.
func (e *connEnd) trackWindowWait() {
	n := e.host.network
	if e.waitingSince > 0 && n.faults.WindowBytes > 0 && n.OnDelay != nil && n.now().Sub(e.waitingSince) > LateAfter {
		n.OnDelay(e.host.node, e.peer.host.node, Slow, n.now())
	}
	if e.queuedBytes == 0 {
		e.waitingSince = 0
	} else if e.waitingSince == 0 {
		e.waitingSince = n.now()
	}
}

// trackLongTransfer reports data that a slow reader, a lowered window or the wait in its link's queue
// has long kept in transit.
func (e *connEnd) trackLongTransfer(queued time.Duration) {
	n := e.host.network
	isSlow := queued > LateAfter || e.peer.slowNanosPerByte > 0 || n.faults.WindowBytes > 0 && e.waitingSince > 0
	if isSlow && n.OnDelay != nil && e.lastArrival.Sub(e.busySince) > LongAfter {
		n.OnDelay(e.host.node, e.peer.host.node, Long, e.lastArrival)
	}
}

// chunkSize chooses how many of size bytes to send as one chunk (N8).
func (e *connEnd) chunkSize(size int) int {
	n := e.host.network
	if n.faults.ChunkPercent == 0 {
		return size
	}
	random := n.kernel.Random.Uint64(streamSplit, e.key(), e.chunksSent)
	if !percentChance(random, n.faults.ChunkPercent) {
		return size
	}
	n.countFault("N8")
	random >>= 8
	if random&7 == 0 { // the rest is sent slightly later
		e.pumpDeferred = true
		n.kernel.At(n.now().Add(time.Duration(random>>8&0xFFFFF)), func() {
			e.pumpDeferred = false
			e.pump()
		})
	}
	limit := uint64(min(size, 1<<(random>>3&15)+1)) // 2 bytes to 32 KiB
	return int(1 + (random>>24)%limit)
}

// write transmits size bytes as one chunk and returns how many sends with a callback that
// completes.
func (e *connEnd) write(size int) int {
	n := e.host.network
	if t := e.tail; t != nil && e.mergeable(t, size) {
		n.countFault("N8")
		before := len(t.bytes)
		done := e.dequeue(t, size)
		n.kernel.Note(uint64(crc32.Checksum(t.bytes[before:], castagnoli)))
		return done
	}
	c := n.chunks.get(size)
	c.streamOffset = e.bytesSent
	done := e.dequeue(c, size)
	e.transmit(c)
	return done
}

// mergeable reports whether size more bytes can be appended to the in-flight chunk t. They would
// arrive with it, which a limited bandwidth forbids.
func (e *connEnd) mergeable(t *chunk, size int) bool {
	n := e.host.network
	l := n.link(e.host, e.peer.host)
	if n.faults.ChunkPercent == 0 || n.faults.BytesPerSecond > 0 || len(t.bytes)+size > cap(t.bytes) ||
		e.peer.isGone() || l.blocked > 0 || len(e.stalled) > 0 {
		return false
	}
	return t.arrival > n.now().Add(l.minDelay) && percentChance(n.kernel.Random.Uint64(streamSplit, e.key(), e.chunksSent, uint64(e.bytesSent)),
		n.faults.ChunkPercent/2)
}

// dequeue copies size bytes from the send queue into the chunk. Copying this late exposes callers
// that modify a buffer before its send completes.
func (e *connEnd) dequeue(c *chunk, size int) (done int) {
	e.queuedBytes -= size
	e.inFlight += size
	e.bytesSent += int64(size)
	e.host.network.Sent += uint64(size)
	if onSent := e.host.network.OnSent; onSent != nil {
		onSent(e.host.node, e.peer.host.node, size)
	}
	used := 0
	for used < len(e.sendQueue) {
		o := &e.sendQueue[used]
		left := o.bytes - e.headOffset
		if left > size {
			if size > 0 {
				c.copy(o.parts, e.headOffset, size)
				e.headOffset += size
			}
			break
		}
		if left > 0 {
			c.copy(o.parts, e.headOffset, left)
			size -= left
		}
		e.headOffset = 0
		if o.sent != nil {
			e.sentCallbacks = append(e.sentCallbacks, o.sent)
			done++
		}
		*o = queuedSend{}
		used++
	}
	if used == len(e.sendQueue) {
		e.sendQueue = e.sendQueue[:0]
	} else {
		e.sendQueue = e.sendQueue[used:]
	}
	return done
}

// copy appends size bytes of parts, starting at offset skip.
func (c *chunk) copy(parts [][]byte, skip, size int) {
	for _, p := range parts {
		if skip >= len(p) {
			skip -= len(p)
			continue
		}
		p = p[skip:min(len(p), skip+size)]
		skip = 0
		c.bytes = append(c.bytes, p...)
		if size -= len(p); size == 0 {
			return
		}
	}
}

// transmit puts a chunk in flight, unless it is lost or must wait for a lost one.
func (e *connEnd) transmit(c *chunk) {
	n := e.host.network
	c.from, c.to = e, e.peer
	e.chunksSent++
	l := n.link(e.host, e.peer.host)
	if len(e.stalled) > 0 {
		if l.blocked > 0 {
			n.reportBlocked(e.host, e.peer.host)
		}
		e.stalled = append(e.stalled, c)
		return
	}
	if l.blocked > 0 {
		e.stall(c, 1)
		return
	}
	switch losses, isReset := e.randomLosses(); {
	case isReset:
		n.reportDelay(e.host, e.peer.host, Lost, 0)
		e.tail = nil // later data must not be merged into a chunk before the gap
		e.reset()
	case losses > 0:
		e.stall(c, losses)
	default:
		e.scheduleArrival(c, n.now().Add(n.delay(l, n.kernel.Random.Uint64(streamDelay, e.key(), e.chunksSent))))
	}
}

// scheduleArrival schedules the chunk's delivery to the peer, after all earlier chunks.
func (e *connEnd) scheduleArrival(c *chunk, when task.Instant) {
	if e.peer.isGone() {
		e.noticePeerDeath()
		return
	}
	queued := e.host.network.enqueue(e.host, e.peer.host, len(c.bytes))
	when = when.Add(queued)
	if e.peer.slowNanosPerByte > 0 && len(c.bytes) > 0 {
		e.host.network.countFault("N8")
		when = max(when, e.lastArrival).Add(time.Duration(uint64(len(c.bytes)) * e.peer.slowNanosPerByte))
		e.host.network.reportDelay(e.host, e.peer.host, Slow, when.Sub(e.host.network.now()))
	}
	when = max(when, e.lastArrival+1)
	e.lastArrival, c.arrival, c.sentAt = when, when, e.host.network.now()
	e.trackLongTransfer(queued)
	e.tail = c
	kind, payload := kernel.KindBytes, e.number<<32|uint64(crc32.Checksum(c.bytes, castagnoli))
	if c.fin {
		kind = kernel.KindConnection
		e.tail = nil
	}
	e.peer.host.node.Deliver(when, kind, false, payload, c)
}

// randomDuration maps a random number to a duration below d.
func randomDuration(random uint64, d time.Duration) time.Duration {
	return time.Duration(random % uint64(d))
}

// sentEvent is the kernel input that completes the oldest count sends.
type sentEvent struct {
	end   *connEnd
	count int
}

func (e *connEnd) scheduleSentCallbacks(count int) {
	n := e.host.network
	var in *sentEvent
	if last := len(n.freeSentEvents) - 1; last >= 0 {
		in = n.freeSentEvents[last]
		n.freeSentEvents = n.freeSentEvents[:last]
	} else {
		in = new(sentEvent)
	}
	*in = sentEvent{e, count}
	wait := time.Duration(n.kernel.Random.Below(20_000, streamSent, e.key(), e.chunksSent))
	e.host.node.Deliver(n.now().Add(wait), kernel.KindBytes, true, e.number, in)
}

// What describes how many sends completed.
func (in *sentEvent) What() string { return fmt.Sprintf("%d sends completed", in.count) }

func (in *sentEvent) Happen() {
	e, count := in.end, min(in.count, len(in.end.sentCallbacks))
	in.end = nil
	e.host.network.freeSentEvents = append(e.host.network.freeSentEvents, in)
	for range count {
		sent := e.sentCallbacks[0]
		e.sentCallbacks[0] = nil
		e.sentCallbacks = e.sentCallbacks[1:]
		sent()
	}
}
