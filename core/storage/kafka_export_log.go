package storage

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// export makes the partition directory hold what Kafka would have left, and no other segment or
// snapshot files. Errors: errNotExportable, I/O errors.
func (l *Log) export(t *task.Task) error {
	d := l.directory
	if l.dir.exported && !l.alwaysSync { // only the leader epochs have changed
		write := d.writeWholeFile // the file's name is already durable, so overwrite it in place
		if d.deferred.exporting {
			write = d.createUnsynced
		}
		return write(t, l.dirPath()+"/"+segment.LeaderEpochFile, l.encodeEpochFile())
	}
	err := l.createDirOnce(t, d.deferred.exporting)
	if err == nil && !d.deferred.exporting {
		err = l.syncDeferred(t, l.writeback.syncAll)
	}
	if err != nil {
		return err
	}
	if err := l.renameForKafka(t); err != nil {
		return err
	}
	names, err := d.env.Disk.List(l.dirPath()).Wait(t)
	if err != nil {
		return err
	}
	wanted, err := l.exportSegments(t, names)
	if err != nil {
		return err
	}
	if l.end > 0 {
		name := segment.FileName{Offset: l.end, Kind: segment.ProducerSnapshot}.String()
		if err := d.recreateFile(t, l.dirPath()+"/"+name, segment.EncodeProducers(l.producers.Snapshot())); err != nil {
			return err
		}
		wanted = append(wanted, name)
	}
	if err := d.recreateFile(t, l.dirPath()+"/"+segment.LeaderEpochFile, l.encodeEpochFile()); err != nil {
		return err
	}
	if err := l.exportQuorumState(t); err != nil {
		return err
	}
	if err := l.removeStaleFiles(t, names, wanted); err != nil || d.deferred.exporting {
		return err
	}
	return d.syncDir(t, l.dirPath())
}

// isExported reports whether the partition directory needs no change.
func (l *Log) isExported() bool {
	return l.dir.exported && !l.alwaysSync && l.epochs.Fingerprint() == l.dir.exportedEpochs
}

// markExported records that the partition directory holds what a clean shutdown must leave.
func (l *Log) markExported() {
	l.dir.exported, l.dir.exportedEpochs = true, l.epochs.Fingerprint()
}

// exportQuorumState writes quorum-state, if this is the metadata log.
func (l *Log) exportQuorumState(t *task.Task) error {
	d := l.directory
	if !l.alwaysSync || d.node.quorumState == nil {
		return nil
	}
	state, err := d.options.QuorumStateCodec.ToFile(d.node.quorumState)
	if err != nil {
		return err
	}
	return d.recreateFile(t, l.dirPath()+"/"+segment.QuorumStateFile, segment.EncodeQuorumState(state))
}

// exportSegments completes the files of each segment and returns their names. A log without
// segments gets an empty one, as in Kafka.
func (l *Log) exportSegments(t *task.Task, names []string) (wanted []string, err error) {
	segments := l.segments
	if len(segments) == 0 {
		segments = []*logSegment{newSegment(l.end, &l.config)}
	}
	for _, s := range segments {
		var files []string
		for _, kind := range []segment.Kind{segment.Log, segment.OffsetIndex, segment.TimeIndex} {
			files = append(files, segment.FileName{Offset: s.base, Kind: kind}.String())
		}
		wanted = append(wanted, files...)
		if aborts, err := l.exportTxnIndex(t, s); err != nil {
			return nil, err
		} else if aborts != "" {
			wanted = append(wanted, aborts)
		}
		whole := s.sealed && slices.Contains(names, files[1]) && slices.Contains(names, files[2])
		if err := l.exportLogFile(t, s, !s.sealed); err != nil {
			return nil, err
		}
		if whole {
			continue
		}
		if err := l.exportIndex(t, s); err != nil {
			return nil, err
		}
	}
	return wanted, nil
}

// exportLogFile truncates the segment file to its exact size. Kafka would treat the zero padding as
// corruption.
func (l *Log) exportLogFile(t *task.Task, s *logSegment, cut bool) error {
	d := l.directory
	mode := env.OpenExisting
	if s.size == 0 {
		mode = env.OpenCreate
	}
	file, err := d.files.acquire(t, l.path(s), mode)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	size, err := file.Size().Wait(t)
	if err != nil {
		return err
	}
	if size < int64(s.size) {
		return fmt.Errorf("%w: %s has %d of %d bytes", errNotExportable, l.path(s), size, s.size)
	}
	if size == int64(s.size) && s.sealed {
		return nil
	}
	if !cut {
		return fmt.Errorf("%w: segment file %s has %d extra bytes after its last batch",
			errNotExportable, l.path(s), size-int64(s.size))
	}
	if d.deferred.exporting && size == int64(s.size) && !l.lastBlock.maybeTorn {
		return nil
	}
	if err := l.repairTornBlock(t); err != nil {
		return err
	}
	if err := l.trimFile(t, file, s); err != nil || d.deferred.exporting {
		return err
	}
	_, err = file.Sync().Wait(t)
	return err
}

// exportIndex writes the index files of a segment that has none yet. It does not record them in the
// log's state: the next process starts from the checkpoint, and does not depend on these files.
func (l *Log) exportIndex(t *task.Task, s *logSegment) error {
	// The index of a segment within one index interval holds only the max timestamp. If the offset
	// of that is known, the file need not be read.
	isKnown := s.maxTimestamp < 0 || s.maxTimestampOffset >= s.base
	if s.index == nil && int(s.size) <= l.config.IndexIntervalBytes && isKnown {
		s.index = newIndex(s.base, &l.config)
		s.index.Append(max(s.maxTimestampOffset, s.base), 0, s.maxTimestamp)
	}
	_, err := l.writeIndex(t, s, true)
	if errors.Is(err, errStale) {
		return fmt.Errorf("%w: %s is corrupt", errNotExportable, l.path(s))
	}
	return err
}

// removeStaleFiles removes segment and snapshot files that are not part of the log, which a crash
// may have left.
func (l *Log) removeStaleFiles(t *task.Task, names, wanted []string) error {
	d := l.directory
	for _, name := range names {
		_, ours := segment.ParseRewritten(name)
		if _, ok := segment.ParseFileName(name); !ok && !ours || slices.Contains(wanted, name) {
			continue
		}
		path := l.dirPath() + "/" + name
		d.files.invalidate(path)
		if _, err := d.env.Disk.Remove(path).Wait(t); err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	return nil
}

// encodeEpochFile returns the contents of the log's leader-epoch-checkpoint file.
func (l *Log) encodeEpochFile() []byte {
	lines := make([]segment.EpochStart, 0, len(l.epochs.All()))
	for _, e := range l.epochs.All() {
		lines = append(lines, segment.EpochStart(e))
	}
	return segment.EncodeEpochs(lines)
}
