package api

import "barnabas/core/protocol"

// decideAlterPartition answers when the in-sync replicas are committed.
func decideAlterPartition(s Seat, m *protocol.AlterPartitionRequest, done func(*protocol.AlterPartitionResponse)) {
	records, answer := s.Controller().AlterPartition(m)
	s.CommitInPieces(records, committed(m, answer, refuseAlterPartition, done))
}

func refuseAlterPartition(_ *protocol.AlterPartitionRequest, err error) *protocol.AlterPartitionResponse {
	answer := protocol.NewAlterPartitionResponse()
	answer.ErrorCode, _ = codeOf(err)
	return answer
}
