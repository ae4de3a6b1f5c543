package simworld

import (
	"barnabas/core/config"
)

// This file keeps former exported names compiling.

// Deprecated: Use ControllerPort.
const MeetingPort = ControllerPort

// Deprecated: Use ClusterConfigs.
func Place(id int, voters []int, keeps bool) (pairs []config.Pair) {
	return ClusterConfigs(id, voters, keeps)
}
