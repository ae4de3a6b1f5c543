package knob

import "time"

// The knobs, with their names in plans, their values in production, and the least values with which
// brokers still make timely progress. A new one goes last, because seeds choose them by position.
var (
	// ScanBytes is the read size for scanning a whole segment.
	ScanBytes = size("scan", 1<<20, 4096)
	// UncachedReadBytes is the size from which a batch is read back from the journal on its own.
	UncachedReadBytes = size("uncached-read", 64<<10, 1)
	// LargeAppendWriters limits how many logs write large appends concurrently.
	LargeAppendWriters = size("direct-writers", 8, 1)
	// HotBatches is the number of unacknowledged batches above which a log may become hot. One
	// idempotent producer has no more in flight.
	HotBatches = size("hot-batches", 5, 1)
	// StateChunkBytes is the approximate size of a chunk of a checkpoint's encoded state.
	StateChunkBytes = size("state-chunk", 64<<10, 64)
	// CompactedPatchBytes limits a hole in a compacted log that is patched, and so held in memory.
	CompactedPatchBytes = size("compacted-patch", 8<<20, 64)
	// ChecksumReuseBytes is the batch size from which a journal commit reuses the batch's CRC, which
	// is then cheaper than reading the batch again.
	ChecksumReuseBytes = size("checksum-reuse", 12<<10, 64)
	// Repairs limits the logs that a broker repairs concurrently.
	Repairs = size("repairs", 4, 1)
	// LogSummaries bounds a heartbeat, and the elections that the controller decides for it.
	LogSummaries = size("log-summaries", 500, 1)
	// SkippedReads bounds the reads per share partition and step that find no deliverable records.
	SkippedReads = size("skipped-reads", 16, 1)
	// MetricsChunk is how many replicas a step visits for metrics and blocked states (rule T2).
	MetricsChunk = size("metrics-chunk", 1000, 1)
	// ScrubSaveInterval is the least time between two writes of the scrubber's position.
	ScrubSaveInterval = period("scrub-save", 30*time.Second, 100*time.Millisecond)
	// HoleRescanInterval is how long located holes, unreadable blocks and unreadable journal files
	// are remembered.
	HoleRescanInterval = period("hole-rescan", 20*time.Second, 2*time.Second)
	// MappingIdleTime is how long the verification of an unused mapping lasts. The kernel may evict
	// idle pages, and would read them again without a checksum (rule A4).
	MappingIdleTime = period("mapping-idle", 30*time.Second, 100*time.Millisecond)
	// TailRetention is the uptime after which an uncommitted tail that was set aside expires.
	TailRetention = period("tail-retention", 24*time.Hour, time.Second)
	// SnapshotCacheTime is how long a metadata snapshot stays cached after the last request.
	SnapshotCacheTime = period("snapshot-cache", 30*time.Second, 10*time.Millisecond)
	// HangingTxnInterval is how often a leader looks for hanging transactions.
	HangingTxnInterval = period("hanging-check", time.Minute, time.Second)
	// SweepInterval is how often the topic objects are listed while no topic is created or deleted.
	SweepInterval = period("sweep-interval", time.Hour, 2*time.Second)
	// RemoteCacheIdleTime is how long an unused remote chunk stays cached if no load needs its room.
	RemoteCacheIdleTime = period("remote-cache-idle", 30*time.Second, time.Second)
	// CatalogIdleTime is the least time for which a partition's unused catalog of objects is kept.
	CatalogIdleTime = period("catalog-idle", 30*time.Second, time.Second)
	// TopicObjectTrust is how long a topic object is assumed to exist. A broker may not notice that the
	// store was lost, and a restore needs that object for all later ones.
	TopicObjectTrust = period("topic-object-trust", time.Minute, time.Second)
	// IOWindow bounds the bytes that a class of background I/O has in flight (rule A12).
	IOWindow = size("io-window", 4<<20, 16<<10)
	// BacklogAge is the time within which the writeback of a journaled batch begins (rule J41).
	BacklogAge = period("backlog-age", time.Minute, 2*time.Second)
)
