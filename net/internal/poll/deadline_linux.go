package poll

import (
	"sync"
	"sync/atomic"
	"time"
)

// deadline is the time at which a socket's reads or writes begin to fail.
type deadline struct {
	at       atomic.Int64 // nanoseconds since origin; 0 means none
	onExpiry func()       // wakes the operation that waits

	mu    sync.Mutex
	timer *time.Timer
}

// origin makes deadlines monotonic.
var origin = time.Now()

func (d *deadline) hasPassed() bool {
	at := d.at.Load()
	return at != 0 && at <= int64(time.Since(origin))
}

// set replaces the deadline. Zero removes it.
func (d *deadline) set(at time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if at.IsZero() {
		if d.at.Swap(0) != 0 {
			d.timer.Stop()
		}
		return
	}
	since := max(at.Sub(origin), 1)
	d.at.Store(int64(since))
	if left := since - time.Since(origin); d.timer == nil {
		d.timer = time.AfterFunc(left, d.onExpiry)
	} else {
		d.timer.Reset(left)
	}
}
