package simhook

import "slices"

// BuggifyPoint is a place in core where the simulator can force a rare but legal path, as with
// FoundationDB's BUGGIFY.
type BuggifyPoint uint16

var pointNames []string //core:variable written only while the package is initialized

func point(name string) BuggifyPoint {
	pointNames = append(pointNames, name)
	return BuggifyPoint(len(pointNames) - 1)
}

// BuggifyPointNames returns the names of all buggify points, indexed by BuggifyPoint.
func BuggifyPointNames() []string { return slices.Clone(pointNames) }

// String returns the buggify point's name as it appears in plans.
func (p BuggifyPoint) String() string { return pointNames[p] }

// The buggify points of core. A new one goes last.
var (
	// BuggifyCommitEarly: seal a journal commit before the previous one is durable.
	BuggifyCommitEarly = point("commit-early")
	// BuggifyCommitTiny: limit a journal commit to one entry.
	BuggifyCommitTiny = point("commit-tiny")
	// BuggifyFetchSpurious: wake a delayed fetch spuriously.
	BuggifyFetchSpurious = point("fetch-spurious")
	// BuggifyArenaDrop: drop all evictable arena chunks, so that reads go to the journal.
	BuggifyArenaDrop = point("arena-drop")
	// BuggifyCheckpoint: write back all logs and checkpoint before it is necessary.
	BuggifyCheckpoint = point("checkpoint")
	// BuggifyColdDrop: clear the cold read cache.
	BuggifyColdDrop = point("cold-drop")
	// BuggifyYieldInLogScan: yield during a pass over all logs.
	BuggifyYieldInLogScan = point("share-end")
	// BuggifyYieldInRequest: yield while handling a request.
	BuggifyYieldInRequest = point("turn")
	// BuggifyAlignBatch: give a small batch the same block alignment in the journal as in its file.
	BuggifyAlignBatch = point("batch-placed")
	// BuggifyDirectWrite: write a large append directly to its file even though the disk is idle.
	BuggifyDirectWrite = point("filed-first")
	// BuggifyPoisonRead: give a reader a copy of the records, and overwrite it after use.
	BuggifyPoisonRead = point("read-spoilt")
	// BuggifyPatchEarly: write the batches of a repair before enough have been fetched.
	BuggifyPatchEarly = point("patch-early")
	// BuggifySlowLoad: a coordinator waits before it replays its log, as after a failed read.
	BuggifySlowLoad = point("slow-load")
	// BuggifyHotLog: make a log hot, so that its small batches bypass the journal, without a queue.
	BuggifyHotLog = point("hot-log")
)
