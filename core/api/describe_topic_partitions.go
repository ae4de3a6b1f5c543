package api

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// describeTopicPartitions describes topics a page at a time (KIP-966).
//
// Key 75, version 0 (flexible).
//
//   - No names ask for all topics. They are in ascending order, each once, whatever the order of the request.
//   - An answer holds as many partitions as the client and the broker take, at least one. Where it ends in the middle, the
//     next request begins at the cursor it gives; topics before the cursor's are passed over.
//   - If the cursor's topic is gone, the next one follows from its beginning.
func (h *Handlers) describeTopicPartitions(r *wire.Request, m *protocol.DescribeTopicPartitionsRequest) {
	response := protocol.NewDescribeTopicPartitionsResponse()
	if c := m.Cursor; c != nil && c.PartitionIndex < 0 {
		h.reject(r, protocol.ErrInvalidRequest)
		return
	}
	page := partitionPage{
		handlers: h, request: r, image: h.image(), view: h.listenerView(r), response: response,
		remaining: min(max(int(m.ResponsePartitionLimit), 1), h.env.Limits.Of(env.LimitDescribePage)),
	}
	for _, name := range page.topicNames(m) {
		first := int32(0)
		if c := m.Cursor; c != nil {
			switch {
			case name < c.TopicName:
				continue
			case name == c.TopicName:
				first = c.PartitionIndex
			}
			if mutant.On(mutant.CursorOfAllTopics) {
				first = c.PartitionIndex
			}
		}
		if !page.add(name, first, len(m.Topics) == 0) {
			break
		}
	}
	r.Respond(response, nil)
}

// partitionPage is an answer that is being filled.
type partitionPage struct {
	handlers  *Handlers
	request   *wire.Request
	image     *metadata.Image
	view      listenerView
	remaining int // partitions it has room for
	response  *protocol.DescribeTopicPartitionsResponse
}

func (page *partitionPage) topicNames(m *protocol.DescribeTopicPartitionsRequest) []string {
	var names []string
	if len(m.Topics) == 0 {
		for name := range page.image.Topics.All {
			if page.handlers.isAllowed(page.request, OperationDescribe, ResourceTopic, name) {
				names = append(names, name)
			}
		}
		return names
	}
	for i := range m.Topics {
		names = append(names, m.Topics[i].Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// add adds a topic's partitions from first on, and says whether there is room for the next topic. If there is none for
// this one, the cursor points to it.
func (page *partitionPage) add(name string, first int32, all bool) bool {
	if page.remaining == 0 {
		page.response.NextCursor = &protocol.DescribeTopicPartitionsResponseCursor{TopicName: name, PartitionIndex: first}
		return false
	}
	row := protocol.NewDescribeTopicPartitionsResponseTopic()
	row.Name = protocol.String(name)
	t, known := page.image.Topics.Get(name)
	err := page.handlers.check(page.request, OperationDescribe, ResourceTopic, name)
	if err == nil && !known {
		err = unknownTopicError(name)
	}
	if err != nil {
		row.ErrorCode, _ = errorCode(err)
		page.response.Topics = append(page.response.Topics, row)
		return true
	}
	row.TopicId, row.IsInternal, row.TopicAuthorizedOperations = t.ID, protocol.IsInternal(name), page.handlers.authorizedOperations(page.request, ResourceTopic, name, topicOperations)
	for id, p := range t.Partitions.All {
		if id < first {
			continue
		}
		if page.remaining == 0 {
			page.response.NextCursor = &protocol.DescribeTopicPartitionsResponseCursor{TopicName: name, PartitionIndex: id}
			break
		}
		page.remaining--
		row.Partitions = append(row.Partitions, page.describe(p))
	}
	page.response.Topics = append(page.response.Topics, row)
	return page.response.NextCursor == nil
}

func (page *partitionPage) describe(p *metadata.Partition) protocol.DescribeTopicPartitionsResponsePartition {
	leader, code := page.view.leader(p)
	return protocol.DescribeTopicPartitionsResponsePartition{
		ErrorCode: code, PartitionIndex: p.ID, LeaderId: leader, LeaderEpoch: p.LeaderEpoch, ReplicaNodes: p.Replicas, IsrNodes: p.ISR,
		EligibleLeaderReplicas: orEmpty(p.ELR), LastKnownElr: orEmpty(p.LastKnownELR), OfflineReplicas: page.view.offlineReplicas(page.image, p),
	}
}

// orEmpty keeps an empty list from being sent as null.
func orEmpty(ids []int32) []int32 {
	if ids == nil {
		return []int32{}
	}
	return ids
}

// rejectDescribeTopicPartitions: there is no code for the whole, so that each topic has it, as in Kafka.
func rejectDescribeTopicPartitions(m *protocol.DescribeTopicPartitionsRequest, err error) *protocol.DescribeTopicPartitionsResponse {
	code, _ := errorCode(err)
	return &protocol.DescribeTopicPartitionsResponse{Topics: mapSlice(m.Topics,
		func(t *protocol.DescribeTopicPartitionsTopicRequest) protocol.DescribeTopicPartitionsResponseTopic {
			row := protocol.NewDescribeTopicPartitionsResponseTopic()
			row.Name, row.ErrorCode = protocol.String(t.Name), code
			return row
		})}
}

func describeTopicPartitionsResources(m *protocol.DescribeTopicPartitionsRequest, name resourceVisitor) {
	for i := range m.Topics {
		name.topic(m.Topics[i].Name, protocol.UUID{})
	}
}
