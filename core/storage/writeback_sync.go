package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/task"
)

// syncOrRecreate is sync, and has the log go on where its files are gone. Errors: the disk's.
func (l *Log) syncOrRecreate(t *task.Task) error {
	err := l.sync(t)
	if !errors.Is(err, env.ErrNotExist) {
		return err
	}
	l.lockFiles(t)
	defer l.unlockAndRequeue()
	_, err = l.handleMissingFiles(t, err)
	return err
}

// sync makes what was filled durable, closes segments that take no more, and moves the saved end. Errors: the disk's.
func (l *Log) sync(t *task.Task) error {
	l.locks.sync.lock(t)
	defer l.locks.sync.unlock()
	d, version, fileEnd := l.directory, l.version, l.writeback.fileEnd
	block := append([]byte(nil), l.lastBlock.written...) // fillers go on
	if l.awaitsTrashRename() || d.logs.At(l.Number) != l {
		return nil
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	segments := l.segments // retention may take the first ones meanwhile, and makes another list
	if err := l.syncSegments(t, segments, fileEnd, version); err != nil {
		return ignoreStale(err)
	}
	if l.version != version || d.logs.At(l.Number) != l {
		return nil
	}
	if err := l.syncNewFileNames(t); err != nil {
		return err
	}
	if l.version == version {
		l.advanceSyncedEnd(fileEnd, block)
		l.writeback.needsSeal = false
	}
	return nil
}

// syncNewFileNames makes the names of new files durable. Errors: as of syncDir.
func (l *Log) syncNewFileNames(t *task.Task) error {
	l.locks.dirSync.lock(t) // who finds nothing to do has to know that it is done
	defer l.locks.dirSync.unlock()
	if !l.dir.hasNewFiles {
		return nil
	}
	l.dir.hasNewFiles = false // another file may be made while the folder is synced
	if mutant.On(mutant.FolderNotSynced) {
		return nil
	}
	l.dir.syncsInFlight++
	err := l.directory.syncDir(t, l.dirPath())
	l.dir.syncsInFlight--
	l.dir.hasNewFiles = l.dir.hasNewFiles || err != nil
	return err
}

// maxConcurrentSegmentSyncs is how many segments of one log are synced at once.
const maxConcurrentSegmentSyncs = 4

// syncSegments syncs what is in files, and closes the segments that take no more: there are many when they are small and the log lags.
// Errors: the disk's; errStale.
func (l *Log) syncSegments(t *task.Task, segments []*logSegment, fileEnd record.Offset, version uint64) error {
	due, one := 0, 0
	for i, s := range segments {
		if s.needsSync(fileEnd, i == len(segments)-1) {
			due, one = due+1, i
		}
	}
	if due == 0 {
		return nil
	}
	last := segments[len(segments)-1]
	if due == 1 {
		s := segments[one]
		return l.syncSegment(t, s, s.isClosed(fileEnd, s == last))
	}
	return forEachParallel(t, "sync segments", min(due, maxConcurrentSegmentSyncs), segments,
		func(t *task.Task, s *logSegment) error {
			if !s.needsSync(fileEnd, s == last) {
				return nil
			}
			if l.version != version || l.directory.logs.At(l.Number) != l {
				return errStale
			}
			return l.syncSegment(t, s, s.isClosed(fileEnd, s == last))
		})
}

// isClosed says whether the segment takes no more, when the log is filled so far.
func (s *logSegment) isClosed(fileEnd record.Offset, last bool) bool {
	return !last && s.end <= fileEnd
}

// needsSync says whether the segment's file has something that is not durable, or is to be closed.
func (s *logSegment) needsSync(fileEnd record.Offset, last bool) bool {
	return s.size > 0 && s.base < fileEnd && (s.unsynced || !s.sealed && s.isClosed(fileEnd, last))
}

// syncSegment makes a segment's file durable; when it is closed, at its very size and with its indexes.
func (l *Log) syncSegment(t *task.Task, s *logSegment, closed bool) error {
	d, version := l.directory, l.version
	take := l.openForSync
	if closed {
		take = l.openAndTrim
	}
	file, err := take(t, s)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	s.unsynced, s.dirtyInPageCache = false, false
	if mutant.On(mutant.UnsyncedTrusted) {
		return l.sealIfClosed(t, s, closed, version)
	}
	if err := d.files.sync(t, file); err != nil {
		return err
	}
	return l.sealIfClosed(t, s, closed, version)
}

// sealIfClosed writes the index files of a closed segment whose log file was just synced, and marks
// the segment as sealed. It does nothing if the log has changed since the sync began.
func (l *Log) sealIfClosed(t *task.Task, s *logSegment, closed bool, version uint64) error {
	if !closed || l.version != version {
		return nil
	}
	sums, err := l.writeIndex(t, s, true)
	if err != nil {
		return err
	}
	if l.version == version {
		s.indexSums, s.sealed, s.index = sums, true, nil
		l.directory.env.Probe.Sometimes(env.ProbeSegmentSealed)
	}
	return nil
}

// openForSync opens the segment's file, which is only made where survive found it missing.
func (l *Log) openForSync(t *task.Task, s *logSegment) (*openFile, error) {
	created := s.fileExists
	file, err := l.openOrCreate(t, s)
	if err == nil && !created {
		s.fileExists, l.dir.hasNewFiles = true, true
	}
	return file, err
}

// openAndTrim is openForSync of a segment that takes no more, and cuts the file to its size. Nobody may write to it meanwhile, should the log be
// truncated into it. The log is claimed for that alone: large appends would wait for every sync that is made under the claim.
// Errors: the disk's; errStale.
func (l *Log) openAndTrim(t *task.Task, s *logSegment) (*openFile, error) {
	d, version := l.directory, l.version
	l.lockFiles(t)
	defer l.unlockAndRequeue()
	if l.version != version || d.logs.At(l.Number) != l {
		return nil, errStale
	}
	file, err := l.openForSync(t, s)
	if err != nil {
		return nil, err
	}
	if err = l.repairTornBlock(t); err == nil {
		err = l.trimFile(t, file, s)
	}
	if err != nil {
		d.files.release(file)
		return nil, err
	}
	return file, nil
}

// trimFile cuts a segment's file to its size, which within a block means to read it. One that can't be read must not keep the directory
// from ever starting again. What is not saved is filled anew by the next start, which needs the error; the rest is written anew here,
// as far as the journal still has it.
func (l *Log) trimFile(t *task.Task, file env.File, s *logSegment) error {
	size := int64(s.size)
	_, err := file.Truncate(size).Take(t)
	blockOffset := size % env.BlockBytes
	if blockOffset == 0 || !errors.Is(err, env.ErrIO) {
		return err
	}
	d := l.directory
	block := d.env.Disk.Buffer(env.BlockBytes)
	defer d.env.Disk.FreeBuffer(block)
	_, err = d.readWithRetry(t, file, block, size-blockOffset)
	if errors.Is(err, env.ErrIO) && l.writeback.syncedEnd >= s.end {
		if err = l.rebuildFromJournal(t, s, block, uint32(size-blockOffset)); err == nil {
			_, err = file.WriteAt(block, size-blockOffset).Take(t)
		}
	}
	if err != nil {
		return err
	}
	_, err = file.Truncate(size).Take(t)
	return err
}

// rebuildFromJournal has p hold what the segment has from a place on, as far as it is in the journal. The rest is lost, so zeros take its place, and
// a reader finds the damage. Errors: as of batchBytes.
func (l *Log) rebuildFromJournal(t *task.Task, s *logSegment, p []byte, from uint32) error {
	clear(p)
	version := l.version
	var batches []batchInfo
	for _, b := range l.tail {
		if b.base >= s.base && b.end <= s.end && b.position+b.bytes > from &&
			!l.directory.journal.IsGone(b.location) && !b.lost {
			batches = append(batches, b)
		}
	}
	for i := range batches {
		b := &batches[i]
		bytes, pinned, err := l.batchBytes(t, b, version)
		if err != nil {
			return err
		}
		before := max(0, int(from)-int(b.position)) // of the batch
		copy(p[int(b.position)+before-int(from):], bytes[before:])
		pinned.Release()
	}
	return nil
}

// advanceSyncedEnd moves the saved end, unless somebody else has moved it further. The block is what the file has before it in its last block.
func (l *Log) advanceSyncedEnd(end record.Offset, block []byte) {
	if end < l.writeback.syncedEnd {
		return
	}
	for i := l.tail.search(l.writeback.syncedEnd); i < len(l.tail) && l.tail[i].end <= end; i++ {
		b := &l.tail[i]
		if b.base < l.writeback.syncedEnd {
			continue
		}
		if s := l.segments.containing(b.base); s != nil {
			s.markSynced(b)
		}
	}
	l.writeback.syncedEnd, l.lastBlock.synced = end, block
}
