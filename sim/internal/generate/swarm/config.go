package swarm

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/config"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// randomConfigs chooses a value for each config that declares simulation values in package config.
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
	case g.profile.topicModel, g.profile.flakyDisks:
		g.Set("durability", "fsync")
	}
	g.avoidTinySegmentsOnSlowDisks()
	g.focusConfigs()
	g.scaleConfigs()
	if g.profile.reference { // small enough for the journal to wrap around (rule O4)
		g.Set("journal.max.bytes", "4194304")
		g.Set("journal.segment.bytes", "262144")
		g.Set("journal.checkpoint.bytes", "1048576")
	}
	g.clampConfigs()
}

// clampConfigs lowers size configs to what the other configs allow.
func (g *generator) clampConfigs() {
	pairs := planinfo.ConfigPairs(g.Plan)
	config.ClampSizes(pairs)
	for _, pair := range pairs {
		g.Set(pair.Name, pair.Value)
	}
}

// avoidTinySegmentsOnSlowDisks raises the segment size if a disk is very slow. Rolling a segment
// takes three sequential syncs, so a broker with hundreds to roll would miss the settle timeout.
func (g *generator) avoidTinySegmentsOnSlowDisks() {
	const name, slow, minBytes = "internal.log.segment.bytes", 4 * time.Millisecond, 32768
	bytes, err := strconv.Atoi(g.Value(name))
	if err == nil && bytes < minBytes && slices.ContainsFunc(g.Disks, func(d simdisk.Profile) bool { return d.Sync >= slow }) {
		g.Set(name, strconv.Itoa(minBytes))
	}
}

// setFastConfigs sets the configs of the fast simulator profiles, which avoid all optional disk and
// network work.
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

// genClusterConfigs chooses the configs of a multi-broker run. Timeouts are short, so that a run
// has many elections.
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
		g.Set("controller.quorum.election.timeout.ms", "200") // the minimum, for more split votes
	}
	ms("broker.session.timeout.ms", time.Second, 4*time.Second)
	ms("broker.heartbeat.interval.ms", 100*time.Millisecond, 500*time.Millisecond)
	maxLag := rnd.between(500*time.Millisecond, 4*time.Second).Milliseconds()
	g.Set("replica.lag.time.max.ms", strconv.FormatInt(maxLag, 10))
	// By default, a healthy follower may pause for 1.5 s between fetches. A lower limit makes the ISR
	// flap, and then no removal is a violation. Half of those seeds avoid that with a shorter backoff.
	if 1000 <= maxLag && maxLag < 1500 {
		g.Set("replica.fetch.backoff.ms", "250")
	}
	// Without an interval, leaderships return as soon as a broker has been healthy for some seconds.
	if seconds := 1 + int(rnd.below(20)); seconds <= 10 {
		g.Set("leader.imbalance.check.interval.seconds", strconv.Itoa(seconds))
	}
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
	if g.Set("durability", "fsync"); rnd.oneIn(4) && !g.profile.fast && !g.profile.flakyDisks {
		g.Set("durability", "replicated")
	}
	if rnd.oneIn(2) {
		g.Set("metadata.log.max.record.bytes.between.snapshots", strconv.Itoa(500<<rnd.below(6)))
		g.Set("metadata.log.segment.ms", strconv.Itoa(500<<rnd.below(5)))
	}
}

// genOffsetRetention lets the offsets of empty groups expire, in some runs whose workloads do not
// depend on them.
func (g *generator) genOffsetRetention() {
	needs := func(c plan.Client) bool { return len(c.Members)+len(c.Transactors)+len(c.ShareConsumers) > 0 }
	if !g.profile.fast && g.random.OneIn(4, rng.StreamOffsetRetention) && !slices.ContainsFunc(g.Clients, needs) {
		g.Set("offsets.retention.minutes", "1")
		g.Set("offsets.retention.check.interval.ms", "2000")
	}
}

// setAtLeast raises a config to at least the given value.
func (g *generator) setAtLeast(name string, lo int) {
	if n, _ := strconv.Atoi(g.Value(name)); n < lo {
		g.Set(name, strconv.Itoa(lo))
	}
}
