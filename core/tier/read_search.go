package tier

import (
	"errors"
	"math"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// WaitLimit bounds how long a leader's lookup waits for the object store.
type WaitLimit struct {
	Deadline   task.Instant
	IsCanceled func() bool // is checked at least once per cacheSweepInterval
}

// await repeats an attempt whenever the partition's watchers are woken, until it succeeds.
//
// Errors: REQUEST_TIMED_OUT at the limit; NOT_LEADER_OR_FOLLOWER; KAFKA_STORAGE_ERROR if the records
// are missing or corrupt.
func (m *Manager) await(t *task.Task, p *replica.Partition, limit WaitLimit, attempt func() error) error {
	for {
		if !p.IsLeader() {
			return protocol.ErrNotLeaderOrFollower
		}
		if err := attempt(); !errors.Is(err, ErrPending) {
			return err
		}
		if m.env.Loop.Now() >= limit.Deadline || limit.IsCanceled() {
			return protocol.ErrRequestTimedOut
		}
		woken := task.NewSignal(m.env.Loop)
		watcher := &replica.Watcher{Notify: woken.Raise}
		p.Watch(watcher)
		woken.Wait(t, limit.Deadline)
		watcher.Cancel()
	}
}

// Load waits until Read can serve the offset, or the offset is no longer remote. See await for the
// errors.
func (m *Manager) Load(t *task.Task, p *replica.Partition, offset record.Offset, limit WaitLimit) error {
	return m.await(t, p, limit, func() (err error) {
		if p.Log.Start() <= offset && offset < p.Log.LocalStart() {
			_, err = m.locate(p, offset, needsChunkForSearch, NoClient)
		}
		return err
	})
}

// AwaitTieredEnd returns the offset after the last uploaded record of the leader's history, which is
// at least the local start offset. See await for the errors.
func (m *Manager) AwaitTieredEnd(t *task.Task, p *replica.Partition, limit WaitLimit) (end record.Offset, err error) {
	err = m.await(t, p, limit, func() error {
		if end = p.Log.LocalStart(); m.env.Store == nil {
			return nil
		}
		c := m.cachedCatalog(p)
		if c == nil {
			return m.requestListing(p, -1)
		}
		if m.writerError() == nil { // a follower would bootstrap from another history's objects
			end = max(end, c.tieredEnd(p))
		}
		return nil
	})
	return end, err
}

// TimestampQuery selects a batch among the remote ones that overlap [From, End) and have a record at
// or after Timestamp.
type TimestampQuery struct {
	From, End record.Offset
	Timestamp int64
	Highest   bool // select the first with the highest timestamp, not simply the first
}

// FindTimestamp searches remote batches. It narrows the range by object names, then by trailers, and
// downloads only chunks that may hold the result. See await for the errors.
func (m *Manager) FindTimestamp(t *task.Task, p *replica.Partition, q TimestampQuery, limit WaitLimit) (storage.TimestampMatch, error) {
	s := &remoteSearch{manager: m, partition: p, query: q}
	s.push(searchSpan{level: spanUnknown, from: q.From, end: q.End, maxTimestamp: math.MaxInt64})
	for n := 1; s.spans.Len() > 0; n++ {
		span := s.spans.Pop()
		if span.level == spanBatch && span.end > p.Log.Start() {
			return storage.TimestampMatch{Base: span.from, End: span.end, MaxTimestamp: span.maxTimestamp, Epoch: span.epoch, Found: true}, nil
		}
		if err := m.await(t, p, limit, func() error { return s.refine(span) }); err != nil {
			return storage.TimestampMatch{}, err
		}
		if n%spansPerStep == 0 {
			t.Yield()
		}
	}
	return storage.TimestampMatch{}, nil
}

// spansPerStep bounds the work of a search in one step (rule T2).
const spansPerStep = 64

// remoteSearch is a best-first search. Its spans cover all batches that may be the result, and the
// most promising span is refined until it is a single batch.
type remoteSearch struct {
	manager   *Manager
	partition *replica.Partition
	query     TimestampQuery
	spans     ordered.Heap[searchSpan]
}

// spanLevel says from what a span's maxTimestamp is known.
type spanLevel uint8

const (
	spanUnknown spanLevel = iota
	spanObject
	spanChunk
	spanBatch
)

// searchSpan is a range of offsets and an upper bound of its timestamps.
type searchSpan struct {
	level        spanLevel
	from, end    record.Offset
	maxTimestamp int64
	rank         int64              // maxTimestamp in a search for the highest, otherwise 0
	epoch        record.LeaderEpoch // of a batch
}

// Before orders the most promising span first.
func (a searchSpan) Before(b searchSpan) bool {
	return a.rank > b.rank || a.rank == b.rank && a.from < b.from
}

func (s *remoteSearch) push(span searchSpan) {
	if s.query.Highest {
		span.rank = span.maxTimestamp
	}
	if span.from < span.end && span.maxTimestamp >= s.query.Timestamp {
		s.spans.Push(span)
	}
}

// refine replaces the beginning of a span with spans of the next level. It returns the errors of
// Read, and then changes nothing.
func (s *remoteSearch) refine(span searchSpan) error {
	m, p := s.manager, s.partition
	// Retention may have advanced during a wait, and a truncation may have emptied the log.
	span.from, span.end = max(span.from, p.Log.Start()), min(span.end, p.Log.LocalStart())
	if span.from >= span.end {
		return nil
	}
	if span.level == spanUnknown {
		_, extents, err := m.extentsAt(p, span.from)
		if err != nil {
			return err
		}
		end := min(span.end, extents[0].validEnd)
		s.push(searchSpan{level: spanObject, from: span.from, end: end, maxTimestamp: extents[0].MaxTimestamp})
		span.from = end
		s.push(span)
		return nil
	}
	need := needsTrailerForSearch
	if span.level == spanChunk {
		need = needsChunkForSearch
	}
	at, err := m.locate(p, span.from, need, NoClient)
	if err != nil {
		return err
	}
	if end := min(span.end, at.validEnd); span.level == spanObject {
		for _, c := range at.object.chunks[at.chunk:] {
			s.push(searchSpan{level: spanChunk, from: max(c.Base, span.from), end: min(c.End, end), maxTimestamp: c.MaxTimestamp})
		}
		span.from, at.object.trailer.isAwaited = end, false
	} else {
		end = min(end, at.object.chunks[at.chunk].End)
		s.scanChunk(at.object.ranges[at.chunk].chunkData(at.chunk), span.from, end)
		span.from = end
		(&Read{manager: m, at: at}).Release()
	}
	s.push(span)
	return nil
}

// scanChunk pushes the best batch that overlaps [from, end), and a span for the batches after it in
// case the log start offset passes that one.
func (s *remoteSearch) scanChunk(p []byte, from, end record.Offset) {
	best := searchSpan{level: spanBatch}
	for len(p) > 0 {
		h, err := record.ParseHeader(p)
		if err != nil || h.BaseOffset >= end { // the chunk is verified, so its headers parse
			break
		}
		isBetter := best.end == 0 || s.query.Highest && h.MaxTimestamp > best.maxTimestamp
		if p = p[h.Length:]; isBetter && h.EndOffset() > from && h.MaxTimestamp >= s.query.Timestamp {
			best.from, best.end, best.maxTimestamp, best.epoch = h.BaseOffset, h.EndOffset(), h.MaxTimestamp, h.LeaderEpoch
		}
	}
	if best.end > 0 {
		s.push(best)
		s.push(searchSpan{level: spanChunk, from: best.end, end: end, maxTimestamp: best.maxTimestamp})
	}
}
