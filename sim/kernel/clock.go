package kernel

import (
	"time"

	"barnabas/core/task"
)

// monotonicClock is the clock of one process. Its zero value shows the kernel's time.
type monotonicClock struct {
	ahead       time.Duration // gained before from
	from, until task.Instant  // the latest period in which it runs fast
	factor      task.Instant
}

// read returns what the clock shows at the kernel's time now.
func (c *monotonicClock) read(now task.Instant) task.Instant {
	fast := min(max(now, c.from), c.until) - c.from
	return now.Add(c.ahead) + fast*(c.factor-1)
}

// timeOf returns the kernel's earliest time at which the clock shows at least the deadline. For a
// deadline that has passed, it returns some time in the past.
func (c *monotonicClock) timeOf(deadline task.Instant) task.Instant {
	sinceFrom, period := deadline.Add(-c.ahead)-c.from, c.until-c.from
	if sinceFrom <= 0 || sinceFrom > period*c.factor {
		return c.from + sinceFrom - max(min(sinceFrom, period), 0)*(c.factor-1)
	}
	return c.from + (sinceFrom+c.factor-1)/c.factor
}

// SpeedUpClock lets the monotonic clock of the current process run factor times as fast for a while, so
// that its timeouts expire early. The clock keeps what it has gained, and Loop().Now() then exceeds the
// kernel's time.
func (n *Node) SpeedUpClock(factor int64, d time.Duration) {
	now := n.Kernel.now
	n.clock = monotonicClock{ahead: n.clock.read(now).Sub(now), from: now, until: now.Add(d), factor: task.Instant(factor)}
	n.Poke() // the next step was scheduled by the former rate
}
