package replica

import (
	"slices"
	"time"

	"barnabas/core/internal/coverage"
	"barnabas/core/internal/ioclass"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// No acknowledgement waits for a replica that is outside the ISR and far behind, so its appends are
// background work (rule A12). But a fetcher sends its next request only when all of its partitions are
// durable. While it also serves replicas that are not behind, such a partition therefore leaves the fetch
// session until its append is durable, and then waits for a turn. The turns keep the unwritten bytes at about one
// response.

// catchUpTurn is how long a resumed partition keeps others waiting, and how long the fetcher protects
// the replicas that are not behind after one of them has appended.
const catchUpTurn = time.Second

// catchUpQueue has the partitions of a fetcher that take turns.
//
// Invariant: a partition whose fetchState.awaitsTurn is set is in one of the lists.
type catchUpQueue struct {
	active       []catchUpEntry // their appends are not durable yet, or they were resumed
	waiting      []catchUpEntry // durable, and still outside the session
	protectUntil task.Instant
}

type catchUpEntry struct {
	partition *Partition
	bytes     int          // of its last response
	turnEnd   task.Instant // once it is resumed
}

func (q *catchUpQueue) isEmpty() bool { return len(q.active)+len(q.waiting) == 0 }

func (q *catchUpQueue) contains(p *Partition) bool {
	isOf := func(e catchUpEntry) bool { return e.partition == p }
	return slices.ContainsFunc(q.active, isOf) || slices.ContainsFunc(q.waiting, isOf)
}

// isFarBehind reports whether the replica is outside the ISR, and cannot join it even with the records of
// the response.
func (p *Partition) isFarBehind(row *protocol.FetchPartitionData) bool {
	if len(row.Records.Bytes) == 0 || p.IsInSync(p.manager.self) {
		return false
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

// appendFetched appends the records of a response, as background work if the replica is far behind.
func (p *Partition) appendFetched(row *protocol.FetchPartitionData) error {
	if p.isFarBehind(row) {
		defer ioclass.Enter(p.manager.env.Loop, ioclass.CatchUp).Leave()
	}
	_, err := p.Log.AppendAsFollower(p.dropFutureEpochs(row.Records.Bytes))
	return err
}

// endCatchUpTurn follows the handling of a partition's response. It suspends the partition if its append
// would delay the replicas that are not behind.
func (f *fetcher) endCatchUpTurn(p *Partition, row *protocol.FetchPartitionData) {
	q, now := &f.catchUp, f.manager.env.Loop.Now()
	q.active = slices.DeleteFunc(q.active, func(e catchUpEntry) bool { return e.partition == p })
	isAppending := p.fetchState.fetcher == f && !p.fetchState.isDelayed && p.Log.DurableEnd() < p.Log.End()
	switch {
	case !isAppending:
	case !p.isFarBehind(row):
		q.protectUntil = now.Add(catchUpTurn)
	case now < q.protectUntil:
		coverage.Hit(f.manager.env.Probe, coverage.CatchUpSuspended)
		f.suspend(p)
		p.fetchState.awaitsTurn = true
		q.active = append(q.active, catchUpEntry{partition: p, bytes: len(row.Records.Bytes)})
	}
}

// resumeCatchUp returns the partitions whose turn has come to the session. It reports whether so much is
// unwritten that the fetcher must wait, which happens when many partitions begin to catch up at once.
func (f *fetcher) resumeCatchUp() (mustWait bool) {
	q, now, budget := &f.catchUp, f.manager.env.Loop.Now(), f.manager.options.FetchBytesMax
	isSuspended := func(p *Partition) bool { return p.fetchState.fetcher == f && p.fetchState.awaitsTurn }
	unwritten, used := 0, 0
	kept := q.active[:0]
	for _, e := range q.active {
		switch p := e.partition; {
		case isSuspended(p) && p.Log.DurableEnd() == p.Log.End():
			q.waiting = append(q.waiting, e)
		case isSuspended(p):
			kept, used, unwritten = append(kept, e), used+e.bytes, unwritten+e.bytes
		case p.fetchState.fetcher == f && now < e.turnEnd:
			kept, used = append(kept, e), used+e.bytes
		}
	}
	clear(q.active[len(kept):])
	q.active = kept
	for len(q.waiting) > 0 && (used == 0 || used+q.waiting[0].bytes <= budget) {
		e := q.waiting[0]
		q.waiting[0], q.waiting = catchUpEntry{}, q.waiting[1:]
		if p := e.partition; isSuspended(p) {
			p.fetchState.awaitsTurn, p.fetchState.isDelayed = false, false
			p.markFetchDirty()
			e.turnEnd = now.Add(catchUpTurn)
			q.active, used = append(q.active, e), used+e.bytes
		}
	}
	return unwritten > budget
}

// nextTurn returns when the turn of a resumed partition ends without a response, or Never.
func (q *catchUpQueue) nextTurn() task.Instant {
	next := task.Never
	for _, e := range q.active {
		if e.turnEnd != 0 {
			next = min(next, e.turnEnd)
		}
	}
	return next
}
