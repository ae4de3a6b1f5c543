package storage

import (
	"barnabas/core/mutant"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// Writeback and checkpoints follow the journal's volume, so a quiet broker would keep its records
// only in the journal for days. While any log has a backlog, the checkpointer therefore checks twice
// per simhook.KnobBacklogAge, and writes back the logs that already had theirs at the previous check (rule
// J41). On a busy broker, checkpoints come first, and the checks find nothing.

// backlogTimer schedules those checks.
type backlogTimer struct {
	timer     task.Timer
	isDue     bool
	checkedAt journal.Location // the journal's position at the previous check
}

// smallStateDivisor defines a state that is cheap enough to checkpoint for any overdue batch, as a
// fraction of the checkpoint interval.
const smallStateDivisor = 256

// armBacklogTimer schedules a check, unless one is scheduled.
func (d *Directory) armBacklogTimer() {
	if mutant.On(mutant.QuietLogUnwritten) {
		return
	}
	b := &d.backlogTimer
	if b.timer.IsSet() || d.isDone() {
		return
	}
	d.env.Loop.Arm(&b.timer, d.env.Loop.Now().Add(d.env.Knobs.Duration(simhook.KnobBacklogAge)/2), func() {
		b.isDue = true
		d.checkpointer.wake.Raise()
	})
}

// writeBackOverdue performs a check. It returns the same errors as checkpoint.
func (d *Directory) writeBackOverdue(t *task.Task) error {
	b := &d.backlogTimer
	previous := b.checkedAt
	b.isDue, b.checkedAt = false, d.journal.Position()
	var overdue []*Log
	d.forEachChangedLog(t, func(l *Log) {
		i := l.syncer.firstUnsynced()
		if i == len(l.tail) {
			return
		}
		d.armBacklogTimer()
		if first := &l.tail[i]; !first.bypassesJournal() && first.location.Before(previous) {
			overdue = append(overdue, l)
		}
	})
	// During a shortage, the retried checkpoints write back all logs.
	if len(overdue) == 0 || d.backpressure.shortage != nil || d.isDone() {
		return nil
	}
	if err := d.writeBackAndSync(t, overdue); err != nil {
		return err
	}
	// A checkpoint makes recovery independent of the older commits. But it may rewrite the state of
	// all idle logs, so a large state waits until the journal has grown by as much.
	written := d.journalDistance(d.checkpointer.position, d.journal.Position())
	isCheap := d.changes.size.plain <= max(written, d.stateScale()/smallStateDivisor)
	isBlocked := d.anyBlockedWriteback(t)
	if !isCheap && !isBlocked {
		return nil
	}
	if err := d.checkpoint(t, false); err != nil || !isBlocked {
		return err
	}
	return d.writeBackAndSync(t, overdue) // the checkpoint has saved their last blocks (rule J10)
}

func (d *Directory) writeBackAndSync(t *task.Task, logs []*Log) error {
	if err := d.writeBackLogs(t, logs); err != nil {
		return err
	}
	return d.syncLogs(t, logs)
}
