package api

import "barnabas/core/protocol"

// decideAllocate answers when the block is committed, so that no crash gives an id twice.
func decideAllocate(s Seat, m *protocol.AllocateProducerIdsRequest, done func(*protocol.AllocateProducerIdsResponse)) {
	answer := protocol.NewAllocateProducerIdsResponse()
	records, first, end := s.Controller().AllocateProducerIDs(m.BrokerId)
	answer.ProducerIdStart, answer.ProducerIdLen = first, int32(end-first)
	s.Commit(records, func(err error) {
		answer.ErrorCode = CodeOfCommit(err)
		done(answer)
	})
}

func refuseAllocate(_ *protocol.AllocateProducerIdsRequest, err error) *protocol.AllocateProducerIdsResponse {
	answer := protocol.NewAllocateProducerIdsResponse()
	answer.ErrorCode, _ = codeOf(err)
	return answer
}
