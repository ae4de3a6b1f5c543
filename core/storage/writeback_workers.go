package storage

import (
	"slices"
	"time"

	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// fillersMax is how many logs are filled at once, behind the journal and, apart from these, for a checkpoint; and fillersOfMany how
// many when there are many that each get a little: most of the time of a small piece is waiting for one thing after the other.
const (
	fillersMax    = 4
	fillersOfMany = 16
)

// fillPause is how long a filler leaves the device to commits after each piece.
const fillPause = 500 * time.Microsecond

// filler is one of the tasks that fill partition logs as soon as they lack a whole piece, whatever checkpoints do meanwhile:
// what is filled late has left the arena, and must be read back from the journal.
type filler struct {
	ofMany bool // it helps when there are many logs
	wake   *task.Signal
	idle   bool
}

// runFillers has so many fillers in all. Those beyond fillersMax are started when there are many logs for the first time.
func (d *Directory) runFillers(n int) {
	for i := len(d.fillers); i < n; i++ {
		f := &filler{ofMany: i >= fillersMax, wake: task.NewSignal(d.env.Loop)}
		d.fillers = append(d.fillers, f)
		d.run("fill partition logs", func(t *task.Task) { d.fillLogs(t, f) })
	}
}

// fillLogs fills one piece of a log after the other, until the directory fails or closes.
func (d *Directory) fillLogs(t *task.Task, f *filler) {
	for !d.stopping && d.journal.Failure() == nil {
		l := d.next(f)
		if l == nil {
			f.idle = true
			d.noteLag()
			f.wake.Wait(t, task.Never)
			f.idle = false
			continue
		}
		err := d.fillLarge(t, l)
		switch {
		case err == nil:
			d.pace(t)
		case d.retry(err):
			t.Sleep(d.env.Loop.Now().Add(retryDelay))
		default:
			d.journal.Fail(err)
		}
	}
	d.stopped()
}

// next takes the log that the filler is to go on with, or returns nil.
func (d *Directory) next(f *filler) *Log {
	if f.ofMany && d.ageing.Len() < d.knobs.manyLogs {
		return nil
	}
	if l := d.takeOld(); l != nil || f.ofMany {
		return l
	}
	return d.takeLarge()
}

// noteLag takes account of what large logs lack, and wakes producers when it is little enough.
func (d *Directory) noteLag() {
	d.lag = 0
	_, d.late = d.oldAge()
	for _, logs := range [][]*Log{d.large, d.claimed} {
		for _, l := range logs {
			if l.unfilled >= d.fillBytes {
				d.lag += l.unfilled
				d.late = d.late || l.isLate()
			}
		}
	}
	if len(d.roomWaits) > 0 && !d.lags() {
		d.roomMoved()
	}
}

// lags says whether logs lag too far behind the journal: all together, or one that gets more than others do.
func (d *Directory) lags() bool {
	return (2*d.lag >= d.options.Journal.ArenaBytesMax || d.late || d.pendingBytes >= d.pendingMost()) && d.want == nil
}

// isLate says whether the log lacks much, and what it lacks will soon have left the arena.
func (l *Log) isLate() bool {
	most := l.directory.options.Journal.ArenaBytesMax
	if 16*l.unfilled < most {
		return false
	}
	b := l.lacks()
	return b != nil && 4*l.directory.distance(b.at, l.directory.journal.Position()) >= 3*most
}

// lacks returns the first batch that the journal has and the log's files lack, or nil.
func (l *Log) lacks() *batch {
	if i := l.row(l.filled); i < len(l.tail) && l.tail[i].base < l.entered() {
		return &l.tail[i]
	}
	return nil
}

// wakeFillers wakes as many fillers as there are logs for, or all of them when they are to end.
func (d *Directory) wakeFillers() {
	n := len(d.large)
	if old, _ := d.oldAge(); old {
		n += fillersMax
		if d.ageing.Len() >= d.knobs.manyLogs && !d.stopping {
			n = fillersOfMany
			d.runFillers(n)
		}
	}
	if d.stopping {
		n = len(d.fillers)
	}
	for _, f := range d.fillers {
		if n == 0 {
			return
		}
		if f.idle || d.stopping {
			f.wake.Raise()
			n--
		}
	}
}

// noteUnfilled takes account of bytes appended to a log.
func (d *Directory) noteUnfilled(l *Log, bytes int) {
	l.lack(l.unfilled + bytes)
	d.list(l)
	d.age(l)
}

// list puts a log that lacks a whole piece on the list of those that do.
func (d *Directory) list(l *Log) {
	if l.unfilled >= d.fillBytes && !l.large && !l.filling.taken && !d.recovering {
		l.large = true
		d.large = append(d.large, l)
	}
}

// takeLarge takes the log off the list that lacks what has been in the journal for longest, or returns nil: so the logs together
// lack no more than what came last, and that is still in the arena.
func (d *Directory) takeLarge() (oldest *Log) {
	var since journal.Location
	left := d.large[:0]
	for _, l := range d.large {
		b := l.lacks()
		if d.logs.At(l.Number) != l || l.unfilled < d.fillBytes || l.filling.taken || b == nil {
			l.large = false
			continue
		}
		if oldest == nil || b.at.Before(since) {
			oldest, since = l, b.at
		}
		left = append(left, l)
	}
	clear(d.large[len(left):])
	d.large = left
	if oldest != nil {
		d.large = slices.DeleteFunc(d.large, func(l *Log) bool { return l == oldest })
		oldest.large = false
	}
	return oldest
}

// fillLarge writes one piece of a log, and puts it back on the list if there are more.
func (d *Directory) fillLarge(t *task.Task, l *Log) error {
	l.claim(t)
	more, err := l.fill(t)
	again, err := l.survive(t, err)
	l.unclaim()
	if more || again || err != nil {
		d.list(l)
		d.age(l)
	}
	d.noteLag()
	return err
}

// claim makes the caller the one who writes to the log's files, as soon as nobody else does.
func (l *Log) claim(t *task.Task) {
	l.filling.take(t)
	l.directory.claimed = append(l.directory.claimed, l)
}

// unclaim lets the next one claim the log.
func (l *Log) unclaim() {
	d := l.directory
	d.claimed = slices.DeleteFunc(d.claimed, func(c *Log) bool { return c == l })
	l.filling.leave()
}

// release ends a claim that may have kept fillers from the log.
func (l *Log) release() {
	l.unclaim()
	l.directory.list(l)
	l.directory.age(l)
	l.directory.noteLag()
	l.directory.wakeFillers()
}

// pace leaves the device to commits for a while, if the journal is not in need of room (rule A2), and the logs do not lag so
// far that what they lack may have to be read back from the journal.
func (d *Directory) pace(t *task.Task) {
	if !d.stopping && 4*d.journal.BytesUsed() < d.options.Journal.BytesMax && 4*d.lag < d.options.Journal.ArenaBytesMax {
		t.Sleep(d.env.Loop.Now().Add(fillPause))
	}
}
