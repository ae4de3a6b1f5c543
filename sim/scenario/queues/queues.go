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
		{Name: "queues-records", Doc: "members take and acknowledge records in any order, while locks end and leaders change", Setup: baseSetup, Play: basicDelivery},
		{Name: "queues-limits", Doc: "a group has as many records as it may, among transactions and deleted records", Setup: baseSetup, Play: limits},
		{Name: "queues-retries", Doc: "records wait before their next try, and those that are given up are copied", Setup: retriesSetup, Play: retries},
		{Name: "queues-offsets", Doc: "groups begin where their settings say, and their offsets are altered and deleted", Setup: baseSetup, Play: offsets},
		{Name: "queues-waiting", Doc: "fetches wait for records, and each thing happens that should wake them", Setup: longPollSetup, Play: longPolls},
		{Name: "queues-outages", Doc: "a queue goes on while its leader, its share coordinator or its dead letters are away", Setup: outagesSetup, Play: outages},
		{Name: "queues-states", Doc: "share states are begun, written, read and deleted, while their log is pruned", Setup: coordinatorSetup, Play: shareCoordinator},
		{Name: "queues-members", Doc: "members of a share group come, go and change their topics", Setup: membersSetup, Play: members},
		{Name: "queues-power-loss", Doc: "a power loss takes records that a share group has acknowledged", Setup: powerLossSetup, Play: powerLoss},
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
