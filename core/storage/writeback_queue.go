package storage

import "barnabas/core/storage/journal"

// ageEntry are the logs that lack something in their files, by the place in the journal of the oldest batch they lack. Fillers
// take a log that lacks a whole piece at once; of thousands of logs that each get a little, none does for long, and what they
// lack must be written before it leaves the arena all the same: read back from the journal, each small batch takes a read of its
// own, and a checkpoint takes minutes.
type ageEntry struct {
	log *Log
	at  journal.Location // of what it lacked first when it was listed
}

// Before says whether a comes before b.
func (a ageEntry) Before(b ageEntry) bool { return a.at.Before(b.at) }

// enqueueByAge lists a log that lacks something.
func (d *Directory) enqueueByAge(l *Log) {
	if l.writeback.inAgeQueue || d.recovery.active {
		return
	}
	if b := l.firstUnwritten(); b != nil {
		l.writeback.inAgeQueue = true
		d.writeback.ageQueue.Push(ageEntry{l, b.location})
	}
}

// peekOldest returns the log at the head of the list and how far behind the journal's end what it lacks stands, or nil.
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
		if d.logs.At(l.Number) == l && !l.locks.files.locked { // who fills it lists it again
			d.enqueueByAge(l)
		}
	}
	return nil, 0
}

// Logs are old when what they lack is a quarter of the arena behind the journal's end, and late when it is half of it. Arenas lose
// their memory in large pieces, and read-backs take some of it: of what is three quarters behind, a part had to be read back, that
// drove out more, and soon everything was.
const (
	oldArenaDivisor  = 4
	lateArenaDivisor = 2
)

// popOld takes a log off the list that is old, or returns nil.
func (d *Directory) popOld() *Log {
	l, distance := d.peekOldest()
	if l == nil || oldArenaDivisor*distance < d.options.Journal.ArenaBytesMax {
		return nil
	}
	d.writeback.ageQueue.Pop()
	l.writeback.inAgeQueue = false
	return l
}

// backlogAge says whether there is such a log, and whether there are many, and what they lack is about to leave the arena.
// Fewer logs are written back quickly, and one that lags far makes its producers wait anyway (isLate).
func (d *Directory) backlogAge() (isOld, isLate bool) {
	_, distance := d.peekOldest()
	limit := d.options.Journal.ArenaBytesMax
	return oldArenaDivisor*distance >= limit,
		lateArenaDivisor*distance >= limit && d.writeback.ageQueue.Len() >= d.knobs.manyLogs
}
