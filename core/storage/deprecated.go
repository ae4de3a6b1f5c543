package storage

import (
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

// This file keeps former exported names compiling.

// Deprecated: Use AwaitCapacity.
func (d *Directory) AwaitRoom(f func()) { d.AwaitCapacity(f) }

// Deprecated: Use VerifyBatches.
func (d *Directory) Examine(t *task.Task) (batches, bytes int64, err error) {
	return d.VerifyBatches(t)
}

// Deprecated: Use Path.
func (d *Directory) Folder() string { return d.Path() }

// Deprecated: Use NoLossDetected.
func (d *Directory) KeptPromises() bool { return d.NoLossDetected() }

// Deprecated: Use OpenCount.
func (d *Directory) Opened() uint64 { return d.OpenCount() }

// Deprecated: Use ReturnedFromKafka.
func (d *Directory) Returns() bool { return d.ReturnedFromKafka() }

// Deprecated: Use CorruptRangeReport.
type DoubtReport = CorruptRangeReport

// Deprecated: Use InspectResult.
type Inspected = InspectResult

// Deprecated: Use TimestampMatch.
type Located = TimestampMatch

// Deprecated: Use CheckProducerEpoch.
func (l *Log) CheckWriter(producer int64, epoch int16) error {
	return l.CheckProducerEpoch(producer, epoch)
}

// Deprecated: Use LastStableOffset.
func (l *Log) CommittedEnd(highWatermark record.Offset) record.Offset {
	return l.LastStableOffset(highWatermark)
}

// Deprecated: Use CorruptRanges.
func (l *Log) Doubts() [][2]record.Offset { return l.CorruptRanges() }

// Deprecated: Use CompletedTransactions.
func (l *Log) EndedOf(producer int64) int { return l.CompletedTransactions(producer) }

// Deprecated: Use ApplyRetention.
func (l *Log) Expire(wall env.Timestamp, limit record.Offset) int {
	return l.ApplyRetention(wall, limit)
}

// Deprecated: Use DeleteSnapshots.
func (l *Log) ForgetSnapshots(t *task.Task, before record.Offset) error {
	return l.DeleteSnapshots(t, before)
}

// Deprecated: Use PauseCompaction.
func (l *Log) HoldCompaction() (release func()) { return l.PauseCompaction() }

// Deprecated: Use InTransaction.
func (l *Log) IsWithin(producer int64, epoch int16) bool { return l.InTransaction(producer, epoch) }

// Deprecated: Use RetainTombstonesFrom.
func (l *Log) KeepDeletes(f func() record.Offset) { l.RetainTombstonesFrom(f) }

// Deprecated: Use WriteSnapshot.
func (l *Log) KeepSnapshot(t *task.Task, s MetadataSnapshot, p []byte) error {
	return l.WriteSnapshot(t, s, p)
}

// Deprecated: Use KnownHighWatermark.
func (l *Log) KnownCommitted() record.Offset { return l.KnownHighWatermark() }

// Deprecated: Use CheckCapacity.
func (l *Log) MayAppend(size int) error { return l.CheckCapacity(size) }

// Deprecated: Use CheckTransactionFormat.
func (l *Log) MayTransact() error { return l.CheckTransactionFormat() }

// Deprecated: Use GapEnd.
func (l *Log) MissingTo(from record.Offset) record.Offset { return l.GapEnd(from) }

// Deprecated: Use AdvanceStart.
func (l *Log) MoveStart(start record.Offset) { l.AdvanceStart(start) }

// Deprecated: Use OnDurable.
func (l *Log) OnStable(f func()) { l.OnDurable(f) }

// Deprecated: Use TransactionStart.
func (l *Log) OpenSince(producer int64) record.Offset { return l.TransactionStart(producer) }

// Deprecated: Use SkipCorruption.
func (l *Log) PastDamage(offset record.Offset) record.Offset { return l.SkipCorruption(offset) }

// Deprecated: Use AwaitDirCheckpointed.
func (l *Log) SecureFolder(t *task.Task) error { return l.AwaitDirCheckpointed(t) }

// Deprecated: Use AdvanceHighWatermark.
func (l *Log) Settle(offset record.Offset) { l.AdvanceHighWatermark(offset) }

// Deprecated: Use DurableEnd.
func (l *Log) StableEnd() record.Offset { return l.DurableEnd() }

// Deprecated: Use DurableStart.
func (l *Log) StableStart() record.Offset { return l.DurableStart() }

// Deprecated: Use QuorumStateCodec.
type VoteForms = QuorumStateCodec

// Deprecated: Use TrashReport.
type WasteReport = TrashReport
