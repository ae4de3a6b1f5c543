package journal

import (
	"errors"
	"fmt"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/task"
)

// A batch stands in one segment, with its commit. Topics may allow larger batches than segments hold, so the first such batch waits
// until a larger segment is there, and from then on all new ones are as large, until the next start. The larger segment is there
// before the batch is let in: what is in the journal's queue never waits for space (rule J14).

// commitOverheadBytes is room for what a commit has beside its payload and tables: its header, one long entry, and the zeros between.
const commitOverheadBytes = 64 << 10

// segmentFits says whether a segment of so many bytes has room for an entry with its commit, and with the table of the commit before, which
// may be nearly as large as commits may be. Half a segment is taken in any case.
func (o *Options) segmentFits(segment, entry int) bool {
	return 2*entry <= segment || entry+o.CommitBytesMax+commitOverheadBytes <= segment
}

// FitsSegment says whether new segments have room for an entry of so many bytes.
func (j *Journal) FitsSegment(entry int) bool {
	return j.options.segmentFits(j.options.SegmentBytes, entry)
}

// segmentBytesFor returns how large segments have to become for an entry: twice as large as they are, or more often that. They do not
// become larger than an eighth of the journal, or one of them could not be used again while others are written.
func (o *Options) segmentBytesFor(entry int) int {
	bytes := o.SegmentBytes
	for !o.segmentFits(bytes, entry) {
		bytes *= 2
	}
	return max(min(bytes, o.BytesMax/8&^(env.BlockBytes-1)), o.SegmentBytes)
}

// CheckMetadataCapacity says whether a batch of the metadata may enter. It needs no room but a segment that holds it. Another node may have made it,
// whose journal is larger: then the bound of this one rises, so that segments can become large enough.
func (j *Journal) CheckMetadataCapacity(size int) error {
	if j.failure == nil && j.FitsSegment(size) {
		return nil
	}
	segment := j.options.SegmentBytes
	for !j.options.segmentFits(segment, size) {
		segment *= 2
	}
	if minimum := 8 * segment; minimum > j.options.BytesMax {
		j.env.Talk.Say(fmt.Sprintf("journal.max.bytes=%d is too little for the metadata of this cluster: the journal takes up to %d bytes",
			j.options.BytesMax, minimum))
		j.options.BytesMax = minimum
	}
	return j.checkCapacity(size, 0)
}

// growth is how segments become larger.
type growth struct {
	running  bool
	shortage error // of space or descriptors: what kept the last attempt from it; told once
	// Segments up to this number are from before the last growth. Those that are not there yet were laid out for so many bytes.
	lastOldSegment  uint32
	oldSegmentBytes int
}

// errGrowing is ErrBusy because a larger segment is being made.
var errGrowing = fmt.Errorf("%w: a larger segment is being made for a large batch", ErrBusy)

// startGrowth has segments become large enough for an entry, in the background, and says why it can't enter yet.
func (j *Journal) startGrowth(entry int) error {
	if want := j.growth.shortage; want != nil {
		j.growth.shortage = nil
		return fmt.Errorf("%w for a batch of %d bytes, which needs a larger segment: %s: %w", ErrFull,
			entry, Advice(want), want)
	}
	if !j.growth.running {
		j.growth.running = true
		bytes := j.options.segmentBytesFor(entry)
		assert.That(j.options.segmentFits(bytes, entry), "an entry that is too large for the journal is refused before")
		j.env.Loop.Go("journal: make segments larger", func(t *task.Task) { j.grow(t, bytes) })
	}
	return errGrowing
}

// grow makes the spare segment larger, and then has all new ones be as large. Errors go to startGrowth, or the journal fails.
func (j *Journal) grow(t *task.Task, bytes int) {
	defer func() { j.growth.running = false }()
	for len(j.files.spares) == 0 || j.files.replenishing ||
		j.growth.lastOldSegment >= j.files.first && j.files.segment(j.growth.lastOldSegment) == nil {
		if j.failure != nil || j.closed {
			return
		}
		if j.growth.shortage = j.files.starved; j.files.starved != nil {
			j.callbacks.notifyCapacity()
			return
		}
		t.Sleep(j.env.Loop.Now().Add(witnessDelay))
	}
	s := j.files.spares[0]
	j.files.spares = j.files.spares[1:]
	j.files.replenishing = true // a new spare might get this one's name
	err := j.enlarge(t, s, bytes)
	if err == nil {
		err = j.removeSpares(t)
	}
	j.files.replenishing = false
	switch {
	case err == nil:
		made := j.files.first + uint32(len(j.files.segments)) - 1
		j.growth.lastOldSegment = max(made, j.position.Segment, j.files.preparing)
		j.growth.oldSegmentBytes = j.options.SegmentBytes
		j.options.SegmentBytes = bytes
		j.env.Probe.Sometimes(env.ProbeSegmentsGrown)
	case retryable(err):
		j.growth.shortage = err
	default:
		j.fail(err)
		return
	}
	j.addSpare(s)
}

// enlarge writes zeros behind a spare's end. If that fails, the spare is what it was.
func (j *Journal) enlarge(t *task.Task, s *segment, bytes int) error {
	piece := j.env.Disk.Buffer(min(j.zeroFillBytes(), bytes-int(s.bytes)))
	defer j.env.Disk.FreeBuffer(piece)
	clear(piece)
	for at := int(s.bytes); at < bytes; at += len(piece) {
		if _, err := s.file.WriteSync(piece[:min(len(piece), bytes-at)], int64(at)).Take(t); err != nil {
			if _, failed := s.file.Truncate(int64(s.bytes)).Take(t); failed != nil && !retryable(failed) {
				return failed
			}
			return err
		}
	}
	s.bytes = uint32(bytes)
	return nil
}

// removeSpares removes the spares that are there: they are too small. Those that come later are removed when they are retired.
func (j *Journal) removeSpares(t *task.Task) error {
	for len(j.files.spares) > 0 {
		s := j.files.spares[0]
		j.files.spares = j.files.spares[1:]
		s.file.Close()
		if _, err := j.env.Disk.Remove(s.path).Take(t); err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	return nil
}
