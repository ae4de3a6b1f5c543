package journal

import (
	"slices"

	"barnabas/core/simhook"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// recycle turns the segments below the number into spares.
func (j *Journal) recycle(number uint32) {
	for len(j.files.segments) > 0 && j.files.first < number && j.files.first < j.position.Segment {
		j.retire(j.files.segments[0])
		j.files.segments = j.files.segments[1:]
		j.files.first++
		j.env.Probe.Hit(simhook.ProbeJournalRecycled)
	}
	j.removeExcessSpares()
	j.submit()
	j.callbacks.notifyCapacity()
}

// removeExcessSpares shrinks the files to the size limit and one spare. They exceed that after
// control entries or a recovery have needed more (rule J14), or after the limit was lowered.
func (j *Journal) removeExcessSpares() {
	f, allowed := &j.files, j.options.BytesMax/j.options.SegmentBytes+1
	// The first spare stays for a full disk. So does one that was never used, because a new spare
	// could get its name before the removal is done.
	for i := len(f.spares) - 1; i > 0 && len(f.segments)+len(f.spares) > allowed; i-- {
		if s := f.spares[i]; s.number != spareNumber {
			f.spares = slices.Delete(f.spares, i, i+1)
			j.removeSegment(s)
		}
	}
}

// prepareSegment creates the segment in the background if it does not exist. It ignores the size
// limit, because queued commits must be written. Only the admission of data waits for capacity
// (rule J14).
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
	if j.files.isAwaited {
		j.files.isAwaited = false
		j.callbacks.notifyCapacity()
	}
}

// createNextSegment reuses a spare or creates a new segment. The last spare is reserved for a full
// disk, because queued commits and the entries that free space must never wait for space (rule
// J14).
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
			continue // segments were recycled meanwhile
		}
		j.markStarved(err)
		if len(j.files.spares) > 0 {
			return j.takeSpare(t, number)
		}
		// A spare admits data again, so the segment for that data must not wait any longer.
		j.files.spareAdded.Wait(t, j.env.Loop.Now().Add(retryDelay))
	}
}

// takeSpare turns a spare into the segment with the given number.
func (j *Journal) takeSpare(t *task.Task, number uint32) (*segment, error) {
	s := j.files.spares[0]
	j.files.spares = j.files.spares[1:]
	for {
		err := j.renumber(t, s, number)
		if err == nil || !retryable(err) {
			j.replenish() // only now: a new spare would have taken the old one's name
			return s, err
		}
		t.Sleep(j.env.Loop.Now().Add(retryDelay))
	}
}

// replenish creates a spare in the background if there is none. If that fails, the journal is
// starved.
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
			if len(j.files.spares) == 0 { // otherwise a segment was recycled meanwhile
				j.markStarved(err)
			}
			t.Sleep(j.env.Loop.Now().Add(retryDelay))
		}
	})
}

// markStarved records that the next segment cannot be created. The next spare clears that state, so
// any existing spare must be taken immediately.
func (j *Journal) markStarved(err error) {
	j.files.starved = err
	if j.Starved() {
		j.callbacks.notifyShortage(err)
	}
	j.callbacks.notifyCapacity()
}

// WithholdSpace makes the creation of segments fail as on a full disk, until release is called.
func (j *Journal) WithholdSpace() (release func()) {
	j.files.isSpaceWithheld = true
	return func() { j.files.isSpaceWithheld = false }
}

// Starved reports whether the journal admits no data because a segment cannot be created.
func (j *Journal) Starved() bool {
	return j.files.starved != nil && !(isNoSpace(j.files.starved) && j.canRotate())
}

// IsFull reports whether the journal is starved for lack of disk space.
func (j *Journal) IsFull() bool { return j.Starved() && isNoSpace(j.files.starved) }

// retire turns an unneeded segment into a spare, or removes it if new segments have a different
// size.
func (j *Journal) retire(s *segment) {
	if int(s.bytes) == j.options.SegmentBytes {
		j.addSpare(s)
		return
	}
	j.removeSegment(s)
}

// removeSegment removes a segment that no checkpoint needs, in the background.
func (j *Journal) removeSegment(s *segment) {
	s.file.Close()
	j.env.Loop.Go("journal: remove a segment", func(t *task.Task) {
		_, _ = j.remover().Remove(removal.UnusedJournal, s.path).Wait(t) // the next start removes any leftover
	})
}

// spareNumber is the number of a spare that was never used. It is below all segment numbers.
const spareNumber = 0

func (j *Journal) addSpare(s *segment) {
	if j.closed {
		s.file.Close()
		return
	}
	j.files.spares = append(j.files.spares, s)
	j.files.starved = nil
	j.files.spareAdded.Raise()
	j.callbacks.notifyCapacity()
}

// renumber gives a spare its new number, first durably in its header and then in its file name. A
// crash between the two leaves a file with an old name, which is still a spare.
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

func (j *Journal) remover() removal.Remover { return removal.In(&j.env, j.options.Dir) }
