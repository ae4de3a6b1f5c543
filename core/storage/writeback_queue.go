package storage

import "barnabas/core/storage/journal"

// ageEntry is an entry of the queue that orders logs with a backlog by the journal location of
// their oldest unwritten batch.
//
// Workers immediately take a log whose backlog fills a whole write. With thousands of low-traffic
// logs that rarely happens, yet their batches must be written before they leave the arena.
// Otherwise each small batch needs its own journal read, and a checkpoint takes minutes.
type ageEntry struct {
	log *Log
	at  journal.Location // location of the log's oldest unwritten batch when it was queued
}

// Before reports whether a sorts before b.
func (a ageEntry) Before(b ageEntry) bool { return a.at.Before(b.at) }

// enqueueByAge queues a log that has a backlog.
func (d *Directory) enqueueByAge(l *Log) {
	if l.writeback.inAgeQueue || d.recovery.active {
		return
	}
	if b := l.firstUnwritten(); b != nil {
		l.writeback.inAgeQueue = true
		d.writeback.ageQueue.Push(ageEntry{l, b.location})
	}
}

// peekOldest returns the log at the head of the age queue, or nil, and how far its oldest unwritten
// batch is behind the end of the journal.
func (d *Directory) peekOldest() (*Log, int) {
	for range d.knobs.ageQueueScan {
		if d.writeback.ageQueue.Len() == 0 {
			break
		}
		head := d.writeback.ageQueue.First()
		l := head.log
		if b := l.firstUnwritten(); d.logs.At(l.Number) == l && b != nil && b.location == head.at && !l.locks.files.locked {
			return l, d.journalDistance(head.at, d.journal.Position())
		}
		d.writeback.ageQueue.Pop()
		l.writeback.inAgeQueue = false
		if d.logs.At(l.Number) == l && !l.locks.files.locked { // a log that is being written back is requeued afterward
			d.enqueueByAge(l)
		}
	}
	return nil, 0
}

// A backlog is old when it is a quarter of the arena behind the end of the journal, and late at
// half. The margin is needed because the arena evicts large chunks and read-backs use part of it.
// At three quarters, some batches had to be read back, which evicted more, until everything was
// read back.
const (
	oldArenaDivisor  = 4
	lateArenaDivisor = 2
)

// popOld dequeues a log with an old backlog, or returns nil.
func (d *Directory) popOld() *Log {
	l, distance := d.peekOldest()
	if l == nil || oldArenaDivisor*distance < d.options.Journal.ArenaBytesMax {
		return nil
	}
	d.writeback.ageQueue.Pop()
	l.writeback.inAgeQueue = false
	return l
}

// backlogAge reports whether some log has an old backlog, and whether many logs have backlogs that
// are about to leave the arena. A few logs are written back quickly, and one that lags far behind
// throttles its producers anyway (see isLate).
func (d *Directory) backlogAge() (isOld, isLate bool) {
	_, distance := d.peekOldest()
	limit := d.options.Journal.ArenaBytesMax
	return oldArenaDivisor*distance >= limit,
		lateArenaDivisor*distance >= limit && d.writeback.ageQueue.Len() >= d.knobs.manyLogs
}
