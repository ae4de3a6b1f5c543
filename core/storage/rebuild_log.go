package storage

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"barnabas/core/env"
	"barnabas/core/internal/knob"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// rebuildLog creates a log from the batches in a partition directory. It ignores Kafka's other files,
// which are as old as the last clean stop (rule J16). The log ends at the first missing batch, which
// may have been a tombstone or an abort marker. All intact batches that it does not use are set aside.
func (im *importer) rebuildLog(t *task.Task, name string, f segment.PartitionDir) error {
	d := im.d
	id, err := im.readTopicID(t, name)
	if err != nil {
		return err
	}
	d.lastLogNumber++
	l := newLog(d, d.lastLogNumber, id, f.Partition, name)
	l.dir.durable = true
	files, err := im.listSegmentFiles(t, l)
	if err != nil {
		return err
	}
	for i := range files {
		if err := l.importer().measure(t, files[i], files[i+1:], im.cleanerOffsets[f]); err != nil {
			return err
		}
	}
	var unused []*logSegment
	l.segments, unused = longestChain(files)
	start, end := record.Offset(0), record.Offset(0)
	if n := len(l.segments); n > 0 {
		start, end = l.segments[0].base, l.segments[n-1].end
		if err := im.rebuildState(t, l); err != nil {
			return err
		}
		im.writes = append(im.writes, func(t *task.Task) error { return im.trimToChain(t, l, unused) })
	}
	l.compaction.offsetMapEnd = min(l.compaction.offsetMapEnd, end)
	d.compactor.formatInUse = d.compactor.formatInUse || l.compaction.generation > 0 || l.compaction.offsetMapEnd > 0
	im.addLog(l, start, end, start)
	return nil
}

// readTopicID returns the topic ID of a partition directory. If that is lost, it returns a new one,
// so that the log is set aside as a stray.
func (im *importer) readTopicID(t *task.Task, name string) ([16]byte, error) {
	d := im.d
	if name == metadataDir {
		return protocol.MetadataTopicID(), nil
	}
	p, err := readFile(t, d.env.Disk, d.options.Dir+"/"+name+"/"+segment.PartitionMetadataFile, maxSmallFileBytes)
	if ignoreMissing(err) != nil && !errors.Is(err, env.ErrIO) {
		return [16]byte{}, err
	}
	if id, err := segment.DecodePartitionMetadata(p); err == nil {
		return id, nil
	}
	return d.env.Random.UUID(env.StreamDirectoryID), nil
}

// listSegmentFiles returns an empty segment for each file with records, by base offset and generation.
func (im *importer) listSegmentFiles(t *task.Task, l *Log) (files []*logSegment, err error) {
	names, err := im.d.env.Disk.List(l.dir.path()).Wait(t)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if strings.HasSuffix(name, deletedSuffix) && isPartitionFile(name) { // it may still have its old name too
			im.writes = append(im.writes, func(t *task.Task) error { return im.d.unlink(t, removal.Trashed, l.dir.path()+"/"+name) })
		}
		if !HoldsRecords(name) {
			continue
		}
		s := segmentOfFile(name, &l.config)
		l.compaction.generation = max(l.compaction.generation, s.generation)
		files = append(files, s)
	}
	slices.SortFunc(files, func(a, b *logSegment) int {
		return cmp.Or(cmp.Compare(a.base, b.base), cmp.Compare(a.generation, b.generation))
	})
	return files, nil
}

// measure extends an empty segment over the consecutive intact batches at the start of its file.
// Offsets may be missing only where Apache Kafka may have compacted, which is below gapsEnd.
func (li logImporter) measure(t *task.Task, s *logSegment, later []*logSegment, gapsEnd record.Offset) error {
	l := li.log
	file, err := l.directory.env.Disk.Open(l.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	size, err := file.Size().Wait(t)
	if err != nil {
		return err
	}
	s.mayHaveGaps = s.base < gapsEnd && !s.hasGenerationName
	canFollow := func(base record.Offset) bool {
		return base == s.end || s.mayHaveGaps && s.end < base && base <= gapsEnd
	}
	isCompacted := s.hasGenerationName || s.mayHaveGaps
	readable, err := readablePrefix(t, file, size) // a batch may be intact with zeros for an unreadable block
	if err != nil {
		return err
	}
	err = eachIntactBatchIn(t, file, 0, readable, func(h *record.Header, p []byte, at int64) {
		if at == int64(s.size) && canFollow(h.BaseOffset) {
			s.size, s.end = s.size+uint32(len(p)), h.EndOffset()
		}
	})
	next := slices.IndexFunc(later, func(o *logSegment) bool { return o.base > s.base && o.base >= s.end })
	if next >= 0 && int64(s.size) == size && canFollow(later[next].base) {
		s.end = later[next].base
	}
	if isCompacted {
		l.compaction.offsetMapEnd = max(l.compaction.offsetMapEnd, s.end)
	}
	return err
}

// readablePrefix returns the position of a file's first unreadable block, or its size.
func readablePrefix(t *task.Task, file env.File, size int64) (int64, error) {
	p := make([]byte, min(size, int64(knob.ScanBytes.Of(nil))))
	for at := int64(0); at < size; {
		_, err := file.ReadAt(p, at).Wait(t)
		switch {
		case err == nil:
			at += int64(len(p))
		case !errors.Is(err, env.ErrIO):
			return 0, err
		case len(p) > env.BlockBytes:
			p = p[:env.BlockBytes]
		default:
			return at, nil
		}
	}
	return size, nil
}

// longestChain returns the adjacent segments that reach furthest from the first offset, and the rest.
// Compaction's output coexists with its input, and either may be incomplete. If both reach equally
// far, it takes the output, because a later segment may no longer have the input's tombstones.
func longestChain(files []*logSegment) (chain, unused []*logSegment) {
	best, reach := make(map[record.Offset]*logSegment), make(map[record.Offset]record.Offset)
	for _, s := range slices.Backward(files) {
		if end := max(s.end, reach[s.end]); best[s.base] == nil || end > reach[s.base] {
			best[s.base], reach[s.base] = s, end
		}
	}
	for _, s := range files {
		if best[s.base] == s && (len(chain) == 0 || chain[len(chain)-1].end == s.base) {
			chain = append(chain, s)
		} else {
			unused = append(unused, s)
		}
	}
	return chain, unused
}

// rebuildState derives the leader epochs, producers and timestamps from the log's segments.
func (im *importer) rebuildState(t *task.Task, l *Log) error {
	last := l.segments[len(l.segments)-1]
	for _, s := range l.segments {
		end := s.end
		if err := l.importer().importFirstBatch(t, s); err != nil {
			return err
		}
		if _, reason, err := im.scanBatches(t, l, s, 0, s.base, 0); reason != nil || err != nil {
			return cmp.Or(err, reason)
		}
		s.end, s.sealed = end, s != last
		s.syncedMaxTimestamp, s.syncedMaxTimestampOffset = s.maxTimestamp, s.maxTimestampOffset
		l.bytes += int64(s.size)
	}
	last.mustRoll = last.hasGenerationName && last.size > 0
	return l.importer().importLastBlock(t, last)
}

// trimToChain sets aside what the log does not use, and makes the rest durable. The unused files go
// first, so that a repeated rebuild cannot join one of them to a trimmed segment.
func (im *importer) trimToChain(t *task.Task, l *Log, unused []*logSegment) error {
	for _, s := range slices.Backward(l.segments) {
		for _, kind := range indexKinds { // only the journal had their checksums
			if err := im.d.unlink(t, removal.Derived, l.dir.filePath(s, kind)); err != nil {
				return err
			}
		}
		if err := im.truncateFiles(t, l, s, unused); err != nil {
			return err
		}
		unused = nil
	}
	return nil
}
