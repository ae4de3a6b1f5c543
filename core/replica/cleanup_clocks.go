package replica

import (
	"math"
	"time"

	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/core/task"
)

// Fetch requests and responses carry the sender's wall clock (rule S28). Records are removed by the
// reported time, so that no clock of this broker can hasten that. Only the report of a silent broker
// is advanced, because retention must continue without it.

const (
	clockSkewMax        = time.Minute // a larger difference between clocks is logged
	clockReportLifetime = time.Minute // see StampTime
)

// clockReport is the last reading of another broker's wall clock.
type clockReport struct {
	wall       env.Timestamp
	receivedAt task.Instant

	predatesCheck bool          // it was received before the last retention check
	silence       time.Duration // a lower bound of its age, see advanceSilentClocks
}

// peerClocks holds the reports, and this broker's clocks at the last retention check.
type peerClocks struct {
	reports     ordered.Map[int32, clockReport]
	checkedAt   task.Instant
	checkedWall env.Timestamp
}

// RecordPeerClock records the wall clock that a broker has sent.
func (m *Manager) RecordPeerClock(broker int32, wallMs int64) {
	m.cleanup.clocks.reports.Set(broker, clockReport{wall: env.Timestamp(wallMs), receivedAt: m.env.Loop.Now()})
}

// advanceSilentClocks advances the clocks of the brokers that have not reported since the last
// retention check, by the time that both clocks of this broker have measured since then.
func (m *Manager) advanceSilentClocks() {
	c, now, wall := &m.cleanup.clocks, m.env.Loop.Now(), m.env.Clock.Wall()
	elapsedMs := max(min(now.Sub(c.checkedAt).Milliseconds(), int64(wall-c.checkedWall)), 0)
	c.checkedAt, c.checkedWall = now, wall
	for _, id := range c.reports.Keys() {
		report := c.reports.At(id)
		if report.predatesCheck {
			report.silence += time.Duration(elapsedMs) * time.Millisecond
		}
		report.predatesCheck = true
		c.reports.Set(id, report)
	}
}

// peerClock returns a time that a broker's wall clock has reached. For a silent broker, it lags by
// up to two retention checks. Without a report, it is this broker's time.
func (m *Manager) peerClock(broker int32) env.Timestamp {
	c, isKnown := m.cleanup.clocks.reports.Get(broker)
	if !isKnown {
		return m.env.Clock.Wall()
	}
	return c.wall + env.Timestamp(c.silence.Milliseconds())
}

// peerClockSkew estimates by how many milliseconds a broker's wall clock is ahead of this broker's.
// The estimate trusts the monotonic clock, so it must not decide a removal.
func (m *Manager) peerClockSkew(broker int32) int64 {
	c, isKnown := m.cleanup.clocks.reports.Get(broker)
	if !isKnown {
		return 0
	}
	return int64(c.wall-m.env.Clock.Wall()) + m.env.Loop.Now().Sub(c.receivedAt).Milliseconds()
}

// StampTime returns the time for timestamps that this broker assigns, and from which ages are
// measured later. It is the broker's own clock, unless at least half of the recently reported clocks
// and its own are far ahead of it. Then it is the earliest of those. A slow clock would otherwise
// make all replicas expire new records.
func (m *Manager) StampTime() env.Timestamp {
	own, leastSkewMs := m.env.Clock.Wall(), int64(math.MaxInt64)
	clocks, ahead := 1, 0
	for id, c := range m.cleanup.clocks.reports.All {
		if m.env.Loop.Now().Sub(c.receivedAt) > clockReportLifetime {
			continue
		}
		clocks++
		if skewMs := m.peerClockSkew(id); skewMs > clockSkewMax.Milliseconds() {
			ahead, leastSkewMs = ahead+1, min(leastSkewMs, skewMs)
		}
	}
	if 2*ahead < clocks {
		return own
	}
	return own + env.Timestamp(leastSkewMs)
}

// StampTime is Manager.StampTime.
func (p *Partition) StampTime() env.Timestamp { return p.manager.StampTime() }
