package env

// BuggifyPoint is a place in core where the simulator may ask for the rare path.
type BuggifyPoint uint8

// The numSites of core.
const (
	BuggifyCommitEarly    BuggifyPoint = iota // seal a commit though the previous one is not stable yet
	BuggifyCommitTiny                         // let only one entry into a commit
	BuggifyFetchSpurious                      // wake a parked fetch without reason
	BuggifyArenaDrop                          // drop every droppable chunk, so that reads go to the journal
	BuggifyCheckpoint                         // fill everything and write a checkpoint, though there is room
	BuggifyColdDrop                           // forget what was read from partition files
	BuggifyYieldInLogScan                     // let other things happen in the middle of a walk through all logs
	BuggifyYieldInRequest                     // let other things happen in the middle of a request
	BuggifyAlignBatch                         // have a batch that is not large begin within a block of the journal as it will in its file
	BuggifyDirectWrite                        // have a large append go to its file first, though the disk is not busy
	BuggifyPoisonRead                         // lend a reader of records a copy, and spoil that as soon as he has looked at it
	numSites
)

// NumBuggifyPoints is the number of sites.
const NumBuggifyPoints = int(numSites)

// String returns the site's name as it appears in plans.
func (s BuggifyPoint) String() string {
	names := [numSites]string{"commit-early", "commit-tiny", "fetch-spurious", "arena-drop", "checkpoint", "cold-drop", "share-end", "turn", "batch-placed", "filed-first", "read-spoilt"}
	return names[s]
}

// CoverageProbe is a state worth reaching in a campaign.
type CoverageProbe uint8

// The numMarks of core and of the simulator's nodes.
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
	ProbeLogsLag                      // so far that producers wait
	ProbeProduceCompletedAtDurableEnd // acks=1
	ProbeProduceLostLeader            // parked, and another broker leads now
	ProbeProduceLostTopic             // parked, and the topic is deleted
	ProbeFetchWokenByHighWatermark
	ProbeFetchWokenByAppend // a follower's
	ProbeFetchWokenByLeader // another epoch began
	ProbeFetchWokenByStart  // records were deleted
	ProbeFetchWokenByDeletion
	ProbeFetchAbandoned // its connection is gone
	ProbeFetchFailed    // answered with an error of a partition
	ProbeDeletionParked
	ProbeDeletionCompleted
	ProbeDeletionTimedOut
	ProbeDeletionLostLeader
	ProbeResponseMemoryFull  // what clients do not read has others wait
	ProbeBatchChecksumReused // a commit takes over the checksum that a large batch has brought
	ProbeWrittenBackInPlace  // whole blocks of a batch went to its file from where they lay in the journal's memory
	ProbeSegmentsGrown       // the journal has larger segments from here on, for a large batch
	ProbeCompacted
	ProbeCompactionAborted
	ProbeCompactionSkipped     // a segment that is damaged, or can't be opened
	ProbeOffsetMapFull         // a log has more keys than one pass has room for
	ProbeBlockRepaired         // that a crash may have torn
	ProbeLargeAppendsWritten   // a file had large appends before the journal knew of them
	ProbeLargeAppendsSynced    // files were synced, and the journal says so
	ProbeLargeAppendsTruncated // a power loss had taken some that were not
	ProbeLargeAppendsJournaled // the journal got them after all, because something else of their log was to be journalled
	ProbeGroupsLoaded          // a new coordinator reads its groups from the disk
	ProbeTransactionEnding     // a coordinator has written down how a transaction ends
	ProbeMarkersSent           // … and that is committed
	ProbeMarkersPartlyWritten  // … and some partitions have their markers
	ProbeMarkersWritten        // … and all of them
	ProbeMarkerAppended        // a leader has the marker of a transaction, and others may not have it yet
	ProbeTransactionVerified   // a leader was told that a partition is in a transaction, and has no record of it yet
	ProbeOffsetsStaged         // a coordinator of groups has offsets that a transaction may commit
	ProbeShareAcquired         // the leader of a partition has given records to a member of a share group, and written nothing of that
	ProbeShareStateWriting     // … has sent what became of records to who keeps that, and has no answer
	ProbeShareStateWritten     // who keeps the states of share groups has one committed, and has not answered
	ProbeShareStateInitialized // the coordinator of a share group was told that states have begun, and has not written that down
	numMarks
)

// NumCoverageProbes is the number of marks.
const NumCoverageProbes = int(numMarks)

// String returns the mark's name as it appears in a campaign's summary.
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
		"queue-given", "queue-writing", "queue-written", "queue-begun",
	}
	return names[m]
}

// NoProbe is the probe of the real world.
type NoProbe struct{}

// Chance is always false: the common path.
func (NoProbe) Chance(BuggifyPoint) bool { return false }

// Sometimes does nothing.
func (NoProbe) Sometimes(CoverageProbe) {}
