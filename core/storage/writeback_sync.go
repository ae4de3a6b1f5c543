package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// syncOrSurvive is sync, and has the log go on where its files are gone. Errors: the disk's.
func (l *Log) syncOrSurvive(t *task.Task) error {
	err := l.sync(t)
	if !errors.Is(err, env.ErrNotExist) {
		return err
	}
	l.claim(t)
	defer l.release()
	_, err = l.survive(t, err)
	return err
}

// sync makes what was filled durable, closes segments that take no more, and moves the saved end. Errors: the disk's.
func (l *Log) sync(t *task.Task) error {
	l.syncing.take(t)
	defer l.syncing.leave()
	d, cuts, filled := l.directory, l.cuts, l.filled
	block := append([]byte(nil), l.block...) // fillers go on
	if l.isBlocked() || d.logs.At(l.Number) != l {
		return nil
	}
	d.trash.use(l.Name)
	defer d.trash.leave(l.Name)
	segments := l.segments // retention may take the first ones meanwhile, and makes another list
	if err := l.syncSegments(t, segments, filled, cuts); err != nil {
		return ignoreChanged(err)
	}
	if l.cuts != cuts || d.logs.At(l.Number) != l {
		return nil
	}
	if err := l.nameFiles(t); err != nil {
		return err
	}
	if l.cuts == cuts {
		l.save(filled, block)
		l.toClose = false
	}
	return nil
}

// nameFiles makes the names of new files durable. Errors: as of syncFolder.
func (l *Log) nameFiles(t *task.Task) error {
	l.namers.take(t) // who finds nothing to do has to know that it is done
	defer l.namers.leave()
	if !l.fresh {
		return nil
	}
	l.fresh = false // another file may be made while the folder is synced
	if mutant.On(mutant.FolderNotSynced) {
		return nil
	}
	l.naming++
	err := l.directory.syncFolder(t, l.folderPath())
	l.naming--
	l.fresh = l.fresh || err != nil
	return err
}

// syncFolder makes the names in a folder durable. Errors: as of journal.SyncFolder.
func (d *Directory) syncFolder(t *task.Task, folder string) error {
	return d.files.insist(t, func(t *task.Task) error { return journal.SyncFolder(t, d.env.Disk, folder) })
}

// segmentSyncsMax is how many segments of one log are synced at once.
const segmentSyncsMax = 4

// syncSegments syncs what is in files, and closes the segments that take no more: there are many when they are small and the log lags.
// Errors: the disk's; errChanged.
func (l *Log) syncSegments(t *task.Task, segments []*logSegment, filled record.Offset, cuts uint64) error {
	due, one := 0, 0
	for i, s := range segments {
		if s.unsaved(filled, i == len(segments)-1) {
			due, one = due+1, i
		}
	}
	if due == 0 {
		return nil
	}
	last := segments[len(segments)-1]
	if due == 1 {
		s := segments[one]
		return l.syncSegment(t, s, s.closed(filled, s == last))
	}
	return together(t, "sync segments", min(due, segmentSyncsMax), segments, func(t *task.Task, s *logSegment) error {
		if !s.unsaved(filled, s == last) {
			return nil
		}
		if l.cuts != cuts || l.directory.logs.At(l.Number) != l {
			return errChanged
		}
		return l.syncSegment(t, s, s.closed(filled, s == last))
	})
}

// closed says whether the segment takes no more, when the log is filled so far.
func (s *logSegment) closed(filled record.Offset, last bool) bool { return !last && s.end <= filled }

// unsaved says whether the segment's file has something that is not durable, or is to be closed.
func (s *logSegment) unsaved(filled record.Offset, last bool) bool {
	return s.size > 0 && s.base < filled && (s.unsynced || !s.sealed && s.closed(filled, last))
}

// syncSegment makes a segment's file durable; when it is closed, at its very size and with its indexes.
func (l *Log) syncSegment(t *task.Task, s *logSegment, closed bool) error {
	d, cuts := l.directory, l.cuts
	take := l.takeMade
	if closed {
		take = l.takeEnded
	}
	file, err := take(t, s)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	s.unsynced, s.cached = false, false
	if mutant.On(mutant.UnsyncedTrusted) {
		return l.sealIfClosed(t, s, closed, cuts)
	}
	if err := d.files.sync(t, file); err != nil {
		return err
	}
	return l.sealIfClosed(t, s, closed, cuts)
}

// sealIfClosed writes the index files of a closed segment whose log file was just synced, and marks
// the segment as sealed. It does nothing if the log has changed since the sync began.
func (l *Log) sealIfClosed(t *task.Task, s *logSegment, closed bool, cuts uint64) error {
	if !closed || l.cuts != cuts {
		return nil
	}
	sums, err := l.writeIndex(t, s, true)
	if err != nil {
		return err
	}
	if l.cuts == cuts {
		s.indexes, s.sealed, s.index = sums, true, nil
		l.directory.env.Probe.Sometimes(env.MarkSegmentSealed)
	}
	return nil
}

// takeMade opens the segment's file, which is only made where survive found it missing.
func (l *Log) takeMade(t *task.Task, s *logSegment) (*openFile, error) {
	made := s.made
	file, err := l.takeOrMake(t, s)
	if err == nil && !made {
		s.made, l.fresh = true, true
	}
	return file, err
}

// takeEnded is takeMade of a segment that takes no more, and cuts the file to its size. Nobody may write to it meanwhile, should the log be
// truncated into it. The log is claimed for that alone: large appends would wait for every sync that is made under the claim.
// Errors: the disk's; errChanged.
func (l *Log) takeEnded(t *task.Task, s *logSegment) (*openFile, error) {
	d, cuts := l.directory, l.cuts
	l.claim(t)
	defer l.release()
	if l.cuts != cuts || d.logs.At(l.Number) != l {
		return nil, errChanged
	}
	file, err := l.takeMade(t, s)
	if err != nil {
		return nil, err
	}
	if err = l.mend(t); err == nil {
		err = l.endFile(t, file, s)
	}
	if err != nil {
		d.files.release(file)
		return nil, err
	}
	return file, nil
}

// endFile cuts a segment's file to its size, which within a block means to read it. One that can't be read must not keep the directory
// from ever starting again. What is not saved is filled anew by the next start, which needs the error; the rest is written anew here,
// as far as the journal still has it.
func (l *Log) endFile(t *task.Task, file env.File, s *logSegment) error {
	size := int64(s.size)
	_, err := file.Truncate(size).Take(t)
	within := size % env.BlockBytes
	if within == 0 || !errors.Is(err, env.ErrIO) {
		return err
	}
	d := l.directory
	block := d.env.Disk.Buffer(env.BlockBytes)
	defer d.env.Disk.FreeBuffer(block)
	_, err = d.readPatiently(t, file, block, size-within)
	if errors.Is(err, env.ErrIO) && l.saved >= s.end {
		if err = l.recall(t, s, block, uint32(size-within)); err == nil {
			_, err = file.WriteAt(block, size-within).Take(t)
		}
	}
	if err != nil {
		return err
	}
	_, err = file.Truncate(size).Take(t)
	return err
}

// recall has p hold what the segment has from a place on, as far as it is in the journal. The rest is lost, so zeros take its place, and
// a reader finds the damage. Errors: as of bytesOf.
func (l *Log) recall(t *task.Task, s *logSegment, p []byte, from uint32) error {
	clear(p)
	cuts := l.cuts
	var rows []batch
	for _, b := range l.tail {
		if b.base >= s.base && b.end <= s.end && b.position+b.bytes > from && !l.directory.journal.IsGone(b.at) && !b.gap {
			rows = append(rows, b)
		}
	}
	for i := range rows {
		b := &rows[i]
		bytes, held, err := l.bytesOf(t, b, cuts)
		if err != nil {
			return err
		}
		before := max(0, int(from)-int(b.position)) // of the batch
		copy(p[int(b.position)+before-int(from):], bytes[before:])
		held.Release()
	}
	return nil
}

// errSync is a failed sync: whatever else it says, it is never tried again.
var errSync = journal.ErrSync

// save moves the saved end, unless somebody else has moved it further. The block is what the file has before it in its last block.
func (l *Log) save(end record.Offset, block []byte) {
	if end < l.saved {
		return
	}
	for i := l.row(l.saved); i < len(l.tail) && l.tail[i].end <= end; i++ {
		b := &l.tail[i]
		if b.base < l.saved {
			continue
		}
		if s := l.segmentOf(b.base); s != nil {
			s.noteSaved(b)
		}
	}
	l.saved, l.safe = end, block
}
