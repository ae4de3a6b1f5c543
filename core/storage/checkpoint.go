package storage

import (
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// retryDelay is how long after a want of space or descriptors the same is tried again (rule S5).
const retryDelay = 100 * time.Millisecond

// maxConcurrentSyncs is how many logs are synced at once.
const maxConcurrentSyncs = 16

// runCheckpointer writes checkpoints, which have logs filled and synced, until the directory fails or closes.
func (d *Directory) runCheckpointer(t *task.Task) {
	for !d.stopping && d.journal.Failure() == nil {
		err := d.checkpointIfDue(t)
		deadline := task.Never
		switch {
		case err == nil && d.isJournalCrowded() && d.journal.First() < d.needed:
			continue // segments that only the checkpoint before needs: the next one frees them
		case err == nil && d.want != nil:
			deadline = d.wantDue
		case err == nil:
		case d.handleShortage(err):
			deadline = d.env.Loop.Now().Add(retryDelay)
		default:
			d.journal.Fail(err)
		}
		if d.stopping || d.journal.Failure() != nil {
			break
		}
		d.work.Wait(t, deadline)
	}
	d.stopped()
}

// wakeWorkers wakes fillers when logs have a whole piece to write, and the keeper when a checkpoint is due.
func (d *Directory) wakeWorkers() {
	if d.env.Probe.Chance(env.SiteCheckpoint) {
		d.forced = true
	}
	if d.checkpointDue() || d.forced {
		d.work.Raise()
	}
	d.updateLag()
	d.wakeWritebackWorkers()
	d.wakeLargeAppendWriters()
	if d.trash.pendingRenames.Len() > 0 { // they wait for a commit; the others for their time
		d.trash.wake.Raise()
	}
}

// journalDistance returns the journal's bytes from one place to another.
func (d *Directory) journalDistance(from, to journal.Location) int {
	return d.journal.Distance(from, to)
}

// checkpointDue says whether a checkpoint is: enough journal was written since the last one, the journal is crowded and another one
// may free something, or a want may be over.
func (d *Directory) checkpointDue() bool {
	at := d.journal.Position()
	return d.journalDistance(d.checked, at)+d.filedBytes/largeAppendCheckpointDivisor >= d.options.CheckpointBytes || d.want != nil && d.env.Loop.Now() >= d.wantDue ||
		d.replacedWaits || d.folderWaits || d.toFileWaits || d.transactsWaits ||
		d.isJournalCrowded() && (at != d.checked || d.journal.Marks() != d.marks || d.journal.First() < d.needed || d.eased)
}

// isJournalCrowded says whether the journal is so full, or the disk, that everything must go to the partition logs.
func (d *Directory) isJournalCrowded() bool {
	return 2*d.journal.BytesUsed() > d.options.Journal.BytesMax || d.journal.Starved()
}

// checkpointIfDue does what is to be done now.
func (d *Directory) checkpointIfDue(t *task.Task) error {
	if d.checkpointDue() || d.forced {
		return d.checkpoint(t, d.forced || d.isJournalCrowded() || d.want != nil)
	}
	return nil
}

// checkpoint brings to the partition logs what the journal has held for longest, or everything, makes it durable, writes a
// checkpoint, and recycles the journal (rule J9: files, folders, checkpoint, and only then the journal).
func (d *Directory) checkpoint(t *task.Task, everything bool) error {
	d.replacedWaits, d.folderWaits, d.toFileWaits, d.transactsWaits, d.filedBytes = false, false, false, false, 0
	d.forced, d.eased, d.marks, d.wantDue = false, false, d.journal.Marks(), d.env.Loop.Now().Add(shortageRetryDelay)
	if d.wakeCompactor {
		d.wakeCompactor = false
		defer d.compactStop.Raise()
	}
	chosen := make([]*Log, 0, min(d.logs.Len(), d.knobs.logsPerStep))
	d.forEachLog(t, func(l *Log) {
		i := l.firstUnsynced()
		lacks := i < len(l.tail) && l.tail[i].base < l.journaledEnd()
		// Half the distance: what is left to the next checkpoint is still in the arena then.
		old := lacks && 2*d.journalDistance(l.tail[i].location, d.journal.Position()) >= d.options.CheckpointBytes
		if lacks && (everything || old) || l.risky || l.saved < l.filled || l.toClose {
			chosen = append(chosen, l)
		}
	})
	wanting := error(nil) // a want of space must not keep the journal from being recycled as far as can be
	fillers := writebackWorkers
	if d.closing { // nobody's commits are in the way any more
		fillers = maxWritebackWorkers
	}
	if err := forEachParallel(t, "fill partition logs for a checkpoint", fillers, chosen, func(t *task.Task, l *Log) error { return l.writeBackAll(t) }); err != nil {
		if !d.handleShortage(err) {
			return err
		}
		wanting = err
	}
	if err := forEachParallel(t, "sync partition logs", maxConcurrentSyncs, chosen, func(t *task.Task, l *Log) error { return l.syncOrRecreate(t) }); err != nil {
		if !d.handleShortage(err) {
			return err
		}
		wanting = err
	}
	if wanting != nil {
		d.eased = true // it may be over at any time, and nothing else says so
		if d.journal.Position() == d.checked && d.oldestNeededSegment(t, d.checked) == d.needed && !d.anyBlockedWriteback(t) {
			return wanting // another checkpoint would say the same
		}
	}
	if err := d.writeCheckpoint(t); err != nil {
		return err
	}
	if wanting == nil {
		d.endShortage()
	}
	return wanting
}

// anyBlockedWriteback says whether a log waits for a checkpoint.
func (d *Directory) anyBlockedWriteback(t *task.Task) (any bool) {
	d.forEachLog(t, func(l *Log) { any = any || l.risky })
	return any
}

// writeBackAll fills a log as far as it is stable now: what comes meanwhile is the next checkpoint's, or this one would not end.
func (l *Log) writeBackAll(t *task.Task) error {
	d := l.directory
	l.lockFiles(t)
	defer l.unlockAndRequeue()
	for end := l.durableEnd; l.filled < end; {
		more, err := l.writeBack(t)
		if _, err = l.handleMissingFiles(t, err); err != nil || !more || d.journal.Failure() != nil {
			return err
		}
		d.throttleWriteback(t)
	}
	return nil
}

// oldestNeededSegment returns the oldest journal segment that holds a batch which is not in files.
func (d *Directory) oldestNeededSegment(t *task.Task, position journal.Location) uint32 {
	oldest := position.Segment
	d.forEachLog(t, func(l *Log) { oldest = l.oldestNeededSegment(oldest) })
	return oldest
}

// oldestNeededSegment returns the oldest journal segment that holds a batch of the log which is not in its files, if that is older than the
// one given. Batches need not stand in the order of their offsets: what a start wrote anew is newer than what lies between,
// damaged and left where it was.
func (l *Log) oldestNeededSegment(oldest uint32) uint32 {
	for i := l.firstUnsynced(); i < len(l.tail); i++ {
		if b := &l.tail[i]; b.location.Segment < oldest && !b.lost && !b.bypassesJournal() {
			oldest = b.location.Segment
		}
	}
	return oldest
}

// trimTail forgets rows whose journal segment was recycled, as far as nobody may want to cut there.
func (l *Log) trimTail() {
	n := 0
	for n < len(l.tail) {
		if b := &l.tail[n]; b.end > l.anchor || !l.directory.journal.IsGone(b.location) {
			break
		}
		n++
	}
	l.tail = l.tail[n:]
	if n > 2*len(l.tail) { // most of the memory is of no use any more
		l.tail = append([]batchInfo(nil), l.tail...)
	}
}

// Close writes everything to the partition logs and ends with a checkpoint and a closing commit: what was appended before is
// durable then. If all of it is in order, the directory is handed over to Apache Kafka too (see export.go).
func (d *Directory) Close(t *task.Task) error {
	d.stopping = true
	if !d.registered && d.epoch >= 0 && !d.ClosedCleanly() { // or the next process would take this stop for a proof that nothing was lost
		d.epoch = -1
		d.appendControl(journal.Entry{Kind: journal.BrokerEpoch, Flags: journal.FlagRequired, Base: -1}, nil)
	}
	for _, l := range d.waiting {
		l.journalPending()
	}
	d.wakeLargeAppendWriters()
	d.proveDue.Raise()
	d.wakeCapacityWaiters()
	d.work.Raise()
	d.wakeWritebackWorkers()
	d.trash.wake.Raise()
	d.scrubStop.Raise()
	d.awayStop.Raise()
	d.compactStop.Raise()
	for d.tasks > 0 {
		d.idle.Wait(t, task.Never)
	}
	if err := d.journal.Failure(); err != nil {
		return err
	}
	err := d.flushAll(t)
	if err != nil {
		err = fmt.Errorf("not everything is in the partition logs, and the journal keeps it: %w", err)
	} else {
		err = d.export(t)
	}
	if failed := d.journal.Close(t); failed != nil {
		d.files.closeIdle(true)
		return failed
	}
	if err == nil {
		err = d.releaseOwnership(t)
	}
	if err != nil {
		d.env.Talk.Say(err.Error())
	}
	d.files.closeIdle(true)
	return nil
}

// flushAll fills, syncs and checkpoints everything, and removes what was to be removed later.
func (d *Directory) flushAll(t *task.Task) error {
	if _, err := d.journal.AwaitDurable(d.journal.LastSequence()).Wait(t); err != nil {
		return err
	}
	d.closing = true
	if err := d.emptyTrash(t); err != nil {
		return err
	}
	write := func(t *task.Task) error { return d.checkpoint(t, true) }
	for range 2 { // the second time for what waited for the first's checkpoint
		if err := d.files.retryWithEviction(t, write); err != nil {
			return err
		}
	}
	if !d.compacts {
		return nil
	}
	if err := d.emptyTrash(t); err != nil { // what compaction replaced went by that checkpoint
		return err
	}
	for _, l := range d.logs.All {
		l.either = true // see names.go
	}
	return d.files.retryWithEviction(t, write)
}
