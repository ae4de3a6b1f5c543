package env

import (
	"testing"

	"barnabas/core/task"
)

// handClock is a wall clock whose uptime passes only by hand.
type handClock struct{ wall, skipped int64 }

func (c *handClock) Wall() Timestamp { return Timestamp(c.wall) }

func (c *handClock) env() *Env {
	return &Env{Loop: new(task.Loop), Clock: c, SkippedMs: func() int64 { return c.skipped }}
}

// A broker that runs for an hour each day must neither expire a record before the retention has
// passed in uptime, nor keep it much longer, although it has more outages than the state holds.
func TestUptimeClockAcrossManyOutages(t *testing.T) {
	const hour, retention = 3_600_000, 100 * 3_600_000
	clock := new(handClock)
	state := NewUptimeState(clock.env(), 0)
	var written []int64 // the timestamp of a record from the start of each run
	for run := range 300 {
		c := ResumeUptime(clock.env(), state)
		written = append(written, clock.wall)
		clock.wall, clock.skipped = clock.wall+hour, clock.skipped+hour
		cutoff := clock.wall - retention - c.UnconfirmedMs(retention)
		for earlier, timestamp := range written {
			age, isExpired := int64(run+1-earlier)*hour, timestamp < cutoff
			if isExpired && age < retention || !isExpired && age > retention+retention/4 {
				t.Fatalf("run %d: a record with %d hours of uptime: expired is %t", run, age/hour, isExpired)
			}
		}
		if state = c.State(); len(state.Steps) > maxClockSteps {
			t.Fatalf("steps: got %d, want at most %d", len(state.Steps), maxClockSteps)
		}
		clock.wall += 23 * hour
	}
}

func TestCorrectedClockDelaysNothing(t *testing.T) {
	clock := new(handClock)
	c := ResumeUptime(clock.env(), UptimeState{})
	for _, wall := range []int64{MaxClockStepMs + 1, 0} {
		if clock.wall = wall; c.UnconfirmedMs(1e6) != wall {
			t.Errorf("unconfirmed time: got %d, want %d", c.UnconfirmedMs(1e6), wall)
		}
	}
}

// A clock that was ahead is corrected while the node is down. What remains of its step is an outage.
func TestCorrectionHidesNoOutage(t *testing.T) {
	const day, week = 86_400_000, 7 * 86_400_000
	for _, outage := range []int64{0, 10 * day} {
		clock := new(handClock)
		c := ResumeUptime(clock.env(), UptimeState{})
		clock.wall += 2 * day // an earlier outage, which is confirmed by the end of the test
		c.State()
		clock.wall += 400 * day
		c.State()
		clock.wall, clock.skipped = clock.wall+6*day, 6*day
		state := c.State()
		clock.wall += outage - 400*day
		c = ResumeUptime(clock.env(), state)
		clock.wall, clock.skipped = clock.wall+2*day, 8*day
		if got := c.UnconfirmedMs(week); got != outage {
			t.Errorf("unconfirmed time: got %d, want %d", got, outage)
		}
	}
}
