package storage

import (
	"math"
	"slices"
	"sort"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// segmentList holds the segments of a log in offset order. The last one is the active segment.
type segmentList []*logSegment

// containing returns the segment that has the offset, or nil. Offsets at the end belong to no segment.
func (list segmentList) containing(offset record.Offset) *logSegment {
	i := sort.Search(len(list), func(i int) bool { return list[i].end > offset })
	if i == len(list) || list[i].base > offset {
		return nil
	}
	return list[i]
}

// withBase returns the segment that begins at the offset, or nil.
func (list segmentList) withBase(base record.Offset) *logSegment {
	for _, s := range list {
		if s.base == base {
			return s
		}
	}
	return nil
}

// find returns where the segments stand that are to be replaced. ok is false when one of them does not any more.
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

// mayHaveGaps says whether offsets may be missing between batches of some segment.
func (list segmentList) mayHaveGaps() bool {
	return slices.ContainsFunc(list, func(s *logSegment) bool { return s.mayHaveGaps })
}

// logSegment is one segment of a log in Kafka's layout: what is known of it without opening its files. Its bytes are those of
// all batches appended to it; how many of them its file has is the log's to know (saved and filled).
type logSegment struct {
	base record.Offset
	end  record.Offset
	size uint32

	firstTimestamp           int64         // the greatest of the first batch, or -1: what rolling by time is measured from
	maxTimestamp             int64         // the greatest of all, or -1
	maxTimestampOffset       record.Offset // the last offset of the batch that has it
	syncedMaxTimestamp       int64         // maxTimestamp and maxTimestampOffset as of the log's saved end
	syncedMaxTimestampOffset record.Offset
	writeTimes               writeTimes // where records have no timestamps

	generation        uint32 // unique in the log for what compaction wrote; 0: it took appends
	hasGenerationName bool   // its files have names of their own, with the generation, and not those that Kafka gives
	mayHaveGaps       bool   // offsets may be missing between its batches: another program compacted it
	replacedTimestamp int64  // how new what it replaced was, see newest, or 0: it grows old like that, whatever is left

	index            *segment.Index // nil: not in memory
	indexSums        indexSums      // of the index files, when sealed or exported
	sealed           bool           // its files are complete, cut to size, indexed and durable
	fileExists       bool           // its file is there
	unsynced         bool           // its file has bytes that were not synced
	dirtyInPageCache bool           // some of them in the system's memory

	loadingIndex bool                       // a task is in loadIndex
	indexWaiters []*task.Pending[task.Done] // for that task
}

// indexSums say what the index files of a segment must hold.
type indexSums struct {
	offsetEntries, timeEntries uint32
	offsetSum, timeSum         uint32
}

func newSegment(base record.Offset, c *LogConfig) *logSegment {
	s := &logSegment{base: base, end: base, firstTimestamp: -1, maxTimestamp: -1, syncedMaxTimestamp: -1}
	s.index = newIndex(base, c)
	return s
}

func newIndex(base record.Offset, c *LogConfig) *segment.Index {
	x := segment.NewIndex(base, c.IndexIntervalBytes)
	return &x
}

// add makes the batch, which stands at the segment's end, part of it.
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

// markSynced takes account of a batch that is durable in the file.
func (s *logSegment) markSynced(b *batchInfo) {
	if b.maxTimestamp > s.syncedMaxTimestamp && !b.lost {
		s.syncedMaxTimestamp, s.syncedMaxTimestampOffset = b.maxTimestamp, b.end-1
	}
}

// defaultConfig is that of a log nobody configured, such as the metadata log: Kafka's defaults, and nothing ever expires.
func defaultConfig() LogConfig {
	return LogConfig{
		SegmentBytes: 1 << 30, SegmentAge: math.MaxInt64, IndexIntervalBytes: 4096, IndexBytesMax: 10 << 20,
		RetentionAge: -1, RetentionBytes: -1, FileDeleteDelay: time.Minute,
	}
}

// shouldRoll says whether a batch of so many bytes must begin a new segment (Kafka: LogSegment.shouldRoll).
func (l *Log) shouldRoll(h *record.Header) bool {
	if len(l.segments) == 0 {
		return true
	}
	s, c := l.segments[len(l.segments)-1], &l.config
	switch {
	case int64(s.size)+int64(h.Length) > int64(min(c.SegmentBytes, math.MaxInt32)):
		return s.size > 0
	case s.size > 0 && l.exceedsRollAge(s, h):
		l.directory.env.Probe.Sometimes(env.ProbeSegmentRolledByTime)
		return true
	case s.index != nil && s.index.Full(c.IndexBytesMax):
		return true
	}
	return int64(h.EndOffset()-s.base) > math.MaxInt32
}

// isOlderThan says whether more than age lies between two timestamps.
func isOlderThan(now, then int64, age time.Duration) bool {
	return now-then > age.Milliseconds()
}

// roll begins a segment at the offset: the log's end, or a little below it when the log is empty (see follows).
func (l *Log) roll(base record.Offset) {
	if len(l.segments) > 0 {
		l.directory.env.Probe.Sometimes(env.ProbeSegmentRolled)
	}
	if base < l.end {
		l.writeback.fileEnd, l.writeback.syncedEnd = base, base
	}
	l.segments = append(l.segments, newSegment(base, &l.config))
}

// Segments returns how many segments the log has.
func (l *Log) Segments() int { return len(l.segments) }

// FirstSegment returns the offsets from which and up to which the oldest segment goes, and its size in bytes. ok is false when
// the log has none.
func (l *Log) FirstSegment() (base, end record.Offset, bytes int, ok bool) {
	if len(l.segments) == 0 {
		return 0, 0, 0, false
	}
	s := l.segments[0]
	return s.base, s.end, int(s.size), true
}

// fileBytes returns how many bytes of the segment its file has.
func (l *Log) fileBytes(s *logSegment) uint32 {
	if s.end <= l.writeback.fileEnd {
		return s.size
	}
	if s.base >= l.writeback.fileEnd {
		return 0
	}
	if i := l.tail.search(l.writeback.fileEnd); i < len(l.tail) {
		return l.tail[i].position
	}
	return s.size
}
