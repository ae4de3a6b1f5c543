package api

import "barnabas/core/protocol"

// decideAlterPartition responds once the new ISR is committed.
func decideAlterPartition(s ActiveController, m *protocol.AlterPartitionRequest, done func(*protocol.AlterPartitionResponse)) {
	records, response := s.Controller().AlterPartition(m)
	s.CommitInBatches(records, respondOnCommit(m, response, rejectAlterPartition, done))
}

func rejectAlterPartition(_ *protocol.AlterPartitionRequest, err error) *protocol.AlterPartitionResponse {
	response := protocol.NewAlterPartitionResponse()
	response.ErrorCode, _ = errorCode(err)
	return response
}
