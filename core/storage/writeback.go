package storage

import (
	"errors"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// writebackState tracks how much of a log has been written from the journal to its segment files.
//
// Invariant: syncedEnd ≤ fileEnd ≤ the log end offset. A checkpoint relies on the files only below
// syncedEnd. Later batches stay in the journal, unless they are large appends.
type writebackState struct {
	fileEnd      record.Offset // the files hold every batch below it
	syncedEnd    record.Offset // the files hold every batch below it durably
	backlogBytes int           // journaled and not yet written back

	// barrier is the commit of the last truncation. The files are not written before it is durable,
	// because until then recovery needs what they hold (rule J10).
	barrier uint64

	needsSeal   bool // a large append rolled a segment: no backlog leads to the sync that seals the old one
	inFullQueue bool // the log is in writebackScheduler.fullQueue
	inAgeQueue  bool // the log is in writebackScheduler.ageQueue
}

// setBacklog notes how many bytes the log's files lack.
func (w *writebackState) setBacklog(bytes int) { w.backlogBytes = max(0, bytes) }

// recountBacklog counts what the log's files lack.
func (l *Log) recountBacklog() {
	bytes := 0
	for i := l.tail.search(l.writeback.fileEnd); i < len(l.tail) && l.tail[i].base < l.journaledEnd(); i++ {
		bytes += int(l.tail[i].bytes)
	}
	l.writeback.setBacklog(bytes)
}

// writeBack writes one piece of what the log's files lack, and says whether there may be more. Pieces
// are whole blocks: the last one is padded (see padLastBlock) and written again by the next piece. Only
// what is stable is written. Errors: the disk's.
func (l *Log) writeBack(t *task.Task) (more bool, err error) {
	d := l.directory
	if !l.canWriteBack() {
		return false, nil
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	w := d.writeback.acquireBuffer()
	defer d.releaseWriteBuffer(w)
	w.batches = l.nextWritebackBatches(w.batches)
	if len(w.batches) == 0 {
		return false, nil
	}
	first, last := &w.batches[0], &w.batches[len(w.batches)-1]
	s := l.segments.containing(first.base)
	assert.That(s != nil, "a row belongs to a segment")
	version := l.version
	if err := l.loadLastBlock(t, s, first.position); err != nil {
		return errors.Is(err, errStale), ignoreStale(err)
	}
	if l.lastBlock.blocksWriteback {
		return false, nil
	}
	bytes := int(last.position + last.bytes - first.position)
	w.begin(d.env.Disk.Buffer(env.BlockBytes+bytes), l.lastBlock.written)
	err = l.gatherBatches(t, w, version)
	if err == nil {
		err = l.padLastBlock(t, w, s, version)
	}
	if err == nil {
		err = l.quarantineLost(t, version)
	}
	if err != nil {
		return errors.Is(err, errStale), ignoreStale(err)
	}
	err = l.writeParts(t, s, w.parts, int64(first.position)-int64(len(l.lastBlock.written)))
	if l.version != version || d.logs.At(l.Number) != l {
		return true, nil // what was written, or was not, is beyond what counts now
	}
	if err != nil {
		return false, err
	}
	l.dir.hasNewFiles, l.lastBlock.maybeTorn = l.dir.hasNewFiles || !s.fileExists, false
	s.fileExists, s.unsynced = true, true
	l.writeback.fileEnd = last.end
	l.writeback.setBacklog(l.writeback.backlogBytes - bytes)
	l.lastBlock.setWritten(w.lastBlock())
	d.env.Probe.Sometimes(env.ProbeLogWrittenBack)
	return true, nil
}

// canWriteBack says whether the log's files may be written now.
func (l *Log) canWriteBack() bool {
	d := l.directory
	return d.logs.At(l.Number) == l && (l.writeback.barrier <= d.journal.Marks().Durable || l.large.verifying) &&
		!l.awaitsTrashRename()
}

// awaitsTrashRename says whether files of the log's name wait for another one. A start that looks at what the log's own files have knows that none does.
func (l *Log) awaitsTrashRename() bool {
	return l.directory.trash.blocks(l.Name) && !l.large.verifying
}

// loadLastBlock has l.block hold what the file has of the block that the position falls into, before it.
func (l *Log) loadLastBlock(t *task.Task, s *logSegment, position uint32) error {
	need := int(position % env.BlockBytes)
	if need == 0 {
		if err := l.repairTornBlock(t); err != nil {
			return err
		}
		l.lastBlock.written, l.lastBlock.blocksWriteback = nil, false // nothing that is saved is written again
	}
	if len(l.lastBlock.written) == need {
		return nil
	}
	d, version := l.directory, l.version
	p := d.env.Disk.Buffer(env.BlockBytes)
	defer d.env.Disk.FreeBuffer(p)
	clear(p) // what is not there or can't be read stays zero: a reader finds the damage
	file, err := d.files.acquire(t, l.path(s), env.OpenExisting)
	switch {
	case err == nil:
		_, err = d.readWithRetry(t, file, p, int64(position)-int64(need))
		d.files.release(file)
		if err != nil && !errors.Is(err, env.ErrIO) {
			return err
		}
	case !errors.Is(err, env.ErrNotExist):
		return err // which says nothing of the block: it is not to be written over with zeros
	}
	if l.version != version {
		return errStale
	}
	l.lastBlock.setWritten(p[:need])
	if l.writeback.syncedEnd == l.writeback.fileEnd {
		l.lastBlock.synced = l.lastBlock.written
	}
	return nil
}

// minUncachedReadBytes is how large a batch is that is read back from the journal for itself; smaller ones come with their neighbours.
const minUncachedReadBytes = 64 << 10

// gatherBatches adds the rows' bytes from the journal to the piece. Errors: the disk's; errStale, also when a batch turned out to be
// damaged.
func (l *Log) gatherBatches(t *task.Task, w *writeBuffer, version uint64) error {
	for i := range w.batches {
		b := &w.batches[i]
		if b.lost {
			w.addZeros(int(b.bytes))
			continue
		}
		p, pinned, err := l.batchBytes(t, b, version)
		if err != nil {
			return err
		}
		if b.bytes >= minZeroCopyBytes && b.location.Position%env.BlockBytes == b.position%env.BlockBytes {
			w.addInPlace(p, pinned)
			l.directory.env.Probe.Sometimes(env.ProbeWrittenBackInPlace)
			continue
		}
		w.add(p)
		pinned.Release()
	}
	return nil
}

// padLastBlock completes the last block of the piece. The block may hold the beginning of later batches
// of which the file has the only copy: those are read and verified, and keep their bytes (rule
// J10). The rest is zeros. Errors: as of gather.
func (l *Log) padLastBlock(t *task.Task, w *writeBuffer, s *logSegment, version uint64) error {
	last, padding := w.batches[len(w.batches)-1], w.pad()
	if mutant.On(mutant.PaddingOverwritesBatch) {
		return nil
	}
	for next := last.end; len(padding) > 0 && next < min(s.end, l.journaledEnd()); {
		b := l.tail[l.tail.search(next)]
		if b.isOnlyInFile() {
			p, pinned, err := l.batchBytes(t, &b, version)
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

// batchBytes returns a row's bytes and what holds them in memory, and reads them back if need be.
// Errors: the disk's; errStale, also when the batch turned out to be damaged.
func (l *Log) batchBytes(t *task.Task, b *batchInfo, version uint64) ([]byte, pin, error) {
	for {
		p, _, pinned, err := l.directory.journal.Bytes(b.location, b.bytes)
		if pinned == nil && err == nil && b.bypassesJournal() {
			return l.readLargeAppend(t, b, version)
		}
		if pinned == nil && err == nil {
			if pinned, err = l.readFromJournal(t, b, version); err != nil {
				return nil, nil, err
			}
			if pinned == nil {
				continue // it is in the arena
			}
			p, err = pinned.Batch(b.location, b.bytes)
		}
		if err == nil && !l.matchesHeader(p, b) {
			err = b.mismatchError()
		}
		if err == nil {
			return p, pinned, nil
		}
		if pinned != nil {
			pinned.Release()
		}
		l.markBatchLost(b, err)
		return nil, nil, errStale
	}
}

// readFromJournal reads a row from the journal: a large one for itself, a small one, with its neighbours, into the arena, and then there
// is no pin. Errors: as of batchBytes.
func (l *Log) readFromJournal(t *task.Task, b *batchInfo, version uint64) (pinned journal.Pin, err error) {
	d := l.directory
	for try := 0; ; try++ {
		if b.bytes >= minUncachedReadBytes {
			pinned, err = d.journal.LoadDetached(b.location, b.bytes).Wait(t)
		} else {
			_, err = d.journal.Load(b.location, b.bytes).Wait(t)
		}
		if l.version != version || d.logs.At(l.Number) != l {
			if pinned != nil {
				pinned.Release()
			}
			return nil, errStale
		}
		if !errors.Is(err, env.ErrIO) {
			return pinned, err
		}
		if try == maxReadRetries {
			l.markBatchLost(b, err)
			return nil, errStale
		}
		t.Sleep(d.env.Loop.Now().Add(retryDelay << try)) // see readWithRetry
	}
}

// markBatchLost makes a gap of a row whose bytes were damaged before they reached its file.
func (l *Log) markBatchLost(b *batchInfo, reason error) {
	if i := l.tail.search(b.base); i < len(l.tail) && l.tail[i].base == b.base {
		l.tail[i].lost = true
		l.markCorrupt(b.base, b.end, reason.Error())
	}
}

// writeParts writes whole blocks to the segment's file, which is made if need be, with its folder.
func (l *Log) writeParts(t *task.Task, s *logSegment, parts [][]byte, position int64) error {
	d := l.directory
	if err := l.createDir(t); err != nil {
		return err
	}
	file, err := l.openOrCreate(t, s)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	defer func() { file.unsynced = true }() // a direct write may fall back to the page cache
	if !s.dirtyInPageCache && !d.acksFromPageCache() {
		_, err = file.WriteParts(parts, position).Take(t)
		return err
	}
	for _, p := range parts { // a write past the system's memory has to wait until that is synced, and others behind it
		if _, err := file.WriteCached(p, position).Take(t); err != nil {
			return err
		}
		position += int64(len(p))
	}
	return nil
}

// openOrCreate opens the segment's file, or makes it. A file that an earlier life left, and that the state says nothing of, is
// made anew: a sync of the folder may have failed after it was made, and then its name is lost with the power whatever is
// synced later.
func (l *Log) openOrCreate(t *task.Task, s *logSegment) (*openFile, error) {
	d := l.directory
	if s.fileExists { // and if it is gone all the same, survive has to know: the name of another one is to be made durable, too
		return d.files.acquire(t, l.path(s), env.OpenExisting)
	}
	file, err := d.files.acquire(t, l.path(s), env.OpenNew)
	if !errors.Is(err, env.ErrExist) {
		return file, err
	}
	if err := d.removeFile(t, l.path(s), neverAbort); err != nil {
		return nil, err
	}
	return d.files.acquire(t, l.path(s), env.OpenNew)
}

// writeBackAll fills a log as far as it is stable now: what comes meanwhile is the next checkpoint's, or this one would not end.
func (l *Log) writeBackAll(t *task.Task) error {
	d := l.directory
	l.lockFiles(t)
	defer l.unlockAndRequeue()
	for end := l.durableEnd; l.writeback.fileEnd < end; {
		more, err := l.writeBack(t)
		if _, err = l.handleMissingFiles(t, err); err != nil || !more || d.journal.Failure() != nil {
			return err
		}
		d.throttleWriteback(t)
	}
	return nil
}
