package journal

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// A segment that does not fit on the disk returns its space, and the next attempt waits until the
// file system has room for all of it and for writeback. Meanwhile the journal continues in the
// files that it has, for as long as writeback has room (rule J14).

// spaceState limits the attempts to allocate segments after one has found the disk full.
type spaceState struct {
	isShort    bool         // the last attempt lacked space
	isRetrying bool         // an attempt is in progress; two at once could each get half of the space
	retryAt    task.Instant // no attempt begins earlier
	freeBytes  int64        // as last measured since that attempt, or 0
}

// wastedWriteRate bounds the bytes per second of repeated failed attempts. They occur if the free
// space is unknown or overstated, as under a quota.
const wastedWriteRate = 1 << 20

// writebackRoom returns the free space that the journal leaves to writeback.
func (j *Journal) writebackRoom() int64 { return int64(j.options.SegmentBytes / 4) }

// canRotate reports whether the journal can admit data although no segment fits on the disk. The
// unused next segment then serves as the spare, and writeback has room to free the current one.
func (j *Journal) canRotate() bool {
	hasNext := j.files.segment(j.position.Segment+1) != nil
	return hasNext && !j.files.isSpaceWithheld && j.files.space.freeBytes >= j.writebackRoom()
}

// allocate calls fill, which extends the file of s to the given size. If space is lacking, it
// returns env.ErrNoSpace, and the file keeps only the space of a whole segment that it already has.
func (j *Journal) allocate(t *task.Task, s *segment, bytes int, fill func(*task.Task) error) error {
	space, isRetry := &j.files.space, false
	if space.isShort {
		size, err := s.file.Size().Wait(t)
		if err != nil {
			return err
		}
		isRetry = size < int64(bytes) // a spare from the previous run needs no space
		if isRetry && !j.mayRetry(t, int64(bytes)-size) {
			return env.ErrNoSpace
		}
	}
	if isRetry {
		space.isRetrying = true
		defer func() { space.isRetrying = false }()
	}
	err := fill(t)
	if err == nil && isRetry {
		space.isShort, space.freeBytes = false, 0
	}
	if !retryable(err) {
		return err
	}
	if isNoSpace(err) {
		space.isShort, space.freeBytes = true, 0
	}
	released, releaseErr := j.releaseSpace(t, s)
	if releaseErr != nil && !retryable(releaseErr) {
		return releaseErr
	}
	if isRetry {
		space.retryAt = j.env.Loop.Now().Add(time.Duration(released) * time.Second / wastedWriteRate)
	}
	return err
}

// mayRetry measures the free space, and reports whether to attempt an allocation of the given size.
func (j *Journal) mayRetry(t *task.Task, bytes int64) bool {
	space, free := &j.files.space, int64(-1)
	if measure := j.options.DiskSpace; measure != nil {
		_, _ = j.env.Work.Do(func(int) { _, free = measure() }).Wait(t)
	}
	// The other conditions are read after the wait, during which another attempt may have begun.
	space.freeBytes = max(free, 0)
	if j.files.segment(j.position.Segment) != nil { // otherwise commits wait, and checkpoints for them
		bytes += j.writebackRoom()
	}
	mayFit := free < 0 || free >= bytes
	return mayFit && !space.isRetrying && j.env.Loop.Now() >= space.retryAt
}

// releaseSpace truncates a file that could not be filled, and returns by how much. A file that is
// as large as a segment stays that large, because it may be the spare for a full disk.
func (j *Journal) releaseSpace(t *task.Task, s *segment) (int64, error) {
	size, err := s.file.Size().Wait(t)
	kept := min(int64(s.bytes), int64(j.options.SegmentBytes))
	if size < kept {
		kept = 0
	}
	if err != nil || size == kept {
		return 0, err
	}
	_, err = j.remover().Truncate(removal.UnusedJournal, s.path, s.file, kept).Take(t)
	return size - kept, err
}
