package env

import (
	"math"
	"slices"

	"barnabas/core/task"
)

// UptimeClock compares the wall clock with the uptime of a node, which is summed over all its runs
// (rule S61). A node cannot tell an outage from a clock that was set ahead. So a step of
// the wall clock adds to the age of data only once the node has run for the data's whole retention
// period since the step. The data has then expired by either clock. Nothing is appended during an
// outage, so a log still holds only the records of one period of uptime.
type UptimeClock struct {
	env       *Env
	startedAt task.Instant
	state     UptimeState // with the uptime at startedAt
}

// UptimeState is what an UptimeClock needs from the previous run. All values are milliseconds.
type UptimeState struct {
	Uptime int64
	Offset int64 // the wall clock minus the uptime
	// Steps has the earlier offsets. Invariant: both fields ascend, and each offset is below Offset.
	Steps []ClockStep
}

// ClockStep is a forward step of the wall clock, or an outage.
type ClockStep struct {
	Uptime int64 // when it was noticed
	Offset int64 // the offset before it
}

const (
	// MaxClockStepMs is the largest step that is trusted at once. It must exceed the interval at which
	// the state is saved, because the uptime after the last save looks like an outage.
	MaxClockStepMs = 10 * 60_000
	// maxClockSteps bounds UptimeState.Steps.
	maxClockSteps = 64
)

// ResumeUptime returns a clock that continues from the state of the previous run. A short outage
// counts as uptime.
func ResumeUptime(e *Env, saved UptimeState) *UptimeClock {
	c := &UptimeClock{env: e, startedAt: e.Loop.Now(), state: saved}
	c.state.Steps = slices.Clone(saved.Steps)
	if gap := int64(e.Clock.Wall()) - c.uptime() - saved.Offset; gap > 0 && gap <= MaxClockStepMs {
		c.state.Uptime += gap
	}
	// Setting the clock back can hide an outage. Unless that has undone whole steps, the rest of the
	// last one may be new.
	uptime := c.observe()
	isUndone := func(step ClockStep) bool {
		return max(step.Offset-c.state.Offset, c.state.Offset-step.Offset) <= MaxClockStepMs
	}
	isSetBack := c.state.Offset < saved.Offset
	if steps := c.state.Steps; isSetBack && len(steps) > 0 && !slices.ContainsFunc(saved.Steps, isUndone) {
		steps[len(steps)-1].Uptime = uptime
	}
	return c
}

// NewUptimeState returns the state of a node that is known to have run until the given time.
func NewUptimeState(e *Env, until Timestamp) UptimeState {
	return UptimeState{Offset: int64(until) - e.skippedMs()}
}

func (e *Env) skippedMs() int64 {
	if e.SkippedMs == nil {
		return 0
	}
	return e.SkippedMs()
}

func (c *UptimeClock) uptime() int64 {
	return c.state.Uptime + c.env.Loop.Now().Sub(c.startedAt).Milliseconds() + c.env.skippedMs()
}

// observe records a step of the wall clock, and returns the uptime.
func (c *UptimeClock) observe() (uptime int64) {
	s, uptime := &c.state, c.uptime()
	offset := int64(c.env.Clock.Wall()) - uptime
	switch {
	case offset > s.Offset+MaxClockStepMs:
		s.Steps, s.Offset = append(s.Steps, ClockStep{uptime, s.Offset}), offset
		s.mergeSteps()
	case offset < s.Offset-MaxClockStepMs: // the clock was set back, which undoes the steps beyond it
		s.Steps = slices.DeleteFunc(s.Steps, func(step ClockStep) bool { return step.Offset >= offset-MaxClockStepMs })
		s.Offset = offset
	}
	return uptime
}

// mergeSteps keeps the number of steps bounded. It postpones one step to its successor, which only
// delays expiry. It chooses the step whose delay is smallest in relation to the age of the data.
func (s *UptimeState) mergeSteps() {
	if len(s.Steps) <= maxClockSteps {
		return
	}
	closest, lowestCost := 0, int64(math.MaxInt64)
	for i, since := 0, int64(0); i+1 < len(s.Steps); i, since = i+1, s.Steps[i].Uptime {
		delay, age := s.Steps[i+1].Uptime-since, s.Steps[len(s.Steps)-1].Uptime-since
		if cost := 1000 * delay / max(age, 1); cost < lowestCost {
			closest, lowestCost = i, cost
		}
	}
	s.Steps[closest].Uptime = s.Steps[closest+1].Uptime
	s.Steps = slices.Delete(s.Steps, closest+1, closest+2)
}

// UnconfirmedMs returns by how much the wall clock has gained on the uptime during the last periodMs
// of uptime. Data with that retention period may be younger than it seems by as much.
func (c *UptimeClock) UnconfirmedMs(periodMs int64) int64 {
	uptime := c.observe()
	for _, step := range c.state.Steps {
		if uptime-step.Uptime < periodMs {
			return max(int64(c.env.Clock.Wall())-uptime-step.Offset, 0)
		}
	}
	return 0
}

// State returns the state for the next run.
func (c *UptimeClock) State() UptimeState {
	uptime := c.observe()
	return UptimeState{Uptime: uptime - c.env.skippedMs(), Offset: c.state.Offset, Steps: slices.Clone(c.state.Steps)}
}
