package env

import (
	"time"

	"barnabas/core/task"
)

// RetentionClock protects time-based retention from wall-clock jumps. If the clock is set years
// ahead, everything would seem to expire at once. RetentionClock subtracts forward jumps until the
// clock has run steadily for a whole retention period, after which the data has expired by either
// clock.
type RetentionClock struct {
	lastWall  Timestamp // at the last call
	lastCheck task.Instant
	lastJump  task.Instant // when the last jump was detected
	jumpMs    int64        // accumulated forward jumps
}

// maxClockDriftMs is the largest difference between wall-clock and monotonic progress that does not
// count as a jump.
const maxClockDriftMs = 60_000

// Begin sets the reference time. Call it before Now.
func (a *RetentionClock) Begin(now task.Instant, wall Timestamp) {
	*a = RetentionClock{lastWall: wall, lastCheck: now}
}

// Now returns the wall-clock time to use for data with the retention period kept.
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

// ExpiryHost is the host of state that expires, and that other nodes have too.
type ExpiryHost interface {
	Now() task.Instant
	Wall() Timestamp
	// LimitExpiry moves the time at which ages are measured back, so that only state expires that the
	// other nodes would expire too.
	LimitExpiry(now Timestamp) Timestamp
}

// ExpiryTime is Now with the host's clocks, and within its limit.
func (a *RetentionClock) ExpiryTime(host ExpiryHost, kept time.Duration) Timestamp {
	return host.LimitExpiry(a.Now(host.Now(), host.Wall(), kept))
}
