package swarm

import (
	"strconv"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genShareGroup adds share consumers to some runs. Only a compound plan may lose their records.
func (g *generator) genShareGroup(noFaults bool) {
	rnd := g.sequence(rng.StreamShareGroups)
	mayLose := g.Brokers() == 1 && g.MayFailDirectory() || g.Value("durability") == "replicated" && !g.profile.shareGroups && !g.Compound
	if g.profile.fast || mayLose || !g.profile.shareGroups && !rnd.oneIn(6) && !g.compound.hasShareGroup && !g.emphasis.shareGroup {
		return
	}
	if g.profile.shareGroups && !g.require(plan.Setting{Name: "durability", Value: "fsync"}) {
		return
	}
	for _, one := range []plan.Setting{
		{Name: "share.coordinator.state.topic.num.partitions", Value: "3"},
		{Name: "offsets.topic.num.partitions", Value: "3"},
		{Name: "transaction.state.log.num.partitions", Value: "3"},
		{Name: "group.share.min.session.timeout.ms", Value: "1000"},
		{Name: "group.share.session.timeout.ms", Value: strconv.Itoa(int(planinfo.ShareSessionTimeout.Milliseconds()))},
		{Name: "group.share.min.heartbeat.interval.ms", Value: "100"},
		{Name: "group.share.heartbeat.interval.ms", Value: "500"},
	} {
		g.Set(one.Name, one.Value)
	}
	g.Set("group.share.min.record.lock.duration.ms", strconv.Itoa(int(planinfo.ShareLockDuration.Milliseconds())))
	g.Set("group.share.record.lock.duration.ms", strconv.Itoa(int(planinfo.ShareLockDuration.Milliseconds())))
	g.genShareConfigs(rnd)
	interval := rnd.between(50*time.Millisecond, 800*time.Millisecond)
	for i := range 2 + rnd.below(4) {
		w, all := plan.ShareConsumer{ID: i}, plan.ShareConsumerActions()
		for at := range g.randomTimes(rnd, interval) {
			kind := all[rnd.below(uint64(len(all)))]
			if rnd.oneIn(3) {
				kind = "accept"
			}
			w.Actions = append(w.Actions, plan.Action{ID: uint64(len(w.Actions)), At: at, Kind: kind})
		}
		g.addClient(plan.Client{ShareConsumers: []plan.ShareConsumer{w}})
	}
	if !noFaults && g.Brokers() > 1 {
		g.genShareGroupFaults(rnd)
	}
	// Each lost response may have used up a delivery attempt, and QueueLost is inactive once they
	// reach the limit. So most long runs with faults get the highest limit that is allowed by default.
	const limit = "group.share.delivery.count.limit"
	if !noFaults && g.Virtual >= 30*time.Second && g.Value(limit) == "" && !rnd.oneIn(4) {
		g.Set(limit, "10")
	}
}

// genShareGroupFaults moves the leaders of the share partitions, the group coordinator and the
// share coordinator, and crashes brokers in the middle of their exchanges.
func (g *generator) genShareGroupFaults(rnd *sequence) {
	if rnd.oneIn(2) {
		interval := rnd.between(500*time.Millisecond, 8*time.Second)
		for at := range g.randomTimes(rnd, interval) {
			g.addFault(&nemesis.LeaderTransfer{Header: on(0, at)})
		}
	}
	if rnd.oneIn(2) {
		g.genCrashesAtProbes(rnd, plan.ShareCrashPoints())
	}
	g.sortAndNumberFaults()
}

// genShareConfigs sets each remaining share group config in some runs.
func (g *generator) genShareConfigs(rnd *sequence) {
	for _, one := range []plan.Setting{
		{Name: "group.share.max.session.timeout.ms", Value: "70000"},
		{Name: "group.share.max.heartbeat.interval.ms", Value: "16000"},
		{Name: "group.share.min.assignment.interval.ms", Value: "100"},
		{Name: "group.share.assignment.interval.ms", Value: "2000"},
		{Name: "group.share.max.assignment.interval.ms", Value: "20000"},
		{Name: "group.share.max.record.lock.duration.ms", Value: "70000"},
		{Name: "group.share.min.delivery.count.limit", Value: "3"},
		{Name: "group.share.delivery.count.limit", Value: "7"},
		{Name: "group.share.max.delivery.count.limit", Value: "12"},
		{Name: "group.share.min.partition.max.record.locks", Value: "110"},
		{Name: "group.share.partition.max.record.locks", Value: "120"},
		{Name: "group.share.max.partition.max.record.locks", Value: "5000"},
		{Name: "group.share.max.size", Value: "100"},
		{Name: "group.share.max.share.sessions", Value: "50"},
		{Name: "share.retry.backoff.max.ms", Value: "300"},
		{Name: "share.dead.letter.prefix", Value: "dead-"},
		{Name: "share.coordinator.write.timeout.ms", Value: "1000"},
		{Name: "share.coordinator.state.topic.replication.factor", Value: "2"},
		{Name: "share.coordinator.state.topic.min.isr", Value: "1"},
		{Name: "share.coordinator.state.topic.segment.bytes", Value: "1048576"},
	} {
		if rnd.oneIn(4) {
			g.Set(one.Name, one.Value)
		}
	}
	// otherwise the group stalls while one of the two replicas is down
	if g.Value("share.coordinator.state.topic.replication.factor") == "2" {
		g.Set("share.coordinator.state.topic.min.isr", "1")
	}
}
