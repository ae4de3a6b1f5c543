package storage

import "barnabas/core/storage/internal/journal"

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
	if b := l.writeback.firstUnwritten(); b != nil {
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
		if b := l.writeback.firstUnwritten(); !l.isDropped() && b != nil && b.location == head.at && !l.locks.files.locked {
			return l, d.journalDistance(head.at, d.journal.Position())
		}
		d.writeback.ageQueue.Pop()
		l.writeback.inAgeQueue = false
		if !l.isDropped() && !l.locks.files.locked { // a log that is being written back is requeued afterward
			d.enqueueByAge(l)
		}
	}
	return nil, 0
}

// oldestUnwritten returns a journal location at or before the backlog of every log that is queued
// or being written.
func (d *Directory) oldestUnwritten() journal.Location {
	oldest := d.journal.Position()
	if d.writeback.ageQueue.Len() > 0 && d.writeback.ageQueue.First().at.Before(oldest) {
		oldest = d.writeback.ageQueue.First().at
	}
	for _, l := range d.writeback.locked {
		if b := l.writeback.firstUnwritten(); b != nil && b.location.Before(oldest) {
			oldest = b.location
		}
	}
	return oldest
}

// ageLimits returns how far behind the end of the journal a backlog is old, so that workers write
// it, and late, so that producers wait. The longer a backlog may grow, the fewer and larger are the
// writes, but it must be written before it leaves the arena: read-backs evict more, until
// everything is read back.
//
// A quarter and half of the arena are always safe. Both limits grow by what remains after an eighth
// for read-backs, two chunks for eviction, and the memory of large appends. With the default sizes
// and no large appends they are 80 and 96 MiB, so the next checkpoint usually comes first.
func (d *Directory) ageLimits() (old, late int) {
	o := &d.options.Journal
	quarter := o.ArenaBytesMax / 4
	spare := min(quarter, max(0, quarter+quarter/2-2*o.ChunkBytes-d.journal.ExternalBytes()))
	return quarter + spare + spare/2, 2*quarter + spare
}

// popOld dequeues a log with an old backlog, or returns nil.
func (d *Directory) popOld() *Log {
	l, distance := d.peekOldest()
	if old, _ := d.ageLimits(); l == nil || distance < old {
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
	old, late := d.ageLimits()
	return distance >= old, distance >= late && d.writeback.ageQueue.Len() >= d.knobs.manyLogs
}
