package api

import (
	"fmt"

	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// deleteTopics forwards the deletion of topics, by name or ID, to the controller.
//
// Key 20, versions 1–6 (flexible from 4). Before version 6 the request has a list of names, which
// package wire moves to Topics.
func (h *Handlers) deleteTopics(r *wire.Request, m *protocol.DeleteTopicsRequest) {
	h.forwardAndRespond(r, func(i int) error {
		if topic := topicToDelete(h.image(), &m.Topics[i]); topic != nil {
			return h.applyMutationQuota(r, 5, topic.Partitions.Len())
		}
		return nil
	})
}

func topicToDelete(image *metadata.Image, t *protocol.DeleteTopicState) *metadata.Topic {
	if t.Name.Valid {
		return image.Topics.At(t.Name.Value)
	}
	return image.Topic(t.TopicId)
}

func deleteTopicsItems() *itemAccessor {
	return newItemAccessor(
		func(m *protocol.DeleteTopicsRequest) *[]protocol.DeleteTopicState { return &m.Topics },
		func(a *protocol.DeleteTopicsResponse) *[]protocol.DeletableTopicResult { return &a.Responses },
		authorizeDeletion,
	)
}

// authorizeDeletion lets an unknown topic ID pass. On a broker, the controller will resolve and
// authorize it. On the controller, there is nothing to delete.
func authorizeDeletion(g *Guard, r *wire.Request, t *protocol.DeleteTopicState) error {
	if t.Name.Valid {
		return g.checkTopic(r, OperationDelete, t.Name.Value)
	}
	topic := g.Image().Topic(t.TopicId)
	if topic == nil {
		return nil
	}
	if mutant.On(mutant.UnknownIDUnchecked) && r.Connection().Client() != r.Client() {
		return nil
	}
	return g.checkTopic(r, OperationDelete, topic.Name)
}

// decideDeleteTopics responds once the deletion is committed.
func decideDeleteTopics(s ActiveController, m *protocol.DeleteTopicsRequest, done func(*protocol.DeleteTopicsResponse)) {
	isEnabled := s.Settings().Bool("delete.topic.enable")
	if mutant.On(mutant.TopicDeletionAlwaysOn) {
		isEnabled = true
	}
	if !isEnabled {
		response := &protocol.DeleteTopicsResponse{}
		for i := range m.Topics {
			response.Responses = append(response.Responses, protocol.DeletableTopicResult{
				Name: m.Topics[i].Name, TopicId: m.Topics[i].TopicId, ErrorCode: protocol.ErrTopicDeletionDisabled,
				ErrorMessage: protocol.String("delete.topic.enable is false"),
			})
		}
		done(response)
		return
	}
	records, response := s.Controller().DeleteTopics(m)
	commitResults(s, records, response.Responses, func(row *protocol.DeletableTopicResult) (*protocol.Error, *protocol.NullString) {
		return &row.ErrorCode, &row.ErrorMessage
	}, func(error) {
		log := event.NewBatch(s.Env().Log)
		for i := range response.Responses {
			if row := &response.Responses[i]; row.ErrorCode == protocol.ErrNone {
				note := ""
				if orphanedACLs := s.Controller().Image().Auxiliary.Rules.CountLiteral(ResourceTopic, row.Name.Value); orphanedACLs > 0 {
					note = fmt.Sprintf("; its ACLs (%d) remain and will apply to a new topic with the same name: "+
						"see barnabas acl list", orphanedACLs)
				}
				event.ControllerTopicDeleted.Logf(log, "topic %s deleted%s", row.Name.Value, note)
			}
		}
		log.End()
		done(response)
	})
}

func rejectDeleteTopics(m *protocol.DeleteTopicsRequest, err error) *protocol.DeleteTopicsResponse {
	response := protocol.NewDeleteTopicsResponse()
	code, text := errorCode(err)
	for i := range m.Topics {
		response.Responses = append(response.Responses, protocol.DeletableTopicResult{
			Name: m.Topics[i].Name, TopicId: m.Topics[i].TopicId, ErrorCode: code, ErrorMessage: text,
		})
	}
	return response
}

// deleteTopicsApplied reports whether the image lacks the topics that were deleted or reported as
// unknown.
func deleteTopicsApplied(image *metadata.Image, _ *protocol.DeleteTopicsRequest, response *protocol.DeleteTopicsResponse) bool {
	for i := range response.Responses {
		row := &response.Responses[i]
		isGone := row.ErrorCode == protocol.ErrNone || row.ErrorCode == protocol.ErrUnknownTopicId || row.ErrorCode == protocol.ErrUnknownTopicOrPartition
		if isGone && (image.Topic(row.TopicId) != nil || row.TopicId.IsZero() && image.Topics.At(row.Name.Value) != nil) {
			return false
		}
	}
	return true
}

func deleteTopicsResources(m *protocol.DeleteTopicsRequest, name resourceVisitor) {
	for _, topic := range m.TopicNames {
		name.topic(topic, protocol.UUID{})
	}
	for i := range m.Topics {
		name.topic(m.Topics[i].Name.Value, m.Topics[i].TopicId)
	}
}
