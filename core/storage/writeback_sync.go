package storage

import (
	"errors"
	"slices"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/lastblock"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// logSyncer makes what writeback has written durable, and seals the closed segments.
type logSyncer struct {
	log *Log

	// syncAll is the number of the sync of the file system that covers the log's deferred writes,
	// see deferredSync.
	syncAll   uint64
	needsSeal bool // a closed segment may be unsealed, and no backlog leads to the sync that seals it
}

// syncPoint is a state of a log's files that a sync makes durable. Writeback continues meanwhile.
type syncPoint struct {
	guard   guard
	fileEnd record.Offset
	block   []byte // the partial block before fileEnd
	syncAll uint64 // see logSyncer.syncAll
}

func (sy *logSyncer) point() *syncPoint {
	l := sy.log
	return &syncPoint{l.guard(), l.offsets.FileEnd(), l.lastBlock.Share(), sy.syncAll}
}

// syncLogs syncs the logs concurrently, for a checkpoint. If any has deferred writes, all are synced
// as of one moment before any of them starts, so that a single sync of the file system covers them
// although they are still being written.
func (d *Directory) syncLogs(t *task.Task, logs []*Log) error {
	type job struct {
		log   *Log
		point *syncPoint
	}
	isDeferred := slices.ContainsFunc(logs, func(l *Log) bool { return l.syncer.hasDeferredWrites() })
	jobs := make([]job, len(logs))
	for i, l := range logs {
		if jobs[i].log = l; isDeferred {
			jobs[i].point = l.syncer.point()
		}
		if (i+1)%d.knobs.logsPerStep == 0 {
			t.Yield()
		}
	}
	started := 0
	err := forEachParallel(t, "sync partition logs", maxConcurrentSyncs, jobs, func(t *task.Task, j job) error {
		if started++; started%max(d.knobs.logsPerStep/maxConcurrentSyncs, 1) == 0 {
			t.Yield() // most logs with deferred writes need no I/O of their own (rule T2)
		}
		// A sync of the file system flushes everything at once, and a log that waited for its turn could get
		// deferred writes that need another.
		if !isDeferred && !d.deferred.isActive {
			d.paceSync(t)
		}
		defer j.log.writeback.releaseIdleBlock()
		return j.log.dir.recreateIfMissing(t, j.log.syncer.sync(t, j.point))
	})
	if err == nil {
		d.extendIndexPrefixes(t)
	}
	return err
}

// syncOrRecreate is sync, except that it recreates missing files so that the log can continue.
func (sy *logSyncer) syncOrRecreate(t *task.Task) error {
	return sy.log.dir.recreateIfMissing(t, sy.sync(t, nil))
}

// recreateIfMissing handles the error of a sync that found files missing, and returns any other.
func (pd *partitionDir) recreateIfMissing(t *task.Task, err error) error {
	if !errors.Is(err, env.ErrNotExist) {
		return err
	}
	pd.log.writeback.lockFiles(t)
	defer pd.log.writeback.unlockAndRequeue()
	_, err = pd.handleMissingFiles(t, err)
	return err
}

// sync makes the written data durable, seals closed segments, and advances the synced end. It
// covers the writes up to p, or all completed ones if p is nil.
func (sy *logSyncer) sync(t *task.Task, p *syncPoint) error {
	l := sy.log
	l.locks.sync.lock(t)
	defer l.locks.sync.unlock()
	if p == nil {
		p = sy.point()
	}
	d, g, fileEnd := l.directory, p.guard, p.fileEnd
	if err := sy.syncDeferred(t, p.syncAll); err != nil || g.isStale() || l.dir.awaitsTrashRename() {
		return err
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	segments := l.segments // retention may meanwhile replace the list with a shorter one
	if err := sy.syncSegments(t, segments, fileEnd, g); err != nil || g.isStale() {
		return ignoreStale(err)
	}
	if err := l.dir.syncNewFileNames(t); err != nil {
		return err
	}
	if !g.isStale() {
		assert.AtMost(fileEnd, l.End(), l.Name, "a sync stays within the log")
		sy.onSynced(p)
		sy.needsSeal = sy.needsSeal && fileEnd < l.offsets.FileEnd() // a later write may have closed a segment
	}
	return nil
}

// onSynced advances the synced end to a point that has been synced. The point lacks its last block if a
// truncation has just ended the log in an earlier block. The journal has those bytes only for as long as
// they count as unsynced, so no write to the block may be in progress or begin after that (rule J10).
func (sy *logSyncer) onSynced(p *syncPoint) {
	l := sy.log
	_, position := l.positionOf(p.fileEnd)
	isContinued := l.segments.withBase(p.fileEnd) == nil // otherwise the next write begins a file
	lacksBlock := p.fileEnd > l.offsets.SyncedEnd() && isContinued && len(p.block) < lastblock.Length(position)
	hasResumedWriteback := l.offsets.FileEnd() > p.fileEnd || len(l.lastBlock.Written()) > 0
	if lacksBlock && hasResumedWriteback {
		return // the next sync has the block
	}
	sy.advanceSyncedEnd(p.fileEnd, p.block)
	if lacksBlock {
		l.lastBlock.AwaitCheckpoint()
	}
}

// syncNewFileNames makes the names of new files durable. It returns the same errors as syncDir.
func (pd *partitionDir) syncNewFileNames(t *task.Task) error {
	pd.syncMutex.lock(t) // a caller that finds nothing to do must still wait for a sync in progress
	defer pd.syncMutex.unlock()
	if !pd.hasNewFiles {
		return nil
	}
	pd.hasNewFiles = false // clear first: another file may be created during the sync
	if mutant.On(mutant.FolderNotSynced) {
		return nil
	}
	pd.syncsInFlight++
	err := pd.log.directory.syncDir(t, pd.path())
	pd.syncsInFlight--
	pd.hasNewFiles = pd.hasNewFiles || err != nil
	return err
}

// maxConcurrentSegmentSyncs limits how many segments of one log are synced concurrently.
const maxConcurrentSegmentSyncs = 4

// syncSegments syncs the log's segment files and seals the closed segments, which can be many if
// segments are small and writeback lags. It returns an I/O error or errStale.
func (sy *logSyncer) syncSegments(t *task.Task, segments []*logSegment, fileEnd record.Offset, g guard) error {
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
		return sy.syncSegment(t, s, s.isClosed(fileEnd, s == last))
	}
	return forEachParallel(t, "sync segments", min(due, maxConcurrentSegmentSyncs), segments,
		func(t *task.Task, s *logSegment) error {
			if !s.needsSync(fileEnd, s == last) {
				return nil
			}
			if g.isStale() {
				return errStale
			}
			return sy.syncSegment(t, s, s.isClosed(fileEnd, s == last))
		})
}

// isClosed reports whether the segment will receive no more writes, given the log's file end.
func (s *logSegment) isClosed(fileEnd record.Offset, last bool) bool {
	return !last && s.end <= fileEnd
}

// needsSync reports whether the segment has unsynced data or must be sealed.
func (s *logSegment) needsSync(fileEnd record.Offset, last bool) bool {
	return s.size > 0 && s.base < fileEnd && (s.unsynced || !s.sealed && s.isClosed(fileEnd, last))
}

// syncSegment syncs a segment file. If the segment is closed, it also trims the file to its exact
// size and writes the indexes.
func (sy *logSyncer) syncSegment(t *task.Task, s *logSegment, closed bool) error {
	d, g := sy.log.directory, sy.log.guard()
	take := sy.openForSync
	if closed {
		take = sy.openAndTrim
	}
	file, err := take(t, s)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	s.unsynced, s.dirtyInPageCache = false, false
	if mutant.On(mutant.UnsyncedTrusted) {
		return sy.sealIfClosed(t, s, closed, g)
	}
	if err := d.files.sync(t, file); err != nil {
		return err
	}
	return sy.sealIfClosed(t, s, closed, g)
}

// sealIfClosed writes the index files of a closed segment whose log file was just synced, and marks
// the segment as sealed. It does nothing if the log has changed since the sync began.
func (sy *logSyncer) sealIfClosed(t *task.Task, s *logSegment, closed bool, g guard) error {
	l := sy.log
	if !closed || g.isStale() {
		return nil
	}
	sums, err := l.indexer().write(t, s)
	if err != nil {
		return err
	}
	if !g.isStale() {
		s.indexSums, s.sealed, s.index = sums, true, nil
		l.markChanged()
		l.directory.env.Probe.Hit(simhook.ProbeSegmentSealed)
	}
	return nil
}

// openForSync opens the segment file. It creates the file only if handleMissingFiles found it
// missing.
func (sy *logSyncer) openForSync(t *task.Task, s *logSegment) (*openFile, error) {
	l, created := sy.log, s.fileExists
	// The replacement of a removed directory may have failed halfway. It is completed first, or the
	// next writeback would replace the directory together with the new file.
	if !created {
		if err := l.dir.createOnce(t, false); err != nil {
			return nil, err
		}
	}
	file, err := l.dir.openOrCreate(t, s)
	if err == nil && !created {
		s.fileExists, l.dir.hasNewFiles = true, true
		l.markChanged()
	}
	return file, err
}

// openAndTrim is openForSync for a closed segment, and trims the file to its exact size. It holds
// the files lock, because a truncation could reopen the segment for writes. The lock is not held
// for the sync itself, which would block large appends. It returns an I/O error or errStale.
func (sy *logSyncer) openAndTrim(t *task.Task, s *logSegment) (*openFile, error) {
	l := sy.log
	d, g := l.directory, l.guard()
	// If a truncation has shortened the segment, recovery trusts the old size until that is durable (rule
	// J10). A later truncation makes the guard stale.
	if barrier := l.writeback.barrier; barrier > d.journal.Marks().Durable && !l.large.verifying {
		if _, err := d.journal.AwaitDurable(barrier).Wait(t); err != nil {
			return nil, err
		}
	}
	l.writeback.lockFiles(t)
	defer l.writeback.unlockAndRequeue()
	if g.isStale() {
		return nil, errStale
	}
	file, err := sy.openForSync(t, s)
	if err != nil {
		return nil, err
	}
	if err = l.writeback.repairTornBlock(t); err == nil {
		err = sy.trimFile(t, file, s)
	}
	if err != nil {
		d.files.release(file)
		return nil, err
	}
	return file, nil
}

// trimFile truncates a segment file to its exact size, which reads the last block if that is
// partial. An unreadable block must not prevent the directory from ever starting again. If the
// block has unsynced data, the error is returned, and recovery writes that data back again.
// Otherwise the block is rebuilt here from whatever the journal still has.
func (sy *logSyncer) trimFile(t *task.Task, file env.File, s *logSegment) error {
	size := int64(s.size)
	now, err := file.Size().Wait(t)
	// Even a truncation to the same size rewrites the last block. A file that is too short has lost
	// batches, and zeros in their place would hide that from checkFileSizes after a crash.
	if err != nil || now <= size {
		return err
	}
	_, err = sy.log.directory.remover().Truncate(removal.Padding, sy.log.dir.segmentPath(s), file, size).Take(t)
	blockOffset := size % env.BlockBytes
	if blockOffset == 0 || !errors.Is(err, env.ErrIO) {
		return err
	}
	d := sy.log.directory
	block := d.env.Disk.Buffer(env.BlockBytes)
	defer d.env.Disk.FreeBuffer(block)
	_, err = d.readWithRetry(t, file, block, size-blockOffset)
	if errors.Is(err, env.ErrIO) && sy.log.offsets.SyncedEnd() >= s.end {
		if err = sy.rebuildFromJournal(t, s, block, uint32(size-blockOffset)); err == nil {
			_, err = file.WriteAt(block, size-blockOffset).Take(t)
		}
	}
	if err != nil {
		return err
	}
	_, err = sy.log.directory.remover().Truncate(removal.Padding, sy.log.dir.segmentPath(s), file, size).Take(t)
	return err
}

// rebuildFromJournal fills p with the segment's bytes from a position on, using the journal. Bytes
// that the journal no longer has become zeros, which a reader will detect as corruption. It returns
// the same errors as batchBytes.
func (sy *logSyncer) rebuildFromJournal(t *task.Task, s *logSegment, p []byte, from uint32) error {
	l := sy.log
	clear(p)
	g := l.guard()
	var batches []batchInfo
	for _, b := range l.tail {
		if b.base >= s.base && b.end <= s.end && b.position+b.bytes > from &&
			!l.directory.journal.IsGone(b.location) && !b.lost {
			batches = append(batches, b)
		}
	}
	for i := range batches {
		b := &batches[i]
		bytes, pinned, err := l.writeback.batchBytes(t, b, g)
		if err != nil {
			return err
		}
		before := max(0, int(from)-int(b.position)) // bytes of the batch that precede from
		copy(p[int(b.position)+before-int(from):], bytes[before:])
		pinned.Release()
	}
	return nil
}

// advanceSyncedEnd advances the synced end, unless another task has moved it further. block holds
// the bytes of the partial block before the new synced end.
func (sy *logSyncer) advanceSyncedEnd(end record.Offset, block []byte) {
	l := sy.log
	addsNothing := end == l.offsets.SyncedEnd() && len(block) == 0 && l.lastBlock.HasSynced(sy.syncedPosition())
	if end < l.offsets.SyncedEnd() || addsNothing {
		return
	}
	for i := l.tail.search(l.offsets.SyncedEnd()); i < len(l.tail) && l.tail[i].end <= end; i++ {
		b := &l.tail[i]
		if b.base < l.offsets.SyncedEnd() {
			continue
		}
		if s := l.segments.containing(b.base); s != nil {
			s.markSynced(b)
		}
	}
	l.offsets.MarkSynced(end)
	l.lastBlock.MarkSynced(block)
	l.markChanged()
}
