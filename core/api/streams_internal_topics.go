package api

import (
	"fmt"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// streamsTopicCreator creates the repartition and changelog topics of streams groups without
// blocking heartbeats. It has at most one creation in flight per topic, and treats
// TOPIC_ALREADY_EXISTS as success.
type streamsTopicCreator struct {
	handlers   *Handlers
	inFlight   ordered.Map[string, bool]
	lastErrors ordered.Map[string, string] // the last creation error of each topic
}

// maxCreationErrors bounds the remembered errors of topic creations, whose names clients choose.
const maxCreationErrors = 10_000

// create starts creating the topics that the client is authorized to create, and adds known errors
// to the response's status.
func (b *streamsTopicCreator) create(r *wire.Request, wanted []protocol.CreatableTopic, response *protocol.StreamsGroupHeartbeatResponse) {
	h := b.handlers
	var topics []protocol.CreatableTopic
	for _, topic := range wanted {
		if reason := b.lastErrors.At(topic.Name); reason != "" {
			b.addStatusDetail(response, reason)
		}
		if b.inFlight.At(topic.Name) {
			continue
		}
		if !h.isClusterAuthorized(r, OperationCreate) && !h.authorize(r, OperationCreate, ResourceTopic, topic.Name) {
			b.addStatusDetail(response, fmt.Sprintf("the client is not authorized to create %s", topic.Name))
			continue
		}
		b.inFlight.Set(topic.Name, true)
		topics = append(topics, topic)
	}
	if len(topics) == 0 {
		return
	}
	h.autoCreate(r, topics, func(results []protocol.CreatableTopicResult) {
		for i := range topics {
			b.inFlight.Delete(topics[i].Name)
			b.lastErrors.Delete(topics[i].Name)
		}
		if b.lastErrors.Len() > maxCreationErrors {
			b.lastErrors = ordered.Map[string, string]{}
		}
		for _, row := range results {
			if row.ErrorCode != protocol.ErrNone && row.ErrorCode != protocol.ErrTopicAlreadyExists {
				b.lastErrors.Set(row.Name, fmt.Sprintf("%s: %s", row.Name, row.ErrorMessage.Value))
			}
		}
	})
}

// maxStatusDetailBytes is the length beyond which a status gets no further errors. It must fit into
// a protocol string.
const maxStatusDetailBytes = 8 << 10

// addStatusDetail appends an error to the response's MISSING_INTERNAL_TOPICS status.
func (b *streamsTopicCreator) addStatusDetail(response *protocol.StreamsGroupHeartbeatResponse, reason string) {
	const missing = 3 // the status MISSING_INTERNAL_TOPICS
	for i := range response.Status {
		if response.Status[i].StatusCode == missing && len(response.Status[i].StatusDetail) < maxStatusDetailBytes {
			response.Status[i].StatusDetail += fmt.Sprintf(" %.1000s", reason)
		}
	}
}
