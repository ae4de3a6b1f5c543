package replica

import (
	"cmp"
	"slices"
	"time"

	"barnabas/core/internal/ioclass"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// No acknowledgement waits for a replica that is outside the ISR and behind, so its appends are background
// work (rule A12). But a fetcher sends its next request only when all partitions in its session are durable,
// and a backlog can fill every response. Such a partition is therefore in the session only during its turn,
// and leaves it while its append is written. The turns limit these partitions to about one response in all.

const (
	// catchUpTurn is how long a partition keeps its turn without getting records, and how long after an
	// ordinary append the fetcher counts as busy.
	catchUpTurn = time.Second
	// minBacklogBytes is the size from which the last response of a catch-up is background work too.
	minBacklogBytes = 128 << 10
)

// catchUpPhase is a partition's place in its fetcher's catchUpQueue.
type catchUpPhase uint8

const (
	notQueued     catchUpPhase = iota
	awaitsTurn                 // suspended
	hasTurn                    // in the session
	writesBacklog              // suspended until its append is durable
)

// catchUpState is a follower's progress toward the high watermark, as of its last response.
type catchUpState struct {
	phase          catchUpPhase
	hasReachedEnd  bool
	writingBytes   int   // of the last append, if it was background work and is not durable yet
	lag            int64 // in offsets; 0 in the ISR
	bytesPerOffset int64 // 0 if it is unknown
}

func (s *catchUpState) isSuspended() bool { return s.phase == awaitsTurn || s.phase == writesBacklog }

// catchUpQueue has the partitions of a fetcher that take turns.
//
// Invariant: a partition is in waiting if its phase is awaitsTurn, and in active if it has a later phase.
// An entry of a partition that has stopped following is ignored.
type catchUpQueue struct {
	waiting []*Partition
	active  []catchUpEntry

	bytesPerOffset int64        // of the last response of any partition
	busyUntil      task.Instant // the other partitions get records until then
	appendedAt     task.Instant // the last background append
}

type catchUpEntry struct {
	partition *Partition
	bytes     int          // expected or appended
	turnEnd   task.Instant // in the phase hasTurn
}

func (q *catchUpQueue) isEmpty() bool { return len(q.active)+len(q.waiting) == 0 }

func (q *catchUpQueue) contains(p *Partition) bool {
	return slices.Contains(q.waiting, p) || slices.ContainsFunc(q.active, func(e catchUpEntry) bool { return e.partition == p })
}

// isBacklog reports whether no acknowledgement can wait for the records of a response. Those that follow
// the last part of a backlog are an ordinary append, so that the replica can overtake the producers.
func (p *Partition) isBacklog(row *protocol.FetchPartitionData) bool {
	if len(row.Records.Bytes) == 0 || p.IsInSync(p.manager.self) {
		return false
	}
	if !p.fetchState.catchUp.hasReachedEnd && len(row.Records.Bytes) >= minBacklogBytes {
		return true
	}
	var end record.Offset
	for batches := row.Records.Bytes; len(batches) > 0; {
		h, err := record.ParseHeader(batches)
		if err != nil || h.Length > len(batches) {
			break
		}
		end, batches = h.EndOffset(), batches[h.Length:]
	}
	return int64(end) < row.HighWatermark
}

// appendFetched appends the records of a response, as background work if they are a backlog.
func (p *Partition) appendFetched(row *protocol.FetchPartitionData) error {
	isBacklog := p.isBacklog(row)
	if isBacklog {
		defer ioclass.Enter(p.manager.env.Loop, ioclass.CatchUp).Leave()
	}
	_, err := p.Log.AppendAsFollower(p.dropFutureEpochs(row.Records.Bytes))
	p.fetchState.catchUp.writingBytes = 0
	if isBacklog && p.Log.DurableEnd() < p.Log.End() {
		p.fetchState.catchUp.writingBytes = len(row.Records.Bytes)
	}
	return err
}

// endBacklogWrite stores the leader epoch once a background append is durable. Any earlier, the epoch's
// journal entry would make a commit of that whole append.
func (p *Partition) endBacklogWrite() {
	if s := &p.fetchState.catchUp; s.writingBytes > 0 && p.Log.DurableEnd() == p.Log.End() {
		s.writingBytes = 0
		p.maybeStoreEpoch()
	}
}

// trackCatchUp follows the handling of a partition's response, before which its log ended at the offset.
// It ends the partition's turn.
func (f *fetcher) trackCatchUp(p *Partition, row *protocol.FetchPartitionData, previousEnd record.Offset) {
	if p.fetchState.fetcher != f {
		return
	}
	q, s, now := &f.catchUp, &p.fetchState.catchUp, f.manager.env.Loop.Now()
	bytes, appended := len(row.Records.Bytes), int64(p.Log.End()-previousEnd)
	isBacklog := p.isBacklog(row) // before the state changes, as for the append
	p.endBacklogWrite()           // a truncation may have removed what was being written
	s.lag = 0
	if row.ErrorCode == protocol.ErrNone {
		s.hasReachedEnd = int64(p.Log.End()) >= row.HighWatermark
		if !s.hasReachedEnd && !p.IsInSync(f.manager.self) {
			s.lag = row.HighWatermark - int64(p.Log.End())
		}
	}
	if bytes == 0 && s.lag > 0 && !p.fetchState.isDelayed {
		return // the leader may still be reading, so a turn continues
	}
	if s.phase != notQueued {
		s.phase, q.active = notQueued, slices.DeleteFunc(q.active, func(e catchUpEntry) bool { return e.partition == p })
	}
	if bytes == 0 || appended <= 0 {
		return
	}
	s.bytesPerOffset = 1 + int64(bytes)/appended
	q.bytesPerOffset = s.bytesPerOffset
	if isBacklog {
		q.appendedAt = now
	} else {
		q.busyUntil = now.Add(catchUpTurn)
	}
}

// phaseOf returns the phase of a partition that may have stopped following since it was queued.
func (f *fetcher) phaseOf(p *Partition) catchUpPhase {
	if p.fetchState.fetcher != f {
		return notQueued
	}
	return p.fetchState.catchUp.phase
}

// rotateCatchUp ends and starts turns before a request. It returns the time until which the fetcher should
// wait for background appends instead of sending that request.
func (f *fetcher) rotateCatchUp() (waitUntil task.Instant) {
	// Partitions that have become durable are dirty again, and then queue behind those that were waiting.
	q := &f.catchUp
	f.suspendWriters()
	used, unwritten := f.endTurns()
	f.queueDirty()
	f.startTurns(used)
	switch {
	case unwritten > f.manager.options.FetchBytesMax: // the estimates were too low
		return task.Never
	case unwritten > 0 && f.manager.env.Loop.Now() >= q.busyUntil:
		// The leader would park the request. A fast device has written the append sooner.
		return q.appendedAt.Add(shortFetchWaitMs * time.Millisecond)
	}
	return 0
}

// suspendWriters suspends the partitions whose background append would hold up the next request. That
// includes those whose throttle or backoff has ended before the append.
func (f *fetcher) suspendWriters() {
	for _, p := range f.dirty {
		s := &p.fetchState
		isWriting := s.catchUp.writingBytes > 0 && p.Log.DurableEnd() < p.Log.End()
		if s.fetcher == f && s.isDirty && s.catchUp.phase == notQueued && isWriting {
			f.manager.env.Probe.Hit(simhook.ProbeCatchUpSuspended)
			f.suspend(p)
			s.catchUp.phase = writesBacklog
			f.catchUp.active = append(f.catchUp.active, catchUpEntry{partition: p, bytes: s.catchUp.writingBytes})
		}
	}
}

// endTurns removes the partitions that are durable or have used up their time. It returns the bytes of the
// others, and the part of those that is being written.
func (f *fetcher) endTurns() (used, unwritten int) {
	now := f.manager.env.Loop.Now()
	f.catchUp.active = slices.DeleteFunc(f.catchUp.active, func(e catchUpEntry) bool {
		p := e.partition
		switch phase := f.phaseOf(p); {
		case phase == writesBacklog && p.Log.DurableEnd() == p.Log.End():
			p.resumeCatchUp(notQueued)
		case phase == writesBacklog:
			used, unwritten = used+e.bytes, unwritten+e.bytes
			return false
		case phase == hasTurn && now < e.turnEnd:
			used += e.bytes
			return false
		case phase == hasTurn:
			p.fetchState.catchUp.phase = notQueued
		}
		return true
	})
	return used, unwritten
}

// queueDirty suspends the partitions that are behind and would be part of the next request. A throttle
// paces its replicas already, and a comparison fetches a single batch.
func (f *fetcher) queueDirty() {
	for _, p := range f.dirty {
		s := &p.fetchState
		isBehind := s.fetcher == f && s.isDirty && s.catchUp.phase == notQueued && s.catchUp.lag > 0
		if isBehind && !p.throttle.asFollower && !p.needsComparison() && !p.IsInSync(f.manager.self) {
			f.suspend(p)
			s.catchUp.phase, f.catchUp.waiting = awaitsTurn, append(f.catchUp.waiting, p)
		}
	}
}

// startTurns resumes waiting partitions for as long as their records fit into one response, beside the
// bytes that are in use. Those of the other fetchers count too, because on a full disk all unwritten appends
// have to fit into the journal. But each fetcher may have one turn, so that none waits for another.
func (f *fetcher) startTurns(used int) {
	if len(f.catchUp.waiting) == 0 {
		return
	}
	elsewhere := 0
	for _, other := range f.manager.fetchers.All {
		for _, e := range other.catchUp.active {
			if other != f {
				elsewhere += e.bytes
			}
		}
	}
	for q := &f.catchUp; len(q.waiting) > 0; q.waiting[0], q.waiting = nil, q.waiting[1:] {
		p := q.waiting[0]
		if f.phaseOf(p) != awaitsTurn {
			continue
		}
		bytes := f.expectedBytes(p)
		if used > 0 && used+elsewhere+bytes > f.manager.options.FetchBytesMax {
			return
		}
		p.resumeCatchUp(hasTurn)
		used += bytes
		q.active = append(q.active, catchUpEntry{p, bytes, f.manager.after(catchUpTurn)})
	}
}

// expectedBytes estimates the size of a partition's next response.
func (f *fetcher) expectedBytes(p *Partition) int {
	s, most := &p.fetchState.catchUp, int64(p.maxFetchBytes())
	perOffset := cmp.Or(s.bytesPerOffset, f.catchUp.bytesPerOffset, most)
	return int(min(min(s.lag, most)*perOffset, most))
}

func (p *Partition) resumeCatchUp(phase catchUpPhase) {
	p.fetchState.catchUp.phase, p.fetchState.isDelayed = phase, false
	p.markFetchDirty()
}

// nextTurn returns when a turn ends without a response, or Never.
func (q *catchUpQueue) nextTurn() task.Instant {
	next := task.Never
	for _, e := range q.active {
		if e.turnEnd != 0 {
			next = min(next, e.turnEnd)
		}
	}
	return next
}
