package adaptive

import (
	"testing"
	"time"

	"barnabas/core/task"
)

func TestTimeout(t *testing.T) {
	const s = time.Second
	timeout, now := Timeout{Base: 2 * s}, task.Instant(0)
	for _, step := range []struct {
		name                string
		after, waited, want time.Duration
	}{
		{"a short wait", s, s, 2 * s},
		{"an expiry", 2 * s, 2 * s, 4 * s},
		{"a concurrent expiry", 0, 2 * s, 4 * s},
		{"a long stall", time.Hour, time.Hour, 8 * s},
		{"a short wait between slow ones", shrinkDelay, 0, 8 * s},
		{"a slow wait after an idle time", time.Hour, 3 * s, 8 * s},
		{"a nearly expired wait", 7 * s, 7 * s, 14 * s},
		{"another expiry", 14 * s, 14 * s, 28 * s},
		{"the limit", 28 * s, 28 * s, MaxTimeout},
		{"a faster disk", MaxTimeout + shrinkDelay, 3 * s, 6 * s},
		{"a healthy disk", s, time.Millisecond, 2 * s},
	} {
		now = now.Add(step.after)
		timeout.Observe(now, step.waited)
		if got := timeout.Duration(); got != step.want {
			t.Fatalf("after %s: got %v, want %v", step.name, got, step.want)
		}
	}
}
