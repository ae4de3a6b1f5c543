package sim

import (
	"time"

	"barnabas/core/task"
)

// processStart is the origin of wallClock. Nothing else depends on it.
var processStart = time.Now()

// wallClock is the simulator's only use of real time. It measures how long a run takes.
func wallClock() task.Instant { return task.Instant(time.Since(processStart)) }
