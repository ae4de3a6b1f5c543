package storage

import (
	"slices"
	"time"

	"barnabas/core/internal/ioclass"
	"barnabas/core/ordered"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// writebackWorkers bounds the logs that are written back concurrently in the background, and separately
// by a checkpoint, because each holds a file open. The I/O scheduler decides how many of them write.
const writebackWorkers = 16

// writebackScheduler decides which log of a directory is written back next.
//
// Invariant: a log is in each queue at most once, as its logWriteback records.
type writebackScheduler struct {
	writeBytes  int                    // the size of the largest write, simhook.KnobWritebackBytes
	fullQueue   []*Log                 // logs with a backlog of at least fullWriteBytes that no task is writing
	ageQueue    ordered.Heap[ageEntry] // logs with any backlog, oldest first
	indexQueue  []*Log                 // logs whose index prefix the next checkpoint extends
	locked      []*Log                 // logs whose files lock is held
	workers     []*worker
	freeBuffers []*writeBuffer
	isStarted   bool // recovery has ended, so workers may run

	lagBytes int  // the backlog of the logs with at least writeBytes, as of the last updateLag
	late     bool // some backlog is about to leave the journal's arena, see isLate
}

// worker is a task that writes back a log as soon as its backlog fills a whole write, independently
// of checkpoints. Batches that are written back late have left the arena and must be read back from
// the journal.
type worker struct {
	wake *task.Signal
	idle bool
}

// runWritebackWorker performs one write at a time until the directory fails or closes.
func (d *Directory) runWritebackWorker(t *task.Task, f *worker) {
	for !d.stopping && d.journal.Failure() == nil {
		// The log is chosen after the waits, because a dequeued log is hidden from updateLag.
		if bytes := d.nextWriteBytes(); bytes > 0 {
			d.paceWriteback(t, bytes)
		}
		d.awaitWritebackRoom(t)
		l := d.nextWriteback()
		if l == nil {
			f.idle = true
			d.updateLag()
			f.wake.Wait(t, task.Never)
			f.idle = false
			continue
		}
		err := d.writeBackOnce(t, l)
		switch {
		case err == nil:
		case d.handleShortage(err):
			t.Sleep(d.env.Loop.Now().Add(retryDelay))
		default:
			d.journal.Fail(err)
		}
	}
	d.tasks.done()
}

// nextWriteBytes estimates the size of the next write of a worker. It returns 0 if there is none.
func (d *Directory) nextWriteBytes() int {
	l, distance := d.peekOldest()
	if old, _ := d.ageLimits(); l == nil || distance < old {
		if len(d.writeback.fullQueue) == 0 {
			return 0
		}
		l = d.writeback.fullQueue[0]
	}
	return min(l.writeback.backlogBytes, d.writeback.writeBytes)
}

// nextWriteback dequeues the next log to write back, or returns nil.
func (d *Directory) nextWriteback() *Log {
	if d.isDone() {
		return nil
	}
	if l := d.popOld(); l != nil {
		return l
	}
	return d.popFull()
}

// updateLag updates the total backlog of high-traffic logs and wakes throttled producers once it is
// small enough. It also tells the arena what writeback still needs.
func (d *Directory) updateLag() {
	d.writeback.lagBytes = 0
	_, d.writeback.late = d.backlogAge()
	d.journal.RetainFrom(d.oldestUnwritten())
	for _, logs := range [][]*Log{d.writeback.fullQueue, d.writeback.locked} {
		for _, l := range logs {
			if l.writeback.backlogBytes >= d.writeback.writeBytes {
				d.writeback.lagBytes += l.writeback.backlogBytes
				d.writeback.late = d.writeback.late || l.writeback.isLate()
			}
		}
	}
	if len(d.backpressure.waiters) > 0 && !d.isLagging() {
		d.wakeCapacityWaiters()
	}
}

// isLagging reports whether writeback is too far behind the journal, either in total or for one
// high-traffic log.
func (d *Directory) isLagging() bool {
	return (2*d.writeback.lagBytes >= d.options.Journal.ArenaBytesMax || d.writeback.late ||
		d.large.awaitedBytes() >= d.maxPendingBytes()) && d.backpressure.shortage == nil
}

// isLate reports whether the log has a large backlog that is about to leave the arena.
func (wb *logWriteback) isLate() bool {
	l, limit := wb.log, wb.log.directory.options.Journal.ArenaBytesMax
	if 16*wb.backlogBytes < limit {
		return false
	}
	b := wb.firstUnwritten()
	return b != nil && 4*l.directory.journalDistance(b.location, l.directory.journal.Position()) >= 3*limit
}

// firstUnwritten returns the first journaled batch that awaits writeback, or nil.
func (wb *logWriteback) firstUnwritten() *batchInfo {
	l := wb.log
	if i := l.tail.search(wb.log.offsets.FileEnd()); i < len(l.tail) && l.tail[i].base < l.large.journaledEnd() {
		return &l.tail[i]
	}
	return nil
}

// wakeWritebackWorkers wakes or starts one worker per queued log, or wakes all workers on shutdown.
func (d *Directory) wakeWritebackWorkers() {
	n := len(d.writeback.fullQueue)
	if old, _ := d.backlogAge(); old {
		n += d.writeback.ageQueue.Len()
	}
	for _, f := range d.writeback.workers {
		if n > 0 && f.idle || d.stopping {
			f.wake.Raise()
			n--
		}
	}
	for ; n > 0 && len(d.writeback.workers) < writebackWorkers && d.writeback.isStarted && !d.isDone(); n-- {
		f := &worker{wake: task.NewSignal(d.env.Loop)}
		d.writeback.workers = append(d.writeback.workers, f)
		d.startTask(ioclass.Writeback, "fill partition logs", func(t *task.Task) { d.runWritebackWorker(t, f) })
	}
}

// addBacklog adds appended bytes to the log's backlog.
func (d *Directory) addBacklog(l *Log, bytes int) {
	l.writeback.setBacklog(l.writeback.backlogBytes + bytes)
	d.enqueueIfFull(l)
	d.enqueueByAge(l)
}

// fullWriteTime is the device time from which the fixed cost of a write hardly matters.
const fullWriteTime = 2 * time.Millisecond

// fullWriteBytes returns the backlog from which a log is written back at once. A slow device starts
// early, because it could not write a whole checkpoint interval before producers had to wait.
func (d *Directory) fullWriteBytes() int {
	largest := int64(d.writeback.writeBytes)
	return int(min(max(d.scheduler.BytesIn(fullWriteTime), largest/4), largest))
}

// enqueueIfFull queues a log whose backlog fills a whole write.
func (d *Directory) enqueueIfFull(l *Log) {
	if !d.recovery.active && !l.writeback.inFullQueue && !l.locks.files.locked &&
		l.writeback.backlogBytes >= d.fullWriteBytes() {
		l.writeback.inFullQueue = true
		d.writeback.fullQueue = append(d.writeback.fullQueue, l)
	}
}

// popFull dequeues the log with the oldest unwritten batch among those with a full write, or
// returns nil. Oldest first keeps the total backlog near the end of the journal, where it is still
// in the arena.
func (d *Directory) popFull() (oldest *Log) {
	var since journal.Location
	left := d.writeback.fullQueue[:0]
	for _, l := range d.writeback.fullQueue {
		b := l.writeback.firstUnwritten()
		if l.isDropped() || l.writeback.backlogBytes < d.fullWriteBytes() ||
			l.locks.files.locked || b == nil {
			l.writeback.inFullQueue = false
			continue
		}
		if oldest == nil || b.location.Before(since) {
			oldest, since = l, b.location
		}
		left = append(left, l)
	}
	clear(d.writeback.fullQueue[len(left):])
	d.writeback.fullQueue = left
	if oldest != nil {
		d.writeback.fullQueue = slices.DeleteFunc(d.writeback.fullQueue, func(l *Log) bool { return l == oldest })
		oldest.writeback.inFullQueue = false
	}
	return oldest
}

// writeBackOnce performs one write for a log and requeues the log if more remains.
func (d *Directory) writeBackOnce(t *task.Task, l *Log) error {
	l.writeback.lockFiles(t)
	more, err := l.writeback.writeOnce(t)
	again, err := l.dir.handleMissingFiles(t, err)
	l.writeback.unlockFiles()
	if more || again || err != nil {
		d.enqueueIfFull(l)
		d.enqueueByAge(l)
	}
	d.updateLag()
	return err
}

// lockFiles blocks until the caller has exclusive write access to the log's files.
func (wb *logWriteback) lockFiles(t *task.Task) {
	l := wb.log
	l.locks.files.lock(t)
	l.directory.writeback.locked = append(l.directory.writeback.locked, l)
}

// unlockFiles releases the files lock.
func (wb *logWriteback) unlockFiles() {
	l, d := wb.log, wb.log.directory
	d.writeback.locked = slices.DeleteFunc(d.writeback.locked, func(c *Log) bool { return c == l })
	l.locks.files.unlock()
}

// unlockAndRequeue releases the files lock and requeues the log, which workers may have skipped
// meanwhile.
func (wb *logWriteback) unlockAndRequeue() {
	l := wb.log
	wb.unlockFiles()
	l.directory.enqueueIfFull(l)
	l.directory.enqueueByAge(l)
	l.directory.updateLag()
	l.directory.wakeWritebackWorkers()
}

// awaitWritebackRoom waits until the device needs another write, and gives the task the class for it.
func (d *Directory) awaitWritebackRoom(t *task.Task) {
	d.scheduler.AwaitRoom(t, ioclass.Writeback)
	ioclass.Enter(d.env.Loop, ioclass.Writeback.UrgentIf(d.isWritebackAwaited()))
}

// isWritebackAwaited reports whether producers or a shutdown wait for writeback and the next checkpoint,
// or soon will.
func (d *Directory) isWritebackAwaited() bool {
	return d.stopping || d.isLagging() || d.isJournalCrowded()
}
