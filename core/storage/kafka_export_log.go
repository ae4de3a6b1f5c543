package storage

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// logExporter completes a log's partition directory for Apache Kafka.
type logExporter struct{ log *Log }

func (l *Log) exporter() logExporter { return logExporter{l} }

// export makes the partition directory hold what Kafka would have left, and no other segment or
// snapshot files. Errors: errNotExportable, I/O errors.
func (ex logExporter) export(t *task.Task) error {
	l, d := ex.log, ex.log.directory
	if l.dir.exported && !l.alwaysSync { // only the leader epochs have changed
		write := d.writeWholeFile // the file's name is already durable, so overwrite it in place
		if d.deferred.exporting {
			write = d.createUnsynced
		}
		return write(t, l.dir.path()+"/"+segment.LeaderEpochFile, ex.encodeEpochFile())
	}
	if err := l.dir.setAsideUnjournaled(t); err != nil {
		return err
	}
	err := l.dir.createOnce(t, d.deferred.exporting)
	if err == nil && !d.deferred.exporting {
		err = l.syncer.syncDeferred(t, l.syncer.syncAll)
	}
	if err != nil {
		return err
	}
	if err := l.compaction.renameForKafka(t); err != nil {
		return err
	}
	names, err := d.env.Disk.List(l.dir.path()).Wait(t)
	if err != nil {
		return err
	}
	l.dir.hasTopicID = l.dir.hasTopicID && slices.Contains(names, segment.PartitionMetadataFile)
	if err := l.dir.ensureTopicID(t); err != nil {
		return err
	}
	wanted, err := ex.exportSegments(t, names)
	if err != nil {
		return err
	}
	if l.End() > 0 {
		name := segment.FileName{Offset: l.End(), Kind: segment.ProducerSnapshot}.String()
		if err := d.recreateFile(t, l.dir.path()+"/"+name, segment.EncodeProducers(l.producers.Snapshot())); err != nil {
			return err
		}
		wanted = append(wanted, name)
	}
	if err := d.recreateFile(t, l.dir.path()+"/"+segment.LeaderEpochFile, ex.encodeEpochFile()); err != nil {
		return err
	}
	if err := ex.exportQuorumState(t); err != nil {
		return err
	}
	if err := ex.removeStaleFiles(t, names, wanted); err != nil || d.deferred.exporting {
		return err
	}
	return d.syncDir(t, l.dir.path())
}

// isExported reports whether the partition directory needs no change.
func (ex logExporter) isExported() bool {
	l := ex.log
	return l.dir.exported && !l.alwaysSync && l.epochs.Fingerprint() == l.dir.exportedEpochs
}

// markExported records that the partition directory holds what a clean shutdown must leave.
func (ex logExporter) markExported() {
	l := ex.log
	l.dir.exported, l.dir.exportedEpochs = true, l.epochs.Fingerprint()
}

// exportQuorumState writes quorum-state, if this is the metadata log.
func (ex logExporter) exportQuorumState(t *task.Task) error {
	l, d := ex.log, ex.log.directory
	if !l.alwaysSync || d.node.quorumState == nil {
		return nil
	}
	state, err := d.options.QuorumStateCodec.ToFile(d.node.quorumState)
	if err != nil {
		return err
	}
	return d.recreateFile(t, l.dir.path()+"/"+segment.QuorumStateFile, segment.EncodeQuorumState(state))
}

// exportSegments completes the files of each segment and returns their names. A log without
// segments gets an empty one, as in Kafka.
func (ex logExporter) exportSegments(t *task.Task, names []string) (wanted []string, err error) {
	l, segments := ex.log, ex.log.segments
	if len(segments) == 0 {
		segments = []*logSegment{newSegment(l.End(), &l.config)}
	}
	for _, s := range segments {
		var files []string
		for _, kind := range kafkaKinds {
			files = append(files, segment.FileName{Offset: s.base, Kind: kind}.String())
		}
		wanted = append(wanted, files...)
		if s.checksums.Saved() > 0 {
			wanted = append(wanted, s.fileName(segment.Checksums))
		}
		if aborts, err := ex.exportTxnIndex(t, s); err != nil {
			return nil, err
		} else if aborts != "" {
			wanted = append(wanted, aborts)
		}
		whole := s.sealed && slices.Contains(names, files[1]) && slices.Contains(names, files[2])
		if err := ex.exportLogFile(t, s); err != nil {
			return nil, err
		}
		if whole {
			continue
		}
		if err := ex.exportIndex(t, s); err != nil {
			return nil, err
		}
	}
	return wanted, nil
}

// exportLogFile truncates the segment file to its exact size. Kafka would treat the zero padding as
// corruption.
func (ex logExporter) exportLogFile(t *task.Task, s *logSegment) error {
	l, d := ex.log, ex.log.directory
	mode := env.OpenExisting
	if s.size == 0 {
		mode = env.OpenCreate
	}
	file, err := d.files.acquire(t, l.dir.segmentPath(s), mode)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	size, err := file.Size().Wait(t)
	if err != nil {
		return err
	}
	// A short file has lost batches. This check comes first, because a repair would extend the file, and
	// Kafka would then find zeros in their place.
	if size < int64(s.size) {
		return fmt.Errorf("%w: %s has %d of %d bytes", errNotExportable, l.dir.segmentPath(s), size, s.size)
	}
	// A sealed segment has the log's last block if the active one is empty. Its size says nothing about
	// that block, and Kafka cannot use the checkpoint's copy.
	last, _ := l.positionOf(l.End())
	hasSuspectBlock := last == s && l.lastBlock.IsSuspect() && len(l.lastBlock.Written()) > 0
	if s.sealed && hasSuspectBlock {
		return l.writeback.repairTornBlock(t) // which also trims the file
	}
	if s.sealed && size == int64(s.size) {
		return nil // the seal has trimmed and synced it
	}
	if s.sealed { // the seal left no padding, so the bytes are unknown, and may be records
		return fmt.Errorf("%w: segment file %s has %d extra bytes after its last batch",
			errNotExportable, l.dir.segmentPath(s), size-int64(s.size))
	}
	if d.deferred.exporting && size == int64(s.size) && !l.lastBlock.IsSuspect() {
		return nil // nothing changes, and one sync of the file system ends the export
	}
	// The repair writes a whole block, so it precedes the trim. A power loss can tear the block in either
	// step, but the last checkpoint has it, and the directory is not yet marked as Kafka's.
	if err := l.writeback.repairTornBlock(t); err != nil {
		return err
	}
	if err := l.syncer.trimFile(t, file, s); err != nil || d.deferred.exporting {
		return err
	}
	_, err = file.Sync().Wait(t)
	return err
}

// exportIndex writes the index files of a segment that has none yet. It does not record them in the
// log's state: the next process starts from the checkpoint, and does not depend on these files.
func (ex logExporter) exportIndex(t *task.Task, s *logSegment) error {
	l := ex.log
	// The index of a segment within one index interval holds only the max timestamp. If the offset
	// of that is known, the file need not be read.
	isKnown := s.maxTimestamp < 0 || s.maxTimestampOffset >= s.base
	if s.index == nil && int(s.size) <= l.config.IndexIntervalBytes && isKnown {
		s.index = newIndex(s.base, &l.config)
		s.index.Append(max(s.maxTimestampOffset, s.base), 0, s.maxTimestamp)
	}
	_, err := l.indexer().write(t, s)
	if errors.Is(err, errStale) {
		return fmt.Errorf("%w: %s is corrupt", errNotExportable, l.dir.segmentPath(s))
	}
	return err
}

// removeStaleFiles removes segment and snapshot files that are not part of the log, which a crash
// may have left.
func (ex logExporter) removeStaleFiles(t *task.Task, names, wanted []string) error {
	d := ex.log.directory
	for _, name := range names {
		_, ours := segment.ParseRewritten(name)
		if _, ok := segment.ParseFileName(name); !ok && !ours || slices.Contains(wanted, name) {
			continue
		}
		path := ex.log.dir.path() + "/" + name
		d.files.invalidate(path)
		if _, err := d.remover().Remove(removal.Unreferenced, path).Wait(t); err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	return nil
}

// encodeEpochFile returns the contents of the log's leader-epoch-checkpoint file.
func (ex logExporter) encodeEpochFile() []byte {
	lines := make([]segment.EpochStart, 0, len(ex.log.epochs.All()))
	for _, e := range ex.log.epochs.All() {
		lines = append(lines, segment.EpochStart(e))
	}
	return segment.EncodeEpochs(lines)
}
