// Package queues has the scenarios for share groups (KIP-932).
package queues

import (
	"strconv"
	"time"

	"barnabas/sim/scenario"
)

// All returns the scenarios.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "queues-records", Doc: "members acquire and acknowledge records in any order, while locks expire and leaders change", Setup: baseSetup, Play: basicDelivery},
		{Name: "queues-limits", Doc: "a share group reaches its record lock limit, among transactions and deleted records", Setup: baseSetup, Play: limits},
		{Name: "queues-retries", Doc: "records back off between deliveries, and finally go to the dead-letter topic", Setup: retriesSetup, Play: retries},
		{Name: "queues-offsets", Doc: "share groups start at their configured offsets, which are then altered and deleted", Setup: baseSetup, Play: offsets},
		{Name: "queues-waiting", Doc: "long-polling fetches complete on every event that should wake them", Setup: longPollSetup, Play: longPolls},
		{Name: "queues-outages", Doc: "a share partition survives outages of its leader, share coordinator or dead-letter topic", Setup: outagesSetup, Play: outages},
		{Name: "queues-states", Doc: "share state is initialized, written, read and deleted, while its log is pruned", Setup: coordinatorSetup, Play: shareCoordinator},
		{Name: "queues-members", Doc: "members of a share group join, leave and change subscriptions", Setup: membersSetup, Play: members},
		{Name: "queues-power-loss", Doc: "a power loss removes records that a share group has acknowledged", Setup: powerLossSetup, Play: powerLoss},
		{Name: "queues-dead-letters", Doc: "dead-letter topics are named by groups, forbidden, or too small for the records", Setup: deadLettersSetup, Play: deadLetterTopics},
	}
}

// baseSetup usually chooses a single broker. It allows very short and very long locks.
func baseSetup(d *scenario.Draws) scenario.Setup {
	return withLockBounds(scenario.Setup{Brokers: scenario.Pick(d, 1, 1, 3)})
}

// withLockBounds allows very short and very long lock durations.
func withLockBounds(s scenario.Setup) scenario.Setup {
	return s.With("group.share.min.record.lock.duration.ms", "1000", "group.share.max.record.lock.duration.ms", millis(longLock))
}

// longLock outlasts every scenario.
const longLock = 20 * time.Minute

func millis(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }

// durationConfig returns a broker config as a duration, or 0.
func durationConfig(r *scenario.Run, configName string) time.Duration {
	n, _ := strconv.Atoi(r.Setting(configName))
	return time.Duration(n) * time.Millisecond
}

// randomDuration returns a random duration from lowest to highest milliseconds.
func randomDuration(r *scenario.Run, lowest, highest int) time.Duration {
	return time.Duration(r.Between(lowest, highest)) * time.Millisecond
}

// action is a step that a walk may take, with a relative weight.
type action struct {
	weight int
	run    func()
}

func randomAction(r *scenario.Run, steps []action) func() {
	var all []func()
	for _, s := range steps {
		for range s.weight {
			all = append(all, s.run)
		}
	}
	return scenario.Pick(r, all...)
}
