package api

import "barnabas/core/protocol"

func rejectBrokerHeartbeat(_ *protocol.BrokerHeartbeatRequest, err error) *protocol.BrokerHeartbeatResponse {
	answer := protocol.NewBrokerHeartbeatResponse()
	answer.ErrorCode, _ = errorCode(err)
	return answer
}
