package shrink

import (
	"time"

	"barnabas/sim/plan"
)

// This file keeps former exported names compiling.

// Deprecated: Use Minimize.
func Minimise(p *plan.Plan, at time.Duration, o Options) (smallest *plan.Plan, runs int) {
	return Minimize(p, at, o)
}
