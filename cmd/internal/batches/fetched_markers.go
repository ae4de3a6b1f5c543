package batches

import (
	"errors"
	"fmt"

	"barnabas/core/record"
)

// EachMarker calls visit for each transaction marker, and returns the offset to continue from. It
// decompresses nothing.
func (f Fetched) EachMarker(visit func(producerID, offset int64, isCommit bool)) (next int64, err error) {
	for next = f.Offset; len(f.Batches) > 0; {
		if len(f.Batches) > magicPosition && f.Batches[magicPosition] < 2 {
			return next, fmt.Errorf("at offset %d: the message format has no transactions", next)
		}
		h, err := record.Check(f.Batches)
		if errors.Is(err, record.ErrTruncated) { // a fetch may end inside a batch
			break
		}
		if err == nil && h.Attributes.IsMarker() && h.Count > 0 { // compaction may leave an empty one
			var m record.Marker
			if m, err = record.ParseMarker(f.Batches, &h); err == nil {
				visit(h.ProducerID, int64(h.BaseOffset), m.Committed)
			}
		}
		if err != nil {
			return next, fmt.Errorf("at offset %d: %w", next, err)
		}
		next, f.Batches = max(next, int64(h.EndOffset())), f.Batches[h.Length:]
	}
	return next, nil
}
