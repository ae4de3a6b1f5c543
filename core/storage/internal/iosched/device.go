package iosched

import (
	"slices"
	"time"

	"barnabas/core/task"
)

const (
	// initialBandwidth is that of a local SSD. The journal's first segments correct it.
	initialBandwidth = 1 << 30
	// The estimate stays in this range, so that it recovers quickly from a stall or a run of cache hits.
	lowestBandwidth, highestBandwidth = 1 << 20, 8 << 30
	// lowestTarget keeps the device busy while the event loop works on a step.
	lowestTarget = 2 * time.Millisecond
	// roundTime is the device time between two updates of the bandwidth.
	roundTime = 50 * time.Millisecond
)

// deviceModel estimates a device's bandwidth and idle latency from completion times.
type deviceModel struct {
	bandwidth int64 // bytes per second, with small operations counted as operationCost

	idleLatency   time.Duration // the median of idleSamples
	idleSamples   [5]time.Duration
	idleSampledAt task.Instant
	lastLatency   time.Duration // of the transfer that completed last

	// lowestSyncLatency is the lowest idleLatency after a synced write. Unlike idleLatency, it does not
	// rise while the samples are writes that extend files.
	lowestSyncLatency time.Duration

	round     round
	sampledAt task.Instant
}

// round sums the samples since the last update of the bandwidth.
type round struct {
	busy              time.Duration // during which a sampled piece was in flight
	latency, target   time.Duration
	transferredBeside int64
}

// target returns the latency that a full window may cause. A distant or slow device needs almost
// twice its idle latency to stay busy.
func (m *deviceModel) target() time.Duration {
	return max(lowestTarget, 2*m.idleLatency-lowestTarget/2)
}

// bytesIn returns what the device transfers in the given time.
func (m *deviceModel) bytesIn(d time.Duration) int64 {
	return m.bandwidth / 1000 * min(d, time.Minute).Microseconds() / 1000
}

// observeIdle records the latency of a small transfer that had the device to itself.
func (m *deviceModel) observeIdle(now task.Instant, latency time.Duration) {
	copy(m.idleSamples[1:], m.idleSamples[:])
	m.idleSamples[0], m.idleSampledAt = latency, now
	sorted := m.idleSamples
	slices.Sort(sorted[:])
	m.idleLatency = sorted[len(sorted)/2]
}

// observeLoad records a piece's latency, the target at that time, and the bytes of all pieces that
// completed while it was in flight.
func (m *deviceModel) observeLoad(now task.Instant, latency, target time.Duration, transferred int64) {
	r := &m.round
	r.busy += min(latency, now.Sub(m.sampledAt))
	r.latency, r.target, r.transferredBeside = r.latency+latency, r.target+target, r.transferredBeside+transferred
	m.sampledAt = now
	if r.busy < roundTime {
		return
	}
	measured := r.transferredBeside * 1000 / r.latency.Microseconds() * 1000
	switch {
	case measured > m.bandwidth: // rise slowly, because a volume exceeds its limit briefly after a pause
		m.bandwidth = min(measured, m.bandwidth+m.bandwidth/4, highestBandwidth)
	case r.latency > r.target: // without a queue, a low rate only shows that there was little to do
		m.bandwidth = max(measured, m.bandwidth/int64(1+r.busy/roundTime), lowestBandwidth)
	}
	*r = round{}
}
