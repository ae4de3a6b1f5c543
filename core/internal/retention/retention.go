// Package retention declares how a leader applies retention on behalf of all replicas (rule S28).
package retention

import (
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Log is what packages replica and tier need from a partition log for that rule.
type Log interface {
	// Delegate makes the compactor call enforce where it would apply the log's own retention.
	Delegate(enforce func())
	// StartBySize returns the end of the oldest segments that add up to at most excess bytes, or the
	// local start offset if there are none.
	StartBySize(excess int64) record.Offset
	// CommonBytes returns the size of the segments that do not depend on this replica's progress. It
	// omits those with uncommitted records, and those that await compaction. What min.compaction.lag.ms
	// keeps from compaction is omitted only up to retention.bytes.
	CommonBytes(wall env.Timestamp) int64
	// AgeBasis returns the time from which retention measures the age of the records below end, given
	// their max timestamp (rule S66).
	AgeBasis(end record.Offset, timestamp int64) int64
	// Arrivals returns the arrival times of the log's late records. The caller must not modify them.
	Arrivals() []protocol.FetchArrival
	// AddArrivals adds arrival times, such as those of the log's leader.
	AddArrivals(arrivals ...protocol.FetchArrival)
	// PruneArrivals removes the arrival times that no longer keep a record.
	PruneArrivals(wall env.Timestamp)
	// Apply advances the log start offset to startBySize, and from there past the segments that have
	// expired by age. It deletes nothing at or above limit, and reports whether the offset has advanced.
	Apply(wall env.Timestamp, startBySize, limit record.Offset) bool
}

// Values of a fetch's StartBySize that are not offsets.
const (
	// UnknownStart means that the follower has evicted records, and so does not know the log's size.
	UnknownStart = -1
	// AbsentStart means that the follower has no retention.bytes.
	AbsentStart = -2
)
