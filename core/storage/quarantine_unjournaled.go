package storage

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// If the journal has lost its last commits, the segment files may have the only copy of their
// batches. Recovery cannot tell, because it opens no segment file (rule J11). So each log searches
// its files once per process, before it first changes them (rule S26). The search begins at the
// synced end and not at the log end, because an earlier process may have journaled other batches at
// those offsets, and crashed before its own search.

// setAsideUnjournaled keeps the batches that an earlier process wrote to the log's files, and that
// the log lacks. On a full disk it gives them up, like any QuarantineTail. Errors: I/O errors.
func (pd *partitionDir) setAsideUnjournaled(t *task.Task) error {
	if err := pd.checkOwner(t); err != nil {
		return err
	}
	search, d := pd.pendingSearch, pd.log.directory
	if search == nil {
		return nil
	}
	search.lock(t)
	defer search.unlock()
	if pd.pendingSearch != nil && pd.mayHaveFiles() {
		err := d.files.retryWithEviction(t, pd.searchFiles)
		if errors.Is(err, errSync) {
			d.journal.Fail(err) // rule S15
			return err
		}
		if err != nil && !errors.Is(err, env.ErrNotExist) && !errors.Is(err, env.ErrNoSpace) {
			return err
		}
	}
	pd.pendingSearch = nil
	return nil
}

// searchFiles is one attempt of setAsideUnjournaled. No segment file is created meanwhile, because
// openOrCreate waits for it.
func (pd *partitionDir) searchFiles(t *task.Task) error {
	l := pd.log
	l.directory.trash.pinDir(l.Name)
	defer l.directory.trash.unpinDir(l.Name)
	names, err := l.directory.env.Disk.List(pd.path()).Wait(t)
	if err != nil {
		return err
	}
	// Both kinds of files are chosen in one step, because a roll can give a leftover's name to a segment.
	leftovers := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !isSegmentFile(name) || !pd.isLeftover(name)
	})
	a := abandonedTail{log: l}
	if err := a.addUnjournaled(t); err != nil {
		return err
	}
	isRetained := func(h *record.Header) bool { return h.BaseOffset >= 0 && h.EndOffset() > l.LocalStart() }
	for _, name := range leftovers {
		if err := ignoreMissing(a.addFromFile(t, segmentOfFile(name, &l.config), 0, isRetained)); err != nil {
			return err
		}
	}
	if err := a.addCompacted(t, names); err != nil {
		return err
	}
	a.dropQuarantined(t)
	err = a.setAside(t, QuarantineTail)
	for _, name := range leftovers {
		if err == nil {
			err = l.directory.unlink(t, removal.SetAside, pd.path()+"/"+name)
		}
	}
	return err
}

// addUnjournaled adds the batches beyond the synced end of the files that could continue the synced
// part of the log, and that are not in its tail.
func (a *abandonedTail) addUnjournaled(t *task.Task) error {
	l, end := a.log, a.log.offsets.SyncedEnd()
	first, position := l.positionOf(end)
	epoch := l.epochs.At(end - 1)
	isUnjournaled := func(h *record.Header) bool {
		return h.BaseOffset >= max(end, l.LocalStart()) && h.LeaderEpoch >= epoch && !l.dir.hasInTail(h)
	}
	segments := slices.Clone(l.segments)
	if len(segments) == 0 {
		segments = segmentList{{base: l.End()}}
	}
	for _, s := range segments {
		var err error
		if s == first {
			err = a.addFromFile(t, s, position, isUnjournaled)
		} else if s.base >= end {
			err = a.addFromFile(t, s, 0, isUnjournaled)
		}
		if ignoreMissing(err) != nil {
			return err
		}
	}
	return nil
}

// addCompacted adds the batches that only compaction's output has, because the journal has lost the
// swap or the rename to Kafka's name. The output of an interrupted pass has none: its input exists.
func (a *abandonedTail) addCompacted(t *task.Task, names []string) error {
	l := a.log
	isOnlyCopy := func(h *record.Header) bool {
		s := l.segments.containing(h.LastOffset())
		hasInput := s != nil && slices.Contains(names, s.fileName(segment.Log)) && l.epochs.At(h.LastOffset()) == h.LeaderEpoch
		return h.Count > 0 && h.EndOffset() > l.LocalStart() && !hasInput
	}
	for _, name := range names {
		if !HoldsRecords(name) || l.directory.trash.contains(l.Name+"/"+name) {
			continue
		}
		s := segmentOfFile(name, &l.config)
		own := l.segments.withBase(s.base)
		if own == nil && !s.hasGenerationName || own != nil && own.fileName(segment.Log) == name {
			continue
		}
		if err := ignoreMissing(a.addFromFile(t, s, 0, isOnlyCopy)); err != nil {
			return err
		}
	}
	return nil
}

// dropQuarantined drops the batches that are already set aside. A truncation leaves its batches in
// the segment file until they are overwritten. After an I/O error, they are only copied once more.
func (a *abandonedTail) dropQuarantined(t *task.Task) {
	l, d := a.log, a.log.directory
	if len(a.batches) == 0 {
		return
	}
	for _, q := range slices.Clone(d.quarantine.items) {
		isInRange := func(b abandonedBatch) bool {
			base, end := b.offsets()
			return q.Base < end && base < q.End
		}
		if q.isObsolete || q.TopicID != l.TopicID || q.Partition != l.Partition || !slices.ContainsFunc(a.batches, isInRange) {
			continue
		}
		file, err := d.env.Disk.Open(d.options.Dir+"/"+q.Name, env.OpenExisting).Wait(t)
		if err != nil {
			continue
		}
		isCopied := make(map[batchFingerprint]bool)
		_ = eachIntactBatchIn(t, file, 0, q.Bytes, func(h *record.Header, _ []byte, _ int64) {
			isCopied[batchFingerprint{h.BaseOffset, h.CRC}] = true
		})
		file.Close()
		a.batches = slices.DeleteFunc(a.batches, func(b abandonedBatch) bool { return isCopied[batchFingerprint{b.base, b.crc}] })
	}
}

func ignoreMissing(err error) error {
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	return err
}
