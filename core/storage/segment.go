package storage

import (
	"math"
	"slices"
	"sort"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/placement"
	"barnabas/core/task"
)

// segmentList holds the segments of a log in offset order. The last one is the active segment.
type segmentList []*logSegment

// containing returns the segment that contains the offset, or nil. No segment contains the log end
// offset.
func (list segmentList) containing(offset record.Offset) *logSegment {
	i := sort.Search(len(list), func(i int) bool { return list[i].end > offset })
	if i == len(list) || list[i].base > offset {
		return nil
	}
	return list[i]
}

// withBase returns the segment with the given base offset, or nil.
func (list segmentList) withBase(base record.Offset) *logSegment {
	i := sort.Search(len(list), func(i int) bool { return list[i].base >= base })
	if i == len(list) || list[i].base != base {
		return nil
	}
	return list[i]
}

// find returns the position in the list of the segments to be replaced. ok is false if one of them
// is no longer in the list.
func (list segmentList) find(replaced []segmentKey) (at int, ok bool) {
	at = slices.IndexFunc(list, func(s *logSegment) bool { return s.base == replaced[0].base })
	if at < 0 || at+len(replaced) > len(list) {
		return 0, false
	}
	for i, k := range replaced {
		if s := list[at+i]; s.base != k.base || s.generation != k.generation {
			return 0, false
		}
	}
	return at, true
}

// mayHaveGaps reports whether any segment may have offset gaps.
func (list segmentList) mayHaveGaps() bool {
	return slices.ContainsFunc(list, func(s *logSegment) bool { return s.mayHaveGaps })
}

// logSegment is the in-memory metadata of one segment in Kafka's layout. Its size includes all
// appended batches, even those not yet written back. The log tracks how much of it is in the file
// (the synced end and the file end).
type logSegment struct {
	base record.Offset
	end  record.Offset
	size uint32

	firstTimestamp           int64         // max timestamp of the first batch, or -1; the basis of time-based rolling
	maxTimestamp             int64         // max timestamp of all batches, or -1
	maxTimestampOffset       record.Offset // last offset of the batch with maxTimestamp
	syncedMaxTimestamp       int64         // maxTimestamp and maxTimestampOffset at the log's synced end
	syncedMaxTimestampOffset record.Offset
	writeTimes               writeTimes // used for records without timestamps

	generation        uint32 // unique within the log if compaction wrote the segment, otherwise 0
	hasGenerationName bool   // the segment's file names include the generation, unlike Kafka's
	mayHaveGaps       bool   // compacted by another program, so there may be offset gaps between batches
	replacedTimestamp int64  // retentionTimestamp of the segments it replaced, or 0; it expires as they would have. See also SpareFirstSegment

	index            *segmentIndex // nil if not loaded
	indexSums        indexSums     // checksums of the index files, once sealed; before that, of their prefix
	sealed           bool          // the segment's files are complete, trimmed, indexed and durable
	mustRoll         bool          // the next append starts a new segment, see RollIfDue
	fileExists       bool          // the .log file has been created
	unsynced         bool          // the segment's file has unsynced writes
	dirtyInPageCache bool          // some of those writes went to the page cache

	checksums placement.Checksums // rule J44

	viewsInFlight int // ranges of the file that are being mapped, and must not be written meanwhile

	loadingIndex bool                       // a task is in logIndexer.load
	indexWaiters []*task.Pending[task.Done] // tasks waiting for that load
}

// indexSums holds the checksums of a segment's index files.
type indexSums struct {
	offsetEntries, timeEntries uint32
	offsetSum, timeSum         uint32
}

func newSegment(base record.Offset, c *LogConfig) *logSegment {
	s := &logSegment{base: base, end: base, firstTimestamp: -1, maxTimestamp: -1, syncedMaxTimestamp: -1}
	s.index = newIndex(base, c)
	return s
}

func newIndex(base record.Offset, c *LogConfig) *segmentIndex { return newIndexFor(base, 0, c) }

// add appends a batch to the segment's metadata.
func (s *logSegment) add(b *batchInfo) {
	if s.size == 0 {
		s.firstTimestamp = b.maxTimestamp
	}
	if b.maxTimestamp > s.maxTimestamp && !b.lost {
		s.maxTimestamp, s.maxTimestampOffset = b.maxTimestamp, b.end-1
	}
	if s.index != nil && !b.lost {
		position := b.position
		if mutant.On(mutant.IndexOffByOne) {
			position += b.bytes
		}
		s.index.Append(b.end-1, position, b.maxTimestamp)
	}
	s.size += b.bytes
	s.end = b.end
}

// markSynced records that a batch is durable in the segment file.
func (s *logSegment) markSynced(b *batchInfo) {
	if b.maxTimestamp > s.syncedMaxTimestamp && !b.lost {
		s.syncedMaxTimestamp, s.syncedMaxTimestampOffset = b.maxTimestamp, b.end-1
	}
}

// defaultConfig applies to logs that are never configured, such as the metadata log. It has Kafka's
// defaults, with unlimited retention.
func defaultConfig() LogConfig {
	return LogConfig{
		SegmentBytes: 1 << 30, SegmentAge: math.MaxInt64, IndexIntervalBytes: 4096, IndexBytesMax: 10 << 20,
		RetentionAge: -1, RetentionBytes: -1, FileDeleteDelay: time.Minute,
	}
}

// shouldRoll reports whether a batch of the given size must start a new segment (Kafka:
// LogSegment.shouldRoll).
func (l *Log) shouldRoll(h *record.Header) bool {
	if len(l.segments) == 0 {
		return true
	}
	s, c := l.segments[len(l.segments)-1], &l.config
	switch {
	case s.mustRoll:
		return true
	case int64(s.size)+int64(h.Length) > int64(min(c.SegmentBytes, math.MaxInt32)):
		return s.size > 0
	case s.size > 0 && l.exceedsRollAge(s, h):
		l.directory.env.Probe.Hit(simhook.ProbeSegmentRolledByTime)
		return true
	case s.size > 0 && s.mayHaveFullIndex(c):
		return true
	}
	return int64(h.EndOffset()-s.base) > math.MaxInt32
}

// isOlderThan reports whether two timestamps are more than age apart.
func isOlderThan(now, then int64, age time.Duration) bool {
	return now-then > age.Milliseconds()
}

// roll starts a new segment at the offset, which is the log end offset or, in an empty log,
// slightly below it (see canFollow).
func (l *Log) roll(base record.Offset) {
	if len(l.segments) > 0 {
		l.directory.env.Probe.Hit(simhook.ProbeSegmentRolled)
	}
	if base < l.End() {
		l.offsets.RestartFiles(base)
	}
	l.segments = append(l.segments, newSegment(base, &l.config))
}

// Segments returns the number of segments.
func (l *Log) Segments() int { return len(l.segments) }

// FirstSegment returns the base offset, end offset and size of the oldest segment. ok is false if
// the log has no segments.
func (l *Log) FirstSegment() (base, end record.Offset, bytes int, ok bool) {
	if len(l.segments) == 0 {
		return 0, 0, 0, false
	}
	s := l.segments[0]
	return s.base, s.end, int(s.size), true
}

// fileBytes returns how many of the segment's bytes have been written to its file.
func (wb *logWriteback) fileBytes(s *logSegment) uint32 {
	l := wb.log
	if s.end <= wb.log.offsets.FileEnd() {
		return s.size
	}
	if s.base >= wb.log.offsets.FileEnd() {
		return 0
	}
	if i := l.tail.search(wb.log.offsets.FileEnd()); i < len(l.tail) {
		return l.tail[i].position
	}
	return s.size
}
