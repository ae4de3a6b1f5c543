package storage

import (
	"encoding/binary"
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/placement"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// Checkpoints move placement checksums from their own state to .checksums files once there are enough
// to justify a write and a sync (rule J44). Only those of committed, synced batches are moved, so
// an ordinary truncation changes no file.

// checksumFiles is a directory's state for its .checksums files.
type checksumFiles struct {
	cached []cachedEntries // oldest first

	created       uint32 // the number of files that this process has begun
	derivedBytes  int    // of the batches that reads have covered since the last save
	isSaveFailing bool
}

// cachedEntries is an extent that was read from a file. Its entries never change.
type cachedEntries struct {
	extent  placement.Extent
	entries []placement.Entry
}

const (
	checksumReadPages  = 32  // 16 KiB, for 8 MiB of batches
	maxCachedChecksums = 256 // such reads

	// Ratios to the step of the index prefix, which is 16 MiB.
	activeChecksumsDivisor = 16  // the batches that one save of a growing segment covers
	closedChecksumsDivisor = 256 // the smallest closed segment that gets a file
	derivedChecksumsFactor = 64  // the batches whose new checksums request a checkpoint
)

// mayHaveFile reports whether the segment may have a file of this kind. A checksum file that no
// checkpoint refers to can exist beside any segment that is large enough.
func (pd *partitionDir) mayHaveFile(s *logSegment, kind segment.Kind) bool {
	isLarge := int(s.size) >= pd.log.directory.knobs.indexPrefixBytes/closedChecksumsDivisor
	return kind != segment.Checksums || isLarge || s.checksums.HadFile()
}

// countDerived makes an idle broker save the checksums that reads have added.
func (d *Directory) countDerived(bytes int) {
	c := &d.checksums
	if c.derivedBytes += bytes; c.derivedBytes/derivedChecksumsFactor >= d.knobs.indexPrefixBytes {
		c.derivedBytes = 0
		d.requestCheckpointForLogs()
	}
}

// dueEntries returns how many entries of the segment the next checkpoint should save.
func (cs logChecksummer) dueEntries(s *logSegment) uint32 {
	l := cs.log
	if !s.fileExists || !l.dir.mayHaveFile(s, segment.Checksums) {
		return 0
	}
	stableEnd := min(l.KnownHighWatermark(), l.offsets.SyncedEnd())
	if s.sealed && s.end <= stableEnd && s.end < l.End() {
		return s.checksums.Savable(s.size, true)
	}
	last, position := l.positionOf(stableEnd)
	if last != s || stableEnd < l.tailStart() {
		return 0
	}
	n := s.checksums.Savable(position, false)
	if int(n)*env.BlockBytes < l.directory.knobs.indexPrefixBytes/activeChecksumsDivisor {
		return 0
	}
	return n
}

// checksumSave is the saving of one log's checksums.
type checksumSave struct {
	guard
	segments []*logSegment // those that were written, and their extents
	extents  []placement.Extent
}

// saveChecksums writes the entries that are due, and releases them from the state once they are durable.
// Entries that cannot be written stay in the state. Errors: those of a sync.
func (d *Directory) saveChecksums(t *task.Task) error {
	var saves []*checksumSave
	d.forEachChangedLog(t, func(l *Log) {
		if slices.ContainsFunc(l.segments, func(s *logSegment) bool { return l.checksummer().dueEntries(s) > 0 }) {
			saves = append(saves, &checksumSave{guard: l.guard()})
		}
	})
	d.checksums.derivedBytes, d.checksums.isSaveFailing = 0, false
	if len(saves) == 0 {
		return nil
	}
	isDeferred := len(saves) >= d.knobs.syncAllLogs && d.env.Disk.Describe().CanSyncAll // rule J18
	err := forEachParallel(t, "save placement checksums", maxConcurrentSyncs, saves,
		func(t *task.Task, x *checksumSave) error { return x.run(t, isDeferred) })
	if err == nil && isDeferred {
		err = d.syncAll(t, d.deferred.begun+1)
	}
	if err != nil {
		return err
	}
	for _, x := range saves {
		for i := 0; i < len(x.segments) && !x.isChanged(); i++ {
			x.segments[i].checksums.EndSave(x.extents[i])
			x.log.markChanged()
		}
	}
	return nil
}

// run writes the log's files, and syncs them and their names unless that is deferred.
func (x *checksumSave) run(t *task.Task, isDeferred bool) error {
	l, d := x.log, x.log.directory
	l.locks.sync.lock(t) // no file may be created while compaction syncs the directory
	defer l.locks.sync.unlock()
	if x.isChanged() || l.dir.awaitsTrashRename() {
		return nil
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	for _, s := range l.segments {
		if x.isChanged() || l.checksummer().dueEntries(s) == 0 {
			continue
		}
		if err := x.saveSegment(t, s, isDeferred); err != nil {
			return err
		}
	}
	hasNewFile := slices.ContainsFunc(x.extents, func(e placement.Extent) bool { return e.From == 0 })
	if !hasNewFile || isDeferred {
		return nil
	}
	l.dir.hasNewFiles = true
	return ignoreMissing(l.dir.syncNewFileNames(t)) // a reader or a writer reports a removed directory
}

// saveSegment appends the due entries to the segment's file. Errors: those of a sync.
func (x *checksumSave) saveSegment(t *task.Task, s *logSegment, isDeferred bool) error {
	l, d := x.log, x.log.directory
	cs, path := l.checksummer(), l.dir.filePath(s, segment.Checksums)
	extent, p := s.checksums.BeginSave(cs.seed(s), cs.dueEntries(s), d.newChecksumFileID())
	l.markChanged()
	var file *openFile
	var err error
	if extent.From == 0 { // an earlier file may be unreadable, or linked to a backup
		err = d.unlink(t, removal.Derived, path)
	}
	if err == nil {
		file, err = d.files.acquire(t, path, env.OpenCreate)
	}
	if err == nil {
		defer d.files.invalidate(path) // the descriptor is of more use to a segment
		defer d.files.release(file)
		_, err = file.WriteAt(p, extent.Position()).Take(t)
	}
	switch {
	case errors.Is(err, errSync):
		return err
	case errors.Is(err, env.ErrIO) && extent.From > 0: // the file's last block may be unreadable for good
		cs.discard(s, extent)
		return nil
	case err != nil:
		d.checksums.isSaveFailing = true
		return nil
	}
	if !isDeferred {
		if _, err := file.Sync().Take(t); err != nil {
			return err
		}
	}
	x.segments, x.extents = append(x.segments, s), append(x.extents, extent)
	return nil
}

// newChecksumFileID returns a number that no earlier file of a segment is likely to have had.
func (d *Directory) newChecksumFileID() uint32 {
	d.checksums.created++
	return record.Checksum(binary.BigEndian.AppendUint32([]byte(d.signature()), d.checksums.created))
}

// discard gives up the checksums of a segment whose file is damaged. Reads derive them again.
func (cs logChecksummer) discard(s *logSegment, damaged placement.Extent) {
	if s.checksums.FileID() == damaged.FileID {
		s.checksums.Reset()
		cs.log.markChanged()
	}
}

// savedEntry returns the entry of a block, if the scanner has read it.
func (sc *scanner) savedEntry(block uint32) (placement.Entry, bool) {
	x := &sc.checksums.cached
	if x.extent.FileID != sc.segment.checksums.FileID() || block < x.extent.From || block >= x.extent.End {
		return 0, false
	}
	return x.entries[block-x.extent.From], true
}

// entry returns the entry of a block. It may wait, after which the segment may be covered less than
// before. Errors: errStale, and I/O errors that are no sign of a damaged file.
func (sc *scanner) entry(t *task.Task, block uint32) (placement.Entry, error) {
	for c := &sc.segment.checksums; block < c.Saved(); {
		if e, ok := sc.savedEntry(block); ok {
			return e, nil
		}
		if err := sc.loadEntries(t, c.ExtentOf(sc.log.checksummer().seed(sc.segment), block, checksumReadPages)); err != nil {
			return 0, err
		}
	}
	return sc.segment.checksums.Unsaved(block), nil
}

// loadEntries gives the scanner an extent's entries, or discards the checksums. Errors: as for entry.
func (sc *scanner) loadEntries(t *task.Task, extent placement.Extent) error {
	l, d, cache := sc.log, sc.log.directory, &sc.log.directory.checksums
	if i := slices.IndexFunc(cache.cached, func(c cachedEntries) bool { return c.extent == extent }); i >= 0 {
		sc.checksums.cached = cache.cached[i]
		return nil
	}
	path, p, n := l.dir.filePath(sc.segment, segment.Checksums), make([]byte, extent.Bytes()), 0
	file, err := d.files.acquire(t, path, env.OpenExisting)
	if err == nil {
		n, err = file.ReadAt(p, extent.Position()).Wait(t)
		d.files.release(file)
		d.files.invalidate(path)
	}
	if stale := sc.checkStale(); stale != nil {
		return stale // the file may have been deleted with its segment
	}
	if errors.Is(err, env.ErrTooManyFiles) || errors.Is(err, errSync) {
		return err
	}
	entries, ok := extent.Parse(p[:n])
	if err != nil || !ok {
		l.checksummer().discard(sc.segment, extent)
		return nil
	}
	if len(cache.cached) == maxCachedChecksums {
		cache.cached = slices.Delete(cache.cached, 0, 1)
	}
	sc.checksums.cached = cachedEntries{extent, entries}
	cache.cached = append(cache.cached, sc.checksums.cached)
	return nil
}
