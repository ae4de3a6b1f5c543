package storage

import (
	"errors"
	"slices"

	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/task"
)

// TimestampMatch is a batch found by timestamp.
type TimestampMatch struct {
	Base, End    record.Offset
	MaxTimestamp int64
	Epoch        record.LeaderEpoch
	Found        bool
}

func timestampMatch(b *batchInfo) TimestampMatch {
	return TimestampMatch{b.base, b.end, b.maxTimestamp, b.epoch, true}
}

// timestampSearch searches a log's tail and segment files by timestamp.
type timestampSearch struct{ log *Log }

func (l *Log) timestamps() timestampSearch { return timestampSearch{l} }

// FindTimestamp finds the first batch that overlaps [from, limit), ends at or before limit, and has
// a record at or after the timestamp. That record may be below from. It fails on an I/O error, if
// the log is dropped meanwhile, or if the match may be in a corrupt range.
func (l *Log) FindTimestamp(timestamp int64, from, limit record.Offset) *task.Pending[TimestampMatch] {
	loop := l.directory.env.Loop
	from = max(from, l.LocalStart())
	for _, s := range l.segments {
		if s.end <= from || s.maxTimestamp < timestamp {
			continue
		}
		if s.base < l.tailStart() {
			done := task.NewPending[TimestampMatch](loop)
			ioclass.Go(loop, ioclass.Consumer, "find a timestamp", func(t *task.Task) {
				done.Complete(l.timestamps().findInFilesWithRetry(t, timestamp, from, limit))
			})
			return done
		}
		break
	}
	found := l.timestamps().findInTail(timestamp, from, limit)
	return task.Completed(loop, found, l.timestamps().checkCorruptionBefore(found, from, limit))
}

// checkCorruptionBefore returns an error if a corrupt range directly precedes the match, or the
// limit if there is no match. Its timestamps are unknown, so a consumer that started at the result
// could skip its records unawares.
func (ts timestampSearch) checkCorruptionBefore(found TimestampMatch, from, limit record.Offset) error {
	if found.Found {
		limit = found.Base
	}
	if d := ts.log.corrupt.At(limit - 1); d != nil && limit > from {
		return ts.log.corruptionError(d)
	}
	return nil
}

func (ts timestampSearch) findInTail(timestamp int64, from, limit record.Offset) TimestampMatch {
	for i := range ts.log.tail {
		b := &ts.log.tail[i]
		if b.end > limit {
			break
		}
		if b.maxTimestamp >= timestamp && b.end > from && !b.lost {
			return timestampMatch(b)
		}
	}
	return TimestampMatch{}
}

// findInFiles searches the files of the segments that may contain the timestamp, and then the tail.
func (ts timestampSearch) findInFiles(t *task.Task, timestamp int64, from, limit record.Offset) (TimestampMatch, error) {
	l := ts.log
	var found TimestampMatch
	for i := 0; i < len(l.segments); i++ {
		s := l.segments[i]
		if s.end <= from || s.maxTimestamp < timestamp {
			continue
		}
		if s.base >= limit {
			break
		}
		if s.base >= l.tailStart() {
			return ts.findInTail(timestamp, from, limit), nil
		}
		over, err := ts.findInFile(t, s, timestamp, from, limit, &found)
		if err != nil || found.Found || over {
			return found, err
		}
	}
	return ts.findInTail(timestamp, from, limit), nil
}

// findInFile searches one segment file, starting where its time index points, and reports whether
// it reached the limit.
func (ts timestampSearch) findInFile(
	t *task.Task, s *logSegment, timestamp int64, from, limit record.Offset, found *TimestampMatch,
) (over bool, err error) {
	l, g := ts.log, ts.log.guard()
	if err := l.indexer().ensure(t, s); err != nil {
		return false, err
	}
	sc := &scanner{guard: g, segment: s, readSize: l.directory.knobs.readBytes, nextOffset: s.base}
	before := timestamp - 1
	if mutant.On(mutant.TimestampOffByOne) {
		before, timestamp = timestamp+1, timestamp+1
	}
	if last, ok := s.index.LookupTimestamp(before); ok {
		sc.seek(last)
	}
	err = sc.scan(t, func(h *record.Header, _ []byte) bool {
		if h.EndOffset() > limit {
			over = true
			return false
		}
		if h.MaxTimestamp >= timestamp && h.EndOffset() > from {
			*found = TimestampMatch{h.BaseOffset, h.EndOffset(), h.MaxTimestamp, h.LeaderEpoch, true}
			return false
		}
		return true
	}, nil)
	return over, err
}

// FindMaxTimestamp finds the batch with the greatest timestamp among those that end in (from,
// limit], preferring the earliest. The result's Base is an offset within that batch. It returns the
// same errors as FindTimestamp.
func (l *Log) FindMaxTimestamp(from, limit record.Offset) *task.Pending[TimestampMatch] {
	loop := l.directory.env.Loop
	from = max(from, l.LocalStart())
	if l.timestamps().knowsMax(from, limit) {
		return task.Completed(loop, l.timestamps().cachedMax(from, limit), nil)
	}
	done := task.NewPending[TimestampMatch](loop)
	ioclass.Go(loop, ioclass.Consumer, "find the greatest timestamp", func(t *task.Task) {
		done.Complete(retryIfStale(t, l, func(t *task.Task) (TimestampMatch, error) {
			return l.timestamps().scanMax(t, max(from, l.LocalStart()), limit)
		}))
	})
	return done
}

// knowsMax reports whether every segment knows its max timestamp among the batches that
// end in (from, limit].
func (ts timestampSearch) knowsMax(from, limit record.Offset) bool {
	return !slices.ContainsFunc(ts.log.segments, func(s *logSegment) bool {
		return s.end > from && s.base < limit && !s.knowsMaxTimestamp(from, limit)
	})
}

// knowsMaxTimestamp reports whether the batch with the segment's max timestamp is at or after the
// offset. A batch that was truncated away is treated as preceding the segment.
func (s *logSegment) knowsMaxTimestamp(from, limit record.Offset) bool {
	from = max(from, s.base)
	if s.end <= limit {
		return s.maxTimestamp < 0 || s.maxTimestampOffset >= from
	}
	return s.syncedMaxTimestamp < 0 || s.syncedMaxTimestampOffset >= from && s.syncedMaxTimestampOffset < limit
}

// scanMax finds the highest timestamp in [from, limit). It scans the files of segments
// whose max timestamp is unknown.
func (ts timestampSearch) scanMax(t *task.Task, from, limit record.Offset) (found TimestampMatch, err error) {
	l := ts.log
	note := func(at TimestampMatch) {
		if at.End > from && at.End <= limit && at.MaxTimestamp >= 0 &&
			(!found.Found || at.MaxTimestamp > found.MaxTimestamp) {
			found = at
		}
	}
	g := l.guard()
	for i := 0; i < len(l.segments) && l.segments[i].base < limit; i++ {
		s := l.segments[i]
		switch {
		case s.end <= from:
		case s.knowsMaxTimestamp(from, limit):
			note(ts.segmentMax(s, from, limit))
		default:
			if err = ts.visitBatches(t, s, from, limit, note); err == nil && g.isChanged() {
				err = errStale
			}
			if err != nil {
				return found, err
			}
		}
	}
	return found, nil
}

// visitBatches visits a segment's batches that end after from, up to and including the first that
// reaches the limit.
func (ts timestampSearch) visitBatches(
	t *task.Task, s *logSegment, from, limit record.Offset, visit func(TimestampMatch),
) error {
	l := ts.log
	sc := &scanner{guard: l.guard(), segment: s, readSize: l.directory.knobs.readBytes, nextOffset: s.base}
	if err := l.indexer().ensure(t, s); err != nil {
		return err
	}
	sc.seek(from)
	err := sc.scan(t, func(h *record.Header, _ []byte) bool {
		visit(TimestampMatch{h.BaseOffset, h.EndOffset(), h.MaxTimestamp, h.LeaderEpoch, true})
		return h.EndOffset() < limit
	}, nil)
	for i := range l.tail {
		if b := &l.tail[i]; b.base >= s.base && b.base < s.end && !b.lost {
			visit(timestampMatch(b))
		}
	}
	return err
}

// cachedMax implements FindMaxTimestamp when every segment knows its max timestamp.
func (ts timestampSearch) cachedMax(from, limit record.Offset) (found TimestampMatch) {
	for _, s := range ts.log.segments {
		if s.end <= from {
			continue
		}
		at := ts.segmentMax(s, from, limit)
		if mutant.On(mutant.GreatestIsLast) && at.Found {
			found = at
		}
		if at.Found && (!found.Found || at.MaxTimestamp > found.MaxTimestamp) {
			found = at
		}
		if s.end > limit {
			break
		}
	}
	return found
}

// segmentMax finds the highest timestamp in [from, limit) within one segment, without I/O.
func (ts timestampSearch) segmentMax(s *logSegment, from, limit record.Offset) (found TimestampMatch) {
	l := ts.log
	from = max(from, s.base) // an offset below the base stands for a truncated batch
	note := func(timestamp int64, last record.Offset) {
		if timestamp >= 0 && last >= from && last < limit && (!found.Found || timestamp > found.MaxTimestamp) {
			found = TimestampMatch{last, last + 1, timestamp, l.epochs.At(last), true}
		}
	}
	if s.end <= limit {
		note(s.maxTimestamp, s.maxTimestampOffset)
		return found
	}
	note(s.syncedMaxTimestamp, s.syncedMaxTimestampOffset)
	for i := range l.tail {
		if b := &l.tail[i]; b.base >= s.base && b.end <= limit && !b.lost {
			note(b.maxTimestamp, b.end-1)
		}
	}
	return found
}

// findInFilesWithRetry calls findInFiles, and restarts if a segment is replaced or the log start
// offset moves meanwhile. It returns the same errors as FindTimestamp.
func (ts timestampSearch) findInFilesWithRetry(
	t *task.Task, timestamp int64, from, limit record.Offset,
) (TimestampMatch, error) {
	l := ts.log
	return retryIfStale(t, l, func(t *task.Task) (TimestampMatch, error) {
		found, err := ts.findInFiles(t, timestamp, max(from, l.LocalStart()), limit)
		if err == nil {
			err = ts.checkCorruptionBefore(found, max(from, l.LocalStart()), limit)
		}
		return found, err
	})
}

// retryIfStale repeats a search of the log's files until it completes without a file being
// replaced.
func retryIfStale(t *task.Task, l *Log, find func(t *task.Task) (TimestampMatch, error)) (TimestampMatch, error) {
	for {
		swaps, g := l.compaction.swaps, l.guard()
		found, err := find(t)
		if !errors.Is(err, errStale) || l.compaction.swaps == swaps && !g.isChanged() || l.isDropped() {
			return found, err
		}
	}
}
