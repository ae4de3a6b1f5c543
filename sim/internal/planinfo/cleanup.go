package planinfo

import (
	"time"

	"barnabas/sim/plan"
)

// MaxCleanupInterval is the longest delay of a periodic cleanup that is worth simulating.
const MaxCleanupInterval = 2 * time.Second

// SlowCleanupConfigs returns the configs that delay some cleanup by more than MaxCleanupInterval.
func SlowCleanupConfigs(p *plan.Plan) (names []string) {
	for _, name := range []string{
		"log.retention.check.interval.ms", "log.segment.delete.delay.ms", "log.cleaner.backoff.ms",
		"producer.id.expiration.check.interval.ms", "offsets.retention.check.interval.ms",
		"transaction.remove.expired.transaction.cleanup.interval.ms",
	} {
		if value := p.Value(name); value == "" || ParseMillis(value) > MaxCleanupInterval {
			names = append(names, name)
		}
	}
	return names
}
