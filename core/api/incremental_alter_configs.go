package api

import (
	"errors"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

func (h *Handlers) incrementalAlterConfigs(r *wire.Request, m *protocol.IncrementalAlterConfigsRequest) {
	h.verifyBrokerChanges(r, incrementalBrokerChanges(m), func(rejected rejectedChanges) {
		alterLoggers := h.loggers().alterer(r, m)
		h.forwardAndRespond(r, func(i int) error {
			if m.Resources[i].ResourceType == metadata.ResourceBrokerLogger {
				return alterLoggers(i)
			}
			return rejected.errorFor(m.Resources[i].ResourceType, m.Resources[i].ResourceName)
		})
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

// decideIncrementalAlterConfigs sets, deletes, appends to and subtracts from the configs of topics,
// brokers and groups (KIP-339).
//
// Key 44, versions 0–1 (flexible from 1).
//
//   - The changes to one resource are atomic.
//   - Log levels are changed by the node that receives the request, and never get here.
//   - Broker configs that are dynamic in Kafka can be changed for one broker or for all (an empty
//     name). Other configs are INVALID_REQUEST, and bad values are INVALID_CONFIG. Kafka configs
//     that have no effect here are only stored and described.
//   - A config that restricts access in Kafka and would not be enforced is INVALID_CONFIG, and so
//     is a key or trust store that the broker cannot load.
//   - Client metrics subscriptions are validated, stored and described, but no metrics are
//     collected.
//   - Group configs apply from each member's next heartbeat. The group need not exist yet.
//   - Accepted configs that have no effect here are named in the error message, with error code
//     NONE.
//   - An append starts from the effective list, whatever its source.
//   - The response is sent once the configs are in effect on this broker, including in open logs.
func decideIncrementalAlterConfigs(
	s ActiveController, m *protocol.IncrementalAlterConfigsRequest, done func(*protocol.IncrementalAlterConfigsResponse),
) {
	records, response := s.Controller().IncrementalAlterConfigs(m)
	commitResults(s, records, response.Responses,
		func(row *protocol.IncrementalAlterConfigsResourceResponse) (*protocol.Error, *protocol.NullString) {
			return &row.ErrorCode, &row.ErrorMessage
		}, func(err error) {
			logConfigChanges(s.Env().Log, records, err)
			done(response)
		})
	s.ElectUnclean()
}

func rejectIncrementalAlterConfigs(m *protocol.IncrementalAlterConfigsRequest, err error) *protocol.IncrementalAlterConfigsResponse {
	response := protocol.NewIncrementalAlterConfigsResponse()
	if errors.Is(err, errAltered) {
		err = nil
	}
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
