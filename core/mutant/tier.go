package mutant

// Mutants of tiered storage.
var (
	RemoteReadersShareQueue = declare(Entry{
		Name: "remote-readers-share-queue", Claim: "C11", Invariant: "CostsTooMuch", Package: "core/tier",
		Origin: "a remote read waits until slow consumers have finished their chunks",
	})
	EvictedWhenSent = declare(Entry{
		Name: "evicted-when-sent", Claim: "C23", Invariant: "TieredLost",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "segments are evicted once their upload has begun",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	GreatestEndCounts = declare(Entry{
		Name: "greatest-end-counts", Claim: "C23", Invariant: "TieredLost",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "the tiered end is the highest end of any object, despite a gap below it",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	EpochIgnored = declare(Entry{
		Name: "epoch-ignored", Claim: "C23", Invariant: "TieredLost",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "an object from a diverged history is trusted for its offsets",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	ObjectOfTwoEpochs = declare(Entry{
		Name: "object-of-two-epochs", Claim: "C23", Invariant: "TieredUncommitted",
		Package: "core/tier", Profile: "tiered",
		Origin: "an object holds batches of several leader epochs",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	OnlyWholeObjectsCount = declare(Entry{
		Name: "only-whole-objects-count", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/tier", Profile: "tiered",
		Origin: "an object is ignored if an unclean election has replaced its last records",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	NamedByBaseAlone = declare(Entry{
		Name: "named-by-base-alone", Claim: "C23", Invariant: "ObjectChanged",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "two leaders store different objects under one name",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	DeletesAnyEpoch = declare(Entry{
		Name: "deletes-any-epoch", Claim: "C23", Invariant: "TieredLost",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "a deposed leader deletes its successor's objects",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	DeletedWithoutMarker = declare(Entry{
		Name: "deleted-without-marker", Claim: "C23", Invariant: "TieredLost",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "objects are deleted before the new log start offset is in the object store",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	MarkerOfAnyEpoch = declare(Entry{
		Name: "marker-of-any-epoch", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "a deposed leader's start marker deletes records of a later leader epoch",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	OverlapCountsTwice = declare(Entry{
		Name: "overlap-counts-twice", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "records that are both local and remote count twice toward retention.bytes",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	MissingIsOutOfRange = declare(Entry{
		Name: "missing-is-out-of-range", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "a missing object is reported as OFFSET_OUT_OF_RANGE, so consumers skip it",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	UploadsToEnd = declare(Entry{
		Name: "uploads-to-end", Claim: "C23", Invariant: "TieredUncommitted",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "records above the last stable offset are uploaded",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	BootstrapWithoutProducers = declare(Entry{
		Name: "bootstrap-without-producers", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "a new replica starts from the object store without the producer state",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	LoadEndsWithFetch = declare(Entry{
		Name: "load-ends-with-fetch", Claim: "C23", Invariant: "NotInTime", Package: "core/tier", Profile: "tiered",
		Origin: "a remote read is discarded if its fetch has timed out",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	UnreadChunksEvicted = declare(Entry{
		Name: "unread-chunks-evicted", Claim: "C23", Invariant: "CostsTooMuch",
		Package: "core/tier", Profile: "tiered",
		Origin: "remote chunks are evicted from the cache before their readers return",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	ChunkNotChecked = declare(Entry{
		Name: "chunk-not-checked", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "bytes from the object store are served without a checksum comparison",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	UploadBufferReused = declare(Entry{
		Name: "upload-buffer-reused", Claim: "C23", Invariant: "ObjectChanged",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "an upload's memory is reused while a PUT that timed out may still read it",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	UploadsFromOldEnd = declare(Entry{
		Name: "uploads-from-old-end", Claim: "C23", Invariant: "NotInTime", Package: "core/tier", Profile: "tiered",
		Origin: "uploads stop once the log start offset has passed the tiered end",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	UploadOutlivesEpoch = declare(Entry{
		Name: "upload-outlives-epoch", Claim: "C23", Invariant: "TieredUncommitted",
		Package: "core/tier", Profile: "tiered",
		Origin: "an upload continues to read the log after a leader change",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	SweptOnce = declare(Entry{
		Name: "swept-once", Claim: "C23", Invariant: "NotInTime", Package: "core/tier", Profile: "tiered",
		Origin: "a deleted topic's objects are listed only once, so a late PUT remains",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	SweptByStaleImage = declare(Entry{
		Name: "swept-by-stale-image", Claim: "C23", Invariant: "TieredLost",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "a broker with stale metadata deletes the objects of a new topic",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	DropDeletesObjects = declare(Entry{
		Name: "drop-deletes-objects", Claim: "C23", Invariant: "TieredLost",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "a replica that is reassigned away deletes the partition's objects",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	CacheByTopicName = declare(Entry{
		Name: "cache-by-topic-name", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "a recreated topic is served from its predecessor's cached objects",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	DisableDeletesAll = declare(Entry{
		Name: "disable-deletes-all", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "disabling tiered storage deletes objects that were uploaded after it was enabled again",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	FirstBatchNotCompared = declare(Entry{
		Name: "first-batch-not-compared", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "a data directory from a backup trusts objects of its own lost future",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	GapEndsUpload = declare(Entry{
		Name: "gap-ends-upload", Claim: "C23", Invariant: "NotInTime", Package: "core/tier", Profile: "tiered",
		Origin: "uploads stop at an offset gap that compaction left",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	ListsAtElection = declare(Entry{
		Name: "lists-at-election", Claim: "C23", Invariant: "CostsTooMuch", Package: "core/tier", Profile: "tiered",
		Origin: "each new leader lists its partition's objects at once",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	AnyClaimIsKnown = declare(Entry{
		Name: "any-claim-is-known", Claim: "C23", Invariant: "UnlikeModel", Package: "core/tier", Loss: true,
		Origin: "a backup of a running cluster takes what its processes stored later for its own",
	})
	CopyUsesStore = declare(Entry{
		Name: "copy-uses-store", Claim: "C23", Invariant: "UnlikeModel", Package: "core", Profile: "scenarios",
		Origin: "a copy of a stopped cluster deletes the objects of the original (rule R13)",
	})
	AnyStoreWillDo = declare(Entry{
		Name: "any-store-will-do", Claim: "C23", Invariant: "TieredLost",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "a broker with a mistyped URL uploads to another store than its peers",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	EvictedUnread = declare(Entry{
		Name: "evicted-unread", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "segments are evicted although their object was lost or corrupted after its upload",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	ReleasedByLeaderAlone = declare(Entry{
		Name: "released-by-leader-alone", Claim: "C23", Invariant: "TieredLost", Package: "core/tier", Loss: true,
		Origin: "turning tiering off deletes the objects whose records only the leader has on disk",
	})
	GenerationIgnored = declare(Entry{
		Name: "generation-ignored", Claim: "C23", Invariant: "TieredLost",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "after tiering was off, segments are evicted to objects that are about to be deleted",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	DisablingRepeated = declare(Entry{
		Name: "disabling-repeated", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/tier", Loss: true, Profile: "tiered",
		Origin: "each later leader of a topic whose tiering is off gives up its own remote records",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	RecoveryComparesOffsets = declare(Entry{
		Name: "recovery-compares-offsets", Claim: "C23", Invariant: "UnjustifiedBootstrap",
		Package: "core/tier", Profile: "compound-faults",
		Origin: "a recovering leader compares its log with the store by end offset, and ignores leader epochs (rule R12)",
	})
	ClaimReused = declare(Entry{
		Name: "claim-reused", Claim: "C23", Invariant: "StoredWithoutClaim",
		Package: "core/tier", Profile: "tiered",
		Origin: "a process's first claim covers all its later uploads, so a backup of it cannot tell that it is stale (rule R9)",
	})
)
