package storage

import (
	"bytes"
	"sort"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// This file has the I/O for a log's last block, whose states and rules are in package lastblock.
// After a crash, the block is repaired before the log's files are extended or sealed. Until then
// readers get it from memory (see scanner.overlayLastBlock).

// pinsLastBlocks reports whether the checkpoint in progress may refer to the memory of last blocks.
func (c *checkpointerState) pinsLastBlocks() bool { return c.current != nil && c.current.packed }

// positionOf returns the segment and file position at which the batches below the offset end. The
// segment is nil if there are no such batches.
func (l *Log) positionOf(end record.Offset) (*logSegment, uint32) {
	n := sort.Search(len(l.segments), func(i int) bool { return l.segments[i].base >= end })
	if n == 0 {
		return nil, 0
	}
	s := l.segments[n-1]
	if i := l.tail.search(end); s.end > end && i < len(l.tail) {
		return s, l.tail[i].position
	}
	return s, s.size
}

// syncedPosition returns the position of the synced end in its segment file.
func (sy *logSyncer) syncedPosition() uint32 {
	_, at := sy.log.positionOf(sy.log.offsets.SyncedEnd())
	return at
}

// bytesKeptOfBlock returns how many bytes a truncation leaves of the partial block that ends at an
// offset. That is none, unless the cutoff falls inside the block.
func (wb *logWriteback) bytesKeptOfBlock(block []byte, end, cutoff record.Offset, position uint32) int {
	if mutant.On(mutant.BlockForgottenAtCut) {
		return 0
	}
	s, at := wb.log.positionOf(end)
	if s == nil || s.base >= cutoff || cutoff > end || position > at {
		return 0
	}
	return max(0, int(position)-int(at)+len(block))
}

// loadBlockForExport reads the block in which a truncation has ended the log, if no append has done
// that by the shutdown. The export trims the file there, so the last checkpoint must have the block.
func (wb *logWriteback) loadBlockForExport(t *task.Task) error {
	l := wb.log
	if !l.directory.closing || !l.lastBlock.AwaitsCheckpoint() || l.offsets.FileEnd() < l.End() {
		return nil
	}
	s, at := l.positionOf(l.End())
	return ignoreStale(wb.loadLastBlock(t, s, at))
}

// suspectLastBlock records that the file may lack the bytes of the copy. They are then written before a roll or
// an export. An unsynced block is left to the first read after its sync.
func (wb *logWriteback) suspectLastBlock() {
	if l := wb.log; l.offsets.FileEnd() == l.offsets.SyncedEnd() {
		l.lastBlock.MarkSuspect()
		l.dir.exported = false
	}
}

// verifyLastBlock compares a synced last block with its copy, before a roll drops the copy. The block may have
// been idle for months. Errors: errStale. Readers report a file that does not open.
func (wb *logWriteback) verifyLastBlock(t *task.Task) error {
	l, d, g := wb.log, wb.log.directory, wb.log.guard()
	s, at := l.positionOf(l.offsets.FileEnd())
	isSynced := l.offsets.FileEnd() == l.offsets.SyncedEnd()
	if s == nil || len(l.lastBlock.Written()) == 0 || l.lastBlock.IsSuspect() || !isSynced || l.large.verifying {
		return nil
	}
	found := make([]byte, env.BlockBytes)
	file, err := l.dir.openSegment(t, s)
	if err == nil {
		err = readOrZero(t, file, found, int64(at-at%env.BlockBytes))
		d.files.release(file)
	}
	if g.isChanged() {
		return errStale
	}
	if err == nil && !bytes.HasPrefix(found, l.lastBlock.Written()) {
		wb.suspectLastBlock()
	}
	return nil
}

// repairTornBlock rewrites the block that a crash may have torn, if recovery could restore it. The caller must
// hold the log's files lock.
func (wb *logWriteback) repairTornBlock(t *task.Task) error {
	l := wb.log
	if mutant.On(mutant.TornBlockLeft) {
		return nil
	}
	// The repair is itself a write that a power loss can tear, so it too waits for a durable copy.
	if !l.lastBlock.IsSuspect() || l.lastBlock.AwaitsCheckpoint() {
		return nil
	}
	s, at := l.positionOf(wb.log.offsets.FileEnd())
	if s == nil || len(l.lastBlock.Written()) == 0 {
		l.lastBlock.MarkIntact()
		return nil
	}
	d, g := l.directory, l.guard()
	p := d.env.Disk.Buffer(env.BlockBytes)
	defer d.env.Disk.FreeBuffer(p)
	clear(p[copy(p, l.lastBlock.Written()):])
	file, err := l.syncer.openForSync(t, s)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	if g.isChanged() { // a truncation has changed the block and its position
		return errStale
	}
	// The write is synced, because a roll then drops the copy, and the next checkpoint would not have it.
	write := file.WriteSync
	if d.deferred.exporting { // no checkpoint follows, so the block stays restorable
		write = file.WriteCached
	}
	position := int64(at) - int64(len(l.lastBlock.Written()))
	if s.sealed || s.isClosed(l.offsets.FileEnd(), s == l.segments[len(l.segments)-1]) {
		err = wb.restoreClosedBlock(t, file, s, p, position)
	} else {
		_, err = write(p, position).Take(t)
	}
	if err != nil {
		return err
	}
	if g.isChanged() { // the log may now end in another block, which this write has not repaired
		return errStale
	}
	l.lastBlock.MarkIntact()
	d.env.Probe.Hit(simhook.ProbeBlockRepaired)
	return nil
}

// restoreClosedBlock writes the last block of a closed segment and leaves no padding, because the sync that seals
// the segment may have trimmed it already. No crash tears a sealed block, so that is written only if it differs.
func (wb *logWriteback) restoreClosedBlock(t *task.Task, file *openFile, s *logSegment, block []byte, position int64) (err error) {
	l, g, isIntact := wb.log, wb.log.guard(), false
	if s.sealed {
		found := make([]byte, len(block))
		err = readOrZero(t, file, found, position)
		isIntact = bytes.Equal(found, block)
	}
	if err == nil && !g.isChanged() && !isIntact {
		_, err = file.WriteSync(block, position).Take(t)
	}
	if err != nil || g.isChanged() {
		return err
	}
	// The padding may also be that of an interrupted attempt.
	if err := l.syncer.trimFile(t, file, s); err != nil {
		return err
	}
	return l.directory.files.sync(t, file)
}
