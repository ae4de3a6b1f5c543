package group

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// Members may tell an address at which others can ask them for what their tasks know. Everybody learns who has which partitions.

// endpointEpoch returns a number that changes when that changes. Only memory knows it. The leader epoch is part of it, so that a client never
// takes the number of a new coordinator for the one that it has from the last.
func (c *streamsGroup) endpointEpoch() int32 {
	if mutant.On(mutant.EndpointsCountedAnew) {
		return c.endpointChanges
	}
	const counterBits, epochMask = 16, 1<<31 - 1
	return (c.groups.host.Epoch()<<counterBits | c.endpointChanges&(1<<counterBits-1)) & epochMask
}

// partitionsByEndpoint returns the partitions that the members with an address have.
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

// partitionsOf returns which partitions tasks read.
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
