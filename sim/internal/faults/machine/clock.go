package machine

import (
	"time"

	"barnabas/core/env"
)

const wallEpochMillis = 1_700_000_000_000

// WallMillis returns the time of an accurate wall clock, in milliseconds.
func (c *Cluster) WallMillis() int64 { return wallEpochMillis + int64(c.Now()/1e6) }

// clock is a broker's wall clock: virtual time since a fixed date, plus any injected skew.
type clock struct{ broker *Broker }

func (c clock) Wall() env.Timestamp {
	skew := c.broker.clockShift + c.broker.ClockMistake.Milliseconds()
	c.broker.cluster.ClockRead(c.broker.ID, skew)
	return env.Timestamp(c.broker.cluster.WallMillis() + skew)
}

// skippedTime is the broker's env.Env.SkippedMs.
func (b *Broker) skippedTime() int64 { return b.skippedMs }

// SkipTime is ShiftClock for time that has really passed, and so counts as uptime (rule S61).
func (b *Broker) SkipTime(shift time.Duration) {
	b.skippedMs += max(shift.Milliseconds()-b.clockShift, 0)
	b.ShiftClock(shift)
}

// ClockShift returns what ShiftClock has set.
func (b *Broker) ClockShift() time.Duration { return time.Duration(b.clockShift) * time.Millisecond }

// ShiftClock sets the error of the wall clock, which may be 0. The monotonic clock is unaffected.
func (b *Broker) ShiftClock(by time.Duration) {
	c := b.cluster
	b.clockShift = by.Milliseconds()
	c.MinClockShift, c.MaxClockShift = min(c.MinClockShift, b.clockShift), max(c.MaxClockShift, b.clockShift)
	c.MaxSharedClockShift = max(c.MaxSharedClockShift, b.clockShift)
}
