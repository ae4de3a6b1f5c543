package api

import (
	"fmt"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// betweenTopics has the topics made that Kafka Streams applications need between their subtopologies, and for their states. Heartbeats don't wait
// for that. While a topic is being made, nobody asks for it again; one that exists by then is as good.
type betweenTopics struct {
	handlers *Handlers
	making   ordered.Map[string, bool]
	refused  ordered.Map[string, string] // why a topic could not be made the last time
}

// refusedMax bounds the remembered errors of topic creations, whose names clients choose.
const refusedMax = 10_000

// make has topics made, if the client may do that. The answer says what has gone wrong so far.
func (b *betweenTopics) make(r *wire.Request, wanted []protocol.CreatableTopic, answer *protocol.StreamsGroupHeartbeatResponse) {
	h := b.handlers
	var topics []protocol.CreatableTopic
	for _, topic := range wanted {
		if why := b.refused.At(topic.Name); why != "" {
			b.tell(answer, why)
		}
		if b.making.At(topic.Name) {
			continue
		}
		if !h.mayCluster(r, OperationCreate) && !h.authorize(r, OperationCreate, ResourceTopic, topic.Name) {
			b.tell(answer, fmt.Sprintf("the client may not create %s", topic.Name))
			continue
		}
		b.making.Set(topic.Name, true)
		topics = append(topics, topic)
	}
	if len(topics) == 0 {
		return
	}
	h.autoCreate(r, topics, func(results []protocol.CreatableTopicResult) {
		for i := range topics {
			b.making.Delete(topics[i].Name)
			b.refused.Delete(topics[i].Name)
		}
		if b.refused.Len() > refusedMax {
			b.refused = ordered.Map[string, string]{}
		}
		for _, row := range results {
			if row.ErrorCode != protocol.ErrNone && row.ErrorCode != protocol.ErrTopicAlreadyExists {
				b.refused.Set(row.Name, fmt.Sprintf("%s: %s", row.Name, row.ErrorMessage.Value))
			}
		}
	})
}

// statusDetailMax is the length beyond which a status gets no further errors. It must fit into a
// protocol string.
const statusDetailMax = 8 << 10

// tell adds what has gone wrong to what the client is told of missing topics.
func (b *betweenTopics) tell(answer *protocol.StreamsGroupHeartbeatResponse, why string) {
	const missing = 3 // the status MISSING_INTERNAL_TOPICS
	for i := range answer.Status {
		if answer.Status[i].StatusCode == missing && len(answer.Status[i].StatusDetail) < statusDetailMax {
			answer.Status[i].StatusDetail += fmt.Sprintf(" %.1000s", why)
		}
	}
}
