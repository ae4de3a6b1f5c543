package storage

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// Segment files normally have Kafka's names, which derive from the base offset. A compacted segment
// coexists with the segments that it replaces, so its file names carry a generation suffix, which
// is part of the log's state. A clean shutdown renames such files to Kafka's names. Before it does,
// a durable checkpoint records that either name is valid, and the next recovery checks which one
// exists.

// fileName returns the name of one of the segment's files.
func (s *logSegment) fileName(kind segment.Kind) string {
	name := segment.FileName{Offset: s.base, Kind: kind}
	if s.hasGenerationName {
		return segment.Rewritten{FileName: name, Generation: s.generation}.String()
	}
	return name.String()
}

// segmentOfFile returns an empty segment whose log file has the name. Requires: HoldsRecords(name).
func segmentOfFile(name string, c *LogConfig) *logSegment {
	f, hasGeneration := segment.ParseRewritten(name)
	if !hasGeneration {
		f.FileName, _ = segment.ParseFileName(name)
	}
	s := newSegment(f.Offset, c)
	s.generation, s.hasGenerationName, s.fileExists, s.index = f.Generation, hasGeneration, true, nil
	return s
}

// fileNames returns the names that one of the segment's files may have on disk.
func (lc *logCompaction) fileNames(s *logSegment, kind segment.Kind) []string {
	names := []string{s.fileName(kind)}
	if lc.mayHaveKafkaNames && s.hasGenerationName {
		names = append(names, segment.FileName{Offset: s.base, Kind: kind}.String())
	}
	return names
}

// segmentKinds lists the files of a segment.
var segmentKinds = [...]segment.Kind{segment.Log, segment.OffsetIndex, segment.TimeIndex, segment.Checksums}

// kafkaKinds lists those that Apache Kafka needs, and that compaction writes.
var kafkaKinds = [...]segment.Kind{segment.Log, segment.OffsetIndex, segment.TimeIndex}

// derivedKinds lists the files that can be rebuilt from the .log file.
var derivedKinds = [...]segment.Kind{segment.OffsetIndex, segment.TimeIndex, segment.Checksums}

// indexKinds lists the index files.
var indexKinds = [...]segment.Kind{segment.OffsetIndex, segment.TimeIndex}

// resolveFileNames finds out which names the files have, after a shutdown that may have been
// interrupted while it renamed them.
func (d *Directory) resolveFileNames(t *task.Task) error {
	for _, l := range d.logs.All {
		if !l.compaction.mayHaveKafkaNames {
			continue
		}
		names, err := d.env.Disk.List(l.dir.path()).Wait(t)
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
		needsSync := false
		for _, s := range l.segments {
			needsSync = needsSync || s.hasGenerationName && len(names) > 0
			if err := l.compaction.resolveFileName(t, s, names); err != nil {
				return err
			}
		}
		// A process that was killed may have left its renames unsynced. A power loss must not undo
		// them once a checkpoint has recorded the new names.
		if needsSync {
			if err := d.syncDir(t, l.dir.path()); err != nil {
				return err
			}
		}
		l.compaction.mayHaveKafkaNames, l.dir.lastPath = false, cachedPath{}
	}
	return nil
}

// resolveFileName resolves the names of one segment. If a power loss left both names, they refer to
// the same file, and Kafka's name is removed.
func (lc *logCompaction) resolveFileName(t *task.Task, s *logSegment, names []string) error {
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
		if _, err := lc.log.directory.remover().Remove(removal.SecondName, lc.log.dir.path()+"/"+plain).Wait(t); err != nil &&
			!errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	return nil
}

// useKafkaNames records that a clean shutdown has renamed all files to Kafka's names.
func (lc *logCompaction) useKafkaNames() {
	for _, s := range lc.log.segments {
		s.hasGenerationName = false
	}
	lc.mayHaveKafkaNames, lc.log.dir.lastPath = false, cachedPath{}
}

// renameForKafka gives the log's files Kafka's names. A power loss may keep only half of a rename,
// so a .log file keeps its old name until the new one is durable. Requires: a durable checkpoint
// records that either name is valid.
func (lc *logCompaction) renameForKafka(t *task.Task) error {
	l := lc.log
	renamed := slices.DeleteFunc(slices.Clone(l.segments), func(s *logSegment) bool { return !s.hasGenerationName })
	if len(renamed) == 0 {
		return nil
	}
	for _, s := range renamed {
		if err := lc.addKafkaNames(t, s); err != nil {
			return err
		}
	}
	if err := l.directory.syncDir(t, l.dir.path()); err != nil {
		return err
	}
	for _, s := range renamed {
		// removeFile would truncate the file that both names refer to
		_, err := l.directory.remover().Remove(removal.SecondName, l.dir.filePath(s, segment.Log)).Wait(t)
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
		s.hasGenerationName, l.dir.lastPath = false, cachedPath{}
	}
	return nil
}

// addKafkaNames links the segment's .log file to Kafka's name, and renames its other files, which
// can be rebuilt.
func (lc *logCompaction) addKafkaNames(t *task.Task, s *logSegment) error {
	l, d := lc.log, lc.log.directory
	for _, kind := range segmentKinds {
		if !l.dir.mayHaveFile(s, kind) {
			continue
		}
		from := l.dir.filePath(s, kind)
		to := l.dir.path() + "/" + segment.FileName{Offset: s.base, Kind: kind}.String()
		d.files.invalidate(from)
		d.files.invalidate(to)
		if kind != segment.Log {
			if _, err := d.env.Disk.Rename(from, to).Wait(t); err != nil && !errors.Is(err, env.ErrNotExist) {
				return err
			}
			continue
		}
		_, err := d.env.Disk.Link(from, to).Wait(t)
		if errors.Is(err, env.ErrExist) { // a replaced segment's file, or the link of an earlier attempt
			if _, err = d.remover().Remove(removal.Unreferenced, to).Wait(t); err == nil {
				_, err = d.env.Disk.Link(from, to).Wait(t)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// mayHaveOrphans reports whether an abandoned pass may have left files that can be removed now. While
// compaction is paused, such files may be a repair's.
func (lc *logCompaction) mayHaveOrphans() bool {
	l := lc.log
	wasCompacted := l.config.Compact || lc.generation > 0
	return wasCompacted && !lc.orphansRemoved && !l.alwaysSync && lc.pauses == 0 && l.dir.isKept()
}

// ensureNoOrphans is removeOrphanedFiles, unless that has succeeded before. Requires: inPass, which keeps
// a repair from writing such files meanwhile.
func (lc *logCompaction) ensureNoOrphans(t *task.Task) (err error) {
	if !lc.orphansRemoved {
		err = lc.removeOrphanedFiles(t)
		lc.orphansRemoved = err == nil
	}
	return err
}

// removeOrphanedFiles removes the files that compaction wrote in an earlier process and never
// swapped into the log.
func (lc *logCompaction) removeOrphanedFiles(t *task.Task) error {
	l, d := lc.log, lc.log.directory
	if err := l.dir.setAsideUnjournaled(t); err != nil {
		return err
	}
	names, err := d.env.Disk.List(l.dir.path()).Wait(t)
	if err != nil {
		return err
	}
	for _, name := range names {
		f, ok := segment.ParseRewritten(name)
		if !ok || lc.ownsRewrittenFile(f) || d.trash.contains(l.Name+"/"+name) {
			continue
		}
		d.files.invalidate(l.dir.path() + "/" + name)
		if err := d.removeFile(t, removal.Unreferenced, l.dir.path()+"/"+name, d.mustYieldToClose); err != nil {
			return err
		}
	}
	return nil
}

// ownsRewrittenFile reports whether the file belongs to one of the log's segments.
func (lc *logCompaction) ownsRewrittenFile(f segment.Rewritten) bool {
	s := lc.log.segments.withBase(f.Offset)
	return s != nil && s.hasGenerationName && s.generation == f.Generation
}
