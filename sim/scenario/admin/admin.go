// Package admin has the scenarios about topics, settings and what tools ask.
package admin

import "barnabas/sim/scenario"

// All returns the scenarios.
func All() []scenario.Scenario {
	return nil
}
