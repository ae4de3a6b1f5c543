package planinfo

import (
	"time"

	"barnabas/sim/plan"
)

// MaxCleanupInterval is the longest delay of a periodic cleanup that is worth simulating in a cluster.
const MaxCleanupInterval = 2 * time.Second

// cleanupConfigs are the delays of all periodic cleanup.
var cleanupConfigs = []string{
	"log.retention.check.interval.ms", "log.segment.delete.delay.ms", "log.cleaner.backoff.ms",
	"producer.id.expiration.check.interval.ms", "offsets.retention.check.interval.ms",
	"transaction.remove.expired.transaction.cleanup.interval.ms",
}

// SlowCleanupConfigs returns the configs that delay some cleanup by more than MaxCleanupInterval.
func SlowCleanupConfigs(p *plan.Plan) (names []string) {
	for _, name := range cleanupConfigs {
		if value := p.Value(name); value == "" || ParseMillis(value) > MaxCleanupInterval {
			names = append(names, name)
		}
	}
	return names
}

// CleanupDelay reports whether the run ends with the check for garbage, and returns the sum of its
// slow cleanup intervals. A plan asks for that check by setting every interval. Only a single broker
// may have slow ones, of up to an hour.
func CleanupDelay(p *plan.Plan) (sum time.Duration, checksGarbage bool) {
	for _, name := range SlowCleanupConfigs(p) {
		value := p.Value(name)
		if value == "" || p.Brokers() > 1 || ParseMillis(value) > time.Hour {
			return 0, false
		}
		sum += ParseMillis(value)
	}
	return sum, !p.Lean
}
