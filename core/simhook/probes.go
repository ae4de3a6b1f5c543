package simhook

import "slices"

// Probe is a coverage probe: a state that a simulation campaign should reach.
type Probe uint16

var probeNames []string //core:variable written only while the package is initialized

func probe(name string) Probe {
	probeNames = append(probeNames, name)
	return Probe(len(probeNames) - 1)
}

// ProbeNames returns the names of all probes, indexed by Probe.
func ProbeNames() []string { return slices.Clone(probeNames) }

// String returns the probe's name as it appears in plans.
func (p Probe) String() string { return probeNames[p] }

// The coverage probes of core. A new one goes last.
var (
	ProbeCommitDurable          = probe("commit-stable")
	ProbeCommitGrouped          = probe("commit-grouped")
	ProbeJournalRolled          = probe("journal-rolled")
	ProbeRecoveredTornTail      = probe("recovered-torn-tail")
	ProbeRecoveredClean         = probe("recovered-clean")
	ProbeColdRead               = probe("cold-read")
	ProbeProduceParked          = probe("produce-parked")
	ProbeProduceCompletedAtHW   = probe("produce-answered-at-hw")
	ProbeProduceTimedOut        = probe("produce-timed-out")
	ProbeProduceDuplicate       = probe("produce-duplicate")
	ProbeProduceDuplicateParked = probe("produce-duplicate-parked")
	ProbeFetchParked            = probe("fetch-parked")
	ProbeFetchWoken             = probe("fetch-woken")
	ProbeFetchTimedOut          = probe("fetch-timed-out")
	ProbeFollowerFetched        = probe("follower-fetched")
	ProbeFollowerTruncated      = probe("follower-truncated")
	ProbeLeaderChanged          = probe("leader-changed")
	ProbeEpochFenced            = probe("epoch-fenced")
	ProbeJournalFull            = probe("journal-full")
	ProbeStepOfMany             = probe("step-of-many")
	ProbeJournalRecycled        = probe("journal-recycled")
	ProbeCheckpointWritten      = probe("checkpoint-written")
	ProbeCheckpointFallback     = probe("checkpoint-fallback")
	ProbeCommitCorrupt          = probe("commit-damaged")
	ProbeLogWrittenBack         = probe("log-filled")
	ProbeSegmentRolled          = probe("segment-rolled")
	ProbeSegmentRolledByTime    = probe("segment-rolled-by-time")
	ProbeSegmentSealed          = probe("segment-sealed")
	ProbeSegmentDeleted         = probe("segment-deleted")
	ProbeSegmentExpired         = probe("segment-expired")
	ProbeFileRead               = probe("file-read")
	ProbeIndexLoaded            = probe("index-loaded")
	ProbeIndexRebuilt           = probe("index-rebuilt")
	ProbeCorruptRangeFound      = probe("doubt-found")
	ProbeCorruptRangeRejected   = probe("doubt-refused")
	ProbeLogStartMoved          = probe("log-start-moved")
	ProbeLogDropped             = probe("log-dropped")
	ProbeProducerExpired        = probe("producer-expired")
	ProbeDiskFull               = probe("disk-full")
	ProbeScrubbed               = probe("scrubbed")
	ProbeTruncatedBelowFileEnd  = probe("cut-below-filled")
	ProbeProduceHeld            = probe("produce-held")
	ProbeCommitCarried          = probe("commit-carried")
	ProbeReadAhead              = probe("read-ahead")
	// ProbeLogsLag: write-back lags so far that producers wait.
	ProbeLogsLag = probe("logs-lag")
	// ProbeProduceCompletedAtDurableEnd: acks=1.
	ProbeProduceCompletedAtDurableEnd = probe("produce-answered-at-stable-end")
	// ProbeProduceLostLeader: leadership was lost while a produce waited.
	ProbeProduceLostLeader = probe("produce-lost-leader")
	// ProbeProduceLostTopic: the topic was deleted while a produce waited.
	ProbeProduceLostTopic          = probe("produce-lost-topic")
	ProbeFetchWokenByHighWatermark = probe("fetch-woken-by-high-watermark")
	// ProbeFetchWokenByAppend: a follower's fetch.
	ProbeFetchWokenByAppend = probe("fetch-woken-by-append")
	// ProbeFetchWokenByLeader: a new leader epoch started.
	ProbeFetchWokenByLeader = probe("fetch-woken-by-leader")
	// ProbeFetchWokenByStart: records were deleted.
	ProbeFetchWokenByStart    = probe("fetch-woken-by-start")
	ProbeFetchWokenByDeletion = probe("fetch-woken-by-deletion")
	// ProbeFetchAbandoned: the connection closed.
	ProbeFetchAbandoned = probe("fetch-abandoned")
	// ProbeFetchFailed: with a partition error.
	ProbeFetchFailed        = probe("fetch-failed")
	ProbeDeletionParked     = probe("deletion-parked")
	ProbeDeletionCompleted  = probe("deletion-answered")
	ProbeDeletionTimedOut   = probe("deletion-timed-out")
	ProbeDeletionLostLeader = probe("deletion-lost-leader")
	// ProbeResponseMemoryFull: unread responses make other requests wait.
	ProbeResponseMemoryFull = probe("answers-crowded")
	// ProbeBatchChecksumReused: a journal commit reuses a large batch's CRC.
	ProbeBatchChecksumReused = probe("batch-summed")
	// ProbeWrittenBackInPlace: whole blocks were written back directly from the journal's memory.
	ProbeWrittenBackInPlace = probe("filled-in-place")
	// ProbeSegmentsGrown: the journal's segment size grew for a large batch.
	ProbeSegmentsGrown     = probe("segments-grown")
	ProbeCompacted         = probe("compacted")
	ProbeCompactionAborted = probe("compaction-given-up")
	// ProbeCompactionSkipped: a segment is corrupt or cannot be opened.
	ProbeCompactionSkipped = probe("compaction-passed-over")
	// ProbeOffsetMapFull: a log has more keys than fit into one compaction pass.
	ProbeOffsetMapFull = probe("keys-full")
	// ProbeBlockRepaired: a block that a crash may have torn was rewritten.
	ProbeBlockRepaired = probe("block-mended")
	// ProbeLargeAppendsWritten: large appends reached a file before the journal.
	ProbeLargeAppendsWritten = probe("appends-filed")
	// ProbeLargeAppendsSynced: their files were synced, and the journal records that.
	ProbeLargeAppendsSynced = probe("appends-proved")
	// ProbeLargeAppendsTruncated: a power loss discarded unsynced ones.
	ProbeLargeAppendsTruncated = probe("appends-cut")
	// ProbeLargeAppendsJournaled: large appends were journaled after all, because another entry of
	// their log had to be.
	ProbeLargeAppendsJournaled = probe("appends-entered")
	// ProbeGroupsLoaded: a new coordinator loads its groups from disk.
	ProbeGroupsLoaded = probe("groups-read")
	// ProbeTransactionEnding: a coordinator has appended its decision to commit or abort.
	ProbeTransactionEnding = probe("transaction-ending")
	// ProbeMarkersSent: … and the decision is committed.
	ProbeMarkersSent = probe("markers-sent")
	// ProbeMarkersPartlyWritten: … and some partitions have their markers.
	ProbeMarkersPartlyWritten = probe("markers-half")
	// ProbeMarkersWritten: … and all partitions have them.
	ProbeMarkersWritten = probe("markers-written")
	// ProbeMarkerAppended: a leader has appended a marker that followers may lack.
	ProbeMarkerAppended = probe("marker-appended")
	// ProbeTransactionVerified: a leader has verified that a partition is in a transaction, but has
	// no batch of it yet.
	ProbeTransactionVerified = probe("batch-enlisted")
	// ProbeOffsetsStaged: a group coordinator holds pending transactional offsets.
	ProbeOffsetsStaged = probe("offsets-staged")
	// ProbeShareAcquired: a share consumer has acquired records, and no state is written yet.
	ProbeShareAcquired = probe("queue-given")
	// ProbeShareStateWriting: a share state write is in flight.
	ProbeShareStateWriting = probe("queue-writing")
	// ProbeShareStateWritten: the share coordinator has committed a state but not responded.
	ProbeShareStateWritten = probe("queue-written")
	// ProbeShareStateInitialized: share states are initialized, but the group coordinator has not
	// recorded that.
	ProbeShareStateInitialized = probe("queue-begun")
	// ProbeSyncedAll: one sync of the file system made the writes of many logs durable.
	ProbeSyncedAll = probe("synced-all")
	// ProbeWriteDeferred: a write to a segment file was left to such a sync.
	ProbeWriteDeferred = probe("write-deferred")
	// ProbeLastBlockReleased: an idle log dropped the copy of its last block.
	ProbeLastBlockReleased = probe("last-block-released")
	// ProbeLastBlockReloaded: … and read it from its file again.
	ProbeLastBlockReloaded = probe("last-block-reloaded")
	// ProbeIncrementRecovered: recovery applied an incremental checkpoint.
	ProbeIncrementRecovered = probe("increment-recovered")
	// ProbeIndexPrefixLoaded: an index rebuild started from a saved prefix.
	ProbeIndexPrefixLoaded = probe("index-prefix-loaded")
	// ProbePageCacheBypassed: a segment file was written with direct I/O under
	// durability=replicated.
	ProbePageCacheBypassed = probe("page-cache-bypassed")
	// ProbeVerifiedOffLoop: a worker verified batches of an active segment.
	ProbeVerifiedOffLoop = probe("verified-off-loop")
	// ProbeObjectUploaded: a leader has stored an object of tiered storage.
	ProbeObjectUploaded = probe("object-uploaded")
	// ProbeSegmentEvicted: a replica has deleted a local segment that the object store has.
	ProbeSegmentEvicted = probe("segment-evicted")
	// ProbeRemoteRead: a reader got records from the object store.
	ProbeRemoteRead = probe("remote-read")
	// ProbeFollowerBootstrapped: a follower restarted its log from a snapshot in the object store.
	ProbeFollowerBootstrapped = probe("follower-bootstrapped")
	// ProbeStartMarkerWritten: a leader has stored its log start offset, and has not deleted the
	// objects below it.
	ProbeStartMarkerWritten = probe("start-marker-written")
	ProbeObjectDeleted      = probe("object-deleted")

	// ProbeTailCacheRead: the arena served a batch that its partition log has too.
	ProbeTailCacheRead = probe("tail-cache-read")
	// ProbeHotGroup: a group of a hot log is about to be written.
	ProbeHotGroup = probe("hot-group")
	// ProbeSteadyAppend: small batches of a steady log are about to be written.
	ProbeSteadyAppend = probe("steady-append")
	// ProbeIOQueued: background I/O waits for its share of the device.
	ProbeIOQueued = probe("io-queued")
	// ProbeCatchUpWrite: a replica that is far behind writes in the background.
	ProbeCatchUpWrite = probe("catch-up-write")
	// ProbeCatchUpSuspended: such a replica leaves the fetch session meanwhile.
	ProbeCatchUpSuspended = probe("catch-up-suspended")
	// ProbeIOSplit: background I/O is performed in pieces.
	ProbeIOSplit = probe("io-split")
	// ProbeMetadataCached: a topic was described from the metadata cache.
	ProbeMetadataCached = probe("metadata-cached")

	// ProbeAbandonedConnectionClosed: its sender reported that on another one.
	ProbeAbandonedConnectionClosed = probe("abandoned-connection-closed")
	// ProbeAbandonedRequestFenced: it arrived after that report, or after its timeout.
	ProbeAbandonedRequestFenced = probe("abandoned-request-fenced")

	// ProbeLogCopiedAgain: a follower that missed a purge has emptied its log.
	ProbeLogCopiedAgain = probe("log-copied-again")
	// ProbeBatchesCompared: a follower reads batches to compare its log with the leader's.
	ProbeBatchesCompared = probe("batches-compared")
	// ProbeCopyServed: a leader confirms the clean end of an unfinished copy.
	ProbeCopyServed = probe("copy-served")

	// ProbeRebalanceTimerSet: the time to join, sync or revoke starts with the next commit.
	ProbeRebalanceTimerSet = probe("rebalance-timer-set")

	// ProbeQuorumLeaderElected: no other voter has a record of its epoch yet.
	ProbeQuorumLeaderElected = probe("quorum-leader-elected")
	// ProbeMetadataAppended: no other voter has the controller's batch yet.
	ProbeMetadataAppended = probe("metadata-appended")
)
