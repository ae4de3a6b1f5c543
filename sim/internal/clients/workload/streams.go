package workload

import (
	"barnabas/core/env"
	"barnabas/sim/kernel"
)

// The random streams of the workloads. Changing a number changes the digest of every run that uses
// it.
const (
	StreamAPIChecker     env.Stream = kernel.StreamWorkload + 11
	StreamRacingAdmin    env.Stream = kernel.StreamWorkload + 13
	StreamSASLUser       env.Stream = kernel.StreamWorkload + 16
	StreamCompactedTopic env.Stream = env.StreamSimulator + 260
	StreamTopicModel     env.Stream = env.StreamSimulator + 300
	StreamACLUser        env.Stream = env.StreamSimulator + 310
	StreamHealthCheck    env.Stream = env.StreamSimulator + 345
)
