package storage

import (
	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
)

// commitTracker advances the durable offsets of logs as the journal's commits complete.
//
// Invariant: inFlight ascends by sequence, and none of its advances lies beyond the end of its log.
type commitTracker struct {
	inFlight     []inflightCommit
	free         []inflightCommit // completed, kept for reuse
	advancedLogs []*Log           // scratch space of onJournalProgress
}

// inflightCommit is a journal commit that has not yet taken effect for all of its logs, with the
// offsets that it will make durable.
type inflightCommit struct {
	sequence  uint64
	advances  []logAdvance
	callbacks []func() // callbacks of directory-wide entries; they run when the commit is synced
}

type logAdvance struct {
	log        *Log
	start, end record.Offset
	caughtUp   record.LeaderEpoch
}

// maxFreeCommits limits the inflightCommit values that are kept for reuse. One that has grown
// beyond maxPooledAdvances logs is not kept.
const (
	maxFreeCommits    = 64
	maxPooledAdvances = 4096
)

// currentCommit returns the inflightCommit of the commit that holds the last journal entry.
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

// trackAdvance records that the current commit makes everything durable that the log has journaled
// so far.
func (d *Directory) trackAdvance(l *Log) {
	end := l.large.journaledEnd()
	if mutant.On(mutant.StableBeforeEntered) {
		end = l.End()
	}
	d.trackAdvanceTo(l, end)
}

// trackAdvanceTo records that the current commit makes the log durable up to end.
func (d *Directory) trackAdvanceTo(l *Log, end record.Offset) {
	l.markChanged()
	f := d.currentCommit()
	advance := logAdvance{l, l.Start(), end, l.progress.epoch}
	if i := int(l.commitIndex); i < len(f.advances) && f.advances[i].log == l {
		f.advances[i] = advance
		return
	}
	l.commitIndex = int32(len(f.advances))
	f.advances = append(f.advances, advance)
}

// recycle clears a completed commit and keeps its memory for reuse.
func (c *commitTracker) recycle(f inflightCommit, advances []logAdvance) {
	if len(c.free) == maxFreeCommits || cap(advances) > maxPooledAdvances {
		return
	}
	clear(advances)
	clear(f.callbacks)
	c.free = append(c.free, inflightCommit{advances: advances[:0], callbacks: f.callbacks[:0]})
}

// capAtEnd prevents the commits in flight from making offsets durable that a truncation has just
// removed, or a log start offset that a reset has just lowered.
func (c *commitTracker) capAtEnd(l *Log) {
	for i := range c.inFlight {
		for k := range c.inFlight[i].advances {
			if t := &c.inFlight[i].advances[k]; t.log == l {
				t.start, t.end = min(t.start, l.Start()), min(t.end, l.End())
				t.caughtUp = min(t.caughtUp, l.progress.epoch)
			}
		}
	}
}

// onJournalProgress advances the durable offsets of logs as far as the journal's marks allow.
func (d *Directory) onJournalProgress(m journal.Marks) {
	advanced := d.commits.advancedLogs[:0]
	d.commits.advancedLogs = nil // the callbacks below may reenter this function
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
			if !durable && t.start > t.log.DurableStart() { // a deletion is durable only when synced (rule S1)
				left = append(left, t)
				t.start = t.log.DurableStart()
			}
			if t.end > t.log.DurableEnd() || t.start > t.log.DurableStart() || t.caughtUp > t.log.progress.durableEpoch {
				t.log.progress.durableEpoch = max(t.log.progress.durableEpoch, t.caughtUp)
				t.log.offsets.MarkDurable(t.start, t.end)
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
		assert.AtMost(l.progress.durableEpoch, l.progress.epoch, l.Name, "only a caught-up epoch becomes durable")
		assert.That(l.DurableEnd() <= l.End(), "the durable end offset does not exceed the log end offset")
		if l.onDurable != nil {
			l.onDurable()
		}
	}
	clear(advanced)
	d.commits.advancedLogs = advanced
}
