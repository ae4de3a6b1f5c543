package env

// BuggifyPoint is a place in core where the simulator can force a rare but legal path, as with
// FoundationDB's BUGGIFY.
type BuggifyPoint uint8

// The buggify points of core.
const (
	BuggifyCommitEarly    BuggifyPoint = iota // seal a journal commit before the previous one is durable
	BuggifyCommitTiny                         // limit a journal commit to one entry
	BuggifyFetchSpurious                      // wake a delayed fetch spuriously
	BuggifyArenaDrop                          // drop all evictable arena chunks, so that reads go to the journal
	BuggifyCheckpoint                         // write back all logs and checkpoint before it is necessary
	BuggifyColdDrop                           // clear the cold read cache
	BuggifyYieldInLogScan                     // yield during a pass over all logs
	BuggifyYieldInRequest                     // yield while handling a request
	// give a small batch the same block alignment in the journal as in its file
	BuggifyAlignBatch
	BuggifyDirectWrite // write a large append directly to its file even though the disk is idle
	BuggifyPoisonRead  // give a reader a copy of the records, and overwrite it after use
	numSites
)

// NumBuggifyPoints is the number of buggify points.
const NumBuggifyPoints = int(numSites)

// String returns the point's name as it appears in plans.
func (s BuggifyPoint) String() string {
	names := [numSites]string{"commit-early", "commit-tiny", "fetch-spurious", "arena-drop", "checkpoint", "cold-drop", "share-end", "turn", "batch-placed", "filed-first", "read-spoilt"}
	return names[s]
}

// CoverageProbe marks a state that a simulation campaign should reach.
type CoverageProbe uint8

// The coverage probes of core and of the simulator's nodes.
const (
	ProbeCommitDurable CoverageProbe = iota
	ProbeCommitGrouped
	ProbeJournalRolled
	ProbeRecoveredTornTail
	ProbeRecoveredClean
	ProbeColdRead
	ProbeProduceParked
	ProbeProduceCompletedAtHW
	ProbeProduceTimedOut
	ProbeProduceDuplicate
	ProbeProduceDuplicateParked
	ProbeFetchParked
	ProbeFetchWoken
	ProbeFetchTimedOut
	ProbeFollowerFetched
	ProbeFollowerTruncated
	ProbeLeaderChanged
	ProbeEpochFenced
	ProbeJournalFull
	ProbeStepOfMany
	ProbeJournalRecycled
	ProbeCheckpointWritten
	ProbeCheckpointFallback
	ProbeCommitCorrupt
	ProbeLogWrittenBack
	ProbeSegmentRolled
	ProbeSegmentRolledByTime
	ProbeSegmentSealed
	ProbeSegmentDeleted
	ProbeSegmentExpired
	ProbeFileRead
	ProbeIndexLoaded
	ProbeIndexRebuilt
	ProbeCorruptRangeFound
	ProbeCorruptRangeRejected
	ProbeLogStartMoved
	ProbeLogDropped
	ProbeProducerExpired
	ProbeDiskFull
	ProbeScrubbed
	ProbeTruncatedBelowFileEnd
	ProbeProduceHeld
	ProbeCommitCarried
	ProbeReadAhead
	ProbeLogsLag                      // write-back lags so far that producers wait
	ProbeProduceCompletedAtDurableEnd // acks=1
	ProbeProduceLostLeader            // leadership was lost while a produce waited
	ProbeProduceLostTopic             // the topic was deleted while a produce waited
	ProbeFetchWokenByHighWatermark
	ProbeFetchWokenByAppend // a follower's fetch
	ProbeFetchWokenByLeader // a new leader epoch started
	ProbeFetchWokenByStart  // records were deleted
	ProbeFetchWokenByDeletion
	ProbeFetchAbandoned // the connection closed
	ProbeFetchFailed    // with a partition error
	ProbeDeletionParked
	ProbeDeletionCompleted
	ProbeDeletionTimedOut
	ProbeDeletionLostLeader
	ProbeResponseMemoryFull  // unread responses make other requests wait
	ProbeBatchChecksumReused // a journal commit reuses a large batch's CRC
	ProbeWrittenBackInPlace  // whole blocks were written back directly from the journal's memory
	ProbeSegmentsGrown       // the journal's segment size grew for a large batch
	ProbeCompacted
	ProbeCompactionAborted
	ProbeCompactionSkipped     // a segment is corrupt or cannot be opened
	ProbeOffsetMapFull         // a log has more keys than fit into one compaction pass
	ProbeBlockRepaired         // a block that a crash may have torn was rewritten
	ProbeLargeAppendsWritten   // large appends reached a file before the journal
	ProbeLargeAppendsSynced    // their files were synced, and the journal records that
	ProbeLargeAppendsTruncated // a power loss discarded unsynced ones
	ProbeLargeAppendsJournaled // large appends were journaled after all, because another entry of their log had to be
	ProbeGroupsLoaded          // a new coordinator loads its groups from disk
	ProbeTransactionEnding     // a coordinator has appended its decision to commit or abort
	ProbeMarkersSent           // … and the decision is committed
	ProbeMarkersPartlyWritten  // … and some partitions have their markers
	ProbeMarkersWritten        // … and all partitions have them
	ProbeMarkerAppended        // a leader has appended a marker that followers may lack
	ProbeTransactionVerified   // a leader has verified that a partition is in a transaction, but has no batch of it yet
	ProbeOffsetsStaged         // a group coordinator holds pending transactional offsets
	ProbeShareAcquired         // a share consumer has acquired records, and no state is written yet
	ProbeShareStateWriting     // a share state write is in flight
	ProbeShareStateWritten     // the share coordinator has committed a state but not responded
	ProbeShareStateInitialized // share states are initialized, but the group coordinator has not recorded that
	ProbeSyncedAll             // one sync of the file system made the writes of many logs durable
	ProbeWriteDeferred         // a write to a segment file was left to such a sync
	ProbeLastBlockReleased     // an idle log dropped the copy of its last block
	ProbeLastBlockReloaded     // … and read it from its file again
	ProbeIncrementRecovered    // recovery applied an incremental checkpoint
	ProbeIndexPrefixLoaded     // an index rebuild started from a saved prefix
	ProbePageCacheBypassed     // a segment file was written with direct I/O under durability=replicated
	ProbeVerifiedOffLoop       // a worker verified batches of an active segment
	ProbeObjectUploaded        // a leader has stored an object of tiered storage
	ProbeSegmentEvicted        // a replica has deleted a local segment that the object store has
	ProbeRemoteRead            // a reader got records from the object store
	ProbeFollowerBootstrapped  // a follower restarted its log from a snapshot in the object store
	ProbeStartMarkerWritten    // a leader has stored its log start offset, and has not deleted the objects below it
	ProbeObjectDeleted
	numMarks
)

// NumCoverageProbes is the number of coverage probes.
const NumCoverageProbes = int(numMarks)

// String returns the probe's name as it appears in a campaign's summary.
func (m CoverageProbe) String() string {
	names := [numMarks]string{
		"commit-stable", "commit-grouped", "journal-rolled", "recovered-torn-tail", "recovered-clean", "cold-read",
		"produce-parked", "produce-answered-at-hw", "produce-timed-out", "produce-duplicate",
		"produce-duplicate-parked", "fetch-parked", "fetch-woken", "fetch-timed-out", "follower-fetched",
		"follower-truncated", "leader-changed", "epoch-fenced", "journal-full", "step-of-many",
		"journal-recycled", "checkpoint-written", "checkpoint-fallback", "commit-damaged", "log-filled", "segment-rolled",
		"segment-rolled-by-time", "segment-sealed", "segment-deleted", "segment-expired", "file-read", "index-loaded",
		"index-rebuilt", "doubt-found", "doubt-refused", "log-start-moved", "log-dropped", "producer-expired", "disk-full",
		"scrubbed", "cut-below-filled", "produce-held", "commit-carried", "read-ahead", "logs-lag",
		"produce-answered-at-stable-end", "produce-lost-leader", "produce-lost-topic", "fetch-woken-by-high-watermark",
		"fetch-woken-by-append", "fetch-woken-by-leader", "fetch-woken-by-start", "fetch-woken-by-deletion",
		"fetch-abandoned", "fetch-failed", "deletion-parked", "deletion-answered", "deletion-timed-out",
		"deletion-lost-leader", "answers-crowded", "batch-summed", "filled-in-place", "segments-grown",
		"compacted", "compaction-given-up", "compaction-passed-over", "keys-full",
		"block-mended", "appends-filed", "appends-proved", "appends-cut", "appends-entered", "groups-read",
		"transaction-ending", "markers-sent", "markers-half", "markers-written", "marker-appended", "batch-enlisted", "offsets-staged",
		"queue-given", "queue-writing", "queue-written", "queue-begun", "synced-all",
		"write-deferred", "last-block-released", "last-block-reloaded", "increment-recovered", "index-prefix-loaded",
		"page-cache-bypassed", "verified-off-loop",
		"object-uploaded", "segment-evicted", "remote-read", "follower-bootstrapped", "start-marker-written", "object-deleted",
	}
	return names[m]
}

// NoProbe is the Probe used in production.
type NoProbe struct{}

// Chance always returns false.
func (NoProbe) Chance(BuggifyPoint) bool { return false }

// Sometimes does nothing.
func (NoProbe) Sometimes(CoverageProbe) {}
