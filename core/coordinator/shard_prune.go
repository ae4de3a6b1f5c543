package coordinator

import (
	"barnabas/core/event"
	"barnabas/core/record"
)

// Prune deletes the records before the offset. They must be committed, and a replay without them
// must produce the same state.
func (s *Shard[M]) Prune(before record.Offset) {
	if s.resigned || before <= s.partition.Log.Start() {
		return
	}
	if _, err := s.partition.DeleteRecords(min(before, s.partition.HighWatermark())); err != nil {
		event.CoordinatorPruneError.With(s.partition.Log.Name).Logf(s.Logger(), "cannot prune old records: %v", err)
	}
}
