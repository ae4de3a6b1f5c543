package journal

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/ioclass"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// A batch and its commit must fit in one segment, but topics may allow batches larger than a
// segment. The first such batch waits until a larger segment exists, and all new segments have that
// size until the next restart. The larger segment is created before the batch is admitted, because
// queued commits must never wait for space (rule J14).

// commitOverheadBytes is the space that a commit needs besides its payload and tables: its header,
// one long entry, and padding.
const commitOverheadBytes = 64 << 10

// segmentFits reports whether a segment of the given size can hold an entry, its commit, and the
// previous commit's table, which may be almost as large as a commit. An entry of up to half a
// segment always fits.
func (o *Options) segmentFits(segment, entry int) bool {
	return 2*entry <= segment || entry+o.CommitBytesMax+commitOverheadBytes <= segment
}

// FitsSegment reports whether new segments can hold an entry of the given size.
func (j *Journal) FitsSegment(entry int) bool {
	return j.options.segmentFits(j.options.SegmentBytes, entry)
}

// segmentBytesFor doubles the segment size until the entry fits, and returns it. The size is
// limited to an eighth of the journal, so that one segment can be recycled while others are
// written.
func (o *Options) segmentBytesFor(entry int) int {
	bytes := o.SegmentBytes
	for !o.segmentFits(bytes, entry) {
		bytes *= 2
	}
	return max(min(bytes, o.BytesMax/8&^(env.BlockBytes-1)), o.SegmentBytes)
}

// CheckMetadataCapacity checks whether a metadata log batch may be appended. It only needs a
// segment that is large enough. The batch may come from a node with a larger journal, in which case
// this journal's size limit is raised so that its segments can grow.
func (j *Journal) CheckMetadataCapacity(size int) error {
	if j.failure == nil && j.FitsSegment(size) {
		return nil
	}
	segment := j.options.SegmentBytes
	for !j.options.segmentFits(segment, size) {
		segment *= 2
	}
	if minimum := 8 * segment; minimum > j.options.BytesMax {
		event.StorageJournalEnlarged.Logf(j.env.Log,
			"journal.max.bytes=%d is too small for this cluster's metadata: the journal will use up to %d bytes",
			j.options.BytesMax, minimum)
		j.options.BytesMax = minimum
	}
	return j.checkCapacity(size, 0, 0, false)
}

// growth tracks increases of the segment size.
type growth struct {
	running  bool
	shortage error        // the lack of space or descriptors that failed the last attempt; reported once
	endedAt  task.Instant // when the last attempt ended
	// Segments up to this number predate the last increase. Those not yet created were laid out for
	// the old size.
	lastOldSegment  uint32
	oldSegmentBytes int
}

// growthShortageTimeout is how long a failed attempt is reported. The batch that caused it may
// never be retried, and a much later batch must not be rejected for a shortage that has ended.
const growthShortageTimeout = 5 * time.Second

// errGrowing is the ErrBusy returned while a larger segment is being created.
var errGrowing = fmt.Errorf("%w: a larger segment is being created for a large batch", ErrBusy)

// startGrowth starts growing segments in the background to fit an entry, and returns the reason why
// the entry cannot be appended yet.
func (j *Journal) startGrowth(entry int) error {
	want := j.growth.shortage
	j.growth.shortage = nil
	if want != nil && j.env.Loop.Now().Sub(j.growth.endedAt) < growthShortageTimeout {
		return fmt.Errorf("%w for a batch of %d bytes, which needs a larger segment: %s: %w", ErrFull,
			entry, Advice(want), want)
	}
	if !j.growth.running {
		j.growth.running = true
		bytes := j.options.segmentBytesFor(entry)
		assert.That(j.options.segmentFits(bytes, entry), "an entry that is too large for the journal was rejected earlier")
		j.env.Loop.Go("journal: make segments larger", func(t *task.Task) { j.grow(t, bytes) })
	}
	return errGrowing
}

// grow enlarges the spare segment and then raises the size of all new segments. An error is either
// reported through startGrowth or fails the journal.
func (j *Journal) grow(t *task.Task, bytes int) {
	defer func() { j.growth.running, j.growth.endedAt = false, j.env.Loop.Now() }()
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
	j.files.replenishing = true // a new spare might otherwise get this one's name
	err := j.allocate(t, s, bytes, func(t *task.Task) error { return j.enlarge(t, s, bytes) })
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
		j.env.Probe.Hit(simhook.ProbeSegmentsGrown)
	case retryable(err):
		j.growth.shortage = err
	default:
		j.fail(err)
		return
	}
	j.addSpare(s)
}

// enlarge appends zeros to a spare.
func (j *Journal) enlarge(t *task.Task, s *segment, bytes int) error {
	defer ioclass.Enter(j.env.Loop, ioclass.Preallocation).Leave()
	piece := j.env.Disk.Buffer(min(j.zeroFillBytes(), bytes-int(s.bytes)))
	defer j.env.Disk.FreeBuffer(piece)
	clear(piece)
	for at := int(s.bytes); at < bytes; at += len(piece) {
		if _, err := s.file.WriteSync(piece[:min(len(piece), bytes-at)], int64(at)).Take(t); err != nil {
			return err
		}
	}
	s.bytes = uint32(bytes)
	return nil
}

// removeSpares removes the current spares, which are too small. Later ones are removed as they are
// retired.
func (j *Journal) removeSpares(t *task.Task) error {
	for len(j.files.spares) > 0 {
		s := j.files.spares[0]
		j.files.spares = j.files.spares[1:]
		s.file.Close()
		if _, err := j.remover().Remove(removal.UnusedJournal, s.path).Take(t); err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	return nil
}
