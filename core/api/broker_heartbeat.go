package api

import "barnabas/core/protocol"

func rejectBrokerHeartbeat(_ *protocol.BrokerHeartbeatRequest, err error) *protocol.BrokerHeartbeatResponse {
	response := protocol.NewBrokerHeartbeatResponse()
	response.ErrorCode, _ = errorCode(err)
	return response
}
