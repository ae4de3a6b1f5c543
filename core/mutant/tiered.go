package mutant

// Mutants of tiered storage.
const (
	EvictionMovesStart ID = iota + 2700
	ResetAtLocalStart
	EvictedWhenSent
	GreatestEndCounts
	EpochIgnored
	ObjectOfTwoEpochs
	OnlyWholeObjectsCount
	NamedByBaseAlone
	DeletesAnyEpoch
	DeletedWithoutMarker
	MarkerOfAnyEpoch
	OverlapCountsTwice
	MissingIsOutOfRange
	UploadsToEnd
	BootstrapWithoutProducers
	BootstrapInTwoEntries
	AbortsOfLocalLog
	FetchWaitsForStore
	LoadEndsWithFetch
	UnreadChunksEvicted
	ChunkNotChecked
	UploadBufferReused
	SearchesLocalOnly
	FutureHoldsSegment
	UploadsFromOldEnd
	UploadOutlivesEpoch
	SweptOnce
	SweptByStaleImage
	DropDeletesObjects
	CacheByTopicName
	DisableDeletesAll
	FirstBatchNotCompared
	GapEndsUpload
	ListsAtElection
	AnyClaimIsKnown
	AnyStoreWillDo
	EvictedUnread
	ReleasedByLeaderAlone
	GenerationIgnored
	DisablingRepeated
)

func tieredMutants() []Entry {
	const test = "sim TestTieredScenariosFindMutants"
	return []Entry{
		{
			ID: EvictionMovesStart, Name: "eviction-moves-start", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/storage", Profile: "tiered", Test: test, Loss: true,
			Origin: "eviction of local segments also advances the log start offset",
		},
		{
			ID: ResetAtLocalStart, Name: "reset-at-local-start", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/storage", Profile: "tiered", Test: test, Loss: true,
			Origin: "a log that must be emptied restarts at its local start, which gives up its remote records",
		},
		{
			ID: EvictedWhenSent, Name: "evicted-when-sent", Claim: "C23", Invariant: "TieredLost",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "segments are evicted once their upload has begun",
		},
		{
			ID: GreatestEndCounts, Name: "greatest-end-counts", Claim: "C23", Invariant: "TieredLost",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "the tiered end is the highest end of any object, despite a gap below it",
		},
		{
			ID: EpochIgnored, Name: "epoch-ignored", Claim: "C23", Invariant: "TieredLost",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "an object from a diverged history is trusted for its offsets",
		},
		{
			ID: ObjectOfTwoEpochs, Name: "object-of-two-epochs", Claim: "C23", Invariant: "TieredUncommitted",
			Package: "core/tier", Profile: "tiered", Test: test,
			Origin: "an object holds batches of several leader epochs",
		},
		{
			ID: OnlyWholeObjectsCount, Name: "only-whole-objects-count", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/tier", Profile: "tiered", Test: test,
			Origin: "an object is ignored if an unclean election has replaced its last records",
		},
		{
			ID: NamedByBaseAlone, Name: "named-by-base-alone", Claim: "C23", Invariant: "ObjectChanged",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "two leaders store different objects under one name",
		},
		{
			ID: DeletesAnyEpoch, Name: "deletes-any-epoch", Claim: "C23", Invariant: "TieredLost",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "a deposed leader deletes its successor's objects",
		},
		{
			ID: DeletedWithoutMarker, Name: "deleted-without-marker", Claim: "C23", Invariant: "TieredLost",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "objects are deleted before the new log start offset is in the object store",
		},
		{
			ID: MarkerOfAnyEpoch, Name: "marker-of-any-epoch", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "a deposed leader's start marker deletes records of a later leader epoch",
		},
		{
			ID: OverlapCountsTwice, Name: "overlap-counts-twice", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "records that are both local and remote count twice toward retention.bytes",
		},
		{
			ID: MissingIsOutOfRange, Name: "missing-is-out-of-range", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "a missing object is reported as OFFSET_OUT_OF_RANGE, so consumers skip it",
		},
		{
			ID: UploadsToEnd, Name: "uploads-to-end", Claim: "C23", Invariant: "TieredUncommitted",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "records above the last stable offset are uploaded",
		},
		{
			ID: BootstrapWithoutProducers, Name: "bootstrap-without-producers", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "a new replica starts from the object store without the producer state",
		},
		{
			ID: BootstrapInTwoEntries, Name: "bootstrap-in-two-entries", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/storage", Profile: "tiered", Test: test, Loss: true,
			Origin: "a new replica journals its start offsets and its producer state separately",
		},
		{
			ID: AbortsOfLocalLog, Name: "aborts-of-local-log", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/api", Profile: "tiered", Test: test, Loss: true,
			Origin: "remote records are served with the local log's aborted transactions",
		},
		{
			ID: FetchWaitsForStore, Name: "fetch-waits-for-store", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/api", Profile: "tiered", Test: test,
			Origin: "a fetch waits for a remote read although other partitions have records",
		},
		{
			ID: LoadEndsWithFetch, Name: "load-ends-with-fetch", Claim: "C23", Invariant: "NotInTime",
			Package: "core/tier", Profile: "tiered", Test: test,
			Origin: "a remote read is discarded if its fetch has timed out",
		},
		{
			ID: UnreadChunksEvicted, Name: "unread-chunks-evicted", Claim: "C23", Invariant: "CostsTooMuch",
			Package: "core/tier", Profile: "tiered", Test: test,
			Origin: "remote chunks are evicted from the cache before their readers return",
		},
		{
			ID: ChunkNotChecked, Name: "chunk-not-checked", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "bytes from the object store are served without a checksum comparison",
		},
		{
			ID: UploadBufferReused, Name: "upload-buffer-reused", Claim: "C23", Invariant: "ObjectChanged",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "an upload's memory is reused while a PUT that timed out may still read it",
		},
		{
			ID: SearchesLocalOnly, Name: "searches-local-only", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/api", Profile: "tiered", Test: test,
			Origin: "a search by timestamp ignores remote records",
		},
		{
			ID: FutureHoldsSegment, Name: "future-holds-segment", Claim: "C23", Invariant: "NotInTime",
			Package: "core/storage", Profile: "tiered", Test: test,
			Origin: "a timestamp in the future keeps an uploaded segment on disk",
		},
		{
			ID: UploadsFromOldEnd, Name: "uploads-from-old-end", Claim: "C23", Invariant: "NotInTime",
			Package: "core/tier", Profile: "tiered", Test: test,
			Origin: "uploads stop once the log start offset has passed the tiered end",
		},
		{
			ID: UploadOutlivesEpoch, Name: "upload-outlives-epoch", Claim: "C23", Invariant: "TieredUncommitted",
			Package: "core/tier", Profile: "tiered", Test: test,
			Origin: "an upload continues to read the log after a leader change",
		},
		{
			ID: SweptOnce, Name: "swept-once", Claim: "C23", Invariant: "NotInTime",
			Package: "core/tier", Profile: "tiered", Test: test,
			Origin: "a deleted topic's objects are listed only once, so a late PUT remains",
		},
		{
			ID: SweptByStaleImage, Name: "swept-by-stale-image", Claim: "C23", Invariant: "TieredLost",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "a broker with stale metadata deletes the objects of a new topic",
		},
		{
			ID: DropDeletesObjects, Name: "drop-deletes-objects", Claim: "C23", Invariant: "TieredLost",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "a replica that is reassigned away deletes the partition's objects",
		},
		{
			ID: CacheByTopicName, Name: "cache-by-topic-name", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "a recreated topic is served from its predecessor's cached objects",
		},
		{
			ID: DisableDeletesAll, Name: "disable-deletes-all", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "disabling tiered storage deletes objects that were uploaded after it was enabled again",
		},
		{
			ID: FirstBatchNotCompared, Name: "first-batch-not-compared", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "a data directory from a backup trusts objects of its own lost future",
		},
		{
			ID: GapEndsUpload, Name: "gap-ends-upload", Claim: "C23", Invariant: "NotInTime",
			Package: "core/tier", Profile: "tiered", Test: test,
			Origin: "uploads stop at an offset gap that compaction left",
		},
		{
			ID: ListsAtElection, Name: "lists-at-election", Claim: "C23", Invariant: "CostsTooMuch",
			Package: "core/tier", Profile: "tiered", Test: test,
			Origin: "each new leader lists its partition's objects at once",
		},
		{
			ID: AnyClaimIsKnown, Name: "any-claim-is-known", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/tier", Loss: true,
			Origin: "a backup of a running cluster takes what its processes stored later for its own",
		},
		{
			ID: AnyStoreWillDo, Name: "any-store-will-do", Claim: "C23", Invariant: "TieredLost",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "a broker with a mistyped URL uploads to another store than its peers",
		},
		{
			ID: EvictedUnread, Name: "evicted-unread", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "segments are evicted although their object was lost or corrupted after its upload",
		},
		{
			ID: ReleasedByLeaderAlone, Name: "released-by-leader-alone", Claim: "C23", Invariant: "TieredLost",
			Package: "core/tier", Loss: true,
			Origin: "turning tiering off deletes the objects whose records only the leader has on disk",
		},
		{
			ID: GenerationIgnored, Name: "generation-ignored", Claim: "C23", Invariant: "TieredLost",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "after tiering was off, segments are evicted to objects that are about to be deleted",
		},
		{
			ID: DisablingRepeated, Name: "disabling-repeated", Claim: "C23", Invariant: "UnlikeModel",
			Package: "core/tier", Profile: "tiered", Test: test, Loss: true,
			Origin: "each later leader of a topic whose tiering is off gives up its own remote records",
		},
	}
}
