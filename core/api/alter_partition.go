package api

import "barnabas/core/protocol"

// decideAlterPartition answers when the in-sync replicas are committed.
func decideAlterPartition(s Seat, m *protocol.AlterPartitionRequest, done func(*protocol.AlterPartitionResponse)) {
	records, answer := s.Controller().AlterPartition(m)
	s.CommitInPieces(records, respondOnCommit(m, answer, rejectAlterPartition, done))
}

func rejectAlterPartition(_ *protocol.AlterPartitionRequest, err error) *protocol.AlterPartitionResponse {
	answer := protocol.NewAlterPartitionResponse()
	answer.ErrorCode, _ = errorCode(err)
	return answer
}
