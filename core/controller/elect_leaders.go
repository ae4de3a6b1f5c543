package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// The election types.
const (
	electionPreferred int8 = 0 // elect the first replica
	electionUnclean   int8 = 1 // elect any replica of a leaderless partition, accepting data loss
)

// ElectLeaders handles a request for preferred or unclean elections. A request for all partitions
// gets no result for those that need no election.
func (c *Controller) ElectLeaders(m *protocol.ElectLeadersRequest) (records []protocol.Record, response *protocol.ElectLeadersResponse) {
	response = protocol.NewElectLeadersResponse()
	if m.ElectionType != electionPreferred && m.ElectionType != electionUnclean {
		response.ErrorCode = protocol.ErrInvalidRequest
		return nil, response
	}
	elected := make(map[*metadata.Partition]bool)
	elect := func(topic string, partition int32, rows *[]protocol.ElectLeadersPartitionResult) {
		p, leader, err := c.electLeader(topic, partition, m.ElectionType, m.TopicPartitions == nil)
		row := protocol.ElectLeadersPartitionResult{PartitionId: partition}
		switch {
		case err == nil && !elected[p]:
			elected[p] = true
			t := c.newPartitionChange(p)
			t.forcedLeader = leader
			change, _ := t.build()
			records = append(records, change...)
		case err != nil && m.TopicPartitions == nil && err.code == protocol.ErrElectionNotNeeded:
			return
		case err != nil:
			row.ErrorCode, row.ErrorMessage = err.code, protocol.String(err.Error())
		}
		*rows = append(*rows, row)
	}
	for _, request := range m.TopicPartitions {
		topic := protocol.ReplicaElectionResult{Topic: request.Topic}
		for _, partition := range request.Partitions {
			elect(request.Topic, partition, &topic.PartitionResult)
		}
		response.ReplicaElectionResults = append(response.ReplicaElectionResults, topic)
	}
	if m.TopicPartitions != nil {
		return records, response
	}
	for name, t := range c.image.Topics.All {
		topic := protocol.ReplicaElectionResult{Topic: name}
		c.visits += uint64(t.Partitions.Len())
		for id := range t.Partitions.All {
			elect(name, id, &topic.PartitionResult)
		}
		if len(topic.PartitionResult) > 0 {
			response.ReplicaElectionResults = append(response.ReplicaElectionResults, topic)
		}
	}
	return records, response
}

// electLeader returns the new leader of a partition, or why there is no election. An unclean
// election prefers a replica that still has its disk. A request for all partitions never restarts a
// partition empty while other replicas are offline.
func (c *Controller) electLeader(topic string, partition int32, election int8, all bool) (p *metadata.Partition, leader int32, err *apiError) {
	if t, ok := c.image.Topics.Get(topic); ok {
		p = t.Partitions.At(partition)
	}
	if p == nil {
		return nil, 0, apiErrorf(protocol.ErrUnknownTopicOrPartition, "topic %q has no partition %d", topic, partition)
	}
	if p.Leader == p.Replicas[0] || election == electionUnclean && p.Leader != metadata.NoLeader {
		return nil, 0, apiErrorf(protocol.ErrElectionNotNeeded, "%s-%d is already led by broker %d", topic, partition, p.Leader)
	}
	alive := c.impairedLast(c.activeBrokers(p.Replicas))
	for _, id := range alive {
		if p.IsEligible(id) && (id == p.Replicas[0] && c.healthiestFirst(p, []int32{id, p.Leader})[0] == id || p.Leader == metadata.NoLeader) {
			return p, id, nil
		}
	}
	if election == electionPreferred {
		return nil, 0, apiErrorf(protocol.ErrPreferredLeaderNotAvailable, "preferred leader %d is offline, has a full disk or a corrupt replica, or is not in the ISR of %s-%d",
			p.Replicas[0], topic, partition)
	}
	if len(alive) == 0 {
		return nil, 0, apiErrorf(protocol.ErrEligibleLeadersNotAvailable, "no replica of %s-%d is available", topic, partition)
	}
	if id, ok := c.bestReportedReplica(p); ok {
		return p, id, nil
	}
	if members := c.impairedLast(c.activeMembers(p)); len(members) > 0 {
		return p, members[0], nil
	}
	change := c.newPartitionChange(p)
	if at := slices.IndexFunc(alive, change.mayHaveRecords); at >= 0 {
		return p, alive[at], nil
	}
	if all && !change.allReplicasEmpty() {
		return nil, 0, apiErrorf(protocol.ErrEligibleLeadersNotAvailable,
			"%s-%d: the only available replicas %d have lost their disks, so the partition would restart empty; name the partition explicitly to accept that", topic, partition, alive)
	}
	return p, alive[0], nil
}
