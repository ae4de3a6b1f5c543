package storage

import (
	"encoding/binary"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/producers"
	"barnabas/core/task"
)

// confirmedRest returns the batches after a file's first corruption whose offsets can be trusted. No
// checksum covers a base offset, so a neighbor or the journal must confirm it, and the batches must
// ascend below the limit.
func (x *logRebuilder) confirmedRest(s *logSegment, limit record.Offset) (confirmed []abandonedBatch) {
	rest := slices.DeleteFunc(slices.Clone(x.rest[s]), func(b abandonedBatch) bool { return x.isTruncated(b.base, b.epoch) })
	for len(rest) > 0 {
		from := len(rest) - 1
		for from > 0 && rest[from-1].end == rest[from].base && rest[from-1].position+rest[from-1].bytes == rest[from].position {
			from--
		}
		first, end := &rest[from], rest[len(rest)-1].end
		entry := x.journaled.batches.withBase(first.base)
		hasEntry := entry != nil && entry.end == first.end && entry.bytes == first.bytes
		isConfirmed := from < len(rest)-1 || (hasEntry || end == limit || end == x.journaled.end) && !isMisplaced(s, first, entry)
		if isConfirmed && s.end <= first.base && first.base <= x.knownEnd && end <= limit {
			confirmed, limit = append(confirmed, rest[from:]...), first.base
		}
		rest = rest[:from]
	}
	return confirmed
}

// isMisplaced reports whether a batch's base offset contradicts its position in the file, or the
// journal's entry for that offset, which may be nil.
func isMisplaced(s *logSegment, b *abandonedBatch, entry *batchInfo) bool {
	if b.hasCorruptBase || b.position == s.size && b.base != s.end && !s.mayHaveGaps {
		return true
	}
	return entry != nil && (entry.producerID != b.producerID || (entry.attributes^b.attributes)&producers.AbortMarker != 0)
}

// measuredBatch is one of the intact batches at the start of a file.
type measuredBatch struct {
	abandonedBatch
	previousEnd record.Offset
}

// isShifted reports whether the gap before the batch may be due to a corrupt base offset: the batch
// overlaps the next batch or file, but would fit before it. The next batch need not be intact.
func (b *measuredBatch) isShifted(t *task.Task, file env.File, readable int64, later []*logSegment) (bool, error) {
	gap := b.base - b.previousEnd
	if gap == 0 {
		return false, nil
	}
	contradicts := func(next record.Offset) bool { return b.end-gap <= next && next < b.end }
	if slices.ContainsFunc(later, func(s *logSegment) bool { return !s.hasGenerationName && contradicts(s.base) }) {
		return true, nil
	}
	var nextBase [8]byte
	at := int64(b.position + b.bytes)
	if at+int64(len(nextBase)) > readable {
		return false, nil
	}
	err := readOrZero(t, file, nextBase[:], at)
	return contradicts(record.Offset(binary.BigEndian.Uint64(nextBase[:]))), err
}
