package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/internal/offsets"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// importLog creates a log from a partition directory.
func (im *importer) importLog(t *task.Task, name string, f segment.PartitionDir) error {
	d := im.d
	path := d.options.Dir + "/" + name
	names, err := d.env.Disk.List(path).Wait(t)
	if err != nil {
		return err
	}
	p, err := readFile(t, d.env.Disk, path+"/"+segment.PartitionMetadataFile, maxSmallFileBytes)
	if errors.Is(err, env.ErrNotExist) {
		return fmt.Errorf("it has no %s: it predates Kafka 2.8 or is not a partition directory", segment.PartitionMetadataFile)
	}
	if err != nil {
		return err
	}
	id, err := segment.DecodePartitionMetadata(p)
	if err != nil {
		return err
	}
	d.lastLogNumber++
	l := newLog(d, d.lastLogNumber, id, f.Partition, name)
	l.dir.durable = true
	bases, snapshots, err := im.classifyFiles(l, names)
	if err != nil {
		return err
	}
	if err := l.importer().importEpochs(t); err != nil {
		return err
	}
	im.hasAllEpochs = im.cleanShutdown && l.epochs.Latest() >= 0
	if err := im.importSegments(t, l, bases); err != nil {
		return err
	}
	if err := im.checkExportedSegments(t, l, im.cleanerOffsets[f]); err != nil {
		return err
	}
	if clean, ok := im.cleanerOffsets[f]; ok {
		for _, s := range l.segments {
			s.mayHaveGaps = true
		}
		l.compaction.cleanEnd, l.compaction.offsetMapEnd = clean, clean
	}
	point, ok := im.recoveryPoints[f]
	if im.cleanShutdown || !ok {
		point = 0
	}
	reached := im.recordedEnd(l, f, snapshots)
	if err := im.recoverLog(t, l, snapshots, point, reached); err != nil {
		return err
	}
	logRetention{l}.recordFileArrivals()
	start := max(im.logStarts[f], 0)
	end := start
	if n := len(l.segments); n > 0 {
		start, end = max(start, bases[0]), l.segments[n-1].end
	}
	if start > end {
		return fmt.Errorf("its log start offset %d is beyond its end offset %d", start, end)
	}
	if im.cleanShutdown && reached > end {
		return fmt.Errorf("it ends at offset %d, but had reached %d at the clean shutdown, so a segment is missing or truncated: "+
			"restore it or, if Kafka used the directory last, start and stop Kafka once to accept the loss", end, reached)
	}
	if err := im.fitEpochs(t, l, start, end); err != nil {
		return err
	}
	im.addLog(l, start, end, im.highWatermarks[f])
	return nil
}

// recordedEnd returns the highest offset that the log has reached, according to the files other than
// its segments.
func (im *importer) recordedEnd(l *Log, f segment.PartitionDir, snapshots []record.Offset) record.Offset {
	end := im.recoveryPoints[f]
	for _, snapshot := range snapshots {
		end = max(end, snapshot)
	}
	for _, epoch := range l.epochs.All() {
		end = max(end, epoch.Start)
	}
	return end
}

// addLog adds a log whose segments and producers have been read.
func (im *importer) addLog(l *Log, start, end, highWatermark record.Offset) {
	d := im.d
	l.offsets.Load(offsets.Stored{
		LogStart: start, LocalStart: start, End: end, SyncedEnd: end, Anchor: end,
		HighWatermark: min(max(highWatermark, start), end),
	})
	l.producers.Rewind()
	l.countProducers()
	// Older formats of the checkpoint lack how far a log is compacted.
	d.compactor.formatInUse = d.compactor.formatInUse || l.compaction.generation > 0 || l.compaction.offsetMapEnd > 0
	if l.producers.HasTransactionState() {
		d.useTransactionFormat()
	}
	if im.cleanShutdown {
		l.exporter().markExported()
	}
	im.records += int64(l.End() - l.LocalStart())
	d.addLog(l)
}

// isCoordinatorLog reports whether the partition belongs to one of the internal topics that hold
// coordinator state.
func isCoordinatorLog(name string) bool {
	return strings.HasPrefix(name, protocol.ConsumerOffsets.String()+"-") ||
		strings.HasPrefix(name, protocol.TransactionState.String()+"-") ||
		strings.HasPrefix(name, protocol.ShareGroupState.String()+"-")
}

// classifyFiles returns the base offsets of the segments and the offsets of the producer snapshots
// among names, each in ascending order. It moves deleted files to the trash.
func (im *importer) classifyFiles(l *Log, names []string) (bases, snapshots []record.Offset, err error) {
	l.dir.discardDeleted(names)
	for _, name := range names {
		n, ok := segment.ParseFileName(name)
		switch {
		case !ok || n.Stage == segment.Deleted:
		case n.Stage != segment.InUse:
			return nil, nil, Unsupportedf("%s: compaction was interrupted: start and stop Kafka once", name)
		case n.Kind == segment.Log:
			bases = append(bases, n.Offset)
		case n.Kind == segment.ProducerSnapshot:
			snapshots = append(snapshots, n.Offset)
		}
	}
	slices.Sort(bases)
	slices.Sort(snapshots)
	return bases, snapshots, nil
}

// logImporter reads a log's state from the files that Apache Kafka left.
type logImporter struct{ log *Log }

func (l *Log) importer() logImporter { return logImporter{l} }

// importSegments creates the log's segments from their files. All but the last are sealed, and end
// where the next one begins.
func (im *importer) importSegments(t *task.Task, l *Log, bases []record.Offset) error {
	for i, base := range bases {
		s := newSegment(base, &l.config)
		s.fileExists = true
		size, err := fileSize(t, im.d.env.Disk, l.dir.segmentPath(s))
		if err != nil {
			return err
		}
		if size > 1<<31-1 {
			return fmt.Errorf("%s has %d bytes, too many for a segment", l.dir.segmentPath(s), size)
		}
		s.size = uint32(size)
		if i+1 < len(bases) {
			s.end, s.sealed = bases[i+1], true
		}
		if s.size > 0 {
			if err := l.importer().importIndex(t, s); err != nil {
				return err
			}
		}
		l.segments = append(l.segments, s)
		l.bytes += size
	}
	if len(bases) > 0 {
		l.offsets.Load(offsets.Stored{LocalStart: bases[0]})
	}
	return nil
}

// importIndex reads the index files of a segment. A missing or malformed index is rebuilt on
// demand. Index entries are checked against the batches whenever they are used.
func (li logImporter) importIndex(t *task.Task, s *logSegment) error {
	l := li.log
	var parts [2][]byte
	for i, kind := range []segment.Kind{segment.OffsetIndex, segment.TimeIndex} {
		p, err := readFile(t, l.directory.env.Disk, l.dir.filePath(s, kind), maxWholeFileBytes)
		if err != nil && !errors.Is(err, env.ErrNotExist) && !errors.Is(err, env.ErrIO) && !errors.Is(err, errTooLarge) {
			return err
		}
		if parts[i] = p; err != nil {
			s.index, s.indexSums = nil, indexSums{}
			return nil //nolint:nilerr // indexes are derived data and are rebuilt
		}
	}
	x, err := segment.ParseKafkaIndex(s.base, l.config.IndexIntervalBytes, parts[0], parts[1])
	s.index, s.indexSums = nil, indexSums{}
	if err != nil {
		return nil //nolint:nilerr // indexes are derived data and are rebuilt
	}
	s.index = &segmentIndex{Index: x, interval: l.config.IndexIntervalBytes}
	if s.sealed {
		if err := x.CheckBounds(s.end, s.size); err != nil {
			s.index = nil
			return nil //nolint:nilerr // indexes are derived data and are rebuilt
		}
		s.indexSums = indexSumsOf(s.index)
	}
	return nil
}
