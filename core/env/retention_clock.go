package env

import (
	"time"

	"barnabas/core/task"
)

// RetentionClock guards what is removed when it is old by the time of day. That clock may be set while a process runs, by ten years forward, and then
// everything seems old at once. What it was set forward is taken off all ages, until the clock has gone on evenly for as long as things are
// kept: what is old by then is old by any clock.
type RetentionClock struct {
	lastWall  Timestamp // as of the last look
	lastCheck task.Instant
	lastJump  task.Instant // when the clock was found to be set
	jumpMs    int64        // milliseconds that it was set forward since
}

// maxClockDriftMs is how far, in milliseconds, the time of day may go another way than the loop's time between two looks.
const maxClockDriftMs = 60_000

// Begin notes the time. It comes before the first look.
func (a *RetentionClock) Begin(now task.Instant, wall Timestamp) {
	*a = RetentionClock{lastWall: wall, lastCheck: now}
}

// Now returns the time of day by which the age of things counts that are kept for so long.
func (a *RetentionClock) Now(now task.Instant, wall Timestamp, kept time.Duration) Timestamp {
	drift := int64(wall-a.lastWall) - now.Sub(a.lastCheck).Milliseconds()
	a.lastWall, a.lastCheck = wall, now
	switch {
	case drift > maxClockDriftMs || drift < -maxClockDriftMs:
		a.jumpMs, a.lastJump = max(0, a.jumpMs+drift), now
	case now.Sub(a.lastJump) >= kept:
		a.jumpMs = 0
	}
	return wall - Timestamp(a.jumpMs)
}
