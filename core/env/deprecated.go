package env

// This file keeps former exported names compiling.

// Deprecated: Use RetentionClock.
type Ages = RetentionClock

// Deprecated: Use ErrNoResponse.
var ErrNoAnswer = ErrNoResponse

// Deprecated: Use PressureHandler.
type Hurried = PressureHandler

// Deprecated: Use InlineWorkers.
type Inline = InlineWorkers

// Deprecated: Use GuessProtocol.
func (e *LengthError) Speaks() string { return e.GuessProtocol() }

// Deprecated: Use Min.
func (l Limit) Least() int { return l.Min() }

// Deprecated: Use Default.
func (l Limit) Usual() int { return l.Default() }

// Deprecated: Use LimitAgingScan.
const LimitAgeingScan = LimitAgingScan

// Deprecated: Use LimitQueuedBehindPoll.
const LimitAhead = LimitQueuedBehindPoll

// Deprecated: Use LimitColdRetained.
const LimitColdKept = LimitColdRetained

// Deprecated: Use LimitWritebackBytes.
const LimitFillBytes = LimitWritebackBytes

// Deprecated: Use LimitPartitionsPerStep.
const LimitTurn = LimitPartitionsPerStep

// Deprecated: Use LimitBackgroundPartitions.
const LimitVisit = LimitBackgroundPartitions

// Deprecated: Use ViewInspector.
type Look = ViewInspector

// Deprecated: Use CoverageProbe.
type Mark = CoverageProbe

// Deprecated: Use ProbeResponseMemoryFull.
const MarkAnswersCrowded = ProbeResponseMemoryFull

// Deprecated: Use ProbeLargeAppendsTruncated.
const MarkAppendsCut = ProbeLargeAppendsTruncated

// Deprecated: Use ProbeLargeAppendsJournaled.
const MarkAppendsEntered = ProbeLargeAppendsJournaled

// Deprecated: Use ProbeLargeAppendsWritten.
const MarkAppendsFiled = ProbeLargeAppendsWritten

// Deprecated: Use ProbeLargeAppendsSynced.
const MarkAppendsProved = ProbeLargeAppendsSynced

// Deprecated: Use ProbeTransactionVerified.
const MarkBatchEnlisted = ProbeTransactionVerified

// Deprecated: Use ProbeBatchChecksumReused.
const MarkBatchSummed = ProbeBatchChecksumReused

// Deprecated: Use ProbeBlockRepaired.
const MarkBlockMended = ProbeBlockRepaired

// Deprecated: Use ProbeCheckpointFallback.
const MarkCheckpointFallback = ProbeCheckpointFallback

// Deprecated: Use ProbeCheckpointWritten.
const MarkCheckpointWritten = ProbeCheckpointWritten

// Deprecated: Use ProbeColdRead.
const MarkColdRead = ProbeColdRead

// Deprecated: Use ProbeCommitCarried.
const MarkCommitCarried = ProbeCommitCarried

// Deprecated: Use ProbeCommitCorrupt.
const MarkCommitDamaged = ProbeCommitCorrupt

// Deprecated: Use ProbeCommitGrouped.
const MarkCommitGrouped = ProbeCommitGrouped

// Deprecated: Use ProbeCommitDurable.
const MarkCommitStable = ProbeCommitDurable

// Deprecated: Use ProbeCompacted.
const MarkCompacted = ProbeCompacted

// Deprecated: Use ProbeCompactionAborted.
const MarkCompactionGivenUp = ProbeCompactionAborted

// Deprecated: Use ProbeCompactionSkipped.
const MarkCompactionPassedOver = ProbeCompactionSkipped

// Deprecated: Use ProbeTruncatedBelowFileEnd.
const MarkCutBelowFilled = ProbeTruncatedBelowFileEnd

// Deprecated: Use ProbeDeletionCompleted.
const MarkDeletionAnswered = ProbeDeletionCompleted

// Deprecated: Use ProbeDeletionLostLeader.
const MarkDeletionLostLeader = ProbeDeletionLostLeader

// Deprecated: Use ProbeDeletionParked.
const MarkDeletionParked = ProbeDeletionParked

// Deprecated: Use ProbeDeletionTimedOut.
const MarkDeletionTimedOut = ProbeDeletionTimedOut

// Deprecated: Use ProbeDiskFull.
const MarkDiskFull = ProbeDiskFull

// Deprecated: Use ProbeCorruptRangeFound.
const MarkDoubtFound = ProbeCorruptRangeFound

// Deprecated: Use ProbeCorruptRangeRejected.
const MarkDoubtRefused = ProbeCorruptRangeRejected

// Deprecated: Use ProbeEpochFenced.
const MarkEpochFenced = ProbeEpochFenced

// Deprecated: Use ProbeFetchAbandoned.
const MarkFetchAbandoned = ProbeFetchAbandoned

// Deprecated: Use ProbeFetchFailed.
const MarkFetchFailed = ProbeFetchFailed

// Deprecated: Use ProbeFetchParked.
const MarkFetchParked = ProbeFetchParked

// Deprecated: Use ProbeFetchTimedOut.
const MarkFetchTimedOut = ProbeFetchTimedOut

// Deprecated: Use ProbeFetchWoken.
const MarkFetchWoken = ProbeFetchWoken

// Deprecated: Use ProbeFetchWokenByAppend.
const MarkFetchWokenByAppend = ProbeFetchWokenByAppend

// Deprecated: Use ProbeFetchWokenByDeletion.
const MarkFetchWokenByDeletion = ProbeFetchWokenByDeletion

// Deprecated: Use ProbeFetchWokenByHighWatermark.
const MarkFetchWokenByHighWatermark = ProbeFetchWokenByHighWatermark

// Deprecated: Use ProbeFetchWokenByLeader.
const MarkFetchWokenByLeader = ProbeFetchWokenByLeader

// Deprecated: Use ProbeFetchWokenByStart.
const MarkFetchWokenByStart = ProbeFetchWokenByStart

// Deprecated: Use ProbeFileRead.
const MarkFileRead = ProbeFileRead

// Deprecated: Use ProbeWrittenBackInPlace.
const MarkFilledInPlace = ProbeWrittenBackInPlace

// Deprecated: Use ProbeFollowerFetched.
const MarkFollowerFetched = ProbeFollowerFetched

// Deprecated: Use ProbeFollowerTruncated.
const MarkFollowerTruncated = ProbeFollowerTruncated

// Deprecated: Use ProbeGroupsLoaded.
const MarkGroupsRead = ProbeGroupsLoaded

// Deprecated: Use ProbeIndexLoaded.
const MarkIndexLoaded = ProbeIndexLoaded

// Deprecated: Use ProbeIndexRebuilt.
const MarkIndexRebuilt = ProbeIndexRebuilt

// Deprecated: Use ProbeJournalFull.
const MarkJournalFull = ProbeJournalFull

// Deprecated: Use ProbeJournalRecycled.
const MarkJournalRecycled = ProbeJournalRecycled

// Deprecated: Use ProbeJournalRolled.
const MarkJournalRolled = ProbeJournalRolled

// Deprecated: Use ProbeOffsetMapFull.
const MarkKeysFull = ProbeOffsetMapFull

// Deprecated: Use ProbeLeaderChanged.
const MarkLeaderChanged = ProbeLeaderChanged

// Deprecated: Use ProbeLogDropped.
const MarkLogDropped = ProbeLogDropped

// Deprecated: Use ProbeLogWrittenBack.
const MarkLogFilled = ProbeLogWrittenBack

// Deprecated: Use ProbeLogStartMoved.
const MarkLogStartMoved = ProbeLogStartMoved

// Deprecated: Use ProbeLogsLag.
const MarkLogsLag = ProbeLogsLag

// Deprecated: Use ProbeMarkerAppended.
const MarkMarkerAppended = ProbeMarkerAppended

// Deprecated: Use ProbeMarkersPartlyWritten.
const MarkMarkersHalf = ProbeMarkersPartlyWritten

// Deprecated: Use ProbeMarkersSent.
const MarkMarkersSent = ProbeMarkersSent

// Deprecated: Use ProbeMarkersWritten.
const MarkMarkersWritten = ProbeMarkersWritten

// Deprecated: Use ProbeOffsetsStaged.
const MarkOffsetsStaged = ProbeOffsetsStaged

// Deprecated: Use ProbeProduceCompletedAtHW.
const MarkProduceAnsweredAtHW = ProbeProduceCompletedAtHW

// Deprecated: Use ProbeProduceCompletedAtDurableEnd.
const MarkProduceAnsweredAtStableEnd = ProbeProduceCompletedAtDurableEnd

// Deprecated: Use ProbeProduceDuplicate.
const MarkProduceDuplicate = ProbeProduceDuplicate

// Deprecated: Use ProbeProduceDuplicateParked.
const MarkProduceDuplicateParked = ProbeProduceDuplicateParked

// Deprecated: Use ProbeProduceHeld.
const MarkProduceHeld = ProbeProduceHeld

// Deprecated: Use ProbeProduceLostLeader.
const MarkProduceLostLeader = ProbeProduceLostLeader

// Deprecated: Use ProbeProduceLostTopic.
const MarkProduceLostTopic = ProbeProduceLostTopic

// Deprecated: Use ProbeProduceParked.
const MarkProduceParked = ProbeProduceParked

// Deprecated: Use ProbeProduceTimedOut.
const MarkProduceTimedOut = ProbeProduceTimedOut

// Deprecated: Use ProbeProducerExpired.
const MarkProducerExpired = ProbeProducerExpired

// Deprecated: Use ProbeShareStateInitialized.
const MarkQueueBegun = ProbeShareStateInitialized

// Deprecated: Use ProbeShareAcquired.
const MarkQueueGiven = ProbeShareAcquired

// Deprecated: Use ProbeShareStateWriting.
const MarkQueueWriting = ProbeShareStateWriting

// Deprecated: Use ProbeShareStateWritten.
const MarkQueueWritten = ProbeShareStateWritten

// Deprecated: Use ProbeReadAhead.
const MarkReadAhead = ProbeReadAhead

// Deprecated: Use ProbeRecoveredClean.
const MarkRecoveredClean = ProbeRecoveredClean

// Deprecated: Use ProbeRecoveredTornTail.
const MarkRecoveredTornTail = ProbeRecoveredTornTail

// Deprecated: Use ProbeScrubbed.
const MarkScrubbed = ProbeScrubbed

// Deprecated: Use ProbeSegmentDeleted.
const MarkSegmentDeleted = ProbeSegmentDeleted

// Deprecated: Use ProbeSegmentExpired.
const MarkSegmentExpired = ProbeSegmentExpired

// Deprecated: Use ProbeSegmentRolled.
const MarkSegmentRolled = ProbeSegmentRolled

// Deprecated: Use ProbeSegmentRolledByTime.
const MarkSegmentRolledByTime = ProbeSegmentRolledByTime

// Deprecated: Use ProbeSegmentSealed.
const MarkSegmentSealed = ProbeSegmentSealed

// Deprecated: Use ProbeSegmentsGrown.
const MarkSegmentsGrown = ProbeSegmentsGrown

// Deprecated: Use ProbeStepOfMany.
const MarkStepOfMany = ProbeStepOfMany

// Deprecated: Use ProbeTransactionEnding.
const MarkTransactionEnding = ProbeTransactionEnding

// Deprecated: Use NumCoverageProbes.
const Marks = NumCoverageProbes

// Deprecated: Use BuggifyPoint.
type Site = BuggifyPoint

// Deprecated: Use BuggifyArenaDrop.
const SiteArenaDrop = BuggifyArenaDrop

// Deprecated: Use BuggifyAlignBatch.
const SiteBatchPlaced = BuggifyAlignBatch

// Deprecated: Use BuggifyCheckpoint.
const SiteCheckpoint = BuggifyCheckpoint

// Deprecated: Use BuggifyColdDrop.
const SiteColdDrop = BuggifyColdDrop

// Deprecated: Use BuggifyCommitEarly.
const SiteCommitEarly = BuggifyCommitEarly

// Deprecated: Use BuggifyCommitTiny.
const SiteCommitTiny = BuggifyCommitTiny

// Deprecated: Use BuggifyFetchSpurious.
const SiteFetchSpurious = BuggifyFetchSpurious

// Deprecated: Use BuggifyDirectWrite.
const SiteFiledFirst = BuggifyDirectWrite

// Deprecated: Use BuggifyPoisonRead.
const SiteReadSpoilt = BuggifyPoisonRead

// Deprecated: Use BuggifyYieldInLogScan.
const SiteShareEnd = BuggifyYieldInLogScan

// Deprecated: Use BuggifyYieldInRequest.
const SiteTurn = BuggifyYieldInRequest

// Deprecated: Use NumBuggifyPoints.
const Sites = NumBuggifyPoints

// Deprecated: Use SetMaxFrameBytes.
func (s *Splitter) Allow(frameBytesMax int) { s.SetMaxFrameBytes(frameBytesMax) }

// Deprecated: Use Unfilled.
func (s *Splitter) Gap() []byte { return s.Unfilled() }

// Deprecated: Use Logger.
type Talk = Logger

// Deprecated: Use Workers.
type Work = Workers
