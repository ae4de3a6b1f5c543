package storage

import (
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
)

// batchCursor holds the batches after the one that a read has just added. Those that are in the
// same arena chunk or cached range need no search and no pin of their own, which would be most of
// the cost of a small batch. A cursor is valid within one call of Log.Read.
type batchCursor struct {
	log   *Log
	chunk journal.Pin
	tail  logTail

	cached  *cachedRange
	batches []cachedBatch
}

// extend adds such batches to s while they end at or before limit and s stays within bytesMax, and
// returns the offset after the last one. It stops at any batch that needs more than its bounds
// checked: an empty one, one after a gap, and one that is not verified yet.
func (c *batchCursor) extend(s *Slice, at, limit record.Offset, bytesMax int) record.Offset {
	if s.pendingEmpty.pin != nil {
		return at
	}
	follows := func(base, end record.Offset, bytes uint32) bool {
		return base == at && end <= limit && bytes > record.HeaderBytes && s.Bytes+int(bytes) <= bytesMax
	}
	for uncopied := 0; len(c.tail) > 0; {
		b := &c.tail[0]
		p, from, ok := c.chunk.Appended(b.location, b.bytes)
		if !ok || !follows(b.base, b.end, b.bytes) || !b.matchesHeader(p) {
			break
		}
		if uncopied <= 0 && s.ToSend && b.bytes <= maxCoalescedBatchBytes {
			if uncopied, ok = c.addCoalesced(s, limit, bytesMax); ok {
				at = s.End
				continue
			}
		}
		s.addPinned(p, from, b.end)
		at, c.tail = b.end, c.tail[1:]
		uncopied--
	}
	for ; len(c.batches) > 0; c.batches = c.batches[1:] {
		b := &c.batches[0]
		if !follows(b.base, b.end, b.to-b.from) {
			break
		}
		s.addPinned(c.cached.memory[b.from:b.to], b.from, b.end)
		if at = b.end; at == c.cached.end() {
			c.cached.markConsumed()
		}
	}
	return at
}
