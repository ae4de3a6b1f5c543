package api

import (
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// decideUnregisterController removes a controller's registration from the cluster metadata. Only
// Apache Kafka's controllers register, so it was left by a takeover. The voters do not change.
//
// Key 94, version 0 (flexible).
//
//   - INVALID_REQUEST: it is the active controller.
//   - UNSUPPORTED_VERSION: metadata.version is below 33.
//   - CONTROLLER_ID_NOT_REGISTERED: there is no such registration.
func decideUnregisterController(
	s ActiveController, m *protocol.UnregisterControllerRequest, done func(*protocol.UnregisterControllerResponse),
) {
	records, response := s.Controller().UnregisterController(m, s.Quorum().Leader())
	respond := respondOnCommit(m, response, rejectUnregisterController, done)
	s.Commit(records, func(err error) {
		if err == nil && response.ErrorCode == protocol.ErrNone {
			event.ControllerUnregistered.Logf(s.Env().Log, "controller %d was unregistered", m.ControllerId)
		}
		respond(err)
	})
}

func rejectUnregisterController(_ *protocol.UnregisterControllerRequest, err error) *protocol.UnregisterControllerResponse {
	response := protocol.NewUnregisterControllerResponse()
	response.ErrorCode, response.ErrorMessage = errorCode(err)
	return response
}

func unregisterControllerApplied(
	image *metadata.Image, m *protocol.UnregisterControllerRequest, response *protocol.UnregisterControllerResponse,
) bool {
	return response.ErrorCode != protocol.ErrNone || image.Auxiliary.Controllers.At(m.ControllerId) == nil
}
