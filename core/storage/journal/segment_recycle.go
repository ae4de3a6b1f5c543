package journal

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/task"
)

// recycle makes spares of the segments below the number.
func (j *Journal) recycle(number uint32) {
	for len(j.files.segments) > 0 && j.files.first < number && j.files.first < j.position.Segment {
		j.retire(j.files.segments[0])
		j.files.segments = j.files.segments[1:]
		j.files.first++
		j.env.Probe.Sometimes(env.ProbeJournalRecycled)
	}
	j.submit()
	j.callbacks.notifyCapacity()
}

// prepareSegment makes the segment in the background unless it is there. What must be written is written, also when that exceeds the
// bound: only data waits for room (rule J14).
func (j *Journal) prepareSegment(number uint32) {
	if j.files.preparing != 0 || j.files.segment(number) != nil {
		return
	}
	j.files.preparing = number
	j.env.Loop.Go("journal: prepare a segment", j.files.onPrepare)
}

func (j *Journal) runPrepareSegment(t *task.Task) {
	s, err := j.createNextSegment(t, j.files.preparing)
	if err != nil {
		j.fail(err)
		return
	}
	j.files.preparing = 0
	j.files.segments = append(j.files.segments, s)
	j.submit()
}

// createNextSegment makes a segment of a spare, or a new one. The last spare is the reserve for a full disk: what is in the journal's
// queue, and the entries that make room, must never wait for space (rule J14).
func (j *Journal) createNextSegment(t *task.Task, number uint32) (*segment, error) {
	for {
		if len(j.files.spares) > 1 {
			return j.takeSpare(t, number)
		}
		s := &segment{number: number, bytes: uint32(j.options.SegmentBytes)}
		err := j.createSegment(t, s)
		if err == nil || !retryable(err) {
			return s, err
		}
		if len(j.files.spares) > 1 {
			continue // they were recycled meanwhile
		}
		j.markStarved(err)
		if len(j.files.spares) > 0 {
			return j.takeSpare(t, number)
		}
		t.Sleep(j.env.Loop.Now().Add(retryDelay))
	}
}

// takeSpare makes a spare the segment of a number.
func (j *Journal) takeSpare(t *task.Task, number uint32) (*segment, error) {
	s := j.files.spares[0]
	j.files.spares = j.files.spares[1:]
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
	if len(j.files.spares) > 0 || j.files.replenishing {
		return
	}
	j.files.replenishing = true
	j.env.Loop.Go("journal: make a spare", func(t *task.Task) {
		defer func() { j.files.replenishing = false }()
		s := &segment{number: spareNumber, bytes: uint32(j.options.SegmentBytes)}
		for len(j.files.spares) == 0 && j.failure == nil && !j.closed {
			err := j.createSegment(t, s)
			if err == nil {
				j.addSpare(s)
				return
			}
			if !retryable(err) {
				j.fail(err)
				return
			}
			if len(j.files.spares) == 0 { // else one was recycled meanwhile
				j.markStarved(err)
			}
			t.Sleep(j.env.Loop.Now().Add(retryDelay))
		}
	})
}

// markStarved notes that the disk has no room for the next segment. The next spare ends that, so there must be none but what is
// taken at once.
func (j *Journal) markStarved(err error) {
	j.files.starved = err
	j.callbacks.notifyShortage(err)
	j.callbacks.notifyCapacity()
}

// Starved says whether the disk has no room for the next segment.
func (j *Journal) Starved() bool { return j.files.starved != nil }

// IsFull says whether that is for want of space.
func (j *Journal) IsFull() bool { return errors.Is(j.files.starved, env.ErrNoSpace) }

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
	j.files.spares = append(j.files.spares, s)
	j.files.starved = nil
	j.callbacks.notifyCapacity()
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
	path := segmentPath(j.options.Dir, number)
	if _, err := j.env.Disk.Rename(s.path, path).Take(t); err != nil {
		return err
	}
	s.number, s.path = number, path
	return SyncDir(t, j.env.Disk, j.options.Dir)
}
