package storage

import (
	"fmt"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Kafka's compaction leaves gaps between segments, and Kafka may forget that it has compacted a log.
// An export of this broker records the compacted range, so a gap beyond that range is a loss. The
// journal may still have those records, and a rebuild either restores or reports them.

// checkExportedSegments rejects an exported log that lacks its first segment, or the last offsets of a
// closed one. Requires: the epochs and the indexes are loaded.
func (im *importer) checkExportedSegments(t *task.Task, l *Log, cleanEnd record.Offset) error {
	if !im.isOwnExport || len(l.segments) == 0 || l.alwaysSync {
		return nil
	}
	lacks := func(from, end record.Offset) error {
		return fmt.Errorf("it lacks offsets %d to %d, so a segment is missing or truncated", from, end-1)
	}
	if epochs := l.epochs.All(); len(epochs) > 0 && epochs[0].Start < l.segments[0].base {
		return lacks(epochs[0].Start, l.segments[0].base)
	}
	for _, s := range l.segments {
		if !s.sealed || s.end <= cleanEnd {
			continue
		}
		end, err := im.lastBatchEnd(t, l, s)
		if err != nil {
			return err
		}
		if end < s.end {
			return lacks(end, s.end)
		}
	}
	return nil
}

// lastBatchEnd returns the offset at which a segment's file ends. If its last batch is corrupt, which
// reads will find, that is the segment's end.
func (im *importer) lastBatchEnd(t *task.Task, l *Log, s *logSegment) (end record.Offset, err error) {
	if s.size == 0 {
		return s.base, nil
	}
	file, err := im.d.env.Disk.Open(l.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	from, end := int64(0), s.end
	if s.index != nil {
		from = int64(s.index.Resume())
	}
	err = eachIntactBatchIn(t, file, from, int64(s.size), func(h *record.Header, p []byte, at int64) {
		if at+int64(len(p)) == int64(s.size) {
			end = h.EndOffset()
		}
	})
	return end, err
}
