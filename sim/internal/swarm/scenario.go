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

// scenarioEvery is how much of a run's virtual time brings one scenario.
const scenarioEvery = 10 * time.Second

// drawScenarios has seeds take turns with the scenarios, so that a campaign plays each equally often.
func drawScenarios(o Options, random env.Random) (drawn []plan.Scenario) {
	count := uint64(o.Virtual / scenarioEvery)
	if o.SingleScenario {
		count = 1
	}
	for i := range count {
		name := o.Scenarios[(o.Seed*count+i)%uint64(len(o.Scenarios))]
		drawn = append(drawn, plan.Scenario{Name: name, Seed: random.Below(1<<32, rng.StreamScenarioSeeds, i)})
	}
	return drawn
}

// unseenSettings are those that the swarm draws, and that change no answer.
const unseenSettings = `journal.segment.bytes journal.max.bytes journal.checkpoint.bytes journal.commit.max.bytes arena.max.bytes arena.chunk.bytes
	large.append.bytes log.index.interval.bytes scrub.bytes.per.second open.files.max metadata.log.max.record.bytes.between.snapshots
	share.coordinator.snapshot.update.records.per.snapshot share.coordinator.cold.partition.snapshot.interval.ms
	share.coordinator.state.topic.prune.interval.ms`

// unseenLimits are the limits that change no answer.
func unseenLimits() []env.Limit {
	return []env.Limit{
		env.LimitTurn, env.LimitVisit, env.LimitGroupLoad, env.LimitCommitted, env.LimitSnapshotPart, env.LimitSnapshotBatch,
		env.LimitColdKept, env.LimitDirectWrite, env.LimitDirectRows, env.LimitManyLogs, env.LimitAgeingScan,
		env.LimitWalkLogs, env.LimitWalkRows, env.LimitHoles, env.LimitEagerCommit,
	}
}

// GenerateScenario returns the plan for the cluster of a scenario that may run for the given virtual
// time. See scenario.Setup.
func GenerateScenario(seed uint64, setup scenario.Setup, timeout time.Duration) *plan.Plan {
	s := &swarm{Plan: &plan.Plan{Seed: seed, Virtual: timeout, Voters: setup.Voters, Apart: setup.Apart, Topics: []string{"unused"}}, random: rng.ForSeed(seed)}
	d := &drawer{random: s.random, stream: rng.StreamScenarioCluster}
	for range setup.Brokers {
		s.Disks = append(s.Disks, simdisk.Plain([]simdisk.Strictness{simdisk.Ordered, simdisk.PosixMin, simdisk.Adversarial}[d.below(3)]))
	}
	for _, pair := range s.drawnSettings() {
		if slices.Contains(strings.Fields(unseenSettings), pair.Name) {
			s.Set(pair.Name, pair.Value)
		}
	}
	s.setScenarioDefaults()
	for _, one := range setup.Settings {
		s.Set(one.Name, one.Value)
	}
	s.settleSettings()
	s.Limits = append(s.Limits, setup.Limits...)
	if setup.Usual {
		return s.Plan
	}
	if d.oneIn(2) && !setup.Steady {
		s.drawChances()
	}
	for _, limit := range unseenLimits() {
		if d.oneIn(4) && !slices.Contains(setup.UsualLimits, limit) {
			s.Limits = append(s.Limits, plan.Limit{Name: limit.String(), Value: max(1<<d.below(10), limit.Least())})
		}
	}
	return s.Plan
}

func (s *swarm) setScenarioDefaults() {
	defaults := []string{
		"durability=fsync", "message.max.bytes=65536", "group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=2",
		"transaction.state.log.num.partitions=2", "share.coordinator.state.topic.num.partitions=2",
	}
	if s.Brokers() > 1 {
		keep := s.Brokers()
		if s.Apart {
			keep -= s.Voters
		}
		defaults = append(defaults, "controller.quorum.fetch.timeout.ms=1000", "controller.quorum.election.timeout.ms=300",
			"broker.session.timeout.ms=2000", "broker.heartbeat.interval.ms=400", "replica.lag.time.max.ms=2000", "replica.fetch.backoff.ms=50",
			"auto.leader.rebalance.enable=false", "default.replication.factor="+strconv.Itoa(min(keep, 3)))
	}
	for _, pair := range defaults {
		name, value, _ := strings.Cut(pair, "=")
		s.Set(name, value)
	}
}
