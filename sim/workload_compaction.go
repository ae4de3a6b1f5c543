package sim

import (
	"barnabas/core/task"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/plan"
)

// The compacted topic. Its segments are so small that compaction has something to do every second.
const (
	keyedTopic        = "values"
	keyedSegmentBytes = "4096"
)

// isCompacted says whether the world has a compacted topic: where compaction runs soon, and no disk of a single broker may lose or forget
// what was acknowledged. Of several replicas one that leads has everything, whatever became of the others' disks.
func (w *world) isCompacted() bool {
	backoff := w.plan.Value("log.cleaner.backoff.ms")
	if backoff != "50" && backoff != "500" || w.plan.Value("durability") == "replicated" || planinfo.ProducerIDExpiration(w.plan) != planinfo.Week {
		return false
	}
	if w.plan.Brokers() > 1 { // where compaction all the time would take too long to simulate
		return backoff == "500"
	}
	return !w.plan.MayEndDirectory()
}

// startKeyed starts the one client of the compacted topic.
func (w *world) startKeyed() {
	if !w.isCompacted() {
		return
	}
	retention := planinfo.ParseMillis(w.plan.Value("log.cleaner.delete.retention.ms"))
	if w.plan.Has(plan.Clock, 0) { // the time may be over at any time
		retention = 0
	}
	w.keyed = admin.StartCompactedTopic(w.startClient(w.clientOptions(keyedClientID, 11)), admin.CompactedTopicPlan{
		Topic: keyedTopic, SegmentBytes: keyedSegmentBytes, TombstoneRetention: retention,
		CompactionEnabled: w.plan.Value("log.cleaner.enable") != "false", StopAt: task.Instant(0).Add(w.plan.Virtual),
	})
}

// unfinishedKeyed says that the compacted topic was not read once more yet, or nothing.
func (w *world) unfinishedKeyed() string {
	if w.keyed == nil || w.keyed.Done() {
		return ""
	}
	w.keyed.Finish()
	return "the compacted topic was not read to its end"
}
