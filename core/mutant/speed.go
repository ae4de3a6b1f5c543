package mutant

// Mutants of the paths that exist only for speed.
const (
	EvictedTailServed ID = iota + 2500
	HotGroupAcknowledged
	MetadataCacheStale
)

func speedMutants() []Entry {
	return []Entry{
		{
			ID: EvictedTailServed, Name: "evicted-tail-served",
			Origin: "reads still find a chunk whose memory the arena has returned (rule A1)",
			Claim:  "C5", Invariant: "CorruptBatch", Package: "core/storage/internal/journal",
		},
		{
			ID: HotGroupAcknowledged, Name: "hot-group-acknowledged",
			Origin: "the batches of a hot log are acknowledged while their group waits for more (rule J13)",
			Claim:  "C2", Invariant: "AckedOnDisk", Package: "core/storage",
		},
		{
			ID: MetadataCacheStale, Name: "metadata-cache-stale",
			Origin: "cached metadata survives a change of leader",
			Claim:  "C15", Invariant: "UnlikeModel", Package: "core/api",
		},
	}
}
