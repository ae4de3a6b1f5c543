// Package transactions has the scenarios about transactions and idempotent producers.
package transactions

import "barnabas/sim/scenario"

// All returns the scenarios.
func All() []scenario.Scenario {
	return nil
}
