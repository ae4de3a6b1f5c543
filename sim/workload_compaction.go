package sim

import (
	"barnabas/core/task"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/plan"
)

// The compacted topic. Its segments are so small that compaction has something to do every second.
const (
	compactedTopicName    = "values"
	compactedSegmentBytes = "4096"
)

// hasCompactedTopic says whether the world has a compacted topic: where compaction runs soon, and no disk of a single broker may lose or forget
// what was acknowledged. Of several replicas one that leads has everything, whatever became of the others' disks.
func (s *simulation) hasCompactedTopic() bool {
	backoff := s.plan.Value("log.cleaner.backoff.ms")
	if backoff != "50" && backoff != "500" || s.plan.Value("durability") == "replicated" || planinfo.ProducerIDExpiration(s.plan) != planinfo.Week {
		return false
	}
	if s.plan.Brokers() > 1 { // where compaction all the time would take too long to simulate
		return backoff == "500"
	}
	return !s.plan.MayEndDirectory()
}

// startCompactedTopic starts the one client of the compacted topic.
func (s *simulation) startCompactedTopic() {
	if !s.hasCompactedTopic() {
		return
	}
	retention := planinfo.ParseMillis(s.plan.Value("log.cleaner.delete.retention.ms"))
	if s.plan.Has(plan.Clock, 0) { // the time may be over at any time
		retention = 0
	}
	s.compactedTopic = admin.StartCompactedTopic(s.startClient(s.clientOptions(compactedTopicClientID, 11)), admin.CompactedTopicPlan{
		Topic: compactedTopicName, SegmentBytes: compactedSegmentBytes, TombstoneRetention: retention,
		CompactionEnabled: s.plan.Value("log.cleaner.enable") != "false", StopAt: task.Instant(0).Add(s.plan.Virtual),
	})
}

// pendingCompactedTopic says that the compacted topic was not read once more yet, or nothing.
func (s *simulation) pendingCompactedTopic() string {
	if s.compactedTopic == nil || s.compactedTopic.Done() {
		return ""
	}
	s.compactedTopic.Finish()
	return "the compacted topic was not read to its end"
}
