package journal

import (
	"fmt"

	"barnabas/core/env"
	"barnabas/core/simhook"
)

// BytesMax returns the journal's size limit.
func (j *Journal) BytesMax() int { return j.options.BytesMax }

// BytesUsed returns how much of BytesMax is in use.
func (j *Journal) BytesUsed() int {
	used := j.Distance(Location{Segment: j.files.first}, j.position)
	// segments from before the size increase
	for n := j.files.first; n <= j.growth.lastOldSegment && n < j.position.Segment; n++ {
		used -= j.options.SegmentBytes - j.segmentBytes(n)
	}
	return used
}

// exceedsLimit reports whether another segment would exceed the size limit.
func (j *Journal) exceedsLimit(number uint32) bool {
	return int(number-j.files.first+1)*j.options.SegmentBytes > j.options.BytesMax
}

// CheckCapacity checks whether size bytes of data may be appended. The last sixteenth of the
// journal is reserved for control entries (rule J14), as is all remaining space when the disk has
// no room for another segment. Control entries never wait and may exceed the limit, because only a
// checkpoint frees a full journal, and it waits for the commits before it.
func (j *Journal) CheckCapacity(size int) error {
	return j.checkCapacity(size, j.options.BytesMax/16, false)
}

// CheckOffsetsCapacity is CheckCapacity for consumer offset commits. They may use half of the
// control entry reserve, so that consumers continue while producers are blocked. On a full disk,
// that is all but half a segment.
func (j *Journal) CheckOffsetsCapacity(size int) error {
	fitsSpare := j.Starved() && j.allocatedBytes()-2*(size+j.reservedBytes) >= j.options.SegmentBytes/2
	return j.checkCapacity(size, j.options.BytesMax/32, fitsSpare)
}

// allocatedBytes returns the space after the next commit's position in the segments that exist.
func (j *Journal) allocatedBytes() int {
	left := -int(j.position.Position)
	for n := j.position.Segment; j.files.segment(n) != nil; n++ {
		left += int(j.files.segment(n).bytes)
	}
	return left
}

// checkCapacity checks whether size bytes can be appended while leaving the given reserve free.
// fitsSpare is set if they may be appended even though no further segment can be created.
func (j *Journal) checkCapacity(size, kept int, fitsSpare bool) error {
	if j.failure != nil {
		return fmt.Errorf("%w: %w", ErrOffline, j.failure)
	}
	if j.files.starved != nil && !fitsSpare {
		j.env.Probe.Hit(simhook.ProbeJournalFull)
		return fmt.Errorf("%w: cannot create the next segment: %s: %w", ErrFull, Advice(j.files.starved), j.files.starved)
	}
	if !j.FitsSegment(size) {
		return j.startGrowth(size)
	}
	limit := j.options.BytesMax - kept
	// A large entry may leave the rest of its segment unused.
	if j.BytesUsed()+2*(size+j.reservedBytes)+env.BlockBytes > limit {
		j.env.Probe.Hit(simhook.ProbeJournalFull)
		return fmt.Errorf("%w: %d of journal.max.bytes=%d are in use and await writeback; is the disk slow?",
			ErrBusy, j.BytesUsed(), j.options.BytesMax)
	}
	return nil
}
