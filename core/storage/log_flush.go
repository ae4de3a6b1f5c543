package storage

import (
	"barnabas/core/record"
	"barnabas/core/task"
)

// Under durability=replicated, flush.messages and flush.ms sync a log sooner than rule J6 would. Such
// a log is treated like one with transactions: its large appends go through the journal, so one sync
// of the journal covers all of its batches.

// flushState tracks what a log has journaled since it last requested a sync.
type flushState struct {
	records     int64
	isScheduled bool // a timer will request a sync
}

// hasFlushPolicy reports whether the log's configs ask for more than the periodic syncs.
func (l *Log) hasFlushPolicy() bool {
	return l.directory.acksFromPageCache() && (l.config.FlushRecords > 0 || l.config.hasShortFlushDelay())
}

func (c *LogConfig) hasShortFlushDelay() bool {
	return c.FlushDelay > 0 && c.FlushDelay < largeAppendSyncInterval
}

// applyFlushPolicy is called for each batch that enters the journal. It reports whether the batch
// must be synced before the durable end offset passes it.
func (l *Log) applyFlushPolicy(h *record.Header) bool {
	if !l.hasFlushPolicy() {
		return false
	}
	if l.flush.records += int64(h.Count); l.config.FlushRecords > 0 && l.flush.records >= l.config.FlushRecords {
		l.flush.records = 0
		return true
	}
	if l.config.hasShortFlushDelay() && !l.flush.isScheduled {
		l.flush.isScheduled = true
		loop := l.directory.env.Loop
		loop.At(loop.Now().Add(l.config.FlushDelay), func() { l.flush.onDue(l.directory) })
	}
	return false
}

// onDue requests a sync that no acknowledgement waits for. A failure takes the journal offline.
func (f *flushState) onDue(d *Directory) {
	f.isScheduled = false
	if !d.stopping {
		d.journal.AwaitDurable(d.journal.LastSequence()).Then(func(task.Done, error) {})
	}
}
