// Package groups has the scenarios for classic groups, consumer groups and committed offsets.
//
// Most are random walks over one model (model.go), and differ in their actions. The model covers
// both protocols, the migration between them, the offsets and every timeout. After each request it
// is compared with the response and with the group's description.
package groups

import (
	"strconv"
	"time"

	"barnabas/sim/scenario"
)

// All returns the scenarios.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "groups-classic", Doc: "classic members join, sync, leave and time out", Setup: timeoutSetup, Play: classicWalk},
		{Name: "groups-consumer", Doc: "consumer-protocol members change subscriptions and reconcile their assignments", Setup: timeoutSetup, Play: consumerWalk},
		{Name: "groups-mixed", Doc: "members of both protocols share a group, which is upgraded and downgraded", Setup: migrationSetup, Play: mixedWalk},
		{Name: "groups-offsets", Doc: "offsets of several groups are committed, fetched and deleted", Setup: offsetsSetup, Play: offsetsWalk},
		{Name: "groups-expiry", Doc: "offsets and groups expire by each retention rule, neither early nor late", Setup: expirySetup, Play: expiryWalk},
		{Name: "groups-failover", Doc: "a coordinator loses its followers or its leadership while requests are pending", Setup: failoverSetup, Play: failover},
		{Name: "groups-large", Doc: "a group has very many partitions, or members with oversized metadata", Setup: largeSetup, Play: largeGroup},
		{Name: "groups-full-journal", Doc: "a coordinator moves while its requests wait for journal space", Setup: fullJournalSetup, Play: fullJournal},
		{Name: "groups-types", Doc: "a group ID is used by each pair of group types, and invalid joins create nothing", Setup: typesSetup, Play: mixTypes},
		{Name: "groups-memory", Doc: "at the limit of client state, new clients are rejected and existing ones continue", Setup: memoryLimitSetup, Play: memoryLimit},
		{Name: "groups-corruption", Doc: "a coordinator skips the corrupt only copy of a commit", Setup: corruptionSetup, Play: corruptCommit},
		{Name: "groups-recovery", Doc: "recover-quorum ends memberships and open transactions, and keeps committed offsets", Setup: recoverySetup, Play: newHistory},
	}
}

// Member timeouts are multiples of a unit. With the short unit they expire during a run, and with
// the long one they do not.
const (
	shortUnit = time.Second
	longUnit  = 100 * time.Second
)

// The bounds of session and rebalance timeouts, in units.
const (
	minSession, maxSession     = 10, 40
	minRebalance, maxRebalance = 6, 20
)

// timeoutSetup usually chooses a single broker, for which long waits are cheap to simulate.
func timeoutSetup(d *scenario.Draws) scenario.Setup {
	if d.OneIn(5) {
		return baseSetup(d, 3, longUnit)
	}
	return baseSetup(d, 1, shortUnit).With("group.initial.rebalance.delay.ms", scenario.Pick(d, "0", "0", "3000", "4500"))
}

func migrationSetup(d *scenario.Draws) scenario.Setup {
	return timeoutSetup(d).With("group.consumer.migration.policy",
		scenario.Pick(d, "bidirectional", "bidirectional", "bidirectional", "bidirectional", "bidirectional", "upgrade", "downgrade", "disabled"))
}

func offsetsSetup(d *scenario.Draws) scenario.Setup {
	return baseSetup(d, scenario.Pick(d, 1, 3), longUnit).With("offsets.topic.num.partitions", scenario.Pick(d, "2", "3"))
}

func expirySetup(d *scenario.Draws) scenario.Setup {
	return baseSetup(d, 1, longUnit).With("offsets.retention.minutes", "1", "offsets.retention.check.interval.ms", scenario.Pick(d, "1000", "2500"))
}

func failoverSetup(d *scenario.Draws) scenario.Setup {
	return baseSetup(d, 3, longUnit).With("offsets.commit.timeout.ms", scenario.Pick(d, "400", "600"), "group.max.size", "9")
}

func largeSetup(d *scenario.Draws) scenario.Setup {
	return baseSetup(d, 1, longUnit).With("group.max.size", "9", "group.consumer.max.size", "9",
		"journal.segment.bytes", "1048576", "journal.max.bytes", "8388608", "journal.commit.max.bytes", "524288", "journal.checkpoint.bytes", "1048576",
		"group.consumer.assignment.interval.ms", scenario.Pick(d, "1000", "3000"))
}

// baseSetup chooses the configs that the model reads, and those that make __consumer_offsets
// compact quickly.
func baseSetup(d *scenario.Draws, brokers int, unit time.Duration) scenario.Setup {
	lowest, highest := formatMillis(minSession*unit), formatMillis(maxSession*unit)
	return scenario.Setup{Brokers: brokers}.With(
		"default.replication.factor", "1", "offsets.topic.num.partitions", "1", "offset.metadata.max.bytes", scenario.Pick(d, "6", "40"),
		"group.min.session.timeout.ms", lowest, "group.max.session.timeout.ms", highest, "group.max.size", scenario.Pick(d, "3", "4", "6"),
		"group.consumer.min.session.timeout.ms", lowest, "group.consumer.max.session.timeout.ms", highest,
		"group.consumer.session.timeout.ms", formatMillis(time.Duration(d.Between(20, maxSession))*unit),
		"group.consumer.min.heartbeat.interval.ms", "1000", "group.consumer.heartbeat.interval.ms", scenario.Pick(d, "2000", "5000"),
		"group.consumer.max.size", scenario.Pick(d, "3", "5", "6"), "group.consumer.migration.policy", "bidirectional",
		"group.consumer.assignors", scenario.Pick(d, "uniform,range", "uniform,range", "range,uniform", "uniform"),
		"log.roll.ms", scenario.Pick(d, "100", "3000"), "log.cleaner.min.cleanable.ratio", "0.01",
		"log.cleaner.delete.retention.ms", scenario.Pick(d, "0", "86400000"),
	)
}

func formatMillis(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }
