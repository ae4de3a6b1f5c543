package storage

import (
	"cmp"

	"barnabas/core/record"
)

// Some producers send records without timestamps. For a segment of such records, retention and
// rolling use the broker's clock at the time of the append. Apache Kafka uses the file modification
// time and the in-memory segment creation time instead.

// writeTimes records when a segment's batches were appended, in broker wall-clock milliseconds, if
// the records have no timestamps. Zero means unknown, as in checkpoints of older versions. A tiered
// log records them for all batches (see ageBasis), but checkpoints do not store those.
type writeTimes struct {
	first int64 // time of the first batch, if it has no timestamp
	last  int64 // time of the last batch, while no record in the segment has a timestamp
}

// recordWriteTime records the append time of a batch, before it is added to the segment.
func (l *Log) recordWriteTime(s *logSegment) {
	now := l.directory.stampTime()
	if s.size == 0 {
		s.writeTimes.first = now
	}
	s.writeTimes.last = now
}

// boundWriteTimes replaces the unknown write times with the current time, which is an upper bound.
func (l *Log) boundWriteTimes() {
	now := l.directory.stampTime()
	for _, s := range l.segments {
		s.writeTimes = writeTimes{cmp.Or(s.writeTimes.first, now), cmp.Or(s.writeTimes.last, now)}
	}
	l.markChanged()
}

// retentionTimestamp returns the time that retention compares with the clock: the max record
// timestamp, or the time of the last append if no record has one. If that is unknown too, the
// current time is recorded and used.
func (l *Log) retentionTimestamp(s *logSegment) int64 {
	if s.replacedTimestamp > 0 {
		return max(s.maxTimestamp, s.replacedTimestamp)
	}
	if s.maxTimestamp >= 0 {
		return s.maxTimestamp
	}
	if s.writeTimes.last == 0 {
		s.writeTimes.last = l.directory.stampTime()
		l.markChanged()
	}
	return s.writeTimes.last
}

// exceedsRollAge reports whether the segment is too old to take the batch. It compares the
// timestamps of the first batch and the new one, or uses the clock if the first batch has none
// (Kafka: LogSegment.timeWaitedForRoll).
func (l *Log) exceedsRollAge(s *logSegment, h *record.Header) bool {
	from, to := s.firstTimestamp, h.MaxTimestamp
	if from < 0 {
		to = l.directory.stampTime()
		if s.writeTimes.first == 0 {
			s.writeTimes.first = to
		}
		from = s.writeTimes.first
	}
	return isOlderThan(to, from, l.config.rollAge())
}

// A checkpoint stores a timestamp and its fallback write time in one field. A write time is stored
// negated, which older versions read as no timestamp.

// encodeTimestamp encodes the timestamp, or the write time if there is no timestamp.
func encodeTimestamp(timestamp, written int64) int64 {
	if timestamp >= 0 || written <= 0 {
		return max(timestamp, record.NoTimestamp)
	}
	return record.NoTimestamp - written
}

// decodeTimestamp is the inverse of encodeTimestamp.
func decodeTimestamp(n int64) (timestamp, written int64) {
	if n >= record.NoTimestamp {
		return n, 0
	}
	return record.NoTimestamp, record.NoTimestamp - n
}
