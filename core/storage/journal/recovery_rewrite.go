package journal

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

// What recovery reads need not be on the device. When a sync has failed, the system may go on to show bytes that it will
// never write, and another sync then proves nothing. So a commit that recovery found, and that nothing declares durable, is
// not promised where it stands: its batches are written once more, as new commits behind it, and the checkpoint of the
// start, which holds everything else, points there (rule S15). Its own place is not written: it may be durable, and
// acknowledged, and a write that tears would take it. Nor could the process that saw the failed sync leave a note: it may die first, and
// the disk that failed is the one to write to.
//
// One case is not covered. The commit stays behind in the chain. If the checkpoint of the start rots, the one before it leads over that
// place. Where a failed sync and a power loss have taken the commit, it is then reported as damaged, or the start is refused, though its
// batches stand further on. That takes three faults of a disk, and nothing wrong is served.

// startupState tracks the commits that recovery found and does not know to be durable.
//
// Invariant: while limitsDurable is set, no commit declares more than knownDurable as durable.
type startupState struct {
	resuming      bool   // their batches are being rewritten
	lastUnsynced  uint64 // the last of those commits, or 0
	limitsDurable bool   // replay from the last checkpoint would still begin before them
	knownDurable  uint64 // the commit before them
}

// BatchRef is a batch that stands in the journal and nowhere else.
type BatchRef struct {
	Log       uint64
	Base, End int64
	Epoch     int32
	At        Location
	Bytes     uint32
}

// unsyncedCommit is a commit of the chain that nothing is known to declare durable yet.
type unsyncedCommit struct {
	sequence uint64
	at       Location
}

// addUnsynced takes account of a commit that was redone, and of what is known durable by then.
func (c *recovery) addUnsynced(sequence uint64, at Location) {
	c.unsynced = append(c.unsynced, unsyncedCommit{sequence, at})
	c.dropDurable()
}

// dropDurable forgets the commits that something declares durable.
func (c *recovery) dropDurable() {
	n := 0
	for n < len(c.unsynced) && c.unsynced[n].sequence <= c.durable {
		n++
	}
	c.unsynced = c.unsynced[n:]
}

// rewriteWindowBytes is how much is read at once of what is carried, and how much is written before it is waited for.
func (j *Journal) rewriteWindowBytes() int { return j.env.Limits.Of(env.LimitCarryWindow) }

// rewriteUnsynced writes anew what stands in the journal from a place on. Where there is no room for that, and none can be made, it
// makes durable what is there, which is worth something only if no sync has failed. Errors: the disk's.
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
	j.env.Probe.Sometimes(env.ProbeCommitCarried)
	var window rewriteWindow
	bytes, rewritten := 0, false
	for _, p := range pieces {
		payload, err := window.read(t, j, p)
		if err != nil {
			return err
		}
		if _, err := record.Check(payload); err != nil {
			continue // whoever reads it finds that out, and where it is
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
		return j.commitEmpty(t) // what is there will never be known durable, so nobody may wait for it
	}
	return j.flushAndWait(t)
}

// commitEmpty ends the journal with an empty commit that is known durable, so that the checkpoint may vouch for it. It is left out
// where the segment has no room for it.
func (j *Journal) commitEmpty(t *task.Task) error {
	need := roundUp(HeaderBytes + len(j.sealed.table) + env.BlockBytes)
	if int(j.position.Position)+need > int(j.files.segment(j.position.Segment).bytes) {
		return nil
	}
	j.openFor(0, 0)
	return j.flushAndWait(t)
}

// flushAndWait waits until all commits are durable. That includes an empty one that follows while a sync is slow (rule J4), since the start counts
// them all as durable afterwards.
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

// rewriteWindow is a window on a segment's file.
type rewriteWindow struct {
	segment uint32
	base    uint32
	bytes   []byte
}

// read returns the piece's bytes, as far as the file has them. They are valid until the next call.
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

// reserveForRewrite sees to it that the segments are there that the pieces will need, and says whether they are. The spare that is
// kept for a full disk is one of them if need be (rule J14).
func (j *Journal) reserveForRewrite(t *task.Task, pieces []BatchRef) (bool, error) {
	rest := func(s uint32, position uint32) int { return int(j.files.segment(s).bytes) - int(position) }
	room, bytes := rest(j.position.Segment, j.position.Position), 0
	size := j.options.SegmentBytes
	for _, s := range j.files.segments {
		size = max(size, int(s.bytes)) // what fitted into a segment of another setting
	}
	for _, p := range pieces {
		// No entry shares its commit in the worst case, and each commit copies the table before it.
		need := roundUp(HeaderBytes+int(p.Bytes)+len(j.sealed.table)+2*(entryHeaderBytes+entryFixedBytes)) + env.BlockBytes
		if bytes+need <= room {
			bytes += need
			continue
		}
		last := j.files.segments[len(j.files.segments)-1].number + 1
		s, err := j.takeOrCreateSpare(t, last, size)
		if errors.Is(err, env.ErrNoSpace) && retryable(err) {
			return false, nil
		}
		if err != nil { // also for want of a descriptor: a spare may have its new name by then, and the next new segment would get that, too
			return false, err
		}
		j.files.segments = append(j.files.segments, s)
		room, bytes = rest(last, segmentHeaderBytes), need
	}
	return true, nil
}

// takeOrCreateSpare makes a spare of so many bytes the segment of a number, now. One that was begun and not finished has room already.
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

// syncFrom syncs the segments from a place on.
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

// removeUnusedSegments removes the segments behind the one that the chain ends in, and those whose making was cut off: a sync of the
// folder may have failed after they were made, and then their names are as little worth as a commit that nothing declares
// durable. They are made anew when they are needed.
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
		if _, err := j.env.Disk.Remove(j.options.Dir + "/" + names[i]).Wait(t); err != nil {
			return err
		}
		if i > 0 { // a crash must not bring a later one back without an earlier one
			if _, err := j.env.Disk.SyncDir(j.options.Dir).Wait(t); err != nil {
				return err
			}
		}
	}
	j.files.unfinished = nil
	return nil
}
