package kernel

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

func TestFastClockFiresTimersEarlyAndInOrder(t *testing.T) {
	const ms = task.Instant(time.Millisecond)
	k := New(env.Random{})
	n := k.Add()
	loop := n.Start()
	var got []task.Instant
	for _, deadline := range []task.Instant{5 * ms, 1010 * ms, 3010 * ms, 3020 * ms, 3123 * ms} {
		loop.At(deadline, func() {
			if loop.Now() != deadline {
				t.Errorf("the timer for %d fires at %d", deadline, loop.Now())
			}
			got = append(got, k.Now()/ms)
		})
	}
	k.At(10*ms, func() { n.SpeedUpClock(1000, 3*time.Millisecond) })
	k.At(26*ms, func() { n.SpeedUpClock(100, time.Second) })
	k.Run(5000 * ms)
	if want := []task.Instant{5, 11, 13, 23, 27}; !slices.Equal(got, want) {
		t.Errorf("got the times %v, want %v", got, want)
	}
	n.Kill()
	loop = n.Start()
	k.Run(k.Now() + ms)
	if loop.Now() > k.Now() {
		t.Errorf("the next process has the time %d, want at most %d", loop.Now(), k.Now())
	}
}
