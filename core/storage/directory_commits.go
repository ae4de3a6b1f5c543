package storage

import (
	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
)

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
	if n := len(d.flights); n == 0 || d.flights[n-1].sequence != sequence {
		f := inflightCommit{}
		if last := len(d.landed) - 1; last >= 0 {
			f, d.landed = d.landed[last], d.landed[:last]
		}
		f.sequence = sequence
		d.flights = append(d.flights, f)
	}
	return &d.flights[len(d.flights)-1]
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

// keep takes back a flight that is over. Nothing is left in it but memory.
func (d *Directory) keep(f inflightCommit, touched []logAdvance) {
	if len(d.landed) == maxFreeCommits || cap(touched) > maxPooledAdvances {
		return
	}
	clear(touched)
	clear(f.callbacks)
	d.landed = append(d.landed, inflightCommit{advances: touched[:0], callbacks: f.callbacks[:0]})
}

// capFlights lets no commit in flight make stable what a truncation has just taken from the log.
func (d *Directory) capFlights(l *Log) {
	for i := range d.flights {
		for k := range d.flights[i].advances {
			if t := &d.flights[i].advances[k]; t.log == l {
				t.end = min(t.end, l.end)
			}
		}
	}
}

// onJournalProgress moves stable ends as far as the marks of the journal allow.
func (d *Directory) onJournalProgress(m journal.Marks) {
	woken := d.woken[:0]
	d.woken = nil // what is woken may come here again
	kept := d.flights[:0]
	for _, f := range d.flights {
		if f.sequence > m.Written {
			kept = append(kept, f)
			continue
		}
		durable := f.sequence <= m.Durable
		touched := f.advances
		left := touched[:0]
		for _, t := range touched {
			if !durable && (t.log.alwaysSync || d.options.Durability == Fsync || t.log.syncSequence > m.Durable) {
				left = append(left, t)
				continue
			}
			if t.end > t.log.durableEnd || t.start > t.log.durableStart {
				t.log.durableEnd = max(t.log.durableEnd, t.end)
				t.log.durableStart = max(t.log.durableStart, t.start)
				woken = append(woken, t.log)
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
		d.keep(f, touched)
	}
	clear(d.flights[len(kept):])
	d.flights = kept
	d.wakeWorkers()
	for _, l := range woken {
		assert.That(l.durableEnd <= l.end, "the stable end does not pass the end")
		if l.onDurable != nil {
			l.onDurable()
		}
	}
	clear(woken)
	d.woken = woken
}
