package journal

import (
	"fmt"

	"barnabas/core/env"
)

// BytesMax returns how much the journal may take.
func (j *Journal) BytesMax() int { return j.options.BytesMax }

// BytesUsed returns how much of BytesMax is taken.
func (j *Journal) BytesUsed() int {
	used := j.Distance(Location{Segment: j.files.first}, j.position)
	for n := j.files.first; n <= j.growth.lastOldSegment && n < j.position.Segment; n++ { // of those from before segments grew
		used -= j.options.SegmentBytes - j.segmentBytes(n)
	}
	return used
}

// exceedsLimit says whether a segment would exceed the bound.
func (j *Journal) exceedsLimit(number uint32) bool {
	return int(number-j.files.first+1)*j.options.SegmentBytes > j.options.BytesMax
}

// CheckCapacity says whether size bytes of data may enter: the last sixteenth is for control entries (rule J14), and so is all that is
// left when the disk has no room for the next segment. Control entries themselves never wait, and exceed the bound if they must: a full
// journal is freed by a checkpoint, which waits for the commits before it.
func (j *Journal) CheckCapacity(size int) error { return j.checkCapacity(size, j.options.BytesMax/16) }

// CheckOffsetsCapacity is Room for the offsets that groups commit: they may go on in half of what is kept for control entries, so that
// consumers go on while producers wait.
func (j *Journal) CheckOffsetsCapacity(size int) error {
	return j.checkCapacity(size, j.options.BytesMax/32)
}

// checkCapacity says whether size bytes may enter, and leave so many free.
func (j *Journal) checkCapacity(size, kept int) error {
	if j.failure != nil {
		return fmt.Errorf("%w: %w", ErrOffline, j.failure)
	}
	if j.files.starved != nil {
		j.env.Probe.Sometimes(env.ProbeJournalFull)
		return fmt.Errorf("%w: it has no next segment, since %s: %w", ErrFull, Advice(j.files.starved), j.files.starved)
	}
	if !j.FitsSegment(size) {
		return j.startGrowth(size)
	}
	limit := j.options.BytesMax - kept
	// A large entry may leave the rest of its segment unused.
	if j.BytesUsed()+2*(size+j.reservedBytes)+env.BlockBytes > limit {
		j.env.Probe.Sometimes(env.ProbeJournalFull)
		return fmt.Errorf("%w: %d of journal.max.bytes=%d are in use and not yet in partition logs; is the disk slow?",
			ErrBusy, j.BytesUsed(), j.options.BytesMax)
	}
	return nil
}
