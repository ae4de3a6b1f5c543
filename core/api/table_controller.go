package api

import "barnabas/core/protocol"

// controllerTable returns the Specs of the requests that brokers send to the controller. Only
// controller listeners serve them.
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
