package clienttable

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// rateWindow is half of the longest time that recent counts cover.
const rateWindow = 15 * time.Second

// meter counts traffic, in total and since the start of the previous window. All meters of a process
// have the same windows, so that they can be added.
type meter struct {
	total                 protocol.ClientCounts
	atPrevious, atCurrent protocol.ClientCounts // the total when those windows began
	end                   task.Instant          // of the current window
}

func (m *meter) advance(now task.Instant) {
	if now < m.end {
		return
	}
	m.atPrevious, m.atCurrent = m.atCurrent, m.total
	if now.Sub(m.end) >= rateWindow {
		m.atPrevious = m.total
	}
	m.end = now.Add(rateWindow - now.Sub(0)%rateWindow)
}

// recent returns the counts of the previous and the current window, and the time that they cover.
func (m *meter) recent(now task.Instant) (protocol.ClientCounts, time.Duration) {
	m.advance(now)
	t, p := &m.total, &m.atPrevious
	return protocol.ClientCounts{
		Requests: t.Requests - p.Requests, BytesIn: t.BytesIn - p.BytesIn, BytesOut: t.BytesOut - p.BytesOut,
		Errors: t.Errors - p.Errors, ThrottleMs: t.ThrottleMs - p.ThrottleMs,
	}, 2*rateWindow - m.end.Sub(now)
}

func (m *meter) absorb(other *meter, now task.Instant) {
	m.advance(now)
	other.advance(now)
	add(&m.total, &other.total)
	add(&m.atPrevious, &other.atPrevious)
	add(&m.atCurrent, &other.atCurrent)
}

func add(sum, c *protocol.ClientCounts) {
	sum.Requests += c.Requests
	sum.BytesIn += c.BytesIn
	sum.BytesOut += c.BytesOut
	sum.Errors += c.Errors
	sum.ThrottleMs += c.ThrottleMs
}
