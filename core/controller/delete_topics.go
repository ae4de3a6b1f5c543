package controller

import (
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// DeleteTopics deletes topics by name or ID. A topic that is named twice, in either way, is not
// deleted, because the request is probably a mistake.
func (c *Controller) DeleteTopics(m *protocol.DeleteTopicsRequest) (records []protocol.Record, response *protocol.DeleteTopicsResponse) {
	defer c.cacheDefaults()()
	response = &protocol.DeleteTopicsResponse{}
	named, found := make(map[protocol.DeleteTopicState]int), make(map[*metadata.Topic]int)
	for _, request := range m.Topics {
		if named[request]++; named[request] == 1 && request.Name.Valid == request.TopicId.IsZero() {
			found[c.topicToDelete(&request)]++
		}
	}
	var tiered []protocol.UUID
	for _, request := range m.Topics {
		times := named[request]
		if named[request] = 0; times == 0 {
			continue // duplicates get a single result
		}
		row := protocol.DeletableTopicResult{Name: request.Name, TopicId: request.TopicId}
		t := c.topicToDelete(&request)
		err := checkDeletion(&request, t, times > 1, found[t] > 1)
		if err != nil {
			row.ErrorCode, row.ErrorMessage = err.code, protocol.String(err.message)
		} else {
			row.Name, row.TopicId = protocol.String(t.Name), t.ID
			records = append(records, versioned(0, &protocol.RemoveTopicRecord{TopicId: t.ID}))
			if c.image.RecordedGoal(t.ID) > 0 {
				records = append(records, metadata.GoalRecord(t.ID, 0))
			}
			if c.mayHaveObjects(t) {
				tiered = append(tiered, t.ID)
			}
		}
		response.Responses = append(response.Responses, row)
	}
	if len(tiered) > 0 {
		records = append(records, c.image.DeletionRecords(tiered...)...)
	}
	if mutant.On(mutant.DeletionWrittenTwice) {
		records = append(records, records...)
	}
	if mutant.On(mutant.DeletionNotWritten) {
		records = nil
	}
	return records, response
}

// mayHaveObjects reports whether the topic is tiered or may have been. Its configs do not show the
// latter.
func (c *Controller) mayHaveObjects(t *metadata.Topic) bool {
	return c.brokerConfig("").HasTieredStorage() || c.isTiered(t.Name) || c.image.WasDisabled(t.ID) ||
		c.image.ObjectGeneration(t.ID) > 0
}

func (c *Controller) topicToDelete(request *protocol.DeleteTopicState) *metadata.Topic {
	if request.Name.Valid {
		return c.image.Topics.At(request.Name.Value)
	}
	return c.image.Topic(request.TopicId)
}

// checkDeletion returns why a topic cannot be deleted. twice is set if the request repeats the
// entry, and known if it also names the topic in the other way.
func checkDeletion(request *protocol.DeleteTopicState, t *metadata.Topic, twice, known bool) *apiError {
	switch {
	case request.Name.Valid && !request.TopicId.IsZero():
		return apiErrorf(protocol.ErrInvalidRequest, "topic %q: specify either a name or an ID, not both", request.Name.Value)
	case !request.Name.Valid && request.TopicId.IsZero():
		return apiErrorf(protocol.ErrInvalidRequest, "neither a topic name nor a topic ID is specified")
	case twice || t != nil && known:
		return apiErrorf(protocol.ErrInvalidRequest, "the topic appears twice in the request, and was not deleted")
	case t == nil && request.Name.Valid:
		return apiErrorf(protocol.ErrUnknownTopicOrPartition, "topic %q does not exist", request.Name.Value)
	case t == nil:
		return apiErrorf(protocol.ErrUnknownTopicId, "topic ID %v does not exist", request.TopicId)
	}
	return nil
}
