package api

import "barnabas/core/protocol"

// What brokers ask of the controller. Clients can't: only a controller's listener serves it.

// controllerTable returns the requests that nodes alone ask for.
func controllerTable() []Row {
	return []Row{
		{
			Key: protocol.KeyAlterPartition, By: ByController, idempotent: true,
			errorCode: topLevelCode(func(a *protocol.AlterPartitionResponse) protocol.Error { return a.ErrorCode }),
			reject:    rejects(rejectAlterPartition), decide: decides(decideAlterPartition),
		},
		{
			Key: protocol.KeyBrokerRegistration, By: ByController, idempotent: true,
			errorCode: topLevelCode(func(a *protocol.BrokerRegistrationResponse) protocol.Error { return a.ErrorCode }),
			reject:    rejects(rejectBrokerRegistration), decide: decides(Seat.BrokerRegistration),
		},
		{
			Key: protocol.KeyBrokerHeartbeat, By: ByController, idempotent: true,
			errorCode: topLevelCode(func(a *protocol.BrokerHeartbeatResponse) protocol.Error { return a.ErrorCode }),
			reject:    rejects(rejectBrokerHeartbeat), decide: decides(Seat.BrokerHeartbeat),
		},
		{
			Key: protocol.KeyAllocateProducerIds, By: ByController, idempotent: true,
			errorCode: topLevelCode(func(a *protocol.AllocateProducerIdsResponse) protocol.Error { return a.ErrorCode }),
			reject:    rejects(rejectAllocateProducerIDs), decide: decides(decideAllocateProducerIDs),
		},
	}
}
