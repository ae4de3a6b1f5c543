package controller

import (
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// DeleteTopics removes topics by name or id. What is named twice, in whichever way, is not deleted: somebody has mixed something up.
func (c *Controller) DeleteTopics(m *protocol.DeleteTopicsRequest) (records []protocol.Record, answer *protocol.DeleteTopicsResponse) {
	answer = &protocol.DeleteTopicsResponse{}
	named, found := make(map[protocol.DeleteTopicState]int), make(map[*metadata.Topic]int)
	for _, asked := range m.Topics {
		if named[asked]++; named[asked] == 1 && asked.Name.Valid == asked.TopicId.IsZero() {
			found[c.topicToDelete(&asked)]++
		}
	}
	for _, asked := range m.Topics {
		times := named[asked]
		if named[asked] = 0; times == 0 {
			continue // one row says it
		}
		row := protocol.DeletableTopicResult{Name: asked.Name, TopicId: asked.TopicId}
		t := c.topicToDelete(&asked)
		err := checkDeletion(&asked, t, times > 1, found[t] > 1)
		if err != nil {
			row.ErrorCode, row.ErrorMessage = err.code, protocol.String(err.text)
		} else {
			row.Name, row.TopicId = protocol.String(t.Name), t.ID
			records = append(records, at(0, &protocol.RemoveTopicRecord{TopicId: t.ID}))
		}
		answer.Responses = append(answer.Responses, row)
	}
	if mutant.On(mutant.DeletionNotWritten) {
		records = nil
	}
	return records, answer
}

func (c *Controller) topicToDelete(asked *protocol.DeleteTopicState) *metadata.Topic {
	if asked.Name.Valid {
		return c.image.Topics.At(asked.Name.Value)
	}
	return c.image.Topic(asked.TopicId)
}

// checkDeletion says why a topic is not deleted: twice is one that stands in the request twice, known one that is also named in another way.
func checkDeletion(asked *protocol.DeleteTopicState, t *metadata.Topic, twice, known bool) *refusal {
	switch {
	case asked.Name.Valid && !asked.TopicId.IsZero():
		return refuse(protocol.ErrInvalidRequest, "topic %q is given with an id, too: give one of them", asked.Name.Value)
	case !asked.Name.Valid && asked.TopicId.IsZero():
		return refuse(protocol.ErrInvalidRequest, "a topic is given neither by name nor by id")
	case twice || t != nil && known:
		return refuse(protocol.ErrInvalidRequest, "the topic is named twice in this request, so it is not deleted")
	case t == nil && asked.Name.Valid:
		return refuse(protocol.ErrUnknownTopicOrPartition, "there is no topic %q", asked.Name.Value)
	case t == nil:
		return refuse(protocol.ErrUnknownTopicId, "there is no topic with the id %v", asked.TopicId)
	}
	return nil
}
