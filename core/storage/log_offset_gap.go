package storage

import (
	"barnabas/core/internal/history"
	"barnabas/core/mutant"
	"barnabas/core/record"
)

// A new history must not reuse the offsets of lost records, because a consumer may still have one as
// its position. So a log whose leader epoch has skipped a history skips offsets too (rule S53).
//
// The gap is one empty batch, which keeps it atomic, and within a segment's relative offsets. It is
// appended with the first batch of the history, so that an idle partition shows no lag.

const (
	minOffsetGap    = 1_000_000_000 // exceeds the records that one partition has lost
	offsetsPerEpoch = 1000          // keeps a gap below 2^31, the most that a batch can span
)

// PendingGap returns how many offsets a leader of the epoch skips before its next batch.
func (l *Log) PendingGap(epoch record.LeaderEpoch) record.Offset {
	isPrivate := l.isCoordinator || isMetadataTopic(l.TopicID) // no client holds a position there
	if isPrivate || l.directory.env.HasDenseOffsets || !history.WasRebuiltBetween(0, int32(epoch)) {
		return 0
	}
	if mutant.On(mutant.RecoveryReusesOffsets) {
		return 0
	}
	lastWritten := max(l.epochs.At(l.End()-1), l.epochs.Before())
	if !history.WasRebuiltBetween(int32(lastWritten), int32(epoch)) {
		return 0
	}
	// The epoch counts the seconds until the recovery, so a later one from the same backup skips more.
	return minOffsetGap + record.Offset(epoch%history.EpochGap)*offsetsPerEpoch
}
