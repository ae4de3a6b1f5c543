package api

import "barnabas/core/protocol"

// decideAllocateProducerIDs responds only after the block is committed, so that no ID is handed out
// twice after a crash.
func decideAllocateProducerIDs(s ActiveController, m *protocol.AllocateProducerIdsRequest, done func(*protocol.AllocateProducerIdsResponse)) {
	response := protocol.NewAllocateProducerIdsResponse()
	records, first, end := s.Controller().AllocateProducerIDs(m.BrokerId, s.Env().Clock.Wall())
	response.ProducerIdStart, response.ProducerIdLen = first, int32(end-first)
	s.Commit(records, func(err error) {
		response.ErrorCode = CommitErrorCode(err)
		done(response)
	})
}

func rejectAllocateProducerIDs(_ *protocol.AllocateProducerIdsRequest, err error) *protocol.AllocateProducerIdsResponse {
	response := protocol.NewAllocateProducerIdsResponse()
	response.ErrorCode, _ = errorCode(err)
	return response
}
