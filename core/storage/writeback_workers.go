package storage

import (
	"slices"
	"time"

	"barnabas/core/ordered"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// writebackWorkers is how many logs are filled at once, behind the journal and, apart from these, for a checkpoint; and maxWritebackWorkers how
// many when there are many that each get a little: most of the time of a small piece is waiting for one thing after the other.
const (
	writebackWorkers    = 4
	maxWritebackWorkers = 16
)

// writebackPause is how long a filler leaves the device to commits after each piece.
const writebackPause = 500 * time.Microsecond

// writebackScheduler decides which log of a directory is written back next.
//
// Invariant: a log is in each queue at most once, as its writebackState records.
type writebackScheduler struct {
	writeBytes  int                    // the size of a full write, env.LimitWritebackBytes
	fullQueue   []*Log                 // logs with a backlog of at least writeBytes that no task is writing
	ageQueue    ordered.Heap[ageEntry] // logs with any backlog, oldest first
	locked      []*Log                 // logs whose files lock is held
	workers     []*worker
	freeBuffers []*writeBuffer

	lagBytes int  // the backlog of the logs with at least writeBytes, as of the last updateLag
	late     bool // some backlog is about to leave the journal's arena, see isLate
}

// worker is one of the tasks that fill partition logs as soon as they lack a whole piece, whatever checkpoints do meanwhile:
// what is filled late has left the arena, and must be read back from the journal.
type worker struct {
	extra bool // it helps when there are many logs
	wake  *task.Signal
	idle  bool
}

// startWritebackWorkers has so many fillers in all. Those beyond writebackWorkers are started when there are many logs for the first time.
func (d *Directory) startWritebackWorkers(n int) {
	for i := len(d.writeback.workers); i < n; i++ {
		f := &worker{extra: i >= writebackWorkers, wake: task.NewSignal(d.env.Loop)}
		d.writeback.workers = append(d.writeback.workers, f)
		d.startTask("fill partition logs", func(t *task.Task) { d.runWritebackWorker(t, f) })
	}
}

// runWritebackWorker fills one piece of a log after the other, until the directory fails or closes.
func (d *Directory) runWritebackWorker(t *task.Task, f *worker) {
	for !d.stopping && d.journal.Failure() == nil {
		l := d.nextWriteback(f)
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
			d.throttleWriteback(t)
		case d.handleShortage(err):
			t.Sleep(d.env.Loop.Now().Add(retryDelay))
		default:
			d.journal.Fail(err)
		}
	}
	d.tasks.done()
}

// nextWriteback takes the log that the filler is to go on with, or returns nil.
func (d *Directory) nextWriteback(f *worker) *Log {
	if f.extra && d.writeback.ageQueue.Len() < d.knobs.manyLogs {
		return nil
	}
	if l := d.popOld(); l != nil || f.extra {
		return l
	}
	return d.popFull()
}

// updateLag takes account of what large logs lack, and wakes producers when it is little enough.
func (d *Directory) updateLag() {
	d.writeback.lagBytes = 0
	_, d.writeback.late = d.backlogAge()
	for _, logs := range [][]*Log{d.writeback.fullQueue, d.writeback.locked} {
		for _, l := range logs {
			if l.writeback.backlogBytes >= d.writeback.writeBytes {
				d.writeback.lagBytes += l.writeback.backlogBytes
				d.writeback.late = d.writeback.late || l.isLate()
			}
		}
	}
	if len(d.backpressure.waiters) > 0 && !d.isLagging() {
		d.wakeCapacityWaiters()
	}
}

// isLagging says whether logs lag too far behind the journal: all together, or one that gets more than others do.
func (d *Directory) isLagging() bool {
	return (2*d.writeback.lagBytes >= d.options.Journal.ArenaBytesMax || d.writeback.late ||
		d.large.pendingBytes >= d.maxPendingBytes()) && d.backpressure.shortage == nil
}

// isLate says whether the log lacks much, and what it lacks will soon have left the arena.
func (l *Log) isLate() bool {
	limit := l.directory.options.Journal.ArenaBytesMax
	if 16*l.writeback.backlogBytes < limit {
		return false
	}
	b := l.firstUnwritten()
	return b != nil && 4*l.directory.journalDistance(b.location, l.directory.journal.Position()) >= 3*limit
}

// firstUnwritten returns the first batch that the journal has and the log's files lack, or nil.
func (l *Log) firstUnwritten() *batchInfo {
	if i := l.tail.search(l.writeback.fileEnd); i < len(l.tail) && l.tail[i].base < l.journaledEnd() {
		return &l.tail[i]
	}
	return nil
}

// wakeWritebackWorkers wakes as many fillers as there are logs for, or all of them when they are to end.
func (d *Directory) wakeWritebackWorkers() {
	n := len(d.writeback.fullQueue)
	if old, _ := d.backlogAge(); old {
		n += writebackWorkers
		if d.writeback.ageQueue.Len() >= d.knobs.manyLogs && !d.stopping {
			n = maxWritebackWorkers
			d.startWritebackWorkers(n)
		}
	}
	if d.stopping {
		n = len(d.writeback.workers)
	}
	for _, f := range d.writeback.workers {
		if n == 0 {
			return
		}
		if f.idle || d.stopping {
			f.wake.Raise()
			n--
		}
	}
}

// addBacklog takes account of bytes appended to a log.
func (d *Directory) addBacklog(l *Log, bytes int) {
	l.writeback.setBacklog(l.writeback.backlogBytes + bytes)
	d.enqueueIfFull(l)
	d.enqueueByAge(l)
}

// enqueueIfFull puts a log that lacks a whole piece on the list of those that do.
func (d *Directory) enqueueIfFull(l *Log) {
	if l.writeback.backlogBytes >= d.writeback.writeBytes && !l.writeback.inFullQueue &&
		!l.locks.files.locked && !d.recovery.active {
		l.writeback.inFullQueue = true
		d.writeback.fullQueue = append(d.writeback.fullQueue, l)
	}
}

// popFull takes the log off the list that lacks what has been in the journal for longest, or returns nil: so the logs together
// lack no more than what came last, and that is still in the arena.
func (d *Directory) popFull() (oldest *Log) {
	var since journal.Location
	left := d.writeback.fullQueue[:0]
	for _, l := range d.writeback.fullQueue {
		b := l.firstUnwritten()
		if d.logs.At(l.Number) != l || l.writeback.backlogBytes < d.writeback.writeBytes ||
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

// writeBackOnce writes one piece of a log, and puts it back on the list if there are more.
func (d *Directory) writeBackOnce(t *task.Task, l *Log) error {
	l.lockFiles(t)
	more, err := l.writeBack(t)
	again, err := l.handleMissingFiles(t, err)
	l.unlockFiles()
	if more || again || err != nil {
		d.enqueueIfFull(l)
		d.enqueueByAge(l)
	}
	d.updateLag()
	return err
}

// lockFiles makes the caller the one who writes to the log's files, as soon as nobody else does.
func (l *Log) lockFiles(t *task.Task) {
	l.locks.files.lock(t)
	l.directory.writeback.locked = append(l.directory.writeback.locked, l)
}

// unlockFiles lets the next one claim the log.
func (l *Log) unlockFiles() {
	d := l.directory
	d.writeback.locked = slices.DeleteFunc(d.writeback.locked, func(c *Log) bool { return c == l })
	l.locks.files.unlock()
}

// unlockAndRequeue ends a claim that may have kept fillers from the log.
func (l *Log) unlockAndRequeue() {
	l.unlockFiles()
	l.directory.enqueueIfFull(l)
	l.directory.enqueueByAge(l)
	l.directory.updateLag()
	l.directory.wakeWritebackWorkers()
}

// throttleWriteback leaves the device to commits for a while, if the journal is not in need of room (rule A2), and the logs do not lag so
// far that what they lack may have to be read back from the journal.
func (d *Directory) throttleWriteback(t *task.Task) {
	if !d.stopping && 4*d.journal.BytesUsed() < d.options.Journal.BytesMax &&
		4*d.writeback.lagBytes < d.options.Journal.ArenaBytesMax {
		t.Sleep(d.env.Loop.Now().Add(writebackPause))
	}
}
