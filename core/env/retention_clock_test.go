package env_test

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// A forward clock jump ages nothing until the clock has run steadily for the retention period.
func TestClockJumpExpiresNothing(t *testing.T) {
	const year, kept = 365 * 24 * time.Hour, 10 * time.Hour
	var a env.RetentionClock
	at, wall := task.Instant(0), env.Timestamp(1_700_000_000_000)
	a.Begin(at, wall)
	pass := func(set time.Duration) env.Timestamp {
		at, wall = at.Add(time.Hour), wall+env.Timestamp((time.Hour+set).Milliseconds())
		return a.Now(at, wall, kept)
	}
	begun := wall
	for i, set := range []time.Duration{0, 10 * year, 0, 0, 30 * time.Second, 0, -10 * year, 0, 2 * time.Hour, 0} {
		if age := time.Duration(pass(set)-begun) * time.Millisecond; age > time.Duration(i+1)*time.Hour+time.Minute {
			t.Errorf("after %d hours the retention age is %v", i+1, age)
		}
	}
	for range 10 {
		pass(0)
	}
	if now := pass(0); now != wall {
		t.Errorf("the retention clock still lags the correct wall clock by %v", time.Duration(wall-now)*time.Millisecond)
	}
}
