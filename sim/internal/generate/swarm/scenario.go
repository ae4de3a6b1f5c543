package swarm

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

// A plan of the profiles swarm, scenarios and tiered gets one scenario per virtualTimePerScenario. For
// each virtualTimePerRound, it also gets a round of scenarios with all knobs, which a profile with a
// scenarioArea gets too.
const (
	virtualTimePerScenario = 10 * time.Second
	virtualTimePerRound    = 20 * time.Second
	scenariosPerRound      = 4
)

// genScenarios returns the plan's scenarios. They are assigned to seeds round-robin, so that a
// campaign runs each equally often.
func (g *generator) genScenarios(o Options, isSwarm bool) []plan.Scenario {
	names, count := o.Scenarios, uint64(o.Virtual/virtualTimePerScenario)
	take := func(count, first uint64, stream env.Stream, allKnobs bool) (chosen []plan.Scenario) {
		for i := uint64(0); i < count && len(names) > 0; i++ {
			name := names[(first+o.Seed*count+i)%uint64(len(names))]
			one := plan.Scenario{Name: name, Seed: g.random.Below(1<<32, stream, i), AllKnobs: allKnobs}
			one.HasDisaster = !o.HasOwnScenarios && suitsDisaster(name)
			chosen = append(chosen, one)
		}
		return chosen
	}
	switch area := g.profile.scenarioArea; {
	case o.SingleScenario:
		return take(1, 0, rng.StreamScenarioSeeds, !o.HasOwnScenarios && o.Seed/uint64(len(names))%2 == 0)
	case area != "":
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.HasPrefix(name, area+"-") })
		if !g.profile.tiered {
			count = 0
		}
	case !isSwarm && !g.profile.scenariosOnly:
		return nil
	}
	extra := scenariosPerRound * uint64(o.Virtual/virtualTimePerRound)
	if o.HasOwnScenarios {
		extra = 0
	}
	return slices.Concat(take(count, 0, rng.StreamScenarioSeeds, false),
		take(extra, uint64(len(names)/2), rng.StreamExtraScenarios, true))
}

// transparentConfigs are the randomized configs that do not affect any response.
const transparentConfigs = `journal.segment.bytes journal.max.bytes journal.checkpoint.bytes journal.commit.max.bytes arena.max.bytes arena.chunk.bytes
	large.append.bytes log.index.interval.bytes scrub.bytes.per.second open.files.max metadata.log.max.record.bytes.between.snapshots
	share.coordinator.snapshot.update.records.per.snapshot share.coordinator.cold.partition.snapshot.interval.ms
	share.coordinator.state.topic.prune.interval.ms`

// transparentLimits returns the randomized knobs that do not affect any response.
func transparentLimits() []simhook.Knob {
	return []simhook.Knob{
		simhook.KnobPartitionsPerStep, simhook.KnobBackgroundPartitions, simhook.KnobGroupLoad, simhook.KnobCommitted, simhook.KnobSnapshotPart, simhook.KnobSnapshotBatch,
		simhook.KnobColdRetained, simhook.KnobDirectWrite, simhook.KnobDirectRows, simhook.KnobManyLogs, simhook.KnobAgingScan,
		simhook.KnobWalkLogs, simhook.KnobWalkRows, simhook.KnobHoles, simhook.KnobEagerCommit,
	}
}

// GenerateScenario returns the plan for the cluster of a scenario that may run for the given
// virtual time. See scenario.Setup.
func GenerateScenario(one plan.Scenario, setup scenario.Setup, timeout time.Duration) *plan.Plan {
	seed := one.Seed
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
	if g.Value("default.replication.factor") == "" {
		g.unset("default.replication.factor")
	}
	g.clampConfigs()
	g.Limits = append(g.Limits, setup.Limits...)
	if setup.NoRandomization {
		return g.Plan
	}
	if rnd.oneIn(2) && !setup.NoBuggify {
		g.genBuggifyPoints()
		// The other points take no time, which the models of scenarios rely on.
		g.Chances = slices.DeleteFunc(g.Chances, func(name string) bool { return name == slowLoad })
	}
	for _, limit := range transparentLimits() {
		if rnd.oneIn(4) && !slices.Contains(setup.UsualLimits, limit) {
			g.Limits = append(g.Limits, plan.Limit{Name: limit.String(), Value: max(1<<rnd.below(10), limit.Min())})
		}
	}
	if one.AllKnobs {
		g.shrinkOtherLimits(setup.UsualLimits)
	}
	return g.Plan
}

// shrinkOtherLimits shrinks a third of the knobs that are neither set nor reserved. A scenario has
// little data, so the values are near their minimum.
func (g *generator) shrinkOtherLimits(reserved []simhook.Knob) {
	// These decide which responses are correct, so every model would have to know them.
	reserved = slices.Concat(reserved, []simhook.Knob{simhook.KnobDescribePage, simhook.KnobSessions, simhook.KnobSessionIdle})
	for _, limit := range wideRangeKnobs() {
		rnd := g.sequenceAt(rng.StreamScenarioKnobs, uint64(limit+1)<<32)
		isSet := slices.ContainsFunc(g.Limits, func(l plan.Limit) bool { return l.Name == limit.String() })
		if !isSet && !slices.Contains(reserved, limit) && rnd.oneIn(3) {
			g.Limits = append(g.Limits, plan.Limit{Name: limit.String(), Value: limit.Min() << rnd.below(3)})
		}
	}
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
