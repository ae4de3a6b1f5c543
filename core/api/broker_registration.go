package api

import "barnabas/core/protocol"

func rejectBrokerRegistration(_ *protocol.BrokerRegistrationRequest, err error) *protocol.BrokerRegistrationResponse {
	answer := protocol.NewBrokerRegistrationResponse()
	answer.ErrorCode, _ = errorCode(err)
	return answer
}
