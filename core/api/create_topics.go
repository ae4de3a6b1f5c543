package api

import (
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

func (h *Handlers) createTopics(r *wire.Request, m *protocol.CreateTopicsRequest) {
	h.forwardAndRespond(r, func(i int) error {
		t := &m.Topics[i]
		if m.ValidateOnly || h.image().Topics.At(t.Name) != nil {
			return nil // nothing will be created
		}
		return h.applyMutationQuota(r, 6, h.partitionCount(t))
	})
}

// partitionCount returns how many partitions a new topic will have.
func (h *Handlers) partitionCount(t *protocol.CreatableTopic) int {
	if partitions := max(int(t.NumPartitions), len(t.Assignments)); partitions > 0 {
		return partitions
	}
	return int(h.options.NumPartitions)
}

// autoCreate creates topics that a request needs as a side effect, with the client's principal and
// within its controller_mutation_rate. A client that is over the quota is not throttled, since its
// connection may carry records; the topics are rejected instead.
func (h *Handlers) autoCreate(r *wire.Request, topics []protocol.CreatableTopic, done func([]protocol.CreatableTopicResult)) {
	m := &protocol.CreateTopicsRequest{Topics: topics, TimeoutMs: 30_000}
	finish := func(response protocol.Message) { done(response.(*protocol.CreateTopicsResponse).Topics) }
	if mutant.On(mutant.MadeWithoutRight) && r.Header.RequestApiKey == protocol.KeyMetadata {
		h.controller.Send(m, finish)
		return
	}
	h.forward(r, m, func(i int) error {
		_, err := h.quotas.admitMutation(r, h.partitionCount(&topics[i]))
		return err
	}, finish)
}

func createTopicsItems() *itemAccessor {
	return newItemAccessor(
		func(m *protocol.CreateTopicsRequest) *[]protocol.CreatableTopic { return &m.Topics },
		func(a *protocol.CreateTopicsResponse) *[]protocol.CreatableTopicResult { return &a.Topics },
		func(g *Guard, r *wire.Request, t *protocol.CreatableTopic) error {
			return g.checkTopic(r, OperationCreate, t.Name)
		},
	)
}

// decideCreateTopics creates topics, and responds once they are committed.
//
// Key 19, versions 2–7 (flexible from 5).
//
//   - controller_mutation_rate is enforced by the broker that receives the request. Kafka enforces
//     it on the controller.
func decideCreateTopics(s ActiveController, m *protocol.CreateTopicsRequest, done func(*protocol.CreateTopicsResponse)) {
	records, response := s.Controller().CreateTopics(m)
	commitResults(s, records, response.Topics, func(row *protocol.CreatableTopicResult) (*protocol.Error, *protocol.NullString) {
		return &row.ErrorCode, &row.ErrorMessage
	}, func(error) {
		logCreatedTopics(s.Env().Log, m, response)
		done(response)
	})
}

// logCreatedTopics logs each topic that the request has created.
func logCreatedTopics(to event.Logger, m *protocol.CreateTopicsRequest, response *protocol.CreateTopicsResponse) {
	log := event.NewBatch(to)
	for i := range response.Topics {
		if row := &response.Topics[i]; row.ErrorCode == protocol.ErrNone && !m.ValidateOnly {
			event.ControllerTopicCreated.Logf(log,
				"topic %s created: partitions %d, replicas %d", row.Name, row.NumPartitions, row.ReplicationFactor)
		}
	}
	log.End()
}

func rejectCreateTopics(m *protocol.CreateTopicsRequest, err error) *protocol.CreateTopicsResponse {
	response := protocol.NewCreateTopicsResponse()
	for i := range m.Topics {
		row := protocol.NewCreatableTopicResult()
		row.Name = m.Topics[i].Name
		row.ErrorCode, row.ErrorMessage = errorCode(err)
		response.Topics = append(response.Topics, row)
	}
	return response
}

// createTopicsApplied reports whether the image has the topics that were created or reported as
// already existing.
func createTopicsApplied(image *metadata.Image, m *protocol.CreateTopicsRequest, response *protocol.CreateTopicsResponse) bool {
	for i := range response.Topics {
		row := &response.Topics[i]
		if row.ErrorCode == protocol.ErrNone && !m.ValidateOnly && image.Topic(row.TopicId) == nil ||
			row.ErrorCode == protocol.ErrTopicAlreadyExists && image.Topics.At(row.Name) == nil {
			return false
		}
	}
	return true
}

func createTopicsResources(m *protocol.CreateTopicsRequest, name resourceVisitor) {
	for i := range m.Topics {
		name.topic(m.Topics[i].Name, protocol.UUID{})
	}
}
