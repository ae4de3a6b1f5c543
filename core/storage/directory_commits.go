package storage

import (
	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
)

// commitTracker advances the durable offsets of logs as the journal's commits complete.
//
// Invariant: inFlight ascends by sequence, and none of its advances lies beyond the end of its log.
type commitTracker struct {
	inFlight     []inflightCommit
	free         []inflightCommit // completed, kept for reuse
	advancedLogs []*Log           // scratch space of onJournalProgress
}

// inflightCommit is one commit that is not stable for everybody yet: what it makes stable when it is.
type inflightCommit struct {
	sequence  uint64
	advances  []logAdvance
	callbacks []func() // for non-log entries: run when durable
}

type logAdvance struct {
	log        *Log
	start, end record.Offset
}

// maxFreeCommits is how many flights are kept to be used again, and maxPooledAdvances how many logs one may have touched for that.
const (
	maxFreeCommits    = 64
	maxPooledAdvances = 4096
)

// currentCommit returns the flight of the commit that took the last entry.
func (d *Directory) currentCommit() *inflightCommit {
	sequence := d.journal.LastSequence()
	if n := len(d.commits.inFlight); n == 0 || d.commits.inFlight[n-1].sequence != sequence {
		f := inflightCommit{}
		if last := len(d.commits.free) - 1; last >= 0 {
			f, d.commits.free = d.commits.free[last], d.commits.free[:last]
		}
		f.sequence = sequence
		d.commits.inFlight = append(d.commits.inFlight, f)
	}
	return &d.commits.inFlight[len(d.commits.inFlight)-1]
}

// trackAdvance notes that the commit that took the last entry, once stable, makes stable what the journal has of the log now.
func (d *Directory) trackAdvance(l *Log) {
	if mutant.On(mutant.StableBeforeEntered) {
		d.trackAdvanceTo(l, l.end)
		return
	}
	d.trackAdvanceTo(l, l.journaledEnd())
}

// trackAdvanceTo is touch where the commit has the log only up to an offset.
func (d *Directory) trackAdvanceTo(l *Log, end record.Offset) {
	f := d.currentCommit()
	if i := l.commitIndex; i < len(f.advances) && f.advances[i].log == l {
		f.advances[i].start, f.advances[i].end = l.start, end
		return
	}
	l.commitIndex = len(f.advances)
	f.advances = append(f.advances, logAdvance{l, l.start, end})
}

// recycle takes back a flight that is over. Nothing is left in it but memory.
func (c *commitTracker) recycle(f inflightCommit, advances []logAdvance) {
	if len(c.free) == maxFreeCommits || cap(advances) > maxPooledAdvances {
		return
	}
	clear(advances)
	clear(f.callbacks)
	c.free = append(c.free, inflightCommit{advances: advances[:0], callbacks: f.callbacks[:0]})
}

// capAtEnd lets no commit in flight make stable what a truncation has just taken from the log.
func (c *commitTracker) capAtEnd(l *Log) {
	for i := range c.inFlight {
		for k := range c.inFlight[i].advances {
			if t := &c.inFlight[i].advances[k]; t.log == l {
				t.end = min(t.end, l.end)
			}
		}
	}
}

// onJournalProgress moves stable ends as far as the marks of the journal allow.
func (d *Directory) onJournalProgress(m journal.Marks) {
	advanced := d.commits.advancedLogs[:0]
	d.commits.advancedLogs = nil // what is woken may come here again
	kept := d.commits.inFlight[:0]
	for _, f := range d.commits.inFlight {
		if f.sequence > m.Written {
			kept = append(kept, f)
			continue
		}
		durable := f.sequence <= m.Durable
		advances := f.advances
		left := advances[:0]
		for _, t := range advances {
			if !durable && (t.log.alwaysSync || d.options.Durability == Fsync || t.log.txnSync.sequence > m.Durable) {
				left = append(left, t)
				continue
			}
			if t.end > t.log.durableEnd || t.start > t.log.durableStart {
				t.log.durableEnd = max(t.log.durableEnd, t.end)
				t.log.durableStart = max(t.log.durableStart, t.start)
				advanced = append(advanced, t.log)
			}
		}
		f.advances = left
		if !durable && len(left)+len(f.callbacks) > 0 {
			kept = append(kept, f)
			continue
		}
		for _, done := range f.callbacks {
			d.env.Loop.Later(done)
		}
		d.commits.recycle(f, advances)
	}
	clear(d.commits.inFlight[len(kept):])
	d.commits.inFlight = kept
	d.wakeWorkers()
	for _, l := range advanced {
		assert.That(l.durableEnd <= l.end, "the stable end does not pass the end")
		if l.onDurable != nil {
			l.onDurable()
		}
	}
	clear(advanced)
	d.commits.advancedLogs = advanced
}
