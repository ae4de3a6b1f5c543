package storage

import "barnabas/core/record"

// Some producers send records without a timestamp. A segment of such records has no age by the times of its records, so its age
// is that of its bytes: retention and rolling go by the clock of the broker that wrote them. Apache Kafka takes the times of the
// files, and of the segment in memory.

// writeTimes says when a segment got its bytes, in milliseconds of the broker's clock, as far as its records do not say so. 0: not
// known, as in the state of a version that did not keep this.
type writeTimes struct {
	first int64 // the first batch, which has no timestamp
	last  int64 // the last batch, as long as no record of the segment has a timestamp
}

// recordWriteTime takes account of a batch without a timestamp, which is about to become part of the segment.
func (l *Log) recordWriteTime(s *logSegment) {
	now := int64(l.directory.env.Clock.Wall())
	if s.size == 0 {
		s.writeTimes.first = now
	}
	s.writeTimes.last = now
}

// retentionTimestamp returns the time that retention compares with the clock: of the newest record, or, where none has a timestamp, of the
// last append. Where that is not known, it is now, from now on.
func (s *logSegment) retentionTimestamp(now int64) int64 {
	if s.replacedTimestamp > 0 {
		return max(s.maxTimestamp, s.replacedTimestamp)
	}
	if s.maxTimestamp >= 0 {
		return s.maxTimestamp
	}
	if s.writeTimes.last == 0 {
		s.writeTimes.last = now
	}
	return s.writeTimes.last
}

// exceedsRollAge says whether the segment is too old to take the batch. That is told by the times of its first batch and of the new one,
// or, where the first has none, by the clock (Kafka: LogSegment.timeWaitedForRoll).
func (l *Log) exceedsRollAge(s *logSegment, h *record.Header) bool {
	from, to := s.firstTimestamp, h.MaxTimestamp
	if from < 0 {
		to = int64(l.directory.env.Clock.Wall())
		if s.writeTimes.first == 0 {
			s.writeTimes.first = to
		}
		from = s.writeTimes.first
	}
	return isOlderThan(to, from, l.config.rollAge())
}

// The state of a checkpoint has one number for a timestamp and for what takes its place: a time of writing stands there as a
// negative number, which a version that does not know of it takes for no timestamp.

// encodeTimestamp returns the number for a timestamp, or for the time of writing if there is none.
func encodeTimestamp(timestamp, written int64) int64 {
	if timestamp >= 0 || written <= 0 {
		return max(timestamp, record.NoTimestamp)
	}
	return record.NoTimestamp - written
}

// decodeTimestamp is the reverse.
func decodeTimestamp(n int64) (timestamp, written int64) {
	if n >= record.NoTimestamp {
		return n, 0
	}
	return record.NoTimestamp, record.NoTimestamp - n
}
