package env

// Site is a place in core where the simulator may ask for the rare path.
type Site uint8

// The numSites of core.
const (
	SiteCommitEarly   Site = iota // seal a commit though the previous one is not stable yet
	SiteCommitTiny                // let only one entry into a commit
	SiteFetchSpurious             // wake a parked fetch without reason
	SiteArenaDrop                 // drop every droppable chunk, so that reads go to the journal
	SiteCheckpoint                // fill everything and write a checkpoint, though there is room
	SiteColdDrop                  // forget what was read from partition files
	SiteShareEnd                  // let other things happen in the middle of a walk through all logs
	SiteTurn                      // let other things happen in the middle of a request
	SiteBatchPlaced               // have a batch that is not large begin within a block of the journal as it will in its file
	SiteFiledFirst                // have a large append go to its file first, though the disk is not busy
	SiteReadSpoilt                // lend a reader of records a copy, and spoil that as soon as he has looked at it
	numSites
)

// Sites is the number of sites.
const Sites = int(numSites)

// String returns the site's name as it appears in plans.
func (s Site) String() string {
	names := [numSites]string{"commit-early", "commit-tiny", "fetch-spurious", "arena-drop", "checkpoint", "cold-drop", "share-end", "turn", "batch-placed", "filed-first", "read-spoilt"}
	return names[s]
}

// Mark is a state worth reaching in a campaign.
type Mark uint8

// The numMarks of core and of the simulator's nodes.
const (
	MarkCommitStable Mark = iota
	MarkCommitGrouped
	MarkJournalRolled
	MarkRecoveredTornTail
	MarkRecoveredClean
	MarkColdRead
	MarkProduceParked
	MarkProduceAnsweredAtHW
	MarkProduceTimedOut
	MarkProduceDuplicate
	MarkProduceDuplicateParked
	MarkFetchParked
	MarkFetchWoken
	MarkFetchTimedOut
	MarkFollowerFetched
	MarkFollowerTruncated
	MarkLeaderChanged
	MarkEpochFenced
	MarkJournalFull
	MarkStepOfMany
	MarkJournalRecycled
	MarkCheckpointWritten
	MarkCheckpointFallback
	MarkCommitDamaged
	MarkLogFilled
	MarkSegmentRolled
	MarkSegmentRolledByTime
	MarkSegmentSealed
	MarkSegmentDeleted
	MarkSegmentExpired
	MarkFileRead
	MarkIndexLoaded
	MarkIndexRebuilt
	MarkDoubtFound
	MarkDoubtRefused
	MarkLogStartMoved
	MarkLogDropped
	MarkProducerExpired
	MarkDiskFull
	MarkScrubbed
	MarkCutBelowFilled
	MarkProduceHeld
	MarkCommitCarried
	MarkReadAhead
	MarkLogsLag                    // so far that producers wait
	MarkProduceAnsweredAtStableEnd // acks=1
	MarkProduceLostLeader          // parked, and another broker leads now
	MarkProduceLostTopic           // parked, and the topic is deleted
	MarkFetchWokenByHighWatermark
	MarkFetchWokenByAppend // a follower's
	MarkFetchWokenByLeader // another epoch began
	MarkFetchWokenByStart  // records were deleted
	MarkFetchWokenByDeletion
	MarkFetchAbandoned // its connection is gone
	MarkFetchFailed    // answered with an error of a partition
	MarkDeletionParked
	MarkDeletionAnswered
	MarkDeletionTimedOut
	MarkDeletionLostLeader
	MarkAnswersCrowded // what clients do not read has others wait
	MarkBatchSummed    // a commit takes over the checksum that a large batch has brought
	MarkFilledInPlace  // whole blocks of a batch went to its file from where they lay in the journal's memory
	MarkSegmentsGrown  // the journal has larger segments from here on, for a large batch
	MarkCompacted
	MarkCompactionGivenUp
	MarkCompactionPassedOver // a segment that is damaged, or can't be opened
	MarkKeysFull             // a log has more keys than one pass has room for
	MarkBlockMended          // that a crash may have torn
	MarkAppendsFiled         // a file had large appends before the journal knew of them
	MarkAppendsProved        // files were synced, and the journal says so
	MarkAppendsCut           // a power loss had taken some that were not
	MarkAppendsEntered       // the journal got them after all, because something else of their log was to be journalled
	MarkGroupsRead           // a new coordinator reads its groups from the disk
	MarkTransactionEnding    // a coordinator has written down how a transaction ends
	MarkMarkersSent          // … and that is committed
	MarkMarkersHalf          // … and some partitions have their markers
	MarkMarkersWritten       // … and all of them
	MarkMarkerAppended       // a leader has the marker of a transaction, and others may not have it yet
	MarkBatchEnlisted        // a leader was told that a partition is in a transaction, and has no record of it yet
	MarkOffsetsStaged        // a coordinator of groups has offsets that a transaction may commit
	MarkQueueGiven           // the leader of a partition has given records to a member of a share group, and written nothing of that
	MarkQueueWriting         // … has sent what became of records to who keeps that, and has no answer
	MarkQueueWritten         // who keeps the states of share groups has one committed, and has not answered
	MarkQueueBegun           // the coordinator of a share group was told that states have begun, and has not written that down
	numMarks
)

// Marks is the number of marks.
const Marks = int(numMarks)

// String returns the mark's name as it appears in a campaign's summary.
func (m Mark) String() string {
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
func (NoProbe) Chance(Site) bool { return false }

// Sometimes does nothing.
func (NoProbe) Sometimes(Mark) {}
