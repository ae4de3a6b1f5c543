package storage

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// Large appends may have been acknowledged from the page cache (large_append_entry_written.go). A
// power loss, or a sync that failed just before the process died, may have lost them. So recovery
// verifies and rewrites each batch that is not known to be durable, and the next sync covers it
// (rule S15).
//
// After a reboot, the log is truncated at the first torn batch. Without one it is truncated only if
// part of the batch was never written: the file system failed, and was mounted again. Any other
// mismatch is corruption, and the batches behind it are kept.

// verifyLargeAppends verifies and rewrites the unsynced large appends of all logs.
func (d *Directory) verifyLargeAppends(t *task.Task) error {
	var logs []*Log
	for _, l := range d.logs.All {
		if l.large.lastUnsynced() != nil {
			logs = append(logs, l)
		}
	}
	return forEachParallel(t, "look at large appends", concurrentScans, logs, func(t *task.Task, l *Log) error {
		return l.large.verify(t)
	})
}

// lastUnsynced returns the last batch that is only in its segment file and not known to
// be synced, or nil.
func (la *largeAppender) lastUnsynced() *batchInfo {
	l := la.log
	for i := len(l.tail) - 1; i >= 0 && l.tail[i].end > l.offsets.SyncedEnd(); i-- {
		if b := &l.tail[i]; b.isOnlyInFile() {
			return b
		}
	}
	return nil
}

// verify rereads the batches that were acknowledged from the page cache, rewrites them,
// and truncates the log at the first torn one.
func (la *largeAppender) verify(t *task.Task) error {
	l := la.log
	la.verifying = true
	defer func() { la.verifying = false }()
	if err := la.rewriteUpTo(t, la.lastUnsynced().end); err != nil {
		return err
	}
	if l.directory.acksFromPageCache() {
		l.directory.large.scheduleSync(l)
		return nil
	}
	return la.sync(t) // under durability=fsync, everything below the durable end must be synced
}

// rewriteUpTo writes the log back again up to end. It need not wait for the trash or the write
// barrier: when these files were first written, older files of the same names were gone and all
// earlier truncations were durable.
func (la *largeAppender) rewriteUpTo(t *task.Task, end record.Offset) error {
	l := la.log
	l.writeback.lockFiles(t)
	defer l.writeback.unlockAndRequeue()
	for _, s := range l.segments {
		if s.end > l.offsets.SyncedEnd() && s.base < end {
			s.fileExists, s.dirtyInPageCache = true, true // an entry is journaled only after the file's name is durable
		}
	}
	l.dir.durable = true
	l.lastBlock.AllowRewrite()
	if mutant.On(mutant.WrittenNotJudged) {
		l.syncer.trustFilesUpTo(end, nil)
		return nil
	}
	for l.offsets.FileEnd() < min(end, l.End()) {
		more, err := l.writeback.writeOnce(t)
		if errors.Is(err, env.ErrNoSpace) {
			next := la.nextUnverified()
			if next == nil {
				return nil // the journal has the rest, and writeback resumes when there is space
			}
			// The power loss may have taken earlier batches from the file, and left the later ones.
			if !l.directory.node.sameBoot && next.base > l.offsets.FileEnd() {
				if err := la.salvageFrom(t, next.base); err != nil {
					return err
				}
				la.truncateLost(next, err)
				continue
			}
		}
		again, err := l.dir.handleMissingFiles(t, err)
		if err != nil || !more && !again {
			return err
		}
	}
	return nil
}

// nextUnverified returns the first batch that is only in the file and has not been
// rewritten yet, or nil.
func (la *largeAppender) nextUnverified() *batchInfo {
	l := la.log
	for i := l.tail.search(l.offsets.FileEnd()); i < len(l.tail); i++ {
		if b := &l.tail[i]; b.isOnlyInFile() {
			return b
		}
	}
	return nil
}

// truncateLost truncates the log at a batch that was lost with the page cache.
func (la *largeAppender) truncateLost(b *batchInfo, reason error) {
	l := la.log
	d, end := l.directory, l.End()
	left := l.Truncate(b.base)
	d.node.sameBoot = false // the page cache did not survive, whatever the boot ID says
	d.env.Probe.Hit(simhook.ProbeLargeAppendsTruncated)
	event.StorageUnsyncedLost.Logf(d.env.Log,
		"LOST: %s ends at offset %d, but ended at %d before a power loss or a file system failure; under durability=replicated the latest records may not have reached the device (%v)",
		l.Name, left, end, reason)
}

// readBatch reads and verifies a batch that is only in its segment file, with the same block
// alignment as in the file. Errors: errStale, also if the batch is corrupt; I/O errors.
func (la *largeAppender) readBatch(t *task.Task, b *batchInfo, g guard) ([]byte, pin, error) {
	l := la.log
	d, s := l.directory, l.segments.containing(b.base)
	blockOffset := int(b.position % env.BlockBytes)
	pinned := &diskBuffer{disk: d.env.Disk, bytes: d.env.Disk.Buffer(blockOffset + int(b.bytes))}
	var isUnwritten bool
	var err error
	// A read can be wrong although the file is intact, so only a mismatch that repeats costs the batch.
	for try := 0; try < mismatchReads && err == nil; try++ {
		var n int
		err = g.wait(t, func(t *task.Task) (err error) {
			n, err = la.readAvailable(t, s, pinned.bytes[:roundUp(blockOffset+int(b.bytes))], int64(b.position)-int64(blockOffset), try == 0)
			return err
		})
		if errors.Is(err, errBadBlock) {
			isUnwritten, err = false, nil
			break
		}
		isComplete := err == nil && n >= blockOffset+int(b.bytes)
		p := pinned.bytes[blockOffset:][:b.bytes]
		if isComplete && b.matchesBatch(p) {
			return p, pinned, nil
		}
		isUnwritten = !isComplete || hasZeroSector(p, blockOffset)
	}
	pinned.Release()
	if err != nil {
		return nil, nil, err
	}
	reason := fmt.Errorf("%s does not contain the batch that was written at position %d", l.dir.segmentPath(s), b.position)
	// Anything that compaction has read was durable, and writeback zeroes batches in corrupt ranges.
	mayBeTorn := b.base >= l.compaction.offsetMapEnd && !l.corrupt.Covers(b.base, b.end)
	if la.verifying && (!d.node.sameBoot || isUnwritten) && mayBeTorn {
		if err := g.wait(t, func(t *task.Task) error { return la.salvageFrom(t, b.end) }); err != nil {
			return nil, nil, err
		}
		la.truncateLost(b, reason)
	} else {
		l.writeback.markBatchLost(b, reason)
	}
	return nil, nil, errStale
}

// mismatchReads is how often a batch is read before it counts as torn or corrupt.
const mismatchReads = 3

// matchesBatch reports whether p is this batch, and intact.
func (b *batchInfo) matchesBatch(p []byte) bool {
	h, problem := record.Check(p)
	return problem == nil && h.Length == int(b.bytes) && h.CRC == b.crc && b.matchesHeader(p)
}

// hasZeroSector reports whether the part of p in some sector is all zeros, as after a write that
// never reached the device. p begins at the given offset within a block.
func hasZeroSector(p []byte, offset int) bool {
	const sectorBytes = 512
	for n := sectorBytes - offset%sectorBytes; len(p) > 0; n = sectorBytes {
		n = min(n, len(p))
		if !slices.ContainsFunc(p[:n], func(b byte) bool { return b != 0 }) {
			return true
		}
		p = p[n:]
	}
	return false
}

// errBadBlock means that reads of a block keep failing, which is corruption of that block.
var errBadBlock = errors.New("a block is unreadable")

// readAvailable reads part of the segment file. It returns 0 bytes if the file is missing. Errors:
// errBadBlock; I/O errors.
func (la *largeAppender) readAvailable(t *task.Task, s *logSegment, p []byte, at int64, usesCache bool) (int, error) {
	d := la.log.directory
	file, err := la.log.dir.openSegment(t, s)
	if errors.Is(err, env.ErrNotExist) {
		return 0, d.checkDirExists(t, err)
	}
	if err != nil {
		return 0, err
	}
	defer d.files.release(file)
	var n int
	if usesCache { // the page cache may have more than the device
		n, err = file.ReadCached(p, at).Take(t)
	}
	if !usesCache || errors.Is(err, env.ErrIO) {
		n, err = d.readWithRetry(t, file, p, at)
	}
	if errors.Is(err, env.ErrIO) {
		return 0, errBadBlock
	}
	return n, err
}

// diskBuffer is a pin for a buffer from env.Disk.
type diskBuffer struct {
	disk  env.Disk
	bytes []byte
}

// Release frees the buffer.
func (m *diskBuffer) Release() { m.disk.FreeBuffer(m.bytes) }
