package sim

import (
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/clients/workload"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
)

// compactedSegmentBytes is small enough to give the compacted topic work every second.
const compactedSegmentBytes = "4096"

// startCompactedTopic starts the only client of the compacted topic.
func (s *simulation) startCompactedTopic() {
	if !planinfo.HasCompactedTopic(s.Plan) {
		return
	}
	s.probeIfReplicated("compacted-topic")
	retention := planinfo.ParseMillis(s.Plan.Value("log.cleaner.delete.retention.ms"))
	if nemesis.Has[*nemesis.ClockJump](s.Plan) { // a clock jump can expire tombstones at any time
		retention = 0
	}
	s.compactedTopic = workload.StartCompactedTopic(s.machines.StartClient(s.clientOptions(machine.CompactedTopicClientID, 11)), workload.CompactedTopicPlan{
		Topic: check.CompactedTopic, SegmentBytes: compactedSegmentBytes, TombstoneRetention: retention,
		CompactionEnabled: s.Plan.Value("log.cleaner.enable") != "false", StopAt: instant(s.Plan.Virtual),
	})
}

// startBoundedTopic starts the only client of the compact,delete topic.
func (s *simulation) startBoundedTopic() {
	if !planinfo.HasBoundedTopic(s.Plan) {
		return
	}
	workload.StartBoundedTopic(s.machines.StartClient(s.clientOptions(machine.BoundedTopicClientID, 11)), workload.CompactedTopicPlan{
		Topic: "bounded-values", SegmentBytes: compactedSegmentBytes, StopAt: instant(s.Plan.Virtual),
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
