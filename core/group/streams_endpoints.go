package group

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// Members may advertise an endpoint for interactive queries. Heartbeat responses tell every member
// which endpoint serves which partitions.

// endpointEpoch returns a number that changes when the mapping of endpoints to partitions changes.
// It is not persisted. It includes the coordinator epoch, so that a client never mistakes a new
// coordinator's value for the one that it has cached.
func (c *streamsGroup) endpointEpoch() int32 {
	if mutant.On(mutant.EndpointsCountedAnew) {
		return c.endpointChanges
	}
	const counterBits, epochMask = 16, 1<<31 - 1
	return (c.groups.host.Epoch()<<counterBits | c.endpointChanges&(1<<counterBits-1)) & epochMask
}

// partitionsByEndpoint returns the partitions of the members that have an endpoint.
func (c *streamsGroup) partitionsByEndpoint() []protocol.EndpointToPartitions {
	all := []protocol.EndpointToPartitions{}
	for _, m := range c.members.All {
		if m.metadata == nil || m.metadata.UserEndpoint == nil {
			continue
		}
		at := m.metadata.UserEndpoint
		all = append(all, protocol.EndpointToPartitions{
			UserEndpoint:     protocol.StreamsGroupHeartbeatResponseEndpoint{Host: at.Host, Port: at.Port},
			ActivePartitions: c.partitionsOf(m.assigned, roleActive), StandbyPartitions: c.partitionsOf(m.assigned, roleStandby),
		})
	}
	return all
}

// partitionsOf returns the partitions that the tasks with role r consume.
func (c *streamsGroup) partitionsOf(all taskSet, r taskRole) (rows []protocol.StreamsGroupHeartbeatTopicPartition) {
	forEachSubtopology(all, r, func(subtopology string, partitions, _ []int32) {
		s := c.configureTopology().subtopology(subtopology)
		if s == nil {
			return
		}
		for _, t := range s.topics {
			row := protocol.StreamsGroupHeartbeatTopicPartition{Topic: t.name}
			for _, p := range partitions {
				if p < t.partitions {
					row.Partitions = append(row.Partitions, p)
				}
			}
			rows = append(rows, row)
		}
	})
	return rows
}
