package controller

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// CreatePartitions adds partitions to topics, atomically per topic.
func (c *Controller) CreatePartitions(m *protocol.CreatePartitionsRequest) (records []protocol.Record, response *protocol.CreatePartitionsResponse) {
	response = protocol.NewCreatePartitionsResponse()
	named := make(map[string]int)
	for i := range m.Topics {
		named[m.Topics[i].Name]++
	}
	left, brokers := maxPartitionsPerRequest, c.placementBrokers()
	for i := range m.Topics {
		request := &m.Topics[i]
		row := protocol.NewCreatePartitionsTopicResult()
		row.Name = request.Name
		topicRecords, err := c.addPartitions(request, named[request.Name] > 1, left, brokers)
		if err != nil {
			row.ErrorCode, row.ErrorMessage = err.code, protocol.String(err.Error())
		} else if left -= len(topicRecords); !m.ValidateOnly {
			records = append(records, topicRecords...)
		}
		response.Results = append(response.Results, row)
	}
	return records, response
}

func (c *Controller) addPartitions(request *protocol.CreatePartitionsTopic, isDuplicate bool, limit int, brokers []BrokerLoad) ([]protocol.Record, *apiError) {
	if isDuplicate {
		return nil, apiErrorf(protocol.ErrInvalidRequest, "topic %q appears twice in the request", request.Name)
	}
	t, ok := c.image.Topics.Get(request.Name)
	if !ok {
		return nil, apiErrorf(protocol.ErrUnknownTopicOrPartition, "topic %q does not exist", request.Name)
	}
	count := t.Partitions.Len()
	added := int(request.Count) - count
	switch {
	case protocol.IsInternal(request.Name):
		return nil, apiErrorf(protocol.ErrInvalidPartitions, "cannot add partitions to internal topic %q: groups and transactional IDs are mapped by its partition count, "+
			"so their committed state would appear to be lost", request.Name)
	case added == 0:
		return nil, apiErrorf(protocol.ErrInvalidPartitions, "topic %q already has %d partitions", request.Name, count)
	case added < 0:
		return nil, apiErrorf(protocol.ErrInvalidPartitions, "topic %q has %d partitions, which cannot be reduced to %d",
			request.Name, count, request.Count)
	case added > limit:
		return nil, apiErrorf(protocol.ErrPolicyViolation, "more than %d new partitions in one request", maxPartitionsPerRequest)
	}
	assignments, err := c.assignNewPartitions(request, t, added, brokers)
	if err != nil {
		return nil, err
	}
	var records []protocol.Record
	for i, replicas := range assignments {
		partition := c.newPartition(t.ID, int32(count+i), replicas)
		partition.LeaderEpoch = max(partition.LeaderEpoch, t.FirstLeaderEpoch())
		records = append(records, versioned(partitionRecordVersion, partition))
	}
	return records, nil
}

// assignNewPartitions returns the replicas of the new partitions, with the replication factor of
// the topic's first partition.
func (c *Controller) assignNewPartitions(request *protocol.CreatePartitionsTopic, t *metadata.Topic, added int, brokers []BrokerLoad) ([][]int32, *apiError) {
	var others [][]int32
	for _, p := range t.Partitions.All {
		others = append(others, p.Target())
	}
	factor := 1
	if len(others) > 0 {
		factor = len(others[0])
	}
	if request.Assignments == nil {
		return c.placePartitions(request.Name, brokers, others, added, factor)
	}
	if len(request.Assignments) != added {
		return nil, apiErrorf(protocol.ErrInvalidReplicaAssignment, "topic %q: adding %d partitions, but got %d replica assignments", request.Name, added, len(request.Assignments))
	}
	all := make([][]int32, added)
	for i, a := range request.Assignments {
		if len(a.BrokerIds) != factor {
			return nil, apiErrorf(protocol.ErrInvalidReplicaAssignment, "an assignment has %d replicas, but topic %q has replication factor %d", len(a.BrokerIds), request.Name, factor)
		}
		if err := c.checkReplicas(t.Partitions.Len()+i, a.BrokerIds); err != nil {
			return nil, err
		}
		all[i] = a.BrokerIds
	}
	return all, nil
}
