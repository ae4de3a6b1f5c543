package sim

import (
	"barnabas/sim/internal/check"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/plan"
)

// compactedSegmentBytes is small enough to give the compacted topic work every second.
const compactedSegmentBytes = "4096"

// hasCompactedTopic reports whether the run has a compacted topic. That requires a short cleaner
// backoff, and that no acknowledged record or producer state can be lost. With several replicas the
// leader has all records, whatever happens to the other disks.
func (s *simulation) hasCompactedTopic() bool {
	backoff := s.Plan.Value("log.cleaner.backoff.ms")
	if backoff != "50" && backoff != "500" || s.Plan.Value("durability") == "replicated" || planinfo.ProducerIDExpiration(s.Plan) != planinfo.Week {
		return false
	}
	if s.Plan.Brokers() > 1 { // constant compaction on several brokers is too slow to simulate
		return backoff == "500"
	}
	return !s.Plan.MayEndDirectory()
}

// startCompactedTopic starts the only client of the compacted topic.
func (s *simulation) startCompactedTopic() {
	if !s.hasCompactedTopic() {
		return
	}
	retention := planinfo.ParseMillis(s.Plan.Value("log.cleaner.delete.retention.ms"))
	if s.Plan.Has(plan.Clock, 0) { // a clock jump can expire tombstones at any time
		retention = 0
	}
	s.compactedTopic = admin.StartCompactedTopic(s.startClient(s.clientOptions(compactedTopicClientID, 11)), admin.CompactedTopicPlan{
		Topic: check.CompactedTopic, SegmentBytes: compactedSegmentBytes, TombstoneRetention: retention,
		CompactionEnabled: s.Plan.Value("log.cleaner.enable") != "false", StopAt: instant(s.Plan.Virtual),
	})
}

// pendingCompactedTopic triggers the final read of the compacted topic. It returns "" once that is
// done.
func (s *simulation) pendingCompactedTopic() string {
	if s.compactedTopic == nil || s.compactedTopic.Done() {
		return ""
	}
	s.compactedTopic.Finish()
	return "the final read of the compacted topic has not finished"
}
