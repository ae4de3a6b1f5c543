package core

import (
	"barnabas/core/replica"
	"barnabas/core/tier"
)

// TieredMetrics describes a broker's tiered storage. The gauges but Stalled cover the tiered
// partitions that it leads, so their sums over all brokers count each partition once.
type TieredMetrics struct {
	tier.Stats
	RemoteBytes int64
	LagBytes    int64
	Unlisted    int // partitions whose objects have not been listed, and which RemoteBytes omits
	Stalled     int // replicas whose uploads or evictions fail
}

// addReplica adds a replica to the gauges. It returns nil unless that leads a tiered partition.
func (m *TieredMetrics) addReplica(manager *tier.Manager, p *replica.Partition) *tier.Status {
	s, isTiered := manager.Status(p)
	if s.Err != nil {
		m.Stalled++
	}
	if !isTiered || !p.IsLeader() {
		return nil
	}
	m.RemoteBytes += max(s.RemoteBytes, 0)
	m.LagBytes += max(s.LagBytes, 0)
	if s.RemoteBytes < 0 {
		m.Unlisted++
	}
	return new(s)
}
