package core

import (
	"barnabas/core/replica"
	"barnabas/core/tier"
)

// TieredMetrics describes a broker's tiered storage. The gauges cover the tiered partitions that it
// leads, so their sums over all brokers count each partition once.
type TieredMetrics struct {
	tier.Stats
	RemoteBytes int64
	LagBytes    int64
	Unlisted    int // partitions whose objects have not been listed, and which RemoteBytes omits
	Stalled     int // partitions whose uploads fail
}

// addLeader adds a led partition to the gauges. It returns nil if the topic is not tiered.
func (m *TieredMetrics) addLeader(manager *tier.Manager, p *replica.Partition) *tier.Status {
	s, isTiered := manager.Status(p)
	if !isTiered {
		return nil
	}
	m.RemoteBytes += max(s.RemoteBytes, 0)
	m.LagBytes += max(s.LagBytes, 0)
	if s.RemoteBytes < 0 {
		m.Unlisted++
	}
	if s.Err != nil {
		m.Stalled++
	}
	return new(s)
}
