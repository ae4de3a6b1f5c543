package storage

import (
	"cmp"
	"slices"

	"barnabas/core/env"
	"barnabas/core/internal/recordstream"
	"barnabas/core/record"
	"barnabas/core/task"
)

// A rebuild has no placement checksums, so it can take the batches of a misdirected block for the log's
// own, even with the right leader epoch. The real batches may still be in the next file or in the
// journal. A copy is thus dropped only if the log has the same batch, or what compaction has left of it.

// displaced returns the copies whose offsets have other records in the rebuilt log.
func (x *logRebuilder) displaced(t *task.Task, copies []abandonedBatch) (found []abandonedBatch, err error) {
	reader := abandonedTail{log: x.log} // of its own, so that reading a copy leaves the served batch valid
	slices.SortStableFunc(copies, func(a, b abandonedBatch) int { return cmp.Compare(a.base, b.base) })
	skipBelow := func(offset record.Offset) {
		for len(copies) > 0 && copies[0].end <= offset {
			copies = copies[1:]
		}
	}
	for _, s := range x.log.segments {
		if skipBelow(s.base); len(copies) == 0 || copies[0].base >= s.end {
			continue
		}
		var errRead error
		//core:task eachServed calls it before it returns
		err := x.eachServed(t, s, func(h *record.Header, served []byte) {
			skipBelow(h.BaseOffset)
			for i := 0; errRead == nil && i < len(copies) && copies[i].base < h.EndOffset(); i++ {
				b := &copies[i]
				isSame := b.base == h.BaseOffset && b.appendedCRC == h.CRC
				if isSame || b.end <= max(h.BaseOffset, x.start) {
					continue
				}
				var p []byte
				p, errRead = reader.read(t, b)
				if errRead == nil && x.displaces(h, served, p) {
					found = append(found, *b)
				}
			}
		})
		if err := cmp.Or(err, errRead); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// displaces reports whether a batch of the log takes the offsets of an intact copy's records, without
// being that copy before or after its compaction. Compaction keeps the offsets of a batch and the
// content of its remaining records, or else covers the whole batch with an empty one.
func (x *logRebuilder) displaces(h *record.Header, served, copied []byte) bool {
	c, err := record.ParseHeader(copied)
	if err != nil || c.Count == 0 {
		return false
	}
	isAligned := h.BaseOffset == c.BaseOffset && h.EndOffset() == c.EndOffset()
	switch {
	case isAligned && h.CRC == c.CRC:
		return false
	case h.Count == 0:
		covers := h.BaseOffset <= c.BaseOffset && h.EndOffset() >= c.EndOffset()
		return !covers || h.BaseOffset >= x.compactedEnd()
	case !isAligned || h.ProducerID != c.ProducerID:
		return true
	}
	sharesRecords, differs := recordstream.CompareShared(served, copied)
	return differs || !sharesRecords
}

// eachServed calls visit for each batch of a segment of the rebuilt log.
func (x *logRebuilder) eachServed(t *task.Task, s *logSegment, visit func(*record.Header, []byte)) error {
	if x.planned[s] != nil {
		return x.scanPlanned(t, x.log, s, s.base, s.end, func(p []byte) error {
			h, err := record.ParseHeader(p)
			visit(&h, p)
			return err
		})
	}
	file, err := x.d.env.Disk.Open(x.log.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	return eachIntactBatchIn(t, file, 0, int64(s.size), func(h *record.Header, p []byte, _ int64) { visit(h, p) })
}
