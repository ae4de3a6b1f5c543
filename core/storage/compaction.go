package storage

import (
	"errors"
	"fmt"
	"math/bits"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// Compaction keeps, for each key, the newest record (cleanup.policy=compact). One task of the directory does it, one log at a time and
// one pass after the other; nobody waits for it.
//
//	learn     which offset is the newest of each key, from what is new since the last pass (compaction_offset_map.go)
//	write     segments beside the old ones, without what is superseded (compaction_filter.go), and make them durable
//	replace   the old ones by an entry in the journal, in the order of offsets (compaction_swap.go)
//
// Whatever goes wrong before the entry gives the pass up, and the log is as it was. The active segment is left alone, and so is what
// may still be cut off.

// CompactionOptions say how a directory compacts its logs. They are Kafka's settings log.cleaner.….
type CompactionOptions struct {
	Enabled        bool
	Backoff        time.Duration // between two looks for something to do
	KeyBytes       int           // for the table of keys
	BytesPerSecond int64         // read and written; 0: without bound
}

// compactionState tracks the compaction of one log.
//
// Invariant: a record has been removed only because of a newer record below offsetMapEnd, so a
// truncation below that offset must empty the log. The first four fields are checkpointed.
type compactionState struct {
	cleanEnd          record.Offset // below it, no key has an older record left
	offsetMapEnd      record.Offset // the highest end of an offset map that compaction has used
	generation        uint32        // of the segment that compaction wrote last
	mayHaveKafkaNames bool          // a clean shutdown may have renamed the files, see compaction_file_names.go

	lastPassEnd          record.Offset // where the last pass of this process ended, including what it skipped
	pauses               int           // callers that have paused compaction
	orphansRemoved       bool          // files of passes that an earlier process abandoned are gone
	swaps                int           // segment replacements in this process
	lastError            string        // of the last pass that failed, so that it is logged once
	retainTombstonesFrom func() record.Offset
}

// compactorState is the state of a directory's compaction task.
//
// Invariant: no segment is replaced until a durable checkpoint has the compaction format.
type compactorState struct {
	formatInUse      bool // checkpoints and the journal use the formats that compaction needs
	formatRequested  bool // the next checkpoint switches to them
	wake             *task.Signal
	awaitsCheckpoint bool            // the next checkpoint raises wake when it ends
	scratch          []filterScratch // one for each worker thread
}

// PauseCompaction has the log left alone until release is called: who replays it needs everything in its place.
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

// RetainTombstonesFrom has records that delete a key stay from the offset on that f returns, however old: a replica that has not got them yet
// would keep the key.
func (l *Log) RetainTombstonesFrom(f func() record.Offset) { l.compaction.retainTombstonesFrom = f }

// ConfigureCompaction changes how logs are compacted from now on. Whether they are is decided when the directory is opened.
func (d *Directory) ConfigureCompaction(o CompactionOptions) {
	o.Enabled = d.options.Compaction.Enabled
	if o != d.options.Compaction {
		d.options.Compaction = o
		d.compactor.wake.Raise() // a long wait may be shorter now
	}
}

// runCompactor compacts what needs it most, until the directory fails or closes.
func (d *Directory) runCompactor(t *task.Task) {
	for !d.stopping && d.journal.Failure() == nil {
		l, unsynced := d.dirtiestLog(t)
		if l == nil && unsynced { // on a quiet broker the next checkpoint may be far away
			d.checkpointer.forced = true
			d.awaitCheckpoint(t)
			l, _ = d.dirtiestLog(t)
		}
		if l != nil && d.compactLog(t, l) {
			continue
		}
		if !d.stopping && d.journal.Failure() == nil {
			d.compactor.wake.Wait(t, d.env.Loop.Now().Add(max(d.options.Compaction.Backoff, time.Millisecond)))
		}
	}
	d.tasks.done()
}

// awaitCheckpoint waits for the checkpoint that the caller has made due, at most for the backoff.
func (d *Directory) awaitCheckpoint(t *task.Task) {
	if d.stopping {
		return
	}
	d.compactor.awaitsCheckpoint = true
	d.checkpointer.wake.Raise()
	d.compactor.wake.Wait(t, d.env.Loop.Now().Add(max(d.options.Compaction.Backoff, time.Millisecond)))
}

// dirtiestLog returns the log of which the greatest share is new, among those that are due, or nil.
// unsaved reports whether a log would be due if its segment files were durable.
func (d *Directory) dirtiestLog(t *task.Task) (dirtiest *Log, unsynced bool) {
	limit := int64(-1)
	wall := int64(d.env.Clock.Wall())
	d.forEachLog(t, func(l *Log) {
		if l.config.Compact && l.config.Delete {
			l.ApplyRetention(d.env.Clock.Wall(), l.highWatermark) // old segments go before anybody compacts them
		}
		if share, due := l.dirtyRatio(wall, true); due && share > limit {
			dirtiest, limit = l, share
		} else if !due && !unsynced {
			_, due = l.dirtyRatio(wall, false)
			unsynced = unsynced || due
		}
	})
	return dirtiest, unsynced
}

// dirtyRatio returns which share of the log is new since its last pass, in millionths, of what may be compacted now; and whether that is
// enough for another one (Kafka: LogToClean, LogCleanerManager). Without durable, what its files do not have durably yet counts as if they had.
func (l *Log) dirtyRatio(wall int64, durable bool) (share int64, due bool) {
	c := &l.config
	if !c.Compact || l.alwaysSync || l.compaction.pauses > 0 {
		return 0, false
	}
	end, from := l.cleanableEnd(wall, durable), max(l.compaction.cleanEnd, l.compaction.lastPassEnd)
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
	return int64(millionths), due || int64(millionths) > c.DirtyMillionths
}

// cleanableEnd returns the offset up to which the log may be compacted now: closed segments that files have durably, that nobody may
// want to cut any more, whose transactions have ended, and that are old enough.
func (l *Log) cleanableEnd(wall int64, durable bool) record.Offset {
	end, stableEnd := l.start, min(l.LastStableOffset(l.highWatermark), l.durableEnd)
	for i, s := range l.segments {
		young := l.config.CompactionLag > 0 && !isOlderThan(wall, s.retentionTimestamp(wall), l.config.CompactionLag)
		unsynced := durable && (!s.sealed || s.end > l.writeback.syncedEnd)
		if i == len(l.segments)-1 || unsynced || s.end > stableEnd || young {
			break
		}
		end = s.end
	}
	return end
}

// compactLog makes a pass over the log, and says whether it got anywhere. A pass that fails is given up, and tried again later.
func (d *Directory) compactLog(t *task.Task, l *Log) bool {
	if !d.enableCompactionFormat(t) {
		return false
	}
	p := &compactionPass{
		log: l, version: l.version, end: l.cleanableEnd(int64(d.env.Clock.Wall()), true),
		started: d.env.Loop.Now(), rate: d.options.Compaction.BytesPerSecond,
	}
	err := p.run(t)
	if p.replaced > 0 {
		d.checkpointer.dueForCompaction = true
		d.checkpointer.wake.Raise()
	}
	switch {
	case err == nil:
		d.env.Probe.Sometimes(env.ProbeCompacted)
		return true
	case errors.Is(err, errSync):
		d.journal.Fail(err) // of the folder, which concerns others' files
	case !errors.Is(err, errStale) && l.compaction.lastError != err.Error():
		l.compaction.lastError = err.Error()
		d.env.Talk.Say(fmt.Sprintf("compaction of %s was given up, and will be tried again: %v", l.Name, err))
	}
	d.env.Probe.Sometimes(env.ProbeCompactionAborted)
	return false
}

// enableCompactionFormat has the journal and the state take the formats that compaction needs, and says whether a durable checkpoint has them: a
// version that does not know them refuses the folder from then on.
func (d *Directory) enableCompactionFormat(t *task.Task) bool {
	if !d.compactor.formatInUse || !d.journal.Allows(journal.Replaced) {
		d.compactor.formatRequested, d.checkpointer.dueForCompaction = true, true
		d.awaitCheckpoint(t)
	}
	return d.compactor.formatInUse && d.journal.Allows(journal.Replaced) && !d.stopping && d.journal.Failure() == nil
}
