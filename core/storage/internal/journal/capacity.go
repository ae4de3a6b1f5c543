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
	return j.checkCapacity(size, j.options.BytesMax/16, j.options.SegmentBytes, false)
}

// CheckOffsetsCapacity is CheckCapacity for consumer offset commits. They may use half of the
// control entry reserve, so that consumers continue while producers are blocked. On a full disk,
// that is all but half a segment.
func (j *Journal) CheckOffsetsCapacity(size int) error {
	fitsSpare := j.Starved() && j.allocatedBytes()-2*(size+j.reservedBytes) >= j.options.SegmentBytes/2
	return j.checkCapacity(size, j.options.BytesMax/32, j.options.SegmentBytes/2, fitsSpare)
}

// allocatedBytes returns the space after the next commit's position in the segments that exist.
func (j *Journal) allocatedBytes() int {
	left := -int(j.position.Position)
	for n := j.position.Segment; j.files.segment(n) != nil; n++ {
		left += int(j.files.segment(n).bytes)
	}
	return left
}

// checkCapacity checks whether size bytes can be appended while leaving kept bytes of the size limit
// and keptOnDisk bytes of the files free. fitsSpare is set if they may be appended even though no
// further segment can be created.
func (j *Journal) checkCapacity(size, kept, keptOnDisk int, fitsSpare bool) error {
	if j.failure != nil {
		return fmt.Errorf("%w: %w", ErrOffline, j.failure)
	}
	if j.Starved() && !fitsSpare {
		return j.rejectStarved()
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
	if fitsSpare || j.options.AdmitsUnallocated {
		return nil
	}
	return j.checkAllocated(size, keptOnDisk)
}

// rejectStarved returns the ErrFull for an entry that needs a segment which cannot be created.
func (j *Journal) rejectStarved() error {
	j.env.Probe.Hit(simhook.ProbeJournalFull)
	return fmt.Errorf("%w: cannot create the next segment: %s: %w", ErrFull, Advice(j.files.starved), j.files.starved)
}

// errAllocating is the ErrBusy returned while the segment for an entry is being created.
var errAllocating = fmt.Errorf("%w: its next segment is being created; is the disk slow?", ErrBusy)

// checkAllocated admits an entry only into files that exist, and otherwise has another segment
// created. A slow disk may turn out to be full long after that began. The commits that had queued up
// meanwhile would use up the spare, and then block the entries that free space (rule J14).
func (j *Journal) checkAllocated(size, kept int) error {
	left := j.allocatedBytes() - size - j.reservedBytes
	if rest := j.segmentBytes(j.position.Segment) - int(j.position.Position); size > rest {
		left -= rest // an entry does not span segments
	}
	for _, s := range j.files.spares {
		left += int(s.bytes)
	}
	if len(j.files.spares) == 0 {
		kept /= 2 // so that the first records after a start need not wait for the spare
	}
	if left >= kept {
		return nil
	}
	if j.files.starved != nil {
		return j.rejectStarved()
	}
	j.files.isAwaited = true
	if next := j.files.first + uint32(len(j.files.segments)); !j.exceedsLimit(next) {
		j.prepareSegment(next)
	}
	return errAllocating
}
