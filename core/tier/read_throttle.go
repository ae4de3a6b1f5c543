package tier

import (
	"time"

	"barnabas/core/task"
)

// readThrottle enforces remote.log.manager.fetch.max.bytes.per.second on the chunks that are
// downloaded for fetches. It allows a burst of one second, after which loads stay queued.
type readThrottle struct {
	debt   int64 // in thousandths of a byte
	paidAt task.Instant
}

const (
	// unlimitedReadRate is the rate from which nothing is counted. It keeps the debt from overflowing.
	unlimitedReadRate = 1 << 40
	millisPerSecond   = int64(time.Second / time.Millisecond)
)

// isReadThrottled pays off the debt for the time that has passed, and reports whether too much remains.
func (m *Manager) isReadThrottled() bool {
	r, rate := &m.reads.throttle, m.options.FetchRate()
	millis := m.env.Loop.Now().Sub(r.paidAt).Milliseconds()
	r.paidAt = r.paidAt.Add(time.Duration(millis) * time.Millisecond)
	if rate >= unlimitedReadRate || millis > r.debt/rate {
		r.debt = 0
		return false
	}
	r.debt -= millis * rate
	return r.debt >= rate*millisPerSecond
}

// chargeRead counts a download that isReadThrottled has allowed.
func (m *Manager) chargeRead(bytes int) { m.reads.throttle.debt += int64(bytes) * millisPerSecond }
