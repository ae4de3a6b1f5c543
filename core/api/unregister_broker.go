package api

import (
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// decideUnregisterBroker removes a broker from the cluster metadata.
//
// Key 64, version 0 (flexible).
//
//   - BROKER_ID_NOT_REGISTERED: there is no such broker.
//   - As in Kafka, the broker may still be running or have replicas. A running broker exits.
func decideUnregisterBroker(
	s ActiveController, m *protocol.UnregisterBrokerRequest, done func(*protocol.UnregisterBrokerResponse),
) {
	records, response := s.Controller().UnregisterBroker(m)
	respond := respondOnCommit(m, response, rejectUnregisterBroker, done)
	s.CommitInBatches(records, func(err error) {
		if err == nil && response.ErrorCode == protocol.ErrNone {
			event.ControllerBrokerUnregistered.Logf(s.Env().Log, "broker %d was unregistered", m.BrokerId)
		}
		respond(err)
	})
}

func rejectUnregisterBroker(_ *protocol.UnregisterBrokerRequest, err error) *protocol.UnregisterBrokerResponse {
	response := protocol.NewUnregisterBrokerResponse()
	response.ErrorCode, response.ErrorMessage = errorCode(err)
	return response
}

func unregisterBrokerApplied(
	image *metadata.Image, m *protocol.UnregisterBrokerRequest, response *protocol.UnregisterBrokerResponse,
) bool {
	return response.ErrorCode != protocol.ErrNone || image.Brokers.At(m.BrokerId) == nil
}
