package api

import "barnabas/core/protocol"

func rejectBrokerRegistration(_ *protocol.BrokerRegistrationRequest, err error) *protocol.BrokerRegistrationResponse {
	response := protocol.NewBrokerRegistrationResponse()
	response.ErrorCode, _ = errorCode(err)
	return response
}
