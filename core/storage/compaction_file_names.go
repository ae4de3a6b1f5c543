package storage

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// The files of a segment have the names that Apache Kafka gives them, which follow from its first offset. What compaction writes
// stands beside what it replaces, so its files have names of their own, and these are part of the log's state. A clean stop gives
// them Kafka's names. Before it begins to, a durable checkpoint says that either name counts, and the next start looks which is
// there.

// fileName returns the name of one of the segment's files.
func (s *logSegment) fileName(kind segment.Kind) string {
	name := segment.FileName{Offset: s.base, Kind: kind}
	if s.hasGenerationName {
		return segment.Rewritten{FileName: name, Generation: s.generation}.String()
	}
	return name.String()
}

// fileNames returns the names that the file may have.
func (l *Log) fileNames(s *logSegment, kind segment.Kind) []string {
	names := []string{s.fileName(kind)}
	if l.compaction.mayHaveKafkaNames && s.hasGenerationName {
		names = append(names, segment.FileName{Offset: s.base, Kind: kind}.String())
	}
	return names
}

// segmentKinds are the files that a segment has.
var segmentKinds = [...]segment.Kind{segment.Log, segment.OffsetIndex, segment.TimeIndex}

// indexKinds are those of them that can be made anew from the first.
var indexKinds = [...]segment.Kind{segment.OffsetIndex, segment.TimeIndex}

// resolveFileNames looks which names the files have where a stop was cut off that gave them others. Errors: the disk's.
func (d *Directory) resolveFileNames(t *task.Task) error {
	for _, l := range d.logs.All {
		if !l.compaction.mayHaveKafkaNames {
			continue
		}
		names, err := d.env.Disk.List(l.dirPath()).Wait(t)
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
		for _, s := range l.segments {
			if err := l.resolveFileName(t, s, names); err != nil {
				return err
			}
		}
		l.compaction.mayHaveKafkaNames, l.dir.lastPath = false, cachedPath{}
	}
	return nil
}

// resolveFileName decides for one segment. Where a power loss left both names, both are one file, and Kafka's goes.
func (l *Log) resolveFileName(t *task.Task, s *logSegment, names []string) error {
	if !s.hasGenerationName {
		return nil
	}
	if !slices.Contains(names, s.fileName(segment.Log)) {
		s.hasGenerationName = false
		return nil
	}
	for _, kind := range segmentKinds {
		plain := segment.FileName{Offset: s.base, Kind: kind}.String()
		if !slices.Contains(names, plain) {
			continue
		}
		if _, err := l.directory.env.Disk.Remove(l.dirPath() + "/" + plain).Wait(t); err != nil &&
			!errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	return nil
}

// useKafkaNames notes that a clean stop has given all files the names that Kafka expects.
func (l *Log) useKafkaNames() {
	for _, s := range l.segments {
		s.hasGenerationName = false
	}
	l.compaction.mayHaveKafkaNames, l.dir.lastPath = false, cachedPath{}
}

// renameForKafka gives the log's files the names that Kafka expects. Requires: a durable checkpoint says that either name counts.
// Errors: the disk's.
func (l *Log) renameForKafka(t *task.Task) error {
	d := l.directory
	for _, s := range l.segments {
		if !s.hasGenerationName {
			continue
		}
		for _, kind := range segmentKinds {
			from := l.filePath(s, kind)
			to := l.dirPath() + "/" + segment.FileName{Offset: s.base, Kind: kind}.String()
			d.files.invalidate(from)
			d.files.invalidate(to)
			_, err := d.env.Disk.Rename(from, to).Wait(t)
			if err != nil && (kind == segment.Log || !errors.Is(err, env.ErrNotExist)) { // indexes are made anew
				return err
			}
		}
		s.hasGenerationName, l.dir.lastPath = false, cachedPath{}
	}
	return nil
}

// removeOrphanedFiles removes what compaction wrote in an earlier life and no entry took into the log. Errors: the disk's.
func (l *Log) removeOrphanedFiles(t *task.Task) error {
	d := l.directory
	names, err := d.env.Disk.List(l.dirPath()).Wait(t)
	if err != nil {
		return err
	}
	for _, name := range names {
		f, ok := segment.ParseRewritten(name)
		if !ok || l.ownsRewrittenFile(f) || d.trash.contains(l.Name+"/"+name) {
			continue
		}
		d.files.invalidate(l.dirPath() + "/" + name)
		if err := d.removeFile(t, l.dirPath()+"/"+name, d.mustYieldToClose); err != nil {
			return err
		}
	}
	return nil
}

// ownsRewrittenFile says whether the file is one of the log's.
func (l *Log) ownsRewrittenFile(f segment.Rewritten) bool {
	s := l.segments.withBase(f.Offset)
	return s != nil && s.hasGenerationName && s.generation == f.Generation
}
