package api

import "barnabas/core/protocol"

// What brokers ask of the controller. Clients can't: only a controller's listener serves it.

// nodesTable returns the requests that nodes alone ask for.
func nodesTable() []Row {
	return []Row{
		{
			Key: protocol.KeyAlterPartition, By: ByController, again: true,
			code:   codes(func(a *protocol.AlterPartitionResponse) protocol.Error { return a.ErrorCode }),
			refuse: refuses(refuseAlterPartition), decide: decides(decideAlterPartition),
		},
		{
			Key: protocol.KeyBrokerRegistration, By: ByController, again: true,
			code:   codes(func(a *protocol.BrokerRegistrationResponse) protocol.Error { return a.ErrorCode }),
			refuse: refuses(refuseRegistration), decide: decides(Seat.BrokerRegistration),
		},
		{
			Key: protocol.KeyBrokerHeartbeat, By: ByController, again: true,
			code:   codes(func(a *protocol.BrokerHeartbeatResponse) protocol.Error { return a.ErrorCode }),
			refuse: refuses(refuseHeartbeat), decide: decides(Seat.BrokerHeartbeat),
		},
		{
			Key: protocol.KeyAllocateProducerIds, By: ByController, again: true,
			code:   codes(func(a *protocol.AllocateProducerIdsResponse) protocol.Error { return a.ErrorCode }),
			refuse: refuses(refuseAllocate), decide: decides(decideAllocate),
		},
	}
}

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

func refuseRegistration(_ *protocol.BrokerRegistrationRequest, err error) *protocol.BrokerRegistrationResponse {
	answer := protocol.NewBrokerRegistrationResponse()
	answer.ErrorCode, _ = codeOf(err)
	return answer
}

func refuseHeartbeat(_ *protocol.BrokerHeartbeatRequest, err error) *protocol.BrokerHeartbeatResponse {
	answer := protocol.NewBrokerHeartbeatResponse()
	answer.ErrorCode, _ = codeOf(err)
	return answer
}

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
