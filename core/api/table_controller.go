package api

import "barnabas/core/protocol"

// What brokers ask of the controller. Clients can't: only a controller's listener serves it.

// controllerTable returns the requests that nodes alone ask for.
func controllerTable() []Spec {
	return []Spec{
		{
			Key: protocol.KeyAlterPartition, DecidedBy: ByController, idempotent: true,
			errorCode: topLevelCode(func(a *protocol.AlterPartitionResponse) protocol.Error { return a.ErrorCode }),
			reject:    rejects(rejectAlterPartition), decide: decides(decideAlterPartition),
		},
		{
			Key: protocol.KeyBrokerRegistration, DecidedBy: ByController, idempotent: true,
			errorCode: topLevelCode(func(a *protocol.BrokerRegistrationResponse) protocol.Error { return a.ErrorCode }),
			reject:    rejects(rejectBrokerRegistration), decide: decides(ActiveController.BrokerRegistration),
		},
		{
			Key: protocol.KeyBrokerHeartbeat, DecidedBy: ByController, idempotent: true,
			errorCode: topLevelCode(func(a *protocol.BrokerHeartbeatResponse) protocol.Error { return a.ErrorCode }),
			reject:    rejects(rejectBrokerHeartbeat), decide: decides(ActiveController.BrokerHeartbeat),
		},
		{
			Key: protocol.KeyAllocateProducerIds, DecidedBy: ByController, idempotent: true,
			errorCode: topLevelCode(func(a *protocol.AllocateProducerIdsResponse) protocol.Error { return a.ErrorCode }),
			reject:    rejects(rejectAllocateProducerIDs), decide: decides(decideAllocateProducerIDs),
		},
	}
}
