package client

import (
	"barnabas/core/env"
	"barnabas/sim/internal/checks/ledger"
)

// RandomOffset returns a random offset of the partition in [from, end). Uniform choices rarely find
// off-by-one errors, so half of the results are at or next to a boundary: the start, the end, or
// the edge of a batch or segment.
func (c *Client) RandomOffset(part ledger.Partition, from, end int64, stream env.Stream, keys ...uint64) int64 {
	random := func(n, key uint64) int64 {
		return int64(c.Random(n, stream, append(append([]uint64{}, keys...), key)...))
	}
	if end <= from {
		return from
	}
	at := from + random(uint64(end-from), 1)
	switch random(12, 2) {
	case 0:
		at = from
	case 1:
		at = end - 1
	case 2, 3:
		at = c.Hooks().Ledger.BatchAt(part, at) - 1 + random(3, 3)
	case 4, 5:
		if bases := c.Hooks().SegmentBaseOffsets(part); len(bases) > 0 {
			at = bases[random(uint64(len(bases)), 4)] - 1 + random(3, 3)
		}
	}
	return min(max(at, from), end-1)
}
