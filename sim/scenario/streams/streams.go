// Package streams has the scenarios about the groups of Kafka Streams.
package streams

import "barnabas/sim/scenario"

// All returns the scenarios.
func All() []scenario.Scenario {
	return nil
}
