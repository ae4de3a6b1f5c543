package storage

import (
	"fmt"

	"barnabas/core/mutant"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// A sync costs about the same for one small write as for a large one, and a new partition directory
// needs five. So while many logs await writeback, small writes are deferred: their files are closed
// without a sync, and one sync of the whole file system makes them durable together with their
// names and directories (rule J18). Until then the journal keeps their batches, as it does for any
// write that is not synced.

// deferredSync numbers the syncs of the file system, from 1. A deferred write records the number of
// the next one to begin, which is the first that covers it.
//
// Invariant: completed ≤ begun ≤ completed+1, and a log's synced end passes a deferred write only
// once completed has reached the write's number.
type deferredSync struct {
	begun, completed uint64
	mutex            taskMutex // held during a sync
	isActive         bool      // small writes are deferred until the next sync begins
	awaitingLogs     int       // see countAwaitingLog
	exporting        bool      // the export defers all its syncs, see exportLogs
}

// maxDeferredWriteBytes is the size up to which a write is deferred. Larger ones have enough bytes
// to amortize a sync of their own.
const maxDeferredWriteBytes = 128 << 10

// minDeferredDirectBytes is the size from which a deferred write may bypass the page cache, because
// allocating its pages would cost more than a write to the device.
const minDeferredDirectBytes = 8 << 10

// deferSyncsIfMany starts to defer syncs if that many logs would need one, and reports whether
// they are deferred.
func (d *Directory) deferSyncsIfMany(logs int) bool {
	d.deferred.isActive = d.deferred.isActive || logs >= d.knobs.syncAllLogs && d.env.Disk.Describe().CanSyncAll
	return d.deferred.isActive
}

// canDefer reports whether a write to the segment is deferred. A sync of the file system can
// take seconds, so that excludes the logs whose acknowledgements may have to wait for a sync.
func (sy *logSyncer) canDefer(s *logSegment, bytes int) bool {
	l, d := sy.log, sy.log.directory
	return bytes <= maxDeferredWriteBytes && !s.unsynced && !l.alwaysSync && len(l.large.pending) == 0 &&
		!l.large.verifying && d.deferSyncsIfMany(d.writeback.ageQueue.Len())
}

// hasDeferredWrites reports whether some write of the log awaits a sync of the file system.
func (sy *logSyncer) hasDeferredWrites() bool {
	return sy.syncAll > sy.log.directory.deferred.completed
}

// deferSync records a completed deferred write, and returns the number of the sync that covers it.
func (sy *logSyncer) deferSync() uint64 {
	sy.syncAll = sy.log.directory.deferred.begun + 1
	return sy.syncAll
}

// awaitingLogsFactor is how many logs that await a checkpoint request one, as a multiple of the
// number of logs from which syncs are deferred.
const awaitingLogsFactor = 8

// countAwaitingLog requests a checkpoint for every few thousand logs that await one: to resume
// their writeback, or to record a new directory, which a crash would make them create again.
func (d *Directory) countAwaitingLog() {
	if d.deferred.awaitingLogs++; d.deferred.awaitingLogs >= awaitingLogsFactor*d.knobs.syncAllLogs {
		d.requestCheckpointForLogs()
	}
}

func (d *Directory) requestCheckpointForLogs() {
	d.deferred.awaitingLogs, d.checkpointer.dueForLogs = 0, true
	d.checkpointer.wake.Raise()
}

// writeDeferred is writeParts without any sync. It leaves a tiny new file at its exact size, so
// that the export need not trim it, and also the file of a log that may release its last block.
func (wb *logWriteback) writeDeferred(
	t *task.Task, s *logSegment, w *writeBuffer, position int64, g guard,
) (isTrimmed bool, err error) {
	l := wb.log
	if err := l.dir.createOnce(t, true); err != nil {
		return false, err
	}
	file, err := l.dir.openOrCreate(t, s)
	if err != nil {
		return false, err
	}
	defer l.directory.files.release(file)
	defer l.syncer.deferSync()
	l.directory.env.Probe.Hit(simhook.ProbeWriteDeferred)
	last := &w.batches[len(w.batches)-1]
	size := last.position + last.bytes
	mayRelease := func() bool { return !g.isStale() && last.end == l.End() && l.directory.releasesIdleBlocks() }
	if size-w.batches[0].position >= minDeferredDirectBytes && !mayRelease() {
		return false, wb.writeUnsynced(t, s, file, w.parts, position)
	}
	isTrimmed = !s.fileExists
	if isTrimmed {
		w.dropPadding()
	}
	err = writeCached(t, file, w.parts, position)
	if err == nil && !isTrimmed && mayRelease() {
		_, err = l.directory.remover().Truncate(removal.Padding, l.dir.segmentPath(s), file, int64(size)).Take(t)
		isTrimmed = true
	}
	return isTrimmed, err
}

// syncDeferred makes the log's deferred writes with numbers up to n durable. Errors: errSync.
func (sy *logSyncer) syncDeferred(t *task.Task, n uint64) error {
	l := sy.log
	if mutant.On(mutant.DeferredWritesTrusted) {
		l.directory.deferred.completed = max(l.directory.deferred.completed, n)
	}
	if err := l.directory.syncAll(t, n); err != nil {
		return err
	}
	if l.dir.syncAll != 0 && l.dir.syncAll <= l.directory.deferred.completed {
		l.dir.syncAll = 0
		l.dir.setDurable(true)
	}
	return nil
}

// syncAll returns once the sync of the file system with number n has completed, and performs it if
// no other task does. A failure may have lost the writes of any file, so it takes the directory
// offline. Errors: errSync.
func (d *Directory) syncAll(t *task.Task, n uint64) error {
	s := &d.deferred
	if n <= s.completed {
		return nil
	}
	s.mutex.lock(t)
	defer s.mutex.unlock()
	if n <= s.completed || d.files.failure != nil {
		return d.files.failure
	}
	s.begun, s.isActive = s.begun+1, false
	if _, err := d.env.Disk.SyncAll().Take(t); err != nil {
		d.files.failure = fmt.Errorf("%w: %w", errSync, err)
		d.journal.Fail(d.files.failure)
		return d.files.failure
	}
	s.completed = s.begun
	d.env.Probe.Hit(simhook.ProbeSyncedAll)
	return nil
}
