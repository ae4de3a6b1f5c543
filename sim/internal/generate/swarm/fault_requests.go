package swarm

import (
	"slices"
	"strings"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// requestFaultRules returns the request faults to choose from. Kafka clients encounter each of them
// in practice, and retry.
func requestFaultRules() []string {
	return []string{
		"Produce lose=answer", "Produce lose=request", "Produce delay=300ms", "Produce throttle=500ms", "Produce error=NOT_LEADER_OR_FOLLOWER",
		"Produce error=NOT_ENOUGH_REPLICAS", "Fetch lose=answer", "Fetch delay=300ms", "Fetch throttle=500ms", "Fetch error=NOT_LEADER_OR_FOLLOWER",
		"Metadata lose=answer", "ListOffsets lose=answer", "InitProducerId lose=answer", "FindCoordinator lose=answer",
		"FindCoordinator error=COORDINATOR_NOT_AVAILABLE", "JoinGroup lose=answer", "SyncGroup lose=answer", "Heartbeat lose=answer",
		"Heartbeat error=REBALANCE_IN_PROGRESS", "ConsumerGroupHeartbeat lose=answer", "OffsetCommit lose=answer", "OffsetCommit error=NOT_COORDINATOR",
		"OffsetCommit lose=request", "OffsetFetch lose=answer", "LeaveGroup lose=answer", "AddPartitionsToTxn lose=answer", "AddOffsetsToTxn lose=answer",
		"TxnOffsetCommit lose=answer", "EndTxn lose=answer", "EndTxn lose=request", "EndTxn error=COORDINATOR_LOAD_IN_PROGRESS", "CreateTopics lose=answer",
		"DeleteTopics lose=answer", "DeleteRecords lose=answer",
	}
}

// genRequestFaults injects request faults on each broker at random times. Existing faults keep
// their IDs, and therefore their random choices.
func (g *generator) genRequestFaults(noFaults bool) {
	rnd := g.sequence(rng.StreamRequestFaults)
	if chosen := rnd.oneIn(8) && !noFaults && !g.profile.fast; !chosen && !g.profile.requestFaults {
		return
	}
	all := requestFaultRules()
	// the topic model does not tolerate injected errors
	if slices.ContainsFunc(g.Clients, func(c plan.Client) bool { return len(c.TopicOwners) > 0 }) {
		all = slices.DeleteFunc(all, func(rule string) bool { return strings.Contains(rule, " error=") })
	}
	for i := range g.Brokers() {
		id := int32(i + 1)
		if !g.IsBroker(int(id)) {
			continue
		}
		interval := rnd.between(500*time.Millisecond, 8*time.Second)
		for at := range g.randomTimes(rnd, interval) {
			rule := all[rnd.below(uint64(len(all)))] + [...]string{" times=1", " times=2 every=3", " times=4 chance=30% seed=7"}[rnd.below(3)]
			g.addFault(&nemesis.RequestFault{Header: nemesis.Header{ID: uint64(len(g.Faults)) + 1, At: at, Broker: id}, Rule: rule})
		}
	}
}
