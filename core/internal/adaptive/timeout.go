package adaptive

import (
	"time"

	"barnabas/core/mutant"
	"barnabas/core/task"
)

const (
	// MaxTimeout bounds the growth. It is the default request timeout of Kafka's clients.
	MaxTimeout = 30 * time.Second
	// shrinkDelay is how long a grown timeout outlasts the last wait that needed it, so that quick
	// operations between slow ones do not undo the growth.
	shrinkDelay = 30 * time.Second
)

// Timeout is twice the longest recent wait, and at least Base.
type Timeout struct {
	Base time.Duration

	grown    time.Duration
	shrinkAt task.Instant
}

// Duration returns the timeout for a wait that begins now.
func (t *Timeout) Duration() time.Duration { return max(t.Base, t.grown) }

// Observe records a wait that has just completed or expired. One wait at most doubles the timeout,
// so a single long stall has little effect. Waits that expire together double it only once.
func (t *Timeout) Observe(now task.Instant, waited time.Duration) {
	if mutant.On(mutant.TimeoutsNeverGrow) {
		return
	}
	current := t.Duration()
	needed := 2 * min(waited, current, MaxTimeout/2)
	switch {
	case needed > current/2:
		t.grown = max(t.grown, needed)
		t.shrinkAt = now.Add(t.grown + shrinkDelay) // the next slow wait may take that long to end
	case now >= t.shrinkAt:
		t.grown = needed
	}
}

// Reset undoes the growth. It is for an unreachable node, which explains the expiries without a disk.
func (t *Timeout) Reset() { t.grown = 0 }
