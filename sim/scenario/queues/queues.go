// Package queues has the scenarios about share groups.
package queues

import "barnabas/sim/scenario"

// All returns the scenarios.
func All() []scenario.Scenario {
	return nil
}
