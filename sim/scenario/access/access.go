// Package access has the scenarios about ACLs, users, quotas and connections.
package access

import "barnabas/sim/scenario"

// All returns the scenarios.
func All() []scenario.Scenario {
	return nil
}
