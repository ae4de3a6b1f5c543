// Package queues has the scenarios about share groups.
package queues

import (
	"strconv"
	"time"

	"barnabas/sim/scenario"
)

// All returns the scenarios.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "queues-records", Doc: "members take and acknowledge records in any order, while locks end and leaders change", Setup: cluster, Play: plain},
		{Name: "queues-limits", Doc: "a group has as many records as it may, among transactions and deleted records", Setup: cluster, Play: limits},
		{Name: "queues-retries", Doc: "records wait before their next try, and those that are given up are copied", Setup: withRetries, Play: retries},
		{Name: "queues-offsets", Doc: "groups begin where their settings say, and their offsets are altered and deleted", Setup: cluster, Play: offsets},
		{Name: "queues-waiting", Doc: "fetches wait for records, and each thing happens that should wake them", Setup: forWaiting, Play: waiting},
		{Name: "queues-outages", Doc: "a queue goes on while its leader, its share coordinator or its dead letters are away", Setup: forOutages, Play: outages},
		{Name: "queues-states", Doc: "share states are begun, written, read and deleted, while their log is pruned", Setup: forStates, Play: states},
		{Name: "queues-members", Doc: "members of a share group come, go and change their topics", Setup: forMembers, Play: members},
		{Name: "queues-power-loss", Doc: "a power loss takes records that a share group has acknowledged", Setup: forPowerLoss, Play: powerLoss},
	}
}

// cluster draws mostly a single broker. It lets groups have short locks and very long ones.
func cluster(d *scenario.Draws) scenario.Setup {
	return withLocks(scenario.Setup{Brokers: scenario.Pick(d, 1, 1, 3)})
}

// withLocks allows very short and very long lock durations.
func withLocks(s scenario.Setup) scenario.Setup {
	return s.With("group.share.min.record.lock.duration.ms", "1000", "group.share.max.record.lock.duration.ms", millis(longLock))
}

// longLock outlasts every scenario.
const longLock = 20 * time.Minute

func millis(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }

// durationOf returns a setting of the brokers, or 0.
func durationOf(r *scenario.Run, setting string) time.Duration {
	n, _ := strconv.Atoi(r.Setting(setting))
	return time.Duration(n) * time.Millisecond
}

// drawSpan draws a time between so many milliseconds.
func drawSpan(r *scenario.Run, least, most int) time.Duration {
	return time.Duration(r.Between(least, most)) * time.Millisecond
}

// step is something that a walk may do, and how often it does that beside its other steps.
type step struct {
	weight int
	do     func()
}

func drawStep(r *scenario.Run, steps []step) func() {
	var all []func()
	for _, s := range steps {
		for range s.weight {
			all = append(all, s.do)
		}
	}
	return scenario.Pick(r, all...)
}
