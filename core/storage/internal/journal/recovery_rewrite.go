package journal

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// Data that recovery reads is not necessarily on the device. After a failed sync, the page cache
// may keep serving bytes that the kernel will never write, and a second sync proves nothing.
// Recovery therefore does not rely on a commit that nothing declares durable. It rewrites that
// commit's batches as new commits at the end of the journal, and the startup checkpoint, which
// holds everything else, points to the copies (rule S15).
//
// The commit is not rewritten in place, because it may be durable and acknowledged, and a torn
// write would destroy it. Nor can the process that saw the failed sync record the failure: it may
// crash first, and it would have to write to the failing disk.
//
// The original commit stays in the chain, and a power loss may still destroy it. So the startup
// checkpoint replaces both files, and replay from either begins after the commit. If the disk is
// too full for that, a corrupt checkpoint and a power loss can together make recovery report the
// commit as corrupt, or fail. No wrong data is served.

// startupState tracks the commits that recovery found and does not know to be durable.
//
// Invariant: while limitsDurable is set, no commit declares more than knownDurable as durable.
type startupState struct {
	resuming      bool   // their batches are being rewritten
	lastUnsynced  uint64 // the last of those commits, or 0
	limitsDurable bool   // replay from the last checkpoint would still begin before them
	knownDurable  uint64 // the commit before them
}

// BatchRef refers to a batch whose only copy is in the journal.
type BatchRef struct {
	Log       uint64
	Base, End int64
	Epoch     int32
	At        Location
	Bytes     uint32
}

// unsyncedCommit is a replayed commit that nothing has declared durable yet.
type unsyncedCommit struct {
	sequence uint64
	at       Location
}

// addUnsynced records a replayed commit and drops the earlier ones that are now known durable.
func (c *recovery) addUnsynced(sequence uint64, at Location) {
	c.unsynced = append(c.unsynced, unsyncedCommit{sequence, at})
	c.dropDurable()
}

// dropDurable drops the commits that have been declared durable.
func (c *recovery) dropDurable() {
	n := 0
	for n < len(c.unsynced) && c.unsynced[n].sequence <= c.durable {
		n++
	}
	c.unsynced = c.unsynced[n:]
}

// rewriteWindowBytes is the read size for the batches being rewritten, and the amount written
// between flushes.
func (j *Journal) rewriteWindowBytes() int { return j.env.Knobs.Of(simhook.KnobCarryWindow) }

// rewriteUnsynced rewrites the batches at or after a location. If there is no space for that and
// none can be freed, it syncs them in place instead, which is effective only if no earlier sync
// failed.
func (j *Journal) rewriteUnsynced(t *task.Task, from Location, redo Replayer) error {
	pieces := redo.Unsynced(from)
	if len(pieces) == 0 {
		return j.commitEmpty(t)
	}
	if room, err := j.reserveForRewrite(t, pieces); err != nil || !room {
		if err == nil {
			err = j.syncFrom(t, from)
		}
		return err
	}
	j.env.Probe.Hit(simhook.ProbeCommitCarried)
	var window rewriteWindow
	bytes, rewritten := 0, false
	for _, p := range pieces {
		payload, err := window.read(t, j, p)
		if err != nil {
			return err
		}
		if _, err := record.Check(payload); err != nil {
			continue // a reader will detect the corruption at the original location
		}
		e := Entry{Kind: Relocated, Log: p.Log, Base: p.Base, End: p.End, Epoch: p.Epoch}
		at, _ := j.Append(e, payload, true)
		redo.Relocated(p, at)
		rewritten = true
		if bytes += len(payload); bytes >= j.rewriteWindowBytes() {
			bytes = 0
			if err := j.flushAndWait(t); err != nil {
				return err
			}
		}
	}
	if !rewritten {
		return j.commitEmpty(t) // the recovered commits will never be known durable, so nothing may wait for them
	}
	return j.flushAndWait(t)
}

// commitEmpty appends an empty commit and syncs it, so that the checkpoint can declare it durable.
// The commit is omitted if it does not fit in the segment.
func (j *Journal) commitEmpty(t *task.Task) error {
	need := roundUp(HeaderBytes + len(j.sealed.table) + env.BlockBytes)
	if int(j.position.Position)+need > int(j.files.segment(j.position.Segment).bytes) {
		return nil
	}
	j.openFor(0, 0)
	return j.flushAndWait(t)
}

// flushAndWait waits until all commits are durable. That includes a witness commit added during a
// slow sync (rule J4), because recovery then treats them all as durable.
func (j *Journal) flushAndWait(t *task.Task) error {
	if j.commits.open != nil {
		j.seal()
	}
	j.submit()
	for {
		last := j.sequence
		if _, err := j.AwaitDurable(last).Wait(t); err != nil || j.sequence == last {
			return err
		}
	}
}

// rewriteWindow buffers a range of a journal segment.
type rewriteWindow struct {
	segment uint32
	base    uint32
	bytes   []byte
}

// read returns the batch's bytes, as far as the file has them. They are valid until the next call.
func (w *rewriteWindow) read(t *task.Task, j *Journal, p BatchRef) ([]byte, error) {
	if w.segment != p.At.Segment || p.At.Position < w.base || int(p.At.Position+p.Bytes) > int(w.base)+len(w.bytes) {
		s := j.files.segment(p.At.Segment)
		w.segment, w.base = p.At.Segment, p.At.Position
		w.bytes = make([]byte, min(max(j.rewriteWindowBytes(), int(p.Bytes)), int(s.bytes-p.At.Position)))
		n, err := s.file.ReadAt(w.bytes, int64(w.base)).Wait(t)
		if w.bytes = w.bytes[:n]; err != nil {
			return nil, err
		}
	}
	from := int(p.At.Position - w.base)
	return w.bytes[min(from, len(w.bytes)):min(from+int(p.Bytes), len(w.bytes))], nil
}

// reserveForRewrite creates the segments that the rewritten batches will need and reports whether
// it succeeded. If necessary it uses the spare that is reserved for a full disk (rule J14).
func (j *Journal) reserveForRewrite(t *task.Task, pieces []BatchRef) (bool, error) {
	rest := func(s uint32, position uint32) int { return int(j.files.segment(s).bytes) - int(position) }
	room, bytes := rest(j.position.Segment, j.position.Position), 0
	size := j.options.SegmentBytes
	for _, s := range j.files.segments {
		size = max(size, int(s.bytes)) // the batch may come from a segment with a larger configured size
	}
	// Small batches share commits, so the batches of one region of the journal are charged for one.
	// A shortfall delays the start until another segment is created, but that has the configured size.
	regionBytes := uint32(max(1, min(j.options.CommitBytesMax, j.options.ChunkBytes, j.rewriteWindowBytes())/8))
	if size > j.options.SegmentBytes {
		regionBytes = 1
	}
	var previous Location
	for _, p := range pieces {
		// Each commit copies the previous table, and may be followed by a witness commit.
		entry := int(p.Bytes) + 2*(entryHeaderBytes+entryFixedBytes)
		need := roundUp(HeaderBytes+entry+len(j.sealed.table)) + env.BlockBytes
		region := Location{p.At.Segment, p.At.Position / regionBytes}
		sharesCommit := region == previous
		if previous = region; bytes+need <= room {
			if sharesCommit {
				need = entry
			}
			bytes += need
			continue
		}
		last := j.files.segments[len(j.files.segments)-1].number + 1
		s, err := j.takeOrCreateSpare(t, last, size)
		if errors.Is(err, env.ErrNoSpace) && retryable(err) {
			return false, nil
		}
		// even for lack of descriptors: a spare may already have its new name, which the next new
		// segment would also get
		if err != nil {
			return false, err
		}
		j.files.segments = append(j.files.segments, s)
		room, bytes = rest(last, segmentHeaderBytes), need
	}
	return true, nil
}

// takeOrCreateSpare synchronously turns a spare of the given size into the segment with the given
// number. An unfinished segment already has its space allocated.
func (j *Journal) takeOrCreateSpare(t *task.Task, number uint32, bytes int) (*segment, error) {
	if len(j.files.spares) == 0 || int(j.files.spares[0].bytes) < bytes {
		s := &segment{number: spareNumber, bytes: uint32(bytes)}
		if err := j.createSegment(t, s); err != nil {
			return nil, err
		}
		j.files.spares = slices.Insert(j.files.spares, 0, s)
	}
	s := j.files.spares[0]
	err := j.renumber(t, s, number)
	if err == nil {
		j.files.spares = j.files.spares[1:]
	}
	return s, err
}

// syncFrom syncs the segments at and after a location.
func (j *Journal) syncFrom(t *task.Task, from Location) error {
	for _, s := range j.files.segments {
		if s.number < from.Segment {
			continue
		}
		if _, err := s.file.Sync().Wait(t); err != nil {
			return err
		}
	}
	return nil
}

// removeUnusedSegments removes the unfinished segments and those after the end of the chain. A
// directory sync may have failed after their creation, so their names are as unreliable as a commit
// that nothing declares durable. They are recreated when needed.
func (j *Journal) removeUnusedSegments(t *task.Task) error {
	names := j.files.unfinished
	for n := len(j.files.segments); n > 1 && j.files.segments[n-1].number > j.position.Segment; n-- {
		s := j.files.segments[n-1]
		s.file.Close()
		names = append(names, segmentName(s.number))
		j.files.segments = j.files.segments[:n-1]
	}
	slices.Sort(names)
	for i := len(names) - 1; i >= 0; i-- {
		if _, err := j.remover().Remove(removal.UnusedJournal, j.options.Dir+"/"+names[i]).Wait(t); err != nil {
			return err
		}
		// A crash must not restore a later segment without the earlier ones. Nor may it restore one
		// after the next write, which can reuse its blocks on ext4 with data=writeback.
		if _, err := j.env.Disk.SyncDir(j.options.Dir).Wait(t); err != nil {
			return err
		}
	}
	j.files.unfinished = nil
	return nil
}
