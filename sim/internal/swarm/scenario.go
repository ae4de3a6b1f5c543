package swarm

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

// virtualTimePerScenario is the virtual run time for which a plan gets one scenario.
const virtualTimePerScenario = 10 * time.Second

// genScenarios assigns scenarios to seeds round-robin, so that a campaign runs each equally often.
func genScenarios(o Options, random env.Random) (chosen []plan.Scenario) {
	count := uint64(o.Virtual / virtualTimePerScenario)
	if o.SingleScenario {
		count = 1
	}
	for i := range count {
		name := o.Scenarios[(o.Seed*count+i)%uint64(len(o.Scenarios))]
		chosen = append(chosen, plan.Scenario{Name: name, Seed: random.Below(1<<32, rng.StreamScenarioSeeds, i)})
	}
	return chosen
}

// tieredScenarios returns the names of the scenarios about tiered storage.
func tieredScenarios(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.HasPrefix(name, "tiered-") })
}

// transparentConfigs are the randomized configs that do not affect any response.
const transparentConfigs = `journal.segment.bytes journal.max.bytes journal.checkpoint.bytes journal.commit.max.bytes arena.max.bytes arena.chunk.bytes
	large.append.bytes log.index.interval.bytes scrub.bytes.per.second open.files.max metadata.log.max.record.bytes.between.snapshots
	share.coordinator.snapshot.update.records.per.snapshot share.coordinator.cold.partition.snapshot.interval.ms
	share.coordinator.state.topic.prune.interval.ms`

// transparentLimits returns the randomized knobs that do not affect any response.
func transparentLimits() []env.Limit {
	return []env.Limit{
		env.LimitPartitionsPerStep, env.LimitBackgroundPartitions, env.LimitGroupLoad, env.LimitCommitted, env.LimitSnapshotPart, env.LimitSnapshotBatch,
		env.LimitColdRetained, env.LimitDirectWrite, env.LimitDirectRows, env.LimitManyLogs, env.LimitAgingScan,
		env.LimitWalkLogs, env.LimitWalkRows, env.LimitHoles, env.LimitEagerCommit,
	}
}

// GenerateScenario returns the plan for the cluster of a scenario that may run for the given
// virtual time. See scenario.Setup.
func GenerateScenario(seed uint64, setup scenario.Setup, timeout time.Duration) *plan.Plan {
	g := &generator{Plan: &plan.Plan{Seed: seed, Virtual: timeout, Voters: setup.Voters, Apart: setup.Apart, Topics: []string{"unused"}}, random: rng.ForSeed(seed)}
	rnd := g.sequence(rng.StreamScenarioCluster)
	for range setup.Brokers {
		g.Disks = append(g.Disks, simdisk.Plain([]simdisk.Strictness{simdisk.Ordered, simdisk.PosixMin, simdisk.Adversarial}[rnd.below(3)]))
	}
	for _, pair := range g.randomConfigs() {
		if slices.Contains(strings.Fields(transparentConfigs), pair.Name) {
			g.Set(pair.Name, pair.Value)
		}
	}
	g.setScenarioDefaultConfigs()
	for _, one := range setup.Settings {
		g.Set(one.Name, one.Value)
	}
	g.clampConfigs()
	g.Limits = append(g.Limits, setup.Limits...)
	if setup.Usual {
		return g.Plan
	}
	if rnd.oneIn(2) && !setup.Steady {
		g.genBuggifyPoints()
	}
	for _, limit := range transparentLimits() {
		if rnd.oneIn(4) && !slices.Contains(setup.UsualLimits, limit) {
			g.Limits = append(g.Limits, plan.Limit{Name: limit.String(), Value: max(1<<rnd.below(10), limit.Min())})
		}
	}
	return g.Plan
}

func (g *generator) setScenarioDefaultConfigs() {
	defaults := []string{
		"durability=fsync", "message.max.bytes=65536", "group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=2",
		"transaction.state.log.num.partitions=2", "share.coordinator.state.topic.num.partitions=2",
	}
	if g.Brokers() > 1 {
		dataBrokers := g.Brokers()
		if g.Apart {
			dataBrokers -= g.Voters
		}
		defaults = append(defaults, "controller.quorum.fetch.timeout.ms=1000", "controller.quorum.election.timeout.ms=300",
			"broker.session.timeout.ms=2000", "broker.heartbeat.interval.ms=400", "replica.lag.time.max.ms=2000", "replica.fetch.backoff.ms=50",
			"auto.leader.rebalance.enable=false", "default.replication.factor="+strconv.Itoa(min(dataBrokers, 3)))
	}
	for _, pair := range defaults {
		name, value, _ := strings.Cut(pair, "=")
		g.Set(name, value)
	}
}
