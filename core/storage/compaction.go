package storage

import (
	"errors"
	"math/bits"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// Compaction keeps the newest record of each key (cleanup.policy=compact). One background task per
// directory compacts one log at a time, and no request waits for it. A pass has three phases:
//
//	map      find the newest offset of each key in the dirty range (compaction_offset_map.go)
//	write    write and sync new segments without the superseded records (compaction_filter.go)
//	swap     replace the old segments, in offset order, by journal entries (compaction_swap.go)
//
// An error before the journal entry aborts the pass and leaves the log unchanged. Neither the
// active segment nor anything that may still be truncated is compacted.

// CompactionOptions configure compaction. They correspond to Kafka's log.cleaner.* configs.
type CompactionOptions struct {
	Enabled        bool
	Backoff        time.Duration // the pause when there is nothing to compact
	KeyBytes       int           // the size limit of the offset map
	BytesPerSecond int64         // limits reads plus writes; 0 means unlimited
}

// logCompaction decides when one log is compacted, and swaps in and names the new segments.
//
// Invariant: a record has been removed only because of a newer record below offsetMapEnd, so a
// truncation below that offset must empty the log.
type logCompaction struct {
	log *Log

	// These four fields are checkpointed.
	cleanEnd          record.Offset // below it, no key has an older record left
	offsetMapEnd      record.Offset // the highest end of an offset map that compaction has used
	generation        uint32        // generation of the segment that compaction wrote last
	mayHaveKafkaNames bool          // a clean shutdown may have renamed the files, see compaction_file_names.go

	inPass               bool          // the compactor is writing or removing the log's files
	orphansRemoved       bool          // files of passes that an earlier process abandoned are gone
	lastPassEnd          record.Offset // where the last pass of this process ended, including what it skipped
	pauses               int32         // callers that have paused compaction
	swaps                int32         // segment replacements in this process
	purges               uint32        // those of them that may have removed tombstones or markers
	lastErrorSum         uint32        // checksum of the last error of a pass, so that it is logged once
	retainTombstonesFrom func() record.Offset
}

// compactorState is the state of a directory's compaction task.
//
// Invariant: no segment is replaced until a durable checkpoint has the compaction format.
type compactorState struct {
	formatInUse      bool // checkpoints and the journal use the formats that compaction needs
	formatRequested  bool // the next checkpoint switches to them
	wake             *task.Signal
	awaitsCheckpoint bool // the next checkpoint raises wake when it ends
	scratch          filterScratch
	closedBytes      int64 // the closed segments of all compacted logs, as of the last dirtiestLog
	reserve          compactionReserve
}

// PauseCompaction suspends compaction of the log until release is called, so that the caller can
// replay the log without records disappearing.
func (l *Log) PauseCompaction() (release func()) {
	l.compaction.pauses++
	released := false
	return func() {
		if !released {
			released = true
			l.compaction.pauses--
		}
	}
}

// RetainTombstonesFrom makes compaction keep all tombstones at or above the offset that f returns,
// however old they are. A replica that has not fetched them yet would otherwise have to copy the
// log again (rule S33).
func (l *Log) RetainTombstonesFrom(f func() record.Offset) { l.compaction.retainTombstonesFrom = f }

// ConfigureCompaction changes the compaction options. It ignores Enabled, which is fixed when the
// directory is opened.
func (d *Directory) ConfigureCompaction(o CompactionOptions) {
	o.Enabled = d.options.Compaction.Enabled
	if o != d.options.Compaction {
		d.options.Compaction = o
		d.compactor.wake.Raise() // the current backoff may be too long now
	}
}

// runCompactor repeatedly compacts the dirtiest log, until the directory fails or closes.
func (d *Directory) runCompactor(t *task.Task) {
	for !d.stopping && d.journal.Failure() == nil {
		l, unsynced := d.dirtiestLog(t)
		if l == nil && unsynced { // on an idle broker the next checkpoint may be far off
			d.checkpointer.forced = true
			d.awaitCheckpoint(t)
			l, _ = d.dirtiestLog(t)
		}
		if d.IsFull() {
			d.expediteCompactedTrash()
		} else if !d.isDone() {
			d.growReserve(t, reserveBytesFor(d.compactor.closedBytes))
		}
		needsSpace := unsynced // sealing a segment writes its index files
		if l != nil {
			err := d.compactLog(t, l)
			if err == nil {
				continue
			}
			// The checkpoint that enables the format may have to grow.
			needsSpace = errors.Is(err, env.ErrNoSpace) || !d.hasCompactionFormat()
		}
		if needsSpace && d.IsFull() && !d.isDone() {
			d.compactWithReserve(t)
		}
		if !d.stopping && d.journal.Failure() == nil {
			d.compactor.wake.Wait(t, d.env.Loop.Now().Add(max(d.options.Compaction.Backoff, time.Millisecond)))
		}
	}
	d.tasks.done()
}

// awaitCheckpoint waits for the checkpoint that the caller has requested, but no longer than the
// backoff.
func (d *Directory) awaitCheckpoint(t *task.Task) {
	if d.stopping {
		return
	}
	d.compactor.awaitsCheckpoint = true
	d.checkpointer.wake.Raise()
	d.compactor.wake.Wait(t, d.env.Loop.Now().Add(max(d.options.Compaction.Backoff, time.Millisecond)))
}

// dirtiestLog returns the log with the highest dirty ratio among those that are due for compaction,
// or nil. unsynced reports whether some log would be due if its segment files were synced. The
// next checkpoint syncs and seals those. It also removes orphaned files of logs that are not due.
func (d *Directory) dirtiestLog(t *task.Task) (dirtiest *Log, unsynced bool) {
	limit := int64(-1)
	wall := int64(d.env.Clock.Wall())
	d.compactor.closedBytes = 0
	logs := d.iterateLogs(t)
	for l := logs.next(); l != nil; l = logs.next() {
		if n := len(l.segments); l.config.Compact && n > 0 {
			d.compactor.closedBytes += l.bytes - int64(l.segments[n-1].size)
		}
		if l.config.Compact && l.config.Delete {
			logRetention{l}.enforce() // do not compact segments that retention would delete
		}
		if share, due := l.compaction.dirtyRatio(wall, true); due && share > limit {
			dirtiest, limit = l, share
		} else if !due {
			if _, needsSync := l.compaction.dirtyRatio(wall, false); needsSync {
				// Recovery can leave a closed segment unsealed although all its data is synced.
				// Checkpoints would then skip the log until its next append.
				unsynced, l.syncer.needsSeal = true, true
				l.markChanged()
			} else if l.compaction.mayHaveOrphans() && d.hasCompactionFormat() && !d.isDone() {
				// The log may never be due again. The next search retries after an error.
				l.compaction.inPass = true
				_ = l.compaction.ensureNoOrphans(t)
				l.compaction.inPass = false
			}
		}
	}
	return dirtiest, unsynced
}

// dirtyRatio returns the part of the cleanable range that was written since the last pass, in
// millionths, and whether the log is due for compaction (Kafka: LogToClean, LogCleanerManager). If
// durable is false, unsynced segments are treated as synced.
func (lc *logCompaction) dirtyRatio(wall int64, durable bool) (share int64, due bool) {
	l, c := lc.log, &lc.log.config
	if !c.Compact || l.alwaysSync || lc.pauses > 0 {
		return 0, false
	}
	end, from := lc.cleanableEnd(wall, durable), max(lc.cleanEnd, lc.lastPassEnd)
	all, dirty := int64(0), int64(0)
	for _, s := range l.segments {
		if s.end > end {
			break
		}
		all += int64(s.size)
		if s.end <= from {
			continue
		}
		if first := max(s.firstTimestamp, s.writeTimes.first); dirty == 0 && c.CompactionDue > 0 && first > 0 &&
			isOlderThan(wall, first, c.CompactionDue) {
			due = true
		}
		dirty += int64(s.size)
	}
	if dirty == 0 {
		return 0, false
	}
	high, low := bits.Mul64(uint64(dirty), 1_000_000)
	millionths, _ := bits.Div64(high, low, uint64(all))
	threshold := c.DirtyMillionths
	if l.bytes > c.CleanupLimits().RetentionBytes {
		threshold = min(threshold, oversizedDirtyMillionths)
	}
	return int64(millionths), due || int64(millionths) > threshold
}

// oversizedDirtyMillionths is the highest dirty ratio that a log above retention.bytes waits for. Only
// compacted segments count toward that limit (rule S28), so the log can exceed it by a quarter. A lower
// ratio would rewrite a log whose live keys fill the limit more often than once per quarter of its size.
const oversizedDirtyMillionths = 200_000

// cleanableEnd returns the offset below which the log may be compacted now. The segments below it
// are closed and synced, cannot be truncated any more, hold no open transaction, and are older than
// the agreed min.compaction.lag.ms.
func (lc *logCompaction) cleanableEnd(wall int64, durable bool) record.Offset {
	l := lc.log
	limits, now := l.AgreedCleanup(env.Timestamp(wall))
	end, stableEnd := l.LocalStart(), min(l.LastStableOffset(l.offsets.HighWatermark()), l.DurableEnd())
	if durable && l.producers.Txns.LastCommitEnd() > l.offsets.SyncedEnd() {
		// If the journal is lost, a transaction whose commit marker is only there is aborted. Its records
		// must therefore not yet replace older values. The anchor is never above the synced end.
		stableEnd = min(stableEnd, l.producers.AnchorTxns.LastStableOffset(l.offsets.Anchor()))
	}
	if mutant.On(mutant.CompactionAboveWatermark) {
		stableEnd = l.LastStableOffset(l.DurableEnd())
	}
	for i, s := range l.segments {
		young := limits.CompactionLagMs > 0 && now-l.retentionTimestamp(s) <= limits.CompactionLagMs
		unsynced := durable && (!s.sealed || s.end > l.offsets.SyncedEnd())
		if i == len(l.segments)-1 || unsynced || s.end > stableEnd || young {
			break
		}
		end = s.end
	}
	return end
}

// compactLog runs one pass over the log. A pass that fails is abandoned and retried later. Errors:
// errStale, I/O errors.
func (d *Directory) compactLog(t *task.Task, l *Log) error {
	if !d.enableCompactionFormat(t) {
		return errStale
	}
	p := &compactionPass{
		guard: l.guard(), end: l.compaction.cleanableEnd(int64(d.env.Clock.Wall()), true),
		started: d.env.Loop.Now(), rate: d.options.Compaction.BytesPerSecond,
	}
	if p.end <= max(l.compaction.cleanEnd, l.LocalStart()) { // the agreement ended after the log was chosen
		return errStale
	}
	err := p.run(t)
	if p.replaced > 0 {
		d.checkpointer.dueForCompaction = true
		d.checkpointer.wake.Raise()
	}
	switch {
	case err == nil:
		d.env.Probe.Hit(simhook.ProbeCompacted)
		return nil
	case errors.Is(err, errSync):
		d.journal.Fail(err) // the failed directory sync also covered other files
	case !errors.Is(err, errStale) && l.compaction.lastErrorSum != record.Checksum([]byte(err.Error())):
		l.compaction.lastErrorSum = record.Checksum([]byte(err.Error()))
		event.StorageCompactionFailed.Logf(d.env.Log,
			"compaction of %s was abandoned and will be retried: %v", l.Name, err)
	}
	d.env.Probe.Hit(simhook.ProbeCompactionAborted)
	return err
}

// enableCompactionFormat requests the journal and checkpoint formats that compaction needs, and
// reports whether a durable checkpoint has them. From then on, releases without compaction refuse
// to open the directory.
func (d *Directory) enableCompactionFormat(t *task.Task) bool {
	if !d.hasCompactionFormat() {
		d.compactor.formatRequested, d.checkpointer.dueForCompaction = true, true
		d.awaitCheckpoint(t)
	}
	return d.hasCompactionFormat() && !d.stopping && d.journal.Failure() == nil
}

// hasCompactionFormat reports whether segments may be replaced. The journal's format alone does not show
// that, because large appends raise it too.
func (d *Directory) hasCompactionFormat() bool {
	return d.compactor.formatInUse && d.journal.Allows(journal.Replaced)
}
