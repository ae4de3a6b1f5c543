package group

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// Members may tell an address at which others can ask them for what their tasks know. Everybody learns who has which partitions.

// endpointEpoch returns a number that changes when that changes. Only memory knows it. The leader epoch is part of it, so that a client never
// takes the number of a new coordinator for the one that it has from the last.
func (c *streams) endpointEpoch() int32 {
	if mutant.On(mutant.EndpointsCountedAnew) {
		return c.endpoints
	}
	const bits, most = 16, 1<<31 - 1
	return (c.groups.host.Epoch()<<bits | c.endpoints&(1<<bits-1)) & most
}

// byEndpoint returns the partitions that the members with an address have.
func (c *streams) byEndpoint() []protocol.EndpointToPartitions {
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
func (c *streams) partitionsOf(all taskSet, r role) (rows []protocol.StreamsGroupHeartbeatTopicPartition) {
	forEachSubtopology(all, r, func(subtopology string, partitions, _ []int32) {
		s := c.arrange().of(subtopology)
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
