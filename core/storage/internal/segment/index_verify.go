package segment

import (
	"fmt"

	"barnabas/core/record"
)

// CheckBounds checks that all entries are within a segment with the given end offset and size.
// Errors: ErrInvalid.
func (x *Index) CheckBounds(end record.Offset, bytes uint32) error {
	if offsets, _ := x.Len(); offsets > 0 {
		if e := x.lastEntry(); e.Last >= end || e.Position >= bytes {
			return fmt.Errorf("offset index, entry %d: %w: offset %d at position %d, but the segment ends at offset %d, position %d",
				offsets-1, ErrInvalid, e.Last, e.Position, end, bytes)
		}
	}
	if _, times := x.Len(); times > 0 {
		if e := x.lastTimeEntry(); e.Last >= end {
			return fmt.Errorf("time index, entry %d: %w: offset %d, but the segment ends at offset %d",
				times-1, ErrInvalid, e.Last, end)
		}
	}
	return nil
}

// Verify checks the entry against the batch at its position. Errors: ErrInvalid.
func (e Entry) Verify(h *record.Header) error {
	if h.LastOffset() != e.Last {
		return fmt.Errorf("offset index: %w: position %d should hold the batch ending at offset %d, but holds offsets %d to %d",
			ErrInvalid, e.Position, e.Last, h.BaseOffset, h.LastOffset())
	}
	return nil
}

// Verify checks the entry against the batch that contains its offset. Errors: ErrInvalid.
func (e TimeEntry) Verify(h *record.Header) error {
	if h.LastOffset() != e.Last || h.MaxTimestamp != e.Timestamp {
		return fmt.Errorf("time index: %w: the batch ending at offset %d should have max timestamp %d, but the batch with offsets %d to %d has %d",
			ErrInvalid, e.Last, e.Timestamp, h.BaseOffset, h.LastOffset(), h.MaxTimestamp)
	}
	return nil
}
