package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// The types of elections.
const (
	electionPreferred int8 = 0 // the first replica shall lead
	electionUnclean   int8 = 1 // where nobody leads anybody shall, whatever is lost by it
)

// ElectLeaders gives partitions the leaders that a client wants them to have. Who asks for all partitions is not told of those
// that need no election.
func (c *Controller) ElectLeaders(m *protocol.ElectLeadersRequest) (records []protocol.Record, answer *protocol.ElectLeadersResponse) {
	answer = protocol.NewElectLeadersResponse()
	if m.ElectionType != electionPreferred && m.ElectionType != electionUnclean {
		answer.ErrorCode = protocol.ErrInvalidRequest
		return nil, answer
	}
	elected := make(map[*metadata.Partition]bool)
	elect := func(topic string, partition int32, rows *[]protocol.ElectLeadersPartitionResult) {
		p, leader, err := c.electLeader(topic, partition, m.ElectionType, m.TopicPartitions == nil)
		row := protocol.ElectLeadersPartitionResult{PartitionId: partition}
		switch {
		case err == nil && !elected[p]:
			elected[p] = true
			t := c.target(p)
			t.wish = leader
			change, _ := t.record()
			records = append(records, change...)
		case err != nil && m.TopicPartitions == nil && err.code == protocol.ErrElectionNotNeeded:
			return
		case err != nil:
			row.ErrorCode, row.ErrorMessage = err.code, protocol.String(err.Error())
		}
		*rows = append(*rows, row)
	}
	for _, asked := range m.TopicPartitions {
		topic := protocol.ReplicaElectionResult{Topic: asked.Topic}
		for _, partition := range asked.Partitions {
			elect(asked.Topic, partition, &topic.PartitionResult)
		}
		answer.ReplicaElectionResults = append(answer.ReplicaElectionResults, topic)
	}
	if m.TopicPartitions != nil {
		return records, answer
	}
	for name, t := range c.image.Topics.All {
		topic := protocol.ReplicaElectionResult{Topic: name}
		for id := range t.Partitions.All {
			elect(name, id, &topic.PartitionResult)
		}
		if len(topic.PartitionResult) > 0 {
			answer.ReplicaElectionResults = append(answer.ReplicaElectionResults, topic)
		}
	}
	return records, answer
}

// electLeader returns who is to lead the partition, or why nothing changes. An unclean election takes a replica that has its disk, if one
// is there. Who asks for all partitions can't mean to have one begin empty while other replicas are away.
func (c *Controller) electLeader(topic string, partition int32, election int8, all bool) (p *metadata.Partition, leader int32, err *refusal) {
	if t, ok := c.image.Topics.Get(topic); ok {
		p = t.Partitions.At(partition)
	}
	if p == nil {
		return nil, 0, refuse(protocol.ErrUnknownTopicOrPartition, "topic %q has no partition %d", topic, partition)
	}
	if p.Leader == p.Replicas[0] || election == electionUnclean && p.Leader != metadata.NoLeader {
		return nil, 0, refuse(protocol.ErrElectionNotNeeded, "%s-%d is led by %d", topic, partition, p.Leader)
	}
	alive := c.withRoomFirst(c.alive(p.Replicas))
	for _, id := range alive {
		if p.IsEligible(id) && (id == p.Replicas[0] && (!c.IsFull(id) || c.IsFull(p.Leader)) || p.Leader == metadata.NoLeader) {
			return p, id, nil
		}
	}
	if election == electionPreferred {
		return nil, 0, refuse(protocol.ErrPreferredLeaderNotAvailable, "%d is not there, has no room on its disk, or is not in sync with %s-%d",
			p.Replicas[0], topic, partition)
	}
	if len(alive) == 0 {
		return nil, 0, refuse(protocol.ErrEligibleLeadersNotAvailable, "no replica of %s-%d is there", topic, partition)
	}
	if id, ok := c.reportedBest(p); ok {
		return p, id, nil
	}
	if at := slices.IndexFunc(alive, p.IsUnverified); at >= 0 {
		return p, alive[at], nil
	}
	is := c.target(p)
	if at := slices.IndexFunc(alive, is.mayHaveSome); at >= 0 {
		return p, alive[at], nil
	}
	if all {
		return nil, 0, refuse(protocol.ErrEligibleLeadersNotAvailable,
			"%s-%d: only %d is there, and has lost its disk: the partition would begin empty; name it if it shall", topic, partition, alive)
	}
	return p, alive[0], nil
}
