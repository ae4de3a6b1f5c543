package journal

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// Moment is a place among entries: behind all commits up to a sequence, and so many entries of the next one.
type Moment struct {
	Sequence uint64
	Entries  uint32
}

// Before says whether m comes before o.
func (m Moment) Before(o Moment) bool {
	return m.Sequence < o.Sequence || m.Sequence == o.Sequence && m.Entries < o.Entries
}

// Now returns the moment behind the last entry.
func (j *Journal) Now() Moment {
	if c := j.open; c != nil {
		return Moment{c.header.sequence - 1, uint32(c.entries)}
	}
	return Moment{Sequence: j.sequence}
}

// Boundary is a place between two commits. A state taken at the moment of Boundary, or later, holds the effect of everything
// before it.
type Boundary struct {
	sequence uint64
	hash     uint64
	next     Location
}

// Sequence returns that of the commit before the boundary.
func (b Boundary) Sequence() uint64 { return b.sequence }

// Next returns where the commit after the boundary goes.
func (b Boundary) Next() Location { return b.next }

// Boundary ends the open commit and returns the place behind it. It may be called within a step only. Commits that the start
// found and that are not known durable need not stand where they are when the next start looks, so it never lies before the
// end of those.
func (j *Journal) Boundary() Boundary {
	if j.open == nil && j.unproven > 0 && j.sequence <= j.unproven {
		j.openFor(0, 0)
	}
	if j.open != nil {
		j.seal()
	}
	return Boundary{j.sequence, j.hash, j.position}
}

// Checkpoint writes a checkpoint of a state when it is durable, and then recycles segments below the oldest one (exclusive:
// number oldest stays). Redo goes on at the boundary, and the state may have been taken in parts, at moments from there on: it
// tells of commits up to until. The checkpoint before it stays usable: what it needs is recycled by the next one, so that damage
// to either file loses nothing.
// Requires: everything that only older segments hold is durable elsewhere. Errors: the disk's; ErrOffline.
func (j *Journal) Checkpoint(t *task.Task, b Boundary, until uint64, state [][]byte, oldest uint32) error {
	if _, err := j.AwaitDurable(until).Wait(t); err != nil {
		return err
	}
	c := checkpoint{
		format: j.format, number: j.lastCheckpoint.number + 1, id: j.id, generation: j.generation, durable: j.checkpointDurable(until),
		sequence: b.sequence, hash: b.hash, next: b.next, oldest: min(oldest, b.next.Segment), state: state,
	}
	if mutant.On(mutant.RecycledEarly) {
		j.recycle(c.oldest)
	}
	if err := j.checkpointFiles.write(t, c); err != nil {
		return err
	}
	before := j.lastCheckpoint.oldest
	j.cautious = false
	c.state = nil
	j.lastCheckpoint = c
	j.recycle(min(c.oldest, before))
	return nil
}

// recycle makes spares of the segments below the number.
func (j *Journal) recycle(number uint32) {
	for len(j.segments) > 0 && j.first < number && j.first < j.position.Segment {
		j.retire(j.segments[0])
		j.segments = j.segments[1:]
		j.first++
		j.env.Probe.Sometimes(env.MarkJournalRecycled)
	}
	j.submit()
	j.notifyCapacity()
}

// prepareSegment makes the segment in the background unless it is there. What must be written is written, also when that exceeds the
// bound: only data waits for room (rule J14).
func (j *Journal) prepareSegment(number uint32) {
	if j.preparing != 0 || j.segment(number) != nil {
		return
	}
	j.preparing = number
	j.env.Loop.Go("journal: prepare a segment", j.onPrepare)
}

func (j *Journal) runPrepareSegment(t *task.Task) {
	s, err := j.createNextSegment(t, j.preparing)
	if err != nil {
		j.fail(err)
		return
	}
	j.preparing = 0
	j.segments = append(j.segments, s)
	j.submit()
}

// createNextSegment makes a segment of a spare, or a new one. The last spare is the reserve for a full disk: what is in the journal's
// queue, and the entries that make room, must never wait for space (rule J14).
func (j *Journal) createNextSegment(t *task.Task, number uint32) (*segment, error) {
	for {
		if len(j.spares) > 1 {
			return j.takeSpare(t, number)
		}
		s := &segment{number: number, bytes: uint32(j.options.SegmentBytes)}
		err := j.createSegment(t, s)
		if err == nil || !retryable(err) {
			return s, err
		}
		if len(j.spares) > 1 {
			continue // they were recycled meanwhile
		}
		j.markStarved(err)
		if len(j.spares) > 0 {
			return j.takeSpare(t, number)
		}
		t.Sleep(j.env.Loop.Now().Add(retryDelay))
	}
}

// takeSpare makes a spare the segment of a number.
func (j *Journal) takeSpare(t *task.Task, number uint32) (*segment, error) {
	s := j.spares[0]
	j.spares = j.spares[1:]
	for {
		err := j.renumber(t, s, number)
		if err == nil || !retryable(err) {
			j.replenish() // not before: a new spare would get the old one's name
			return s, err
		}
		t.Sleep(j.env.Loop.Now().Add(retryDelay))
	}
}

// replenish sees to it, in the background, that there is a spare. As long as there is not, the disk counts as full.
func (j *Journal) replenish() {
	if len(j.spares) > 0 || j.replenishing {
		return
	}
	j.replenishing = true
	j.env.Loop.Go("journal: make a spare", func(t *task.Task) {
		defer func() { j.replenishing = false }()
		s := &segment{number: spareNumber, bytes: uint32(j.options.SegmentBytes)}
		for len(j.spares) == 0 && j.failure == nil && !j.closed {
			err := j.createSegment(t, s)
			if err == nil {
				j.addSpare(s)
				return
			}
			if !retryable(err) {
				j.fail(err)
				return
			}
			if len(j.spares) == 0 { // else one was recycled meanwhile
				j.markStarved(err)
			}
			t.Sleep(j.env.Loop.Now().Add(retryDelay))
		}
	})
}

// markStarved notes that the disk has no room for the next segment. The next spare ends that, so there must be none but what is
// taken at once.
func (j *Journal) markStarved(err error) {
	j.starved = err
	j.notifyShortage(err)
	j.notifyCapacity()
}

// Starved says whether the disk has no room for the next segment.
func (j *Journal) Starved() bool { return j.starved != nil }

// IsFull says whether that is for want of space.
func (j *Journal) IsFull() bool { return errors.Is(j.starved, env.ErrNoSpace) }

// retire makes a spare of a segment that nobody needs any more, or removes it when new ones have another size.
func (j *Journal) retire(s *segment) {
	if int(s.bytes) == j.options.SegmentBytes {
		j.addSpare(s)
		return
	}
	s.file.Close()
	j.env.Loop.Go("journal: remove a segment", func(t *task.Task) {
		_, _ = j.env.Disk.Remove(s.path).Wait(t) // the next start removes what is left
	})
}

// spareNumber is the number of a spare that was never in use: below all others.
const spareNumber = 0

func (j *Journal) addSpare(s *segment) {
	if j.closed {
		s.file.Close()
		return
	}
	j.spares = append(j.spares, s)
	j.starved = nil
	j.notifyCapacity()
}

// renumber gives a spare its new number: first in its header, durably, then by name. A crash between the two leaves a file
// of an old name, which is a spare still.
func (j *Journal) renumber(t *task.Task, s *segment, number uint32) error {
	head := j.env.Disk.Buffer(segmentHeaderBytes)
	defer j.env.Disk.FreeBuffer(head)
	renamed := segment{number: number, bytes: s.bytes}
	renamed.encodeHeader(head, j.id)
	if _, err := s.file.WriteSync(head, 0).Take(t); err != nil {
		return err
	}
	path := segmentPath(j.options.Folder, number)
	if _, err := j.env.Disk.Rename(s.path, path).Take(t); err != nil {
		return err
	}
	s.number, s.path = number, path
	return SyncFolder(t, j.env.Disk, j.options.Folder)
}

// retryable says whether an error tells of a want that may go away: nothing happened then, and the same may be tried again
// (rule S5).
func retryable(err error) bool {
	return !errors.Is(err, ErrSync) && (errors.Is(err, env.ErrNoSpace) || errors.Is(err, env.ErrTooManyFiles))
}

// Advice says what is wanted where an error tells of a want, and what to do.
func Advice(want error) string {
	if errors.Is(want, env.ErrTooManyFiles) {
		return "the process may open no more files: raise its limit (ulimit -n)"
	}
	return "the disk is full: free some space, or let retention"
}

// ErrSync is a failed sync: whatever else it says, it is never tried again. Another one would succeed and prove nothing.
var ErrSync = errors.New("a sync failed")

// SyncFolder makes the names in a folder durable. Errors: ErrSync; env.ErrTooManyFiles and env.ErrNotExist, for then none was begun.
func SyncFolder(t *task.Task, disk env.Disk, folder string) error {
	_, err := disk.SyncDir(folder).Take(t)
	if err == nil || errors.Is(err, env.ErrTooManyFiles) || errors.Is(err, env.ErrNotExist) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrSync, err)
}
