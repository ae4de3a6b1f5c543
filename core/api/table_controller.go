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
