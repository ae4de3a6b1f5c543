package storage

import (
	"fmt"

	"barnabas/core/event"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// Close writes back all logs, then writes a checkpoint and a closing commit, after which every
// earlier append is durable. If all logs are intact, it also leaves the directory in a state that
// Apache Kafka can open (see kafka_export.go).
func (d *Directory) Close(t *task.Task) error {
	d.stopping = true
	// otherwise the next process would take this shutdown as proof that nothing was lost
	if !d.node.registered && d.node.brokerEpoch >= 0 && !d.ClosedCleanly() {
		d.node.brokerEpoch = -1
		d.appendControl(journal.Entry{Kind: journal.BrokerEpoch, Flags: journal.FlagRequired, Base: -1}, nil)
	}
	for _, l := range d.large.queue {
		l.large.journalPending()
	}
	d.wakeLargeAppendWriters()
	d.large.wakeSyncer.Raise()
	d.wakeCapacityWaiters()
	d.checkpointer.wake.Raise()
	d.wakeWritebackWorkers()
	d.quarantine.wake.Raise()
	d.trash.wake.Raise()
	d.tasks.wakeScrubber.Raise()
	d.tasks.wakeDirWatcher.Raise()
	d.tasks.wakeRunSaver.Raise()
	d.compactor.wake.Raise()
	for d.tasks.running > 0 {
		d.tasks.idle.Wait(t, task.Never)
	}
	if err := d.journal.Failure(); err != nil {
		return err
	}
	err := d.flushAll(t)
	if err != nil {
		if failed := d.syncLargeAppendsAtClose(t); failed != nil {
			d.journal.Fail(failed) // a closing commit would declare that nothing can have been lost
		}
		err = fmt.Errorf("writeback is incomplete, and the remaining records stay in the journal: %w", err)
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
		event.StorageExportFailed.With(d.options.Dir).Logf(d.env.Log, "%v", err)
	}
	d.files.closeIdle(true)
	return nil
}

// IsStopping reports whether Close has been called.
func (d *Directory) IsStopping() bool { return d.stopping }

// flushAll writes back, syncs and checkpoints all logs, and renames the trash.
func (d *Directory) flushAll(t *task.Task) error {
	// Writeback takes only durable batches, and a file may be removed only after its entry is durable
	// (rule J10).
	if _, err := d.journal.AwaitDurable(d.journal.LastSequence()).Wait(t); err != nil {
		return err
	}
	d.closing = true
	// The trash goes first, because a pending rename blocks the writeback of its directory.
	if err := d.emptyTrash(t); err != nil {
		return err
	}
	write := func(t *task.Task) error { return d.checkpoint(t, true) }
	for range 2 { // the second round writes back the logs that were waiting for the first checkpoint
		if err := d.files.retryWithEviction(t, write); err != nil {
			return err
		}
	}
	if !d.compactor.formatInUse {
		return nil
	}
	if err := d.emptyTrash(t); err != nil { // the last checkpoint released the files that compaction replaced
		return err
	}
	if d.trash.exportBlocker() != nil { // no file gets Kafka's name, which a replaced file may still have
		return d.files.retryWithEviction(t, write)
	}
	// The export renames the compacted files. A checkpoint must allow both names before that, or a
	// crash in between would make recovery take the renamed files for lost.
	for _, l := range d.logs.All {
		l.compaction.mayHaveKafkaNames = true // see compaction_file_names.go
		l.markChanged()
	}
	// A new commit moves the mark beyond any copy of the journal that knows only the old names (rule J42).
	d.appendControl(journal.Entry{Kind: journal.DurabilityMode, Base: int64(d.options.Durability)}, nil)
	return d.files.retryWithEviction(t, write)
}
