package api

import "barnabas/core/protocol"

// decideAllocateProducerIDs answers when the block is committed, so that no crash gives an id twice.
func decideAllocateProducerIDs(s Seat, m *protocol.AllocateProducerIdsRequest, done func(*protocol.AllocateProducerIdsResponse)) {
	answer := protocol.NewAllocateProducerIdsResponse()
	records, first, end := s.Controller().AllocateProducerIDs(m.BrokerId)
	answer.ProducerIdStart, answer.ProducerIdLen = first, int32(end-first)
	s.Commit(records, func(err error) {
		answer.ErrorCode = CodeOfCommit(err)
		done(answer)
	})
}

func rejectAllocateProducerIDs(_ *protocol.AllocateProducerIdsRequest, err error) *protocol.AllocateProducerIdsResponse {
	answer := protocol.NewAllocateProducerIdsResponse()
	answer.ErrorCode, _ = errorCode(err)
	return answer
}
