package api

import "barnabas/core/protocol"

func refuseRegistration(_ *protocol.BrokerRegistrationRequest, err error) *protocol.BrokerRegistrationResponse {
	answer := protocol.NewBrokerRegistrationResponse()
	answer.ErrorCode, _ = codeOf(err)
	return answer
}
