package coordinator

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// A timer that fires late because the process was paused is extended by the pause, up to a bound.
func TestTimerExtensionAfterPauseIsBounded(t *testing.T) {
	for _, pause := range []time.Duration{2 * stallThreshold, maxStallExtension, 10 * maxStallExtension} {
		loop := task.NewLoop(0, nil)
		s := &Shard[Machine]{coordinator: New(env.Env{Loop: loop}, Options[Machine]{})}
		due := loop.Now().Add(time.Second)
		s.At(due, func() { t.Errorf("pause of %v: the timer fired without an extension", pause) })
		loop.Step(due.Add(pause), nil, nil)
		if got, want := loop.NextDeadline().Sub(loop.Now()), min(pause, maxStallExtension); got != want {
			t.Errorf("pause of %v: got an extension of %v, want %v", pause, got, want)
		}
	}
}
