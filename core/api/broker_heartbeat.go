package api

import "barnabas/core/protocol"

func refuseHeartbeat(_ *protocol.BrokerHeartbeatRequest, err error) *protocol.BrokerHeartbeatResponse {
	answer := protocol.NewBrokerHeartbeatResponse()
	answer.ErrorCode, _ = codeOf(err)
	return answer
}
