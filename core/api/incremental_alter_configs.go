package api

import (
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

func (h *Handlers) incrementalAlterConfigs(r *wire.Request, m *protocol.IncrementalAlterConfigsRequest) {
	h.verifyBrokerChanges(r, incrementalBrokerChanges(m), func(rejected rejectedChanges) {
		h.forwardAndRespond(r, func(i int) error { return rejected.errorFor(m.Resources[i].ResourceType, m.Resources[i].ResourceName) })
	})
}

func incrementalAlterConfigsItems() *itemAccessor {
	return newItemAccessor(
		func(m *protocol.IncrementalAlterConfigsRequest) *[]protocol.IncrementalAlterConfigsResource {
			return &m.Resources
		},
		func(a *protocol.IncrementalAlterConfigsResponse) *[]protocol.IncrementalAlterConfigsResourceResponse {
			return &a.Responses
		},
		func(g *Guard, r *wire.Request, of *protocol.IncrementalAlterConfigsResource) error {
			return g.checkConfigs(r, OperationAlterConfigs, of.ResourceType, of.ResourceName)
		},
	)
}

// decideIncrementalAlterConfigs sets, deletes, appends to and subtracts from settings of topics, brokers and groups (KIP-339).
//
// Key 44, versions 0–1 (flexible from 1).
//
//   - Each resource gets all that is asked for it, or nothing.
//   - Of brokers, settings change that Kafka changes while one runs: for one broker, or for all (an empty name). Any other is
//     INVALID_REQUEST, a bad value INVALID_CONFIG. Kafka's settings that have no effect here are kept and shown, no more.
//   - A config that restricts access in Kafka and would not be enforced is INVALID_CONFIG, and so is a store
//     that the broker cannot load.
//   - Subscriptions to client metrics are checked, kept and shown. No client is asked for metrics.
//   - A group's own settings hold from the next heartbeat of each member on. The group need not be there yet.
//   - What was taken and has no effect here is named in the answer's message, though its code is NONE.
//   - Appending begins with the list that is in force, whoever gave it.
//   - The answer comes when the settings are in force here, in logs that are open too.
func decideIncrementalAlterConfigs(
	s ActiveController, m *protocol.IncrementalAlterConfigsRequest, done func(*protocol.IncrementalAlterConfigsResponse),
) {
	records, response := s.Controller().IncrementalAlterConfigs(m)
	commitResults(s, records, response.Responses,
		func(row *protocol.IncrementalAlterConfigsResourceResponse) (*protocol.Error, *protocol.NullString) {
			return &row.ErrorCode, &row.ErrorMessage
		}, func(err error) {
			s.LogChanges(configLogLines(records, err))
			done(response)
		})
	s.ElectUnclean()
}

func rejectIncrementalAlterConfigs(m *protocol.IncrementalAlterConfigsRequest, err error) *protocol.IncrementalAlterConfigsResponse {
	response := protocol.NewIncrementalAlterConfigsResponse()
	code, text := errorCode(err)
	for i := range m.Resources {
		response.Responses = append(response.Responses, protocol.IncrementalAlterConfigsResourceResponse{
			ResourceType: m.Resources[i].ResourceType, ResourceName: m.Resources[i].ResourceName, ErrorCode: code, ErrorMessage: text,
		})
	}
	return response
}

func incrementalAlterConfigsResources(m *protocol.IncrementalAlterConfigsRequest, name resourceVisitor) {
	for i := range m.Resources {
		name.configs(m.Resources[i].ResourceType, m.Resources[i].ResourceName)
	}
}
