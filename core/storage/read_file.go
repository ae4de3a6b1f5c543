package storage

import (
	"errors"
	"fmt"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// errChanged ends what was begun before the log was cut, emptied or dropped.
var errChanged = errors.New("the log was changed meanwhile")

// reading is what a log knows of reads of its files.
type reading struct {
	next  record.Offset // where the last run ended: who goes on there reads one run after the other
	place place         // of what follows it
	bytes int           // the last run's
	under []load        // way
	guide guide         // through the segment that is shown

	shared bool // several read the log, one behind the other
}

// place is where a batch begins in a segment's file, as long as the log is not cut.
type place struct {
	segment *logSegment
	at      uint32
	cuts    uint64
}

// load is a run that is being read.
type load struct {
	offset record.Offset
	done   *task.Pending[task.Done]
	toSend bool
}

// Load brings the batch that holds the offset, and what follows it, into memory. Errors: KAFKA_STORAGE_ERROR with the disk's,
// or because the batch turns out to be damaged.
func (l *Log) Load(offset record.Offset) *task.Pending[task.Done] { return l.load(offset, false) }

// LoadToSend is Load for a Slice that is to be sent.
func (l *Log) LoadToSend(offset record.Offset) *task.Pending[task.Done] { return l.load(offset, true) }

func (l *Log) load(offset record.Offset, toSend bool) *task.Pending[task.Done] {
	loop := l.directory.env.Loop
	offset = l.pastHoles(offset)
	if i := l.row(offset); i < len(l.tail) && l.tail[i].base <= offset && l.tail[i].end > l.filled {
		done := task.NewPending[task.Done](loop)
		if l.tail[i].isFiled() { // who fills the log will find that, too, and put it in doubt
			done.Complete(task.Done{}, fmt.Errorf("%w: offset %d of %s was in a file that was removed", protocol.ErrKafkaStorageError, offset, l.Name))
			return done
		}
		assert.That(l.tail[i].gap || l.tail[i].at.Segment >= l.directory.journal.First(), "what no file has is in the journal")
		l.directory.journal.Load(l.tail[i].at, l.tail[i].bytes).Then(func(_ task.Done, err error) {
			done.Complete(task.Done{}, loadError(err))
		})
		return done
	}
	if offset >= l.end {
		return task.Completed(loop, task.Done{}, nil)
	}
	return l.loadRun(offset, toSend)
}

// loadError is the error of a load for who asked. Nil where it is worth looking again: the batch is elsewhere now.
func loadError(err error) error {
	if errors.Is(err, journal.ErrRecycled) || errors.Is(err, errChanged) {
		return nil
	}
	if err != nil && !errors.Is(err, protocol.ErrKafkaStorageError) {
		return fmt.Errorf("%w: %w", protocol.ErrKafkaStorageError, err)
	}
	return err
}

// loadRun reads a run that begins with the offset's batch, unless that is being done already.
func (l *Log) loadRun(offset record.Offset, toSend bool) *task.Pending[task.Done] {
	for _, u := range l.reading.under {
		if u.offset == offset && (toSend || !u.toSend) {
			return u.done
		}
	}
	loop := l.directory.env.Loop
	done := task.NewPending[task.Done](loop)
	l.reading.under = append(l.reading.under, load{offset, done, toSend})
	loop.Go("read a partition log", func(t *task.Task) {
		err := l.loadFile(t, offset, toSend)
		for i, u := range l.reading.under {
			if u.done == done {
				l.reading.under = append(l.reading.under[:i:i], l.reading.under[i+1:]...)
				break
			}
		}
		done.Complete(task.Done{}, loadError(err))
	})
	return done
}

// aheadRuns is how many runs are read before their reader comes to them: while one is on its way to a client, the device should be
// at the next.
const aheadRuns = 2

// readAhead begins to read what follows a run, and those after it, when its reader is likely to want it soon.
func (l *Log) readAhead(r *run) {
	last, unread := l.directory.cold.unread(r)
	next := last.end()
	if r.ahead && unread < aheadRuns && next < l.filled && !l.isAtHand(next) && l.directory.cold.roomAhead() {
		l.directory.env.Probe.Sometimes(env.MarkReadAhead)
		l.loadRun(next, r.toSend)
	}
}

// isAtHand says whether the journal's memory has the batch with the offset.
func (l *Log) isAtHand(offset record.Offset) bool {
	i := l.row(offset)
	return i < len(l.tail) && l.tail[i].base <= offset && l.directory.journal.IsAtHand(l.tail[i].at, l.tail[i].bytes)
}

// loadFile brings the batch that holds the offset, and what follows it, from its segment's file into memory. Batches are
// checked first (rule A4). Errors: the disk's; KAFKA_STORAGE_ERROR for damage; errChanged.
func (l *Log) loadFile(t *task.Task, offset record.Offset, toSend bool) error {
	d := l.directory
	d.env.Probe.Sometimes(env.MarkFileRead)
	s := l.segmentOf(offset)
	if s == nil {
		return fmt.Errorf("no segment of %s has offset %d", l.Name, offset)
	}
	cuts := l.cuts
	ahead := offset == l.reading.next
	if ahead && l.reading.bytes > 0 {
		l.reading.bytes = min(2*l.reading.bytes, d.knobs.sequentialRead)
	} else {
		l.reading.bytes = d.knobs.read
	}
	sc := &scanner{log: l, segment: s, cuts: cuts, want: l.reading.bytes}
	p := l.reading.place
	known := ahead && p.segment == s && p.cuts == cuts // the index would lead to the batch before, which would be read once more
	r := &run{log: l.Number, reading: &l.reading, ahead: ahead, toSend: toSend}
	if toSend {
		if ok, err := sc.show(t, r, offset, known); ok || err != nil {
			return err
		}
	}
	// After a crash the active segment has no index, and a rebuild reads up to 1 GiB. Followers fetch
	// the end of the log, where the rows have the positions.
	if b := l.activeRow(s, offset); known {
		sc.at, sc.next = p.at, offset
	} else if b != nil && s.index == nil {
		sc.at, sc.next = b.position, b.base
	} else if err := l.ensureIndex(t, s); err != nil {
		return err
	} else {
		sc.seek(offset)
	}
	sc.endAtBatch()
	err := sc.walk(t, func(h *record.Header, p []byte) bool {
		if h.EndOffset() > offset {
			from := sc.at - sc.base
			r.batches = append(r.batches, coldBatch{h.BaseOffset, h.EndOffset(), from, from + uint32(len(p)), h.LeaderEpoch})
			r.memory = sc.keep()
		}
		return true
	}, func() bool { return r.memory != nil })
	switch {
	case r.memory == nil && err == nil && l.doubtAt(offset) == nil && s.gaps && l.endIn(s) > offset:
		l.noteHole(offset, l.endIn(s))
		return nil
	case r.memory == nil && err == nil && l.doubtAt(offset) == nil:
		return l.loadUnsaved(t, s, offset)
	case r.memory == nil:
		return err
	case err != nil:
		d.env.Disk.FreeBuffer(r.memory)
		return err
	}
	if first := r.batches[0].base; first > offset && l.doubtAt(offset) == nil {
		if !s.gaps { // who asked would look, not find it, and ask again, for ever
			d.env.Disk.FreeBuffer(r.memory)
			return l.loadUnsaved(t, s, offset)
		}
		l.noteHole(offset, first)
	}
	l.reading.next, l.reading.place = r.end(), place{s, sc.at, cuts}
	d.cold.add(r)
	if !s.gaps { // else the next run may be there already, behind a gap
		l.readAhead(r)
	}
	return nil
}

// loadUnsaved brings a batch that the segment's file should have, and has not, from the journal into memory. Errors: as of loadFile.
func (l *Log) loadUnsaved(t *task.Task, s *logSegment, offset record.Offset) error {
	i := l.row(offset)
	if offset < l.saved || i == len(l.tail) || l.tail[i].gap || l.tail[i].isFiled() {
		return fmt.Errorf("%s has no batch for offset %d", l.path(s), offset)
	}
	b, j, cuts := l.tail[i], l.directory.journal, l.cuts
	if _, err := j.Load(b.at, b.bytes).Wait(t); err != nil {
		return err
	}
	if l.cuts != cuts || l.directory.logs.At(l.Number) != l {
		return errChanged
	}
	p, _, held, err := j.Bytes(b.at, b.bytes)
	if held != nil {
		defer held.Release()
		if !l.fits(p, &b) {
			err = b.misfit()
		}
	}
	if err != nil {
		l.lose(&b, err)
	}
	return nil
}
