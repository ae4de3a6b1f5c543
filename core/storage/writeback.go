package storage

import (
	"errors"
	"sort"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// logWriteback copies a log's batches from the journal to its segment files.
//
// A checkpoint relies on the files only below the synced end. Later batches stay in the journal,
// unless they are large appends.
type logWriteback struct {
	log *Log

	backlogBytes int // journaled and not yet written back

	// barrier is the commit of the last truncation. The files are not written before it is durable,
	// because until then recovery needs what they hold (rule J10).
	barrier uint64

	inFullQueue  bool // the log is in writebackScheduler.fullQueue
	inIndexQueue bool // the log is in writebackScheduler.indexQueue
	inAgeQueue   bool // the log is in writebackScheduler.ageQueue
}

// setBacklog sets the number of the log's bytes that await writeback.
func (wb *logWriteback) setBacklog(bytes int) { wb.backlogBytes = max(0, bytes) }

// recountBacklog recomputes the log's backlog.
func (wb *logWriteback) recountBacklog() {
	l, bytes := wb.log, 0
	for i := l.tail.search(wb.log.offsets.FileEnd()); i < len(l.tail) && l.tail[i].base < l.large.journaledEnd(); i++ {
		bytes += int(l.tail[i].bytes)
	}
	wb.setBacklog(bytes)
}

// writeOnce performs one write of the log's backlog to a segment file and reports whether more may
// remain. It writes whole blocks: the last is padded (see padLastBlock) and rewritten by the next
// write. Only batches below the durable end are written.
func (wb *logWriteback) writeOnce(t *task.Task) (more bool, err error) {
	l, d := wb.log, wb.log.directory
	if !wb.canWrite() {
		return false, nil
	}
	// canWrite holds only until the first wait. If the log is dropped after that, its directory must
	// not be renamed under this write, which would create the old name again.
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	w := d.writeback.acquireBuffer()
	defer d.releaseWriteBuffer(w)
	w.batches = wb.readablePrefix(wb.nextBatches(w.batches))
	if len(w.batches) == 0 {
		return false, nil
	}
	if d.compactor.reserve.isInUse {
		return false, env.ErrNoSpace
	}
	first, last := &w.batches[0], &w.batches[len(w.batches)-1]
	s := l.segments.containing(first.base)
	assert.That(s != nil, "a tail batch belongs to a segment")
	// Each of the following steps can wait, and a truncation may then remove the chosen batches.
	g := l.guard()
	if err := wb.loadLastBlock(t, s, first.position); err != nil {
		return errors.Is(err, errStale), ignoreStale(err)
	}
	// This check follows the load for two reasons: a checkpoint can store only a loaded block, and the
	// load of a released block is what begins the wait.
	if l.lastBlock.AwaitsCheckpoint() {
		if wb.backlogBytes >= d.writeback.writeBytes && d.releasesIdleBlocks() {
			d.requestCheckpointForLogs() // the log has become busy
		}
		return false, nil
	}
	bytes := int(last.position + last.bytes - first.position)
	w.begin(d.env.Disk.Buffer(env.BlockBytes+bytes), l.lastBlock.Written())
	err = wb.gatherBatches(t, w, g)
	if err == nil {
		err = wb.padLastBlock(t, w, s, g)
	}
	if err == nil {
		// The write puts zeros in place of lost batches, so what the file has of them is copied first.
		err = wb.quarantineLost(t, g)
	}
	if err != nil {
		return errors.Is(err, errStale), ignoreStale(err)
	}
	position, deferred := int64(first.position)-int64(len(l.lastBlock.Written())), l.syncer.canDefer(s, bytes)
	isTrimmed := false
	err = g.waitForWrite(t, func(t *task.Task) (err error) {
		if deferred {
			isTrimmed, err = wb.writeDeferred(t, s, w, position, g)
			return err
		}
		return wb.writeParts(t, s, w.parts, position)
	})
	if errors.Is(err, errStale) {
		return true, nil // whatever the write left in the file is past the new file end
	}
	if err != nil {
		return false, err
	}
	// The state changes only now, and within one step. A sync that saw the new file end without the
	// flags would skip this file or its name, and a checkpoint would then release the journal's copy.
	if !deferred {
		l.dir.hasNewFiles, s.unsynced = l.dir.hasNewFiles || !s.fileExists, true
	}
	s.fileExists = true
	l.offsets.MarkWritten(last.end)
	wb.setBacklog(wb.backlogBytes - bytes)
	l.lastBlock.MarkWritten(w.lastBlock(), d.checkpointer.pinsLastBlocks())
	if isTrimmed {
		l.lastBlock.MarkTrimmed()
	}
	d.env.Probe.Hit(simhook.ProbeLogWrittenBack)
	return true, nil
}

// canWrite reports whether the log's files may be written now.
func (wb *logWriteback) canWrite() bool {
	l := wb.log
	return !l.isDropped() && (wb.barrier <= l.directory.journal.Marks().Durable || l.large.verifying) &&
		!l.dir.awaitsTrashRename()
}

// awaitsTrashRename reports whether trash in the log's partition directory must be renamed first,
// or a stray log of the same name. That is never so while recovery verifies the log's own files.
func (pd *partitionDir) awaitsTrashRename() bool {
	l := pd.log
	return (l.directory.trash.blocks(l.Name) || pd.needsStuckName() || pd.hasPredecessor()) && !l.large.verifying
}

// loadLastBlock gives the log a copy of the file's bytes from the start of the block up to the
// position.
func (wb *logWriteback) loadLastBlock(t *task.Task, s *logSegment, position uint32) error {
	l, need := wb.log, int(position%env.BlockBytes)
	if need == 0 {
		if err := wb.verifyLastBlock(t); err != nil {
			return err
		}
		if err := wb.repairTornBlock(t); err != nil {
			return err
		}
		l.lastBlock.BeginBlock()
	}
	if len(l.lastBlock.Written()) == need {
		return nil
	}
	d, g := l.directory, l.guard()
	p := d.env.Disk.Buffer(env.BlockBytes)
	defer d.env.Disk.FreeBuffer(p)
	clear(p) // missing or unreadable bytes stay zero, and a reader will detect the corruption
	file, err := l.dir.openSegment(t, s)
	switch {
	case err == nil:
		_, err = d.readWithRetry(t, file, p, int64(position)-int64(need))
		d.files.release(file)
		if err != nil && !errors.Is(err, env.ErrIO) {
			return err
		}
	case !errors.Is(err, env.ErrNotExist):
		return err // this error does not mean that the block is lost, so do not overwrite it with zeros
	}
	if g.isStale() {
		return errStale
	}
	l.lastBlock.Load(p[:need], d.checkpointer.pinsLastBlocks())
	if wb.log.offsets.SyncedEnd() == wb.log.offsets.FileEnd() {
		l.lastBlock.MarkSynced(l.lastBlock.Written())
		wb.restoreIdleBlock()
	}
	return nil
}

// gatherBatches copies the batches from the journal into the write buffer. It returns an I/O error
// or errStale, the latter also if a batch is corrupt.
func (wb *logWriteback) gatherBatches(t *task.Task, w *writeBuffer, g guard) error {
	for i := range w.batches {
		b := &w.batches[i]
		if b.lost {
			w.addZeros(int(b.bytes))
			wb.log.checksummer().void(wb.log.segments.containing(b.base), b.position, b.position+b.bytes)
			continue
		}
		p, pinned, err := wb.batchBytes(t, b, g)
		if err != nil {
			return err
		}
		if b.bytes >= minZeroCopyBytes && b.location.Position%env.BlockBytes == b.position%env.BlockBytes {
			w.addInPlace(p, pinned)
			wb.log.directory.env.Probe.Hit(simhook.ProbeWrittenBackInPlace)
			continue
		}
		w.add(p)
		pinned.Release()
	}
	return nil
}

// padLastBlock completes the last block of the write buffer. The block may hold the start of later
// batches whose only copy is in the file. Those are read, verified and preserved (rule J10). The
// rest is zeros. It returns the same errors as gatherBatches.
func (wb *logWriteback) padLastBlock(t *task.Task, w *writeBuffer, s *logSegment, g guard) error {
	l, last, padding := wb.log, w.batches[len(w.batches)-1], w.pad()
	if mutant.On(mutant.PaddingOverwritesBatch) {
		return nil
	}
	for next := last.end; len(padding) > 0 && next < min(s.end, l.large.journaledEnd()); {
		b := l.tail[l.tail.search(next)]
		if b.isOnlyInFile() {
			p, pinned, err := wb.batchBytes(t, &b, g)
			if err != nil {
				return err
			}
			copy(padding, p)
			pinned.Release()
		}
		next, padding = b.end, padding[min(len(padding), int(b.bytes)):]
	}
	return nil
}

// batchBytes returns a tail batch's bytes and their pin, reading them back from the journal if
// needed. It returns an I/O error or errStale, the latter also if the batch is corrupt.
func (wb *logWriteback) batchBytes(t *task.Task, b *batchInfo, g guard) ([]byte, pin, error) {
	for {
		p, _, pinned, err := wb.log.directory.journal.Bytes(b.location, b.bytes)
		if pinned == nil && err == nil && b.bypassesJournal() {
			return wb.log.large.readBatch(t, b, g)
		}
		if pinned == nil && err == nil {
			if pinned, err = wb.readFromJournal(t, b, g); err != nil {
				return nil, nil, err
			}
			if pinned == nil {
				continue // now in the arena
			}
			p, err = pinned.Batch(b.location, b.bytes)
		}
		if err == nil && !b.matchesHeader(p) {
			err = b.mismatchError()
		}
		if err == nil {
			return p, pinned, nil
		}
		if pinned != nil {
			pinned.Release()
		}
		wb.markBatchLost(b, err)
		return nil, nil, errStale
	}
}

// markBatchLost marks a tail batch as lost because it was corrupted before writeback.
func (wb *logWriteback) markBatchLost(b *batchInfo, reason error) {
	l := wb.log
	if current := l.tail.withBase(b.base); current != nil {
		current.lost = true
		l.markCorrupt(b.base, b.end, reason.Error())
	}
}

// writeParts writes whole blocks to the segment file, creating the file and its directory if
// needed.
func (wb *logWriteback) writeParts(t *task.Task, s *logSegment, parts [][]byte, position int64) error {
	l, d := wb.log, wb.log.directory
	if err := l.dir.createOnce(t, false); err != nil {
		return err
	}
	file, err := l.dir.openOrCreate(t, s)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	defer func() { file.unsynced = true }() // a direct write may fall back to the page cache
	return wb.writeUnsynced(t, s, file, parts, position)
}

// writeCached writes consecutive parts through the page cache.
func writeCached(t *task.Task, file env.File, parts [][]byte, position int64) error {
	for _, p := range parts {
		if _, err := file.WriteCached(p, position).Take(t); err != nil {
			return err
		}
		position += int64(len(p))
	}
	return nil
}

// openOrCreate opens or creates the segment file. A file left by an earlier process and unknown to
// the checkpoint is recreated: a directory sync may have failed after its creation, and then a
// power loss drops its name whatever is synced later.
func (pd *partitionDir) openOrCreate(t *task.Task, s *logSegment) (*openFile, error) {
	d := pd.log.directory
	if err := pd.setAsideUnjournaled(t); err != nil {
		return nil, err
	}
	if s.fileExists { // if the file is missing, handleMissingFiles must find out, so that the new file's name is synced
		return pd.openSegment(t, s)
	}
	file, err := d.files.acquire(t, pd.segmentPath(s), env.OpenNew)
	if !errors.Is(err, env.ErrExist) {
		return file, err
	}
	if err := d.removeFile(t, removal.Unreferenced, pd.segmentPath(s), neverAbort); err != nil {
		return nil, err
	}
	return d.files.acquire(t, pd.segmentPath(s), env.OpenNew)
}

// writeAll writes back the log up to the offset that limit returns once the files are locked.
// Later appends are left to the next checkpoint, or this one might never finish.
func (wb *logWriteback) writeAll(t *task.Task, limit func() record.Offset) error {
	l, d := wb.log, wb.log.directory
	wb.lockFiles(t)
	defer wb.unlockAndRequeue()
	end := limit()
	isPartial := end < l.DurableEnd()
	for wb.log.offsets.FileEnd() < end {
		more, err := wb.writeOnce(t)
		if _, err = l.dir.handleMissingFiles(t, err); err != nil || !more || d.journal.Failure() != nil {
			return err
		}
	}
	if isPartial && wb.canWrite() && d.backpressure.shortage == nil {
		d.checkpointer.forced = true
		d.checkpointer.wake.Raise()
	}
	return wb.loadBlockForExport(t)
}

// maxCheckpointSegments limits the segments of one log that a checkpoint of a crowded journal
// writes. Each takes several syncs, while producers wait and a crash would undo all of the work.
const maxCheckpointSegments = 64

// checkpointEnd returns the offset up to which a checkpoint writes back the log.
func (wb *logWriteback) checkpointEnd() record.Offset {
	l, d := wb.log, wb.log.directory
	next := maxCheckpointSegments + sort.Search(len(l.segments), func(i int) bool { return l.segments[i].end > wb.log.offsets.SyncedEnd() })
	if next >= len(l.segments) || l.segments[next].base >= l.DurableEnd() || d.closing || !d.isJournalCrowded() {
		return l.DurableEnd()
	}
	return l.segments[next].base
}

// writeBackLogs writes back the logs concurrently, for a checkpoint.
func (d *Directory) writeBackLogs(t *task.Task, logs []*Log) error {
	d.deferSyncsIfMany(len(logs))
	writeBack := func(t *task.Task, l *Log) error {
		d.paceWriteback(t, l.writeback.backlogBytes)
		d.awaitWritebackRoom(t)
		return l.writeback.writeAll(t, l.writeback.checkpointEnd)
	}
	return forEachParallel(t, "fill partition logs for a checkpoint", writebackWorkers, logs, writeBack)
}
