package storage

import (
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
)

// An index stays within segment.index.bytes. As in Kafka, a full index rolls its segment. Batches
// that are already stored cannot be rolled, so an index that is built from them is sparser instead.
//
// Gap: configs are not stored with a log. A segment that a start seals before the metadata has
// arrived is indexed every 4,096 bytes, which may be too often for a larger interval and a low limit.

// indexEntriesMax returns the number of entries at which an index may be full (segment.Index.Full).
func (c *LogConfig) indexEntriesMax() int64 {
	return max(int64(c.IndexBytesMax/segment.TimeEntryBytes)-1, 0)
}

// mayHaveFullIndex reports whether the index is full or, if it is not loaded, whether the segment has
// enough bytes and offsets to fill it. An append cannot wait for the index to be loaded.
func (s *logSegment) mayHaveFullIndex(c *LogConfig) bool {
	if s.index != nil {
		return s.index.Full(c.IndexBytesMax)
	}
	entries := c.indexEntriesMax()
	return int64(s.size) > entries*(int64(c.IndexIntervalBytes)+1) && int64(s.end-s.base) > entries
}

// indexIntervalFor returns the interval for indexing that many stored bytes: the configured one, or a
// larger one at which the entries reach their end.
func (c *LogConfig) indexIntervalFor(bytes int64) int {
	return max(c.IndexIntervalBytes, int(bytes/(c.indexEntriesMax()+1)))
}

// newIndexFor returns an empty index for that many stored bytes.
func newIndexFor(base record.Offset, bytes int64, c *LogConfig) *segmentIndex {
	interval := c.indexIntervalFor(bytes)
	return &segmentIndex{Index: segment.NewIndex(base, interval), interval: interval}
}

// addStored indexes a stored batch. In a full index, the batch counts only toward the max timestamp,
// and lookups scan from the last entry.
func (ix logIndexer) addStored(x *segmentIndex, last record.Offset, position uint32, maxTimestamp int64) {
	if x.Full(ix.log.config.IndexBytesMax) {
		position = x.Resume() // within the interval, so there is no new entry
	}
	x.Append(last, position, maxTimestamp)
}
