// Package groups has the scenarios about consumer groups and committed offsets.
package groups

import "barnabas/sim/scenario"

// All returns the scenarios.
func All() []scenario.Scenario {
	return nil
}
