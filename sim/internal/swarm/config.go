package swarm

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/config"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// randomConfigs draws each setting whose row has values for the simulator.
func (g *generator) randomConfigs() []config.Pair {
	return config.RandomPairs(func(name string, n int) int {
		return int(g.random.Below(uint64(n), rng.StreamConfigs, kernel.HashBytes([]byte(name))))
	})
}

func (g *generator) genConfigs() {
	for _, pair := range g.randomConfigs() {
		g.Set(pair.Name, pair.Value)
	}
	g.Set("num.partitions", "1")
	switch {
	case g.profile.smallJournal:
		g.Set("journal.max.bytes", "1048576")
		g.Set("journal.segment.bytes", "65536")
	case g.profile.fast:
		g.setFastConfigs()
	case g.profile.topicModel:
		g.Set("durability", "fsync")
	}
	g.avoidTinySegmentsOnSlowDisks()
	g.focusConfigs()
	g.scaleConfigs()
	if g.profile.reference { // a journal that goes round (rule O4)
		g.Set("journal.max.bytes", "4194304")
		g.Set("journal.segment.bytes", "262144")
		g.Set("journal.checkpoint.bytes", "1048576")
	}
	g.clampConfigs()
}

// clampConfigs lowers sizes to what the other settings allow.
func (g *generator) clampConfigs() {
	pairs := planinfo.ConfigPairs(g.Plan)
	config.ClampSizes(pairs)
	for _, pair := range pairs {
		g.Set(pair.Name, pair.Value)
	}
}

// avoidTinySegmentsOnSlowDisks has no segments of a few records where a disk is very slow: to close one takes three syncs, one after the other,
// and a broker that has hundreds to close is busy for longer than settling may take.
func (g *generator) avoidTinySegmentsOnSlowDisks() {
	const name, slow, minBytes = "internal.log.segment.bytes", 4 * time.Millisecond, 32768
	bytes, err := strconv.Atoi(g.Value(name))
	if err == nil && bytes < minBytes && slices.ContainsFunc(g.Disks, func(d simdisk.Profile) bool { return d.Sync >= slow }) {
		g.Set(name, strconv.Itoa(minBytes))
	}
}

// setFastConfigs sets what the fastest world has: nothing that a disk or a network would be waited for.
func (g *generator) setFastConfigs() {
	for _, setting := range []plan.Setting{
		{Name: "durability", Value: "fsync"},
		{Name: "journal.max.bytes", Value: "8589934592"},
		{Name: "journal.segment.bytes", Value: "4194304"},
		{Name: "journal.checkpoint.bytes", Value: "67108864"},
		{Name: "journal.commit.max.bytes", Value: "65536"},
		{Name: "arena.chunk.bytes", Value: "65536"},
		{Name: "arena.max.bytes", Value: "1048576"},
		{Name: "fetch.max.bytes", Value: "57671680"},
		{Name: "internal.log.segment.bytes", Value: "1073741824"},
		{Name: "log.retention.ms", Value: "-1"},
		{Name: "log.retention.bytes", Value: "-1"},
		{Name: "scrub.bytes.per.second", Value: "0"},
	} {
		g.Set(setting.Name, setting.Value)
	}
}

// genClusterConfigs draws the settings of several brokers. Time-outs are short, so that a run has many elections.
func (g *generator) genClusterConfigs() {
	if g.Brokers() == 1 {
		return
	}
	rnd := g.sequence(rng.StreamClusterConfigs)
	ms := func(name string, lo, hi time.Duration) {
		g.Set(name, strconv.FormatInt(rnd.between(lo, hi).Milliseconds(), 10))
	}
	ms("controller.quorum.fetch.timeout.ms", 500*time.Millisecond, 2*time.Second)
	if ms("controller.quorum.election.timeout.ms", 300*time.Millisecond, time.Second); g.Brokers() >= 5 {
		g.Set("controller.quorum.election.timeout.ms", "200") // the least there is: two candidates stand at once more often
	}
	ms("broker.session.timeout.ms", time.Second, 4*time.Second)
	ms("broker.heartbeat.interval.ms", 100*time.Millisecond, 500*time.Millisecond)
	ms("replica.lag.time.max.ms", 500*time.Millisecond, 4*time.Second)
	g.Set("leader.imbalance.check.interval.seconds", strconv.Itoa(1+int(rnd.below(20))))
	g.Set("min.insync.replicas", strconv.Itoa(1+int(rnd.below(2))))
	if g.profile.strictMinISR {
		g.Set("min.insync.replicas", "3")
	}
	if g.Voters > 0 {
		dataBrokers := g.Brokers()
		if g.Apart {
			dataBrokers -= g.Voters
		}
		g.Set("default.replication.factor", strconv.Itoa(min(dataBrokers, 3)))
	}
	if g.Set("durability", "fsync"); rnd.oneIn(4) && !g.profile.fast {
		g.Set("durability", "replicated")
	}
	g.Set("log.cleaner.delete.retention.ms", "86400000") // a replica that is away for longer keeps keys that were deleted meanwhile, as in Kafka
	if rnd.oneIn(2) {
		g.Set("metadata.log.max.record.bytes.between.snapshots", strconv.Itoa(500<<rnd.below(6)))
		g.Set("metadata.log.segment.ms", strconv.Itoa(500<<rnd.below(5)))
	}
}

// genOffsetRetention has the offsets of groups without members expire, in some worlds in which nobody else needs them.
func (g *generator) genOffsetRetention() {
	needs := func(c plan.Client) bool { return len(c.Members)+len(c.Transactors)+len(c.Workers) > 0 }
	if !g.profile.fast && g.random.OneIn(4, rng.StreamOffsetRetention) && !slices.ContainsFunc(g.Clients, needs) {
		g.Set("offsets.retention.minutes", "1")
		g.Set("offsets.retention.check.interval.ms", "2000")
	}
}

// setAtLeast gives a setting at least that value.
func (g *generator) setAtLeast(name string, lo int) {
	if n, _ := strconv.Atoi(g.Value(name)); n < lo {
		g.Set(name, strconv.Itoa(lo))
	}
}
