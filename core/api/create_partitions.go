package api

import (
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

func (h *Handlers) createPartitions(r *wire.Request, m *protocol.CreatePartitionsRequest) {
	h.forwardAndRespond(r, func(i int) error {
		t := &m.Topics[i]
		topic := h.image().Topics.At(t.Name)
		if m.ValidateOnly || topic == nil || int(t.Count) <= topic.Partitions.Len() {
			return nil // nothing will be created
		}
		return h.applyMutationQuota(r, 3, int(t.Count)-topic.Partitions.Len())
	})
}

func createPartitionsItems() *itemAccessor {
	return newItemAccessor(
		func(m *protocol.CreatePartitionsRequest) *[]protocol.CreatePartitionsTopic { return &m.Topics },
		func(a *protocol.CreatePartitionsResponse) *[]protocol.CreatePartitionsTopicResult { return &a.Results },
		func(g *Guard, r *wire.Request, t *protocol.CreatePartitionsTopic) error {
			return g.check(r, OperationAlter, ResourceTopic, t.Name)
		},
	)
}

// decideCreatePartitions adds partitions to topics.
//
// Key 37, versions 0–3 (flexible from 2).
//
//   - Count is the new total, and must exceed the current one. Without explicit assignments the
//     partitions are spread over the brokers.
//   - The response is sent once the partitions exist and this broker leads those assigned to it.
func decideCreatePartitions(s ActiveController, m *protocol.CreatePartitionsRequest, done func(*protocol.CreatePartitionsResponse)) {
	records, response := s.Controller().CreatePartitions(m)
	commitResults(s, records, response.Results, func(row *protocol.CreatePartitionsTopicResult) (*protocol.Error, *protocol.NullString) {
		return &row.ErrorCode, &row.ErrorMessage
	}, func(error) {
		log := event.NewBatch(s.Env().Log)
		for i := range response.Results {
			if row := &response.Results[i]; row.ErrorCode == protocol.ErrNone && !m.ValidateOnly {
				event.ControllerPartitionsAdded.Logf(log, "topic %s now has %d partitions", row.Name, m.Topics[i].Count)
			}
		}
		log.End()
		done(response)
	})
}

func rejectCreatePartitions(m *protocol.CreatePartitionsRequest, err error) *protocol.CreatePartitionsResponse {
	response := protocol.NewCreatePartitionsResponse()
	for i := range m.Topics {
		row := protocol.NewCreatePartitionsTopicResult()
		row.Name = m.Topics[i].Name
		row.ErrorCode, row.ErrorMessage = errorCode(err)
		response.Results = append(response.Results, row)
	}
	return response
}

func createPartitionsResources(m *protocol.CreatePartitionsRequest, name resourceVisitor) {
	for i := range m.Topics {
		name.topic(m.Topics[i].Name, protocol.UUID{})
	}
}
