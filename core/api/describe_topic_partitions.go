package api

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/core/wire"
)

// describeTopicPartitions describes topics one page at a time (KIP-966).
//
// Key 75, version 0 (flexible).
//
//   - An empty topic list selects all topics. Topics are returned sorted and without duplicates.
//   - A page has as many partitions as both the client's and the broker's limit allow, and at least
//     one. If more remain, it carries the cursor for the next request, which skips all earlier
//     topics.
//   - If the cursor's topic was deleted, the page starts at the first partition of the next topic.
func (h *Handlers) describeTopicPartitions(r *wire.Request, m *protocol.DescribeTopicPartitionsRequest) {
	response := protocol.NewDescribeTopicPartitionsResponse()
	if c := m.Cursor; c != nil && c.PartitionIndex < 0 {
		h.reject(r, protocol.ErrInvalidRequest)
		return
	}
	page := partitionPage{
		handlers: h, request: r, image: h.image(), view: h.listenerView(r), response: response,
		remaining: min(max(int(m.ResponsePartitionLimit), 1), h.env.Knobs.Of(simhook.KnobDescribePage)),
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

// partitionPage builds one DescribeTopicPartitions response.
type partitionPage struct {
	handlers  *Handlers
	request   *wire.Request
	image     *metadata.Image
	view      listenerView
	remaining int // partitions that still fit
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

// add adds a topic's partitions starting at first, and reports whether the next topic may be added.
// When the page fills up, it sets the cursor to the first partition that did not fit.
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

// rejectDescribeTopicPartitions sets the error on each topic, as Kafka does, because the response
// has no top-level error code.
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
