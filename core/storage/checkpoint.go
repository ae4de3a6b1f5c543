package storage

import (
	"errors"
	"time"

	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// retryDelay is the pause before an operation is retried after a shortage of space or descriptors
// (rule S5).
const retryDelay = 100 * time.Millisecond

// maxConcurrentSyncs limits how many logs are synced concurrently.
const maxConcurrentSyncs = 16

// checkpointerState is the state of a directory's checkpoint task.
//
// Invariant: at most one checkpoint is in progress, and the journal is never recycled beyond
// oldestSegment (rule J9).
type checkpointerState struct {
	wake *task.Signal

	position      journal.Location // the journal's position at the last checkpoint
	oldestSegment uint32           // the oldest journal segment that the last checkpoint needs
	marks         journal.Marks    // the journal's marks when the last checkpoint began

	begun, completed uint64 // the numbers of the last checkpoints that began and that succeeded

	// Reasons for the next checkpoint, besides the volume of the journal.
	forced             bool // write back everything
	unblocked          bool // something that prevented writeback has ended
	dueForCompaction   bool // to switch formats, or to release replaced files
	dueForLargeAppends bool // to switch formats
	dueForTransactions bool // to switch formats
	dueForTiering      bool // to switch formats
	dueForDir          bool // to record that the metadata log's directory exists
	dueForLogs         bool // see countAwaitingLog

	isAwaited bool // the checkpoint in progress was forced or requested

	awaitsTieredFormat bool // an eviction or a bootstrap waits for a checkpoint

	snapshot *stateSnapshot // the one being encoded, or nil
	current  *stateSnapshot // the one being encoded or written, or nil
	buffer   []byte         // reused for the first chunk of the next snapshot
}

// isRequested reports whether another part of the directory is waiting for a checkpoint.
func (c *checkpointerState) isRequested() bool {
	return c.dueForLogs || c.dueForCompaction || c.dueForDir || c.dueForLargeAppends || c.dueForTransactions ||
		c.dueForTiering
}

// begin clears the reasons for a checkpoint, which is about to start at these marks.
func (c *checkpointerState) begin(marks journal.Marks) {
	c.begun++
	c.dueForCompaction, c.dueForDir, c.dueForLargeAppends, c.dueForTransactions = false, false, false, false
	c.dueForTiering, c.dueForLogs, c.forced, c.unblocked, c.marks = false, false, false, false, marks
}

// runCheckpointer writes checkpoints until the directory fails or closes.
func (d *Directory) runCheckpointer(t *task.Task) {
	for !d.stopping && d.journal.Failure() == nil {
		err := d.checkpointIfDue(t)
		if err == nil && d.backlogTimer.isDue {
			err = d.writeBackOverdue(t)
		}
		deadline := task.Never
		switch {
		case err == nil && d.isJournalCrowded() && d.journal.FirstSegment() < d.checkpointer.oldestSegment:
			continue // the next checkpoint frees the segments that only the previous one needs
		case err == nil && d.backpressure.shortage != nil:
			deadline = d.backpressure.retryAt
		case err == nil:
		case d.handleShortage(err):
			deadline = d.env.Loop.Now().Add(retryDelay)
			// The attempt has cleared its reasons. If closing idle files was enough, no recorded
			// shortage leads to another one.
			d.checkpointer.forced = d.checkpointer.forced || d.backpressure.shortage == nil
			if errors.Is(d.backpressure.shortage, env.ErrTooManyFiles) {
				t.Sleep(deadline) // the failed attempt may itself have requested the next one
			}
		default:
			d.journal.Fail(err)
		}
		if d.stopping || d.journal.Failure() != nil {
			break
		}
		d.checkpointer.wake.Wait(t, deadline)
	}
	d.tasks.done()
}

// wakeWorkers wakes the background tasks that have work: the checkpointer, the writeback workers,
// the large append writers and the trash collector.
func (d *Directory) wakeWorkers() {
	if d.env.Probe.Chance(simhook.BuggifyCheckpoint) {
		d.checkpointer.forced = true
	}
	if d.checkpointDue() || d.checkpointer.forced {
		d.checkpointer.wake.Raise()
	}
	d.armBacklogTimer()
	d.updateLag()
	d.wakeWritebackWorkers()
	d.wakeLargeAppendWriters()
	if len(d.trash.pendingRenames) > 0 { // renames wait for a commit; deletions have a timer
		d.trash.wake.Raise()
	}
}

// journalDistance returns the number of bytes between two journal locations.
func (d *Directory) journalDistance(from, to journal.Location) int {
	return d.journal.Distance(from, to)
}

// checkpointDue reports whether a checkpoint is needed: enough has been written since the last one,
// a shortage may be over, one was requested, or the journal is crowded and a checkpoint may free
// space.
func (d *Directory) checkpointDue() bool {
	c, at := &d.checkpointer, d.journal.Position()
	retryDue := d.backpressure.shortage != nil && d.env.Loop.Now() >= d.backpressure.retryAt
	if d.bytesSinceCheckpoint() >= d.options.CheckpointBytes || retryDue || c.isRequested() {
		return true
	}
	mayFreeSpace := at != c.position || d.journal.Marks() != c.marks || d.journal.FirstSegment() < c.oldestSegment || c.unblocked
	return d.isJournalCrowded() && mayFreeSpace
}

// bytesSinceCheckpoint returns how much of the checkpoint interval has passed.
func (d *Directory) bytesSinceCheckpoint() int {
	journaled := d.journalDistance(d.checkpointer.position, d.journal.Position())
	return journaled + d.large.bytesSinceCheckpoint/largeAppendCheckpointDivisor
}

// isJournalCrowded reports whether the journal or the disk is so full that all logs must be written
// back.
func (d *Directory) isJournalCrowded() bool {
	return 2*d.journal.BytesUsed() > d.options.Journal.BytesMax || d.journal.Starved()
}

// checkpointIfDue writes a checkpoint if one is due or forced.
func (d *Directory) checkpointIfDue(t *task.Task) error {
	if d.checkpointDue() || d.checkpointer.forced {
		return d.checkpoint(t, d.checkpointer.forced || d.isJournalCrowded() || d.backpressure.shortage != nil)
	}
	return nil
}

// checkpoint writes back the logs with the oldest backlog, or all logs, then syncs them, writes a
// checkpoint and recycles the journal. Rule J9 requires this order: files, directories, checkpoint,
// and only then the journal.
func (d *Directory) checkpoint(t *task.Task, everything bool) error {
	defer ioclass.Enter(d.env.Loop, ioclass.Checkpoint.UrgentIf(d.isWritebackAwaited())).Leave()
	d.checkpointer.isAwaited = everything || d.checkpointer.isRequested()
	defer func() { d.checkpointer.isAwaited = false }()
	d.checkpointer.begin(d.journal.Marks())
	d.large.bytesSinceCheckpoint, d.backpressure.retryAt = 0, d.env.Loop.Now().Add(shortageRetryDelay)
	if d.compactor.awaitsCheckpoint {
		d.compactor.awaitsCheckpoint = false
		defer d.compactor.wake.Raise()
	}
	chosen := make([]*Log, 0, min(len(d.changes.logs), d.knobs.logsPerStep))
	d.forEachChangedLog(t, func(l *Log) {
		i := l.syncer.firstUnsynced()
		missing := i < len(l.tail) && l.tail[i].base < l.large.journaledEnd()
		// With half the interval as the threshold, the backlog that is left for the next checkpoint
		// is still in the arena by then.
		old := missing && 2*d.journalDistance(l.tail[i].location, d.journal.Position()) >= d.options.CheckpointBytes
		if missing && (everything || old) || l.lastBlock.AwaitsCheckpoint() ||
			l.offsets.SyncedEnd() < l.offsets.FileEnd() || l.syncer.needsSeal {
			chosen = append(chosen, l)
		}
	})
	shortage := error(nil) // a full disk must not prevent recycling as much of the journal as possible
	if err := d.writeBackLogs(t, chosen); err != nil {
		if !d.handleShortage(err) {
			return err
		}
		shortage = err
	}
	if err := d.measureSync(t, func(t *task.Task) error { return d.syncLogs(t, chosen) }); err != nil {
		if !d.handleShortage(err) {
			return err
		}
		shortage = err
	}
	if err := d.saveChecksums(t); err != nil {
		if !d.handleShortage(err) {
			return err
		}
		shortage = err
	}
	if shortage != nil {
		d.checkpointer.unblocked = true // the shortage may end at any time, and no event signals that
		if d.journal.Position() == d.checkpointer.position &&
			d.oldestNeededSegment(t, d.checkpointer.position) == d.checkpointer.oldestSegment &&
			!d.anyBlockedWriteback(t) && !d.awaitsFormat() {
			return shortage // another checkpoint would have the same contents
		}
	}
	if err := d.writeCheckpoint(t); err != nil {
		return err
	}
	d.checkpointer.completed = d.checkpointer.begun
	if shortage == nil {
		d.endShortage()
	}
	return shortage
}

// awaitsFormat reports whether some operation waits for a checkpoint to switch formats.
func (d *Directory) awaitsFormat() bool {
	return d.checkpointer.awaitsTieredFormat || d.AwaitsTransactionFormat() ||
		d.compactor.formatRequested && !d.hasCompactionFormat()
}

// anyBlockedWriteback reports whether the writeback of some log is waiting for a checkpoint.
func (d *Directory) anyBlockedWriteback(t *task.Task) (any bool) {
	d.forEachChangedLog(t, func(l *Log) { any = any || l.lastBlock.AwaitsCheckpoint() })
	return any
}

// oldestNeededSegment returns the oldest journal segment that holds a batch which is not yet synced
// to its segment file.
func (d *Directory) oldestNeededSegment(t *task.Task, position journal.Location) uint32 {
	oldest := position.Segment
	d.forEachChangedLog(t, func(l *Log) { oldest = l.syncer.oldestNeededSegment(oldest) })
	return oldest
}

// oldestNeededSegment returns the oldest journal segment that holds an unsynced batch of the log,
// or oldest if that is older. Journal order can differ from offset order, because recovery rewrites
// intact batches and leaves the corrupt ones between them in place.
func (sy *logSyncer) oldestNeededSegment(oldest uint32) uint32 {
	for i := sy.firstUnsynced(); i < len(sy.log.tail); i++ {
		if b := &sy.log.tail[i]; b.location.Segment < oldest && !b.lost && !b.bypassesJournal() {
			oldest = b.location.Segment
		}
	}
	return oldest
}

// writeCheckpoint writes a checkpoint of the current state and recycles the journal segments that
// are no longer needed.
func (d *Directory) writeCheckpoint(t *task.Task) error {
	if d.compactor.formatRequested {
		d.compactor.formatInUse = true
		d.journal.Allow(journal.Replaced)
	}
	if d.large.formatRequested {
		d.journal.Allow(d.largeAppendKind())
	}
	if d.txnFormat.requested {
		d.useTransactionFormat()
	}
	s, boundary, err := d.writeSnapshot(t, d.nextEncoding())
	if s.increment && (errors.Is(err, journal.ErrCannotExtend) || lacksSpace(err)) {
		s, boundary, err = d.writeSnapshot(t, stateEncoding{packed: true}) // it may fit in the preallocated space
	}
	if err != nil {
		return err
	}
	d.checkpointer.buffer = s.chunks[0]
	d.onTransactionFormatDurable()
	d.onTieredFormatDurable()
	for _, r := range s.savedBlocks {
		if !r.isChanged() {
			if r.log.lastBlock.AwaitsCheckpoint() { // a full journal would not trigger the next checkpoint
				d.checkpointer.unblocked = true
				d.checkpointer.wake.Raise()
			}
			r.log.lastBlock.MarkCheckpointed()
			d.enqueueByAge(r.log)
		}
	}
	if s.metadataLog != nil {
		s.metadataLog.dir.checkpoints = min(s.metadataLog.dir.checkpoints+1, checkpointFiles)
	}
	d.checkpointer.position, d.checkpointer.oldestSegment = boundary.Next(), s.oldestSegment
	// The mark precedes the deletion of the files that an older journal would refer to (rule J42).
	if err := d.advanceCommitMark(t, boundary.Sequence()); err != nil {
		return err
	}
	d.releaseReplaced(boundary.Sequence())
	d.env.Probe.Hit(simhook.ProbeCheckpointWritten)
	d.trimChangedLogs(t)
	return nil
}

// writeSnapshot encodes the current state and writes it to the older checkpoint file. It returns
// the snapshot and the boundary at which replay will begin.
func (d *Directory) writeSnapshot(t *task.Task, e stateEncoding) (*stateSnapshot, journal.Boundary, error) {
	boundary := d.journal.Boundary()
	s := d.beginSnapshot(d.journal.Now, boundary.Next(), e)
	d.checkpointer.snapshot, d.checkpointer.current = s, s
	s.encodeAll(t)
	d.checkpointer.snapshot = nil
	if mutant.On(mutant.RedoFromTheEnd) {
		boundary = d.journal.Boundary()
	}
	until, write := d.journal.LastSequence(), d.journal.Checkpoint
	if e.increment {
		write = d.journal.ExtendCheckpoint
	}
	d.journal.Flush()
	err := write(t, boundary, until, s.chunks, s.oldestSegment)
	d.checkpointer.current = nil
	d.changes.onCheckpoint(d.stateVersion(), e.packed && err == nil)
	return s, boundary, err
}
