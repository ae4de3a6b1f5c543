package storage

import (
	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
)

// flight is one commit that is not stable for everybody yet: what it makes stable when it is.
type flight struct {
	sequence uint64
	touched  []touch
	waiting  []func() // for non-log entries: run when durable
}

type touch struct {
	log        *Log
	start, end record.Offset
}

// flightsKept is how many flights are kept to be used again, and touchesKept how many logs one may have touched for that.
const (
	flightsKept = 64
	touchesKept = 4096
)

// flight returns the flight of the commit that took the last entry.
func (d *Directory) flight() *flight {
	sequence := d.journal.LastSequence()
	if n := len(d.flights); n == 0 || d.flights[n-1].sequence != sequence {
		f := flight{}
		if last := len(d.landed) - 1; last >= 0 {
			f, d.landed = d.landed[last], d.landed[:last]
		}
		f.sequence = sequence
		d.flights = append(d.flights, f)
	}
	return &d.flights[len(d.flights)-1]
}

// touch notes that the commit that took the last entry, once stable, makes stable what the journal has of the log now.
func (d *Directory) touch(l *Log) {
	if mutant.On(mutant.StableBeforeEntered) {
		d.touchUpTo(l, l.end)
		return
	}
	d.touchUpTo(l, l.entered())
}

// touchUpTo is touch where the commit has the log only up to an offset.
func (d *Directory) touchUpTo(l *Log, end record.Offset) {
	f := d.flight()
	if i := l.touched; i < len(f.touched) && f.touched[i].log == l {
		f.touched[i].start, f.touched[i].end = l.start, end
		return
	}
	l.touched = len(f.touched)
	f.touched = append(f.touched, touch{l, l.start, end})
}

// keep takes back a flight that is over. Nothing is left in it but memory.
func (d *Directory) keep(f flight, touched []touch) {
	if len(d.landed) == flightsKept || cap(touched) > touchesKept {
		return
	}
	clear(touched)
	clear(f.waiting)
	d.landed = append(d.landed, flight{touched: touched[:0], waiting: f.waiting[:0]})
}

// capFlights lets no commit in flight make stable what a truncation has just taken from the log.
func (d *Directory) capFlights(l *Log) {
	for i := range d.flights {
		for k := range d.flights[i].touched {
			if t := &d.flights[i].touched[k]; t.log == l {
				t.end = min(t.end, l.end)
			}
		}
	}
}

// onMarks moves stable ends as far as the marks of the journal allow.
func (d *Directory) onMarks(m journal.Marks) {
	woken := d.woken[:0]
	d.woken = nil // what is woken may come here again
	kept := d.flights[:0]
	for _, f := range d.flights {
		if f.sequence > m.Written {
			kept = append(kept, f)
			continue
		}
		durable := f.sequence <= m.Durable
		touched := f.touched
		left := touched[:0]
		for _, t := range touched {
			if !durable && (t.log.always || d.options.Durability == Fsync || t.log.syncSequence > m.Durable) {
				left = append(left, t)
				continue
			}
			if t.end > t.log.stable || t.start > t.log.stableStart {
				t.log.stable = max(t.log.stable, t.end)
				t.log.stableStart = max(t.log.stableStart, t.start)
				woken = append(woken, t.log)
			}
		}
		f.touched = left
		if !durable && len(left)+len(f.waiting) > 0 {
			kept = append(kept, f)
			continue
		}
		for _, done := range f.waiting {
			d.env.Loop.Later(done)
		}
		d.keep(f, touched)
	}
	clear(d.flights[len(kept):])
	d.flights = kept
	d.look()
	for _, l := range woken {
		assert.That(l.stable <= l.end, "the stable end does not pass the end")
		if l.onStable != nil {
			l.onStable()
		}
	}
	clear(woken)
	d.woken = woken
}
