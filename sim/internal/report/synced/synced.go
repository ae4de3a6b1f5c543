// Package synced tells the pages which records a simulated disk has synced. A broker's durable end
// offset is only its belief: under durability=replicated it includes records in the page cache, and
// a bug or a disk that ignores syncs can make it wrong.
package synced

import (
	"io"
	"strings"

	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/simdisk"
)

// Disk has the method of simdisk.Machine that a Tracker needs. It does not affect the run.
type Disk interface {
	PeekFile(path string, durable bool) *io.SectionReader
}

// Tracker follows a disk during the life of one process. The zero value is ready for use.
type Tracker struct {
	reader  *ledger.SyncedReader // nil if it must be created again
	hasSync bool                 // a sync has completed since the last Update
	logs    map[uint64]ledger.SyncedLog
}

// OnProgress must be called for each disk operation.
func (t *Tracker) OnProgress(p simdisk.Progress) {
	if p.Stage != simdisk.Done || !simdisk.Kinds(simdisk.Syncs).Has(p.Kind) {
		return
	}
	t.hasSync = true
	isCheckpoint := strings.HasPrefix(p.Path, view.DataDir+"/journal-") && view.IsCheckpoint(p.Path)
	if isCheckpoint || p.Kind == simdisk.OpSyncAll || p.Kind == simdisk.OpSyncDir && p.Path == view.DataDir {
		t.reader = nil
	}
}

// Update reads what the disk has synced since the last call.
func (t *Tracker) Update(disk Disk) {
	switch {
	case t.reader == nil:
		t.reader = ledger.NewSyncedReader(func(name string, durable bool) *io.SectionReader {
			return disk.PeekFile(view.DataDir+"/"+name, durable)
		})
	case t.hasSync:
		t.reader.Advance()
	default:
		return
	}
	t.hasSync, t.logs = false, make(map[uint64]ledger.SyncedLog, len(t.logs))
}

// Stored returns the log with the number, as of the last Update.
func (t *Tracker) Stored(number uint64) ledger.SyncedLog {
	stored, isKnown := t.logs[number]
	if !isKnown {
		stored = t.reader.Log(number)
		t.logs[number] = stored
	}
	return stored
}

// End returns the offset below which an open log's records would survive a power loss, as of the
// last Update. previous is the last result for the log.
func (t *Tracker) End(log *storage.Log, previous record.Offset) record.Offset {
	stored := t.Stored(uint64(log.Number))
	end := record.Offset(stored.End)
	if hasOtherRecords(log, stored) { // the broker's durable end is no higher than the truncation
		end = min(end, previous, log.DurableEnd())
	}
	return min(max(end, log.LocalStart()), log.End())
}

// FirstNewlyAssumed returns the first offset that is not synced, and of which that is news if the broker
// considers it durable. The synced end falls if a disk loses its only durable copy of a record.
func FirstNewlyAssumed[T ~int64](oldSyncedEnd, oldDurableEnd, syncedEnd T) T {
	if syncedEnd < oldSyncedEnd {
		return syncedEnd
	}
	return max(oldDurableEnd, syncedEnd)
}

// hasOtherRecords reports whether the disk still has records that the broker has truncated.
func hasOtherRecords(log *storage.Log, stored ledger.SyncedLog) bool {
	last := record.Offset(stored.JournalEnd - 1)
	if last >= log.End() {
		return true
	}
	if last < log.Start() || stored.LastEpoch < 0 {
		return false
	}
	epoch := int32(log.Epochs().At(last))
	return epoch >= 0 && epoch != stored.LastEpoch
}
