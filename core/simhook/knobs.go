package simhook

import "time"

// The knobs, with their names in plans, their values in production, and the least values with which
// brokers still make timely progress. A new one goes last.
var (
	// KnobUnsent: unread response bytes above which a connection starts no further request.
	KnobUnsent = size("unsent", 4<<20, 1)
	// KnobQueuedBehindPoll: bytes queued behind a long poll above which it completes early.
	KnobQueuedBehindPoll = size("ahead", 1<<20, 1)
	// KnobPartitionsPerStep: partitions of one request that a step handles.
	KnobPartitionsPerStep = size("turn", 256, 1)
	// KnobColdReads: partitions that are loaded at once for one fetch.
	KnobColdReads = size("cold-reads", 16, 1)
	// KnobBackgroundPartitions: partitions that background work visits in one step.
	KnobBackgroundPartitions = size("visit", 64, 1)
	// KnobGroupLoad: bytes of a group coordinator's log that a step replays.
	KnobGroupLoad = size("group-load", 128<<10, 1)
	// KnobCommitted: bytes of the metadata log that are applied at once.
	KnobCommitted = size("committed", 1<<20, 1)
	// KnobKeyTable: upper bound on the bytes of compaction's offset map.
	KnobKeyTable = size("key-table", 1<<30, 400)
	// KnobSnapshotPart: bytes of a metadata snapshot that a node fetches at once.
	KnobSnapshotPart = size("snapshot-part", 1<<20, 500)
	// KnobSnapshotBatch: bytes of one batch of a metadata snapshot.
	KnobSnapshotBatch = size("snapshot-batch", 64<<10, 1)
	// KnobSessions: partitions in all fetch sessions of clients together.
	KnobSessions = size("sessions", 200_000, 1)
	// KnobSessionIdle: milliseconds of idleness after which a fetch session can be evicted.
	KnobSessionIdle = size("session-idle", 120_000, 1)
	// KnobWritebackBytes: bytes of one write-back to a partition log, unless a single batch is
	// larger (rule A2).
	KnobWritebackBytes = size("fill-bytes", 1<<20, 512)
	// KnobCheckpointChunk: bytes of a checkpoint file that are checksummed, preallocated or read at
	// once (rule T2).
	KnobCheckpointChunk = size("checkpoint-chunk", 1<<20, 4096)
	// KnobCarryWindow: bytes of journaled batches that recovery copies before it waits for a sync.
	KnobCarryWindow = size("carry-window", 1<<20, 2048)
	// KnobNodeElements: array elements in one request between nodes, if its API allows that many.
	KnobNodeElements = size("node-elements", 100_000, 16)
	// KnobReplicaFetch: bytes of records in one response to a follower's fetch.
	KnobReplicaFetch = size("replica-fetch", 10<<20, 4096)
	// KnobColdRetained: bytes in the cold read cache above which fully read runs are evicted.
	KnobColdRetained = size("cold-kept", 8<<20, 1)
	// KnobColdCache: capacity of the cold read cache in bytes.
	KnobColdCache = size("cold-cache", 32<<20, 16384)
	// KnobRead: bytes of the first read from a partition file.
	KnobRead = size("read", 256<<10, 512)
	// KnobSequentialRead: bytes up to which sequential reads double.
	KnobSequentialRead = size("sequential-read", 1<<20, 512)
	// KnobDirectWrite: bytes of large appends in one write to a partition file, unless one batch is
	// larger.
	KnobDirectWrite = size("direct-write", 4<<20, 1)
	// KnobDirectRows: batches in one write of large appends; two journal entries of them must fit
	// into a small segment.
	KnobDirectRows = size("direct-rows", 128, 1)
	// KnobDirectPending: bytes of unwritten large appends above which producers wait.
	KnobDirectPending = size("direct-pending", 16<<20, 4096)
	// KnobManyLogs: logs awaiting write-back from which more workers run and producers wait for the
	// oldest.
	KnobManyLogs = size("many-logs", 64, 1)
	// KnobAgingScan: stale entries that one search for the oldest such log reorders (rule T2).
	KnobAgingScan = size("ageing-scan", 256, 1)
	// KnobWalkLogs: logs that a checkpoint or another pass over all logs visits in one step.
	KnobWalkLogs = size("walk-logs", 128, 1)
	// KnobWalkRows: rows that it encodes in one step; the segments and producers of a log are not
	// split.
	KnobWalkRows = size("walk-rows", 4096, 4)
	// KnobRemoveStep: bytes by which a deleted file is truncated at once, rounded up to blocks.
	KnobRemoveStep = size("remove-step", 8<<20, 4096)
	// KnobReplacedSegments: segments that compaction replaces with one journal entry.
	KnobReplacedSegments = size("replaced-segments", 1024, 2)
	// KnobForgottenAborts: aborted transactions that one journal entry of compaction removes from
	// the index.
	KnobForgottenAborts = size("forgotten-aborts", 1024, 1)
	// KnobHoles: offset gaps that a log remembers, one for each concurrent reader at a gap.
	KnobHoles = size("holes", 64, 2)
	// KnobUnsyncedJournal: unsynced journal bytes that trigger a sync before the interval ends (rule
	// J6).
	KnobUnsyncedJournal = size("unsynced-journal", 32<<20, 1)
	// KnobEagerCommit: bytes from which a commit does not wait for the one in flight.
	KnobEagerCommit = size("eager-commit", 256<<10, 1)
	// KnobPrewrite: bytes of one write that preallocates a journal segment, rounded up to blocks.
	KnobPrewrite = size("prewrite", 8<<20, 64<<10)
	// KnobMetadataFetch: bytes of the metadata log in one fetch.
	KnobMetadataFetch = size("metadata-fetch", 1<<20, 256)
	// KnobLeaderChanges: partitions that the controller changes in one step of fencing or unclean
	// election.
	KnobLeaderChanges = size("leader-changes", 500, 1)
	// KnobDescribePage: partitions in a DescribeTopicPartitions response (Kafka's
	// max.request.partition.size.limit).
	KnobDescribePage = size("describe-page", 2000, 1)
	// KnobSharePartition: bytes of one partition in a ShareFetch response.
	KnobSharePartition = size("share-partition", 1<<20, 1)
	// KnobSyncAllLogs: logs to write back or export from which one sync of the file system replaces
	// their own.
	KnobSyncAllLogs = size("sync-all-logs", 512, 1)
	// KnobLargeState: upper bound on the checkpoint interval against which the state's size is
	// measured (rule J20).
	KnobLargeState = size("large-state", 1<<30, 256)
	// KnobIndexPrefix: bytes by which a segment grows between two extensions of its index prefix
	// (rule J19).
	KnobIndexPrefix = size("index-prefix", 16<<20, 512)
	// KnobObjectBytes: bytes of batches in one object of tiered storage, unless a single batch is
	// larger.
	KnobObjectBytes = size("object-bytes", 32<<20, 2048)
	// KnobChunkBytes: bytes of batches in one checksummed chunk of such an object, with the same
	// exception.
	KnobChunkBytes = size("chunk-bytes", 1<<20, 200)
	// KnobRemoteCache: capacity of the cache for such chunks in bytes.
	KnobRemoteCache = size("remote-cache", 64<<20, 16384)
	// KnobListPage: names in one page of an object store's listing.
	KnobListPage = size("list-page", 1000, 2)
	// KnobScanBytes is the read size for scanning a whole segment.
	KnobScanBytes = size("scan", 1<<20, 4096)
	// KnobUncachedReadBytes is the size from which a batch is read back from the journal on its own.
	KnobUncachedReadBytes = size("uncached-read", 64<<10, 1)
	// KnobLargeAppendWriters limits how many logs write large appends concurrently.
	KnobLargeAppendWriters = size("direct-writers", 16, 1)
	// KnobHotBatches is the number of unacknowledged batches above which a log may become hot under
	// durability=replicated. One idempotent producer has no more in flight.
	KnobHotBatches = size("hot-batches", 5, 1)
	// KnobStateChunkBytes is the approximate size of a chunk of a checkpoint's encoded state.
	KnobStateChunkBytes = size("state-chunk", 64<<10, 64)
	// KnobCompactedPatchBytes limits a hole in a compacted log that is patched, and so held in
	// memory.
	KnobCompactedPatchBytes = size("compacted-patch", 8<<20, 64)
	// KnobChecksumReuseBytes is the batch size from which a journal commit reuses the batch's CRC,
	// which is then cheaper than reading the batch again.
	KnobChecksumReuseBytes = size("checksum-reuse", 12<<10, 64)
	// KnobRepairs limits the logs that a broker repairs concurrently.
	KnobRepairs = size("repairs", 4, 1)
	// KnobLogSummaries bounds a heartbeat, and the elections that the controller decides for it.
	KnobLogSummaries = size("log-summaries", 500, 1)
	// KnobSkippedReads bounds the reads per share partition and step that find no deliverable
	// records.
	KnobSkippedReads = size("skipped-reads", 16, 1)
	// KnobMetricsChunk is how many replicas a step visits for metrics and blocked states (rule T2).
	KnobMetricsChunk = size("metrics-chunk", 1000, 1)
	// KnobScrubSaveInterval is the least time between two writes of the scrubber's position.
	KnobScrubSaveInterval = period("scrub-save", 30*time.Second, 100*time.Millisecond)
	// KnobHoleRescanInterval is how long located holes, unreadable blocks and unreadable journal
	// files are remembered.
	KnobHoleRescanInterval = period("hole-rescan", 20*time.Second, 2*time.Second)
	// KnobMappingIdleTime is how long the verification of an unused mapping lasts. The kernel may
	// evict idle pages, and would read them again without a checksum (rule A4).
	KnobMappingIdleTime = period("mapping-idle", 30*time.Second, 100*time.Millisecond)
	// KnobTailRetention is the uptime after which an uncommitted tail that was set aside expires.
	KnobTailRetention = period("tail-retention", 24*time.Hour, time.Second)
	// KnobSnapshotCacheTime is how long a metadata snapshot stays cached after the last request.
	KnobSnapshotCacheTime = period("snapshot-cache", 30*time.Second, 10*time.Millisecond)
	// KnobHangingTxnInterval is how often a leader looks for hanging transactions.
	KnobHangingTxnInterval = period("hanging-check", time.Minute, time.Second)
	// KnobSweepInterval is how often the topic objects are listed while no topic is created or
	// deleted.
	KnobSweepInterval = period("sweep-interval", time.Hour, 2*time.Second)
	// KnobRemoteCacheIdleTime is how long an unused remote chunk stays cached if no load needs its
	// room.
	KnobRemoteCacheIdleTime = period("remote-cache-idle", 30*time.Second, time.Second)
	// KnobCatalogIdleTime is the least time for which a partition's unused catalog of objects is
	// kept.
	KnobCatalogIdleTime = period("catalog-idle", 30*time.Second, time.Second)
	// KnobTopicObjectTrust is how long a topic object is assumed to exist. A broker may not notice
	// that the store was lost, and a restore needs that object for all later ones.
	KnobTopicObjectTrust = period("topic-object-trust", time.Minute, time.Second)
	// KnobIOWindow bounds the bytes that a class of background I/O has in flight (rule A12).
	KnobIOWindow = size("io-window", 4<<20, 16<<10)
	// KnobBacklogAge is the time within which the writeback of a journaled batch begins (rule J41).
	KnobBacklogAge = period("backlog-age", time.Minute, 2*time.Second)
)
