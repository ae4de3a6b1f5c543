package server

import (
	"context"
	"slices"

	"barnabas/core/metadata"
	"barnabas/net/host"
)

// LaggingReplicas counts this broker's replicas that have yet to rejoin their ISR. It may be called
// from any goroutine, and fails if ctx ends first.
func (s *Server) LaggingReplicas(ctx context.Context) (int, error) {
	id := int32(s.options.Settings.Int("node.id"))
	counted := make(chan int, 1)
	s.host.Post(host.Call(func() {
		lagging := 0
		for _, topic := range s.broker.Image().Topics.All {
			for _, p := range topic.Partitions.All {
				if isLagging(p, id) {
					lagging++
				}
			}
		}
		counted <- lagging
	}), false)
	select {
	case lagging := <-counted:
		return lagging, nil
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// isLagging excludes a replica without a leader, which waits for another broker, and one that a
// reassignment is adding, on which the partition does not depend yet.
func isLagging(p *metadata.Partition, broker int32) bool {
	isExpected := slices.Contains(p.Replicas, broker) && !slices.Contains(p.Adding, broker)
	return isExpected && p.Leader >= 0 && !slices.Contains(p.ISR, broker)
}
