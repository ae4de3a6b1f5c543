package storage

import (
	"cmp"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

// A rebuild has no placement checksums, so it can take the batches of a misdirected block for the log's
// own, even with the right leader epoch. The real batches may still be in the next file or in the
// journal. A copy is thus dropped only if the log has the same batch, or what compaction has left of it.

// displaced returns the copies whose offsets have other records in the rebuilt log.
func (x *logRebuilder) displaced(t *task.Task, copies []abandonedBatch) (found []abandonedBatch, err error) {
	type overlap struct {
		copy   *abandonedBatch
		served record.Header
	}
	var differing []overlap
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
		err := x.eachServed(t, s, func(h *record.Header) {
			skipBelow(h.BaseOffset)
			for i := 0; i < len(copies) && copies[i].base < h.EndOffset(); i++ {
				b := &copies[i]
				isSame := b.base == h.BaseOffset && b.appendedCRC == h.CRC
				if !isSame && b.end > max(h.BaseOffset, x.start) {
					differing = append(differing, overlap{b, *h})
				}
			}
		})
		if err != nil {
			return nil, err
		}
	}
	for _, o := range differing {
		p, err := x.reader.read(t, o.copy)
		if err != nil {
			return nil, err
		}
		if h, err := record.ParseHeader(p); err == nil && !x.standsFor(&o.served, &h) {
			found = append(found, *o.copy)
		}
	}
	return found, nil
}

// standsFor reports whether a batch of the log is another batch, before or after its compaction.
// Compaction keeps the offsets and the producer of a batch, unless it removes all of its records.
func (x *logRebuilder) standsFor(served, h *record.Header) bool {
	isAligned := served.BaseOffset == h.BaseOffset && served.EndOffset() == h.EndOffset() && served.ProducerID == h.ProducerID
	switch {
	case isAligned && served.CRC == h.CRC:
		return true
	case served.BaseOffset >= x.compactedEnd():
		return false
	case served.Count == 0:
		return true
	}
	isFiltered := served.Count != h.Count || served.Attributes.HasDeleteHorizon() != h.Attributes.HasDeleteHorizon()
	return isAligned && isFiltered
}

// eachServed calls visit for each batch of a segment of the rebuilt log.
func (x *logRebuilder) eachServed(t *task.Task, s *logSegment, visit func(*record.Header)) error {
	if x.planned[s] != nil {
		return x.scanPlanned(t, x.log, s, s.base, s.end, func(p []byte) error {
			h, err := record.ParseHeader(p)
			visit(&h)
			return err
		})
	}
	file, err := x.d.env.Disk.Open(x.log.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	return eachIntactBatchIn(t, file, 0, int64(s.size), func(h *record.Header, _ []byte, _ int64) { visit(h) })
}
