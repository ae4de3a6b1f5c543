package api

import (
	"barnabas/core/controller"
	"barnabas/core/event"
	"barnabas/core/protocol"
)

// decideAlterPartition responds once the new ISR is committed.
func decideAlterPartition(s ActiveController, m *protocol.AlterPartitionRequest, done func(*protocol.AlterPartitionResponse)) {
	records, response := s.Controller().AlterPartition(m)
	if n := controller.CountHandovers(m, response); n > 0 {
		event.ControllerLeaderUnreachable.Logf(s.Env().Log,
			"the followers of broker %d cannot reach it: moving the leadership of %d partitions", m.BrokerId, n)
	}
	s.CommitInBatches(records, respondOnCommit(m, response, rejectAlterPartition, done))
}

func rejectAlterPartition(_ *protocol.AlterPartitionRequest, err error) *protocol.AlterPartitionResponse {
	response := protocol.NewAlterPartitionResponse()
	response.ErrorCode, _ = errorCode(err)
	return response
}
