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
	if s.own {
		return segment.Rewritten{FileName: name, Generation: s.generation}.String()
	}
	return name.String()
}

// fileNames returns the names that the file may have.
func (l *Log) fileNames(s *logSegment, kind segment.Kind) []string {
	names := []string{s.fileName(kind)}
	if l.either && s.own {
		names = append(names, segment.FileName{Offset: s.base, Kind: kind}.String())
	}
	return names
}

// segmentKinds are the files that a segment has.
var segmentKinds = [...]segment.Kind{segment.Log, segment.OffsetIndex, segment.TimeIndex}

// indexKinds are those of them that can be made anew from the first.
var indexKinds = [...]segment.Kind{segment.OffsetIndex, segment.TimeIndex}

// settleNames looks which names the files have where a stop was cut off that gave them others. Errors: the disk's.
func (d *Directory) settleNames(t *task.Task) error {
	for _, l := range d.logs.All {
		if !l.either {
			continue
		}
		names, err := d.env.Disk.List(l.folderPath()).Wait(t)
		if err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
		for _, s := range l.segments {
			if err := l.settleName(t, s, names); err != nil {
				return err
			}
		}
		l.either, l.named = false, named{}
	}
	return nil
}

// settleName decides for one segment. Where a power loss left both names, both are one file, and Kafka's goes.
func (l *Log) settleName(t *task.Task, s *logSegment, names []string) error {
	if !s.own {
		return nil
	}
	if !slices.Contains(names, s.fileName(segment.Log)) {
		s.own = false
		return nil
	}
	for _, kind := range segmentKinds {
		plain := segment.FileName{Offset: s.base, Kind: kind}.String()
		if !slices.Contains(names, plain) {
			continue
		}
		if _, err := l.directory.env.Disk.Remove(l.folderPath() + "/" + plain).Wait(t); err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	return nil
}

// takePlainNames notes that a clean stop has given all files the names that Kafka expects.
func (l *Log) takePlainNames() {
	for _, s := range l.segments {
		s.own = false
	}
	l.either, l.named = false, named{}
}

// renameForKafka gives the log's files the names that Kafka expects. Requires: a durable checkpoint says that either name counts.
// Errors: the disk's.
func (l *Log) renameForKafka(t *task.Task) error {
	d := l.directory
	for _, s := range l.segments {
		if !s.own {
			continue
		}
		for _, kind := range segmentKinds {
			from := l.fileOf(s, kind)
			to := l.folderPath() + "/" + segment.FileName{Offset: s.base, Kind: kind}.String()
			d.files.forget(from)
			d.files.forget(to)
			_, err := d.env.Disk.Rename(from, to).Wait(t)
			if err != nil && (kind == segment.Log || !errors.Is(err, env.ErrNotExist)) { // indexes are made anew
				return err
			}
		}
		s.own, l.named = false, named{}
	}
	return nil
}

// tidy removes what compaction wrote in an earlier life and no entry took into the log. Errors: the disk's.
func (l *Log) tidy(t *task.Task) error {
	d := l.directory
	names, err := d.env.Disk.List(l.folderPath()).Wait(t)
	if err != nil {
		return err
	}
	for _, name := range names {
		f, ok := segment.ParseRewritten(name)
		if !ok || l.names(f) || d.trash.has(l.Name+"/"+name) {
			continue
		}
		d.files.forget(l.folderPath() + "/" + name)
		if err := d.removeFile(t, l.folderPath()+"/"+name, d.hurried); err != nil {
			return err
		}
	}
	return nil
}

// names says whether the file is one of the log's.
func (l *Log) names(f segment.Rewritten) bool {
	s := l.segmentAt(f.Offset)
	return s != nil && s.own && s.generation == f.Generation
}
