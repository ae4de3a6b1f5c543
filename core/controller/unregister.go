package controller

import (
	"fmt"

	"barnabas/core/protocol"
)

// UnregisterBroker deletes a broker's registration, so that it gets no new replicas and no longer
// constrains feature upgrades. The broker loses its leaderships and leaves each ISR and ELR, except
// where it is the last complete replica: that partition waits for it. Replica assignments do not
// change. The records may be committed in chunks; the last one deletes the registration.
func (c *Controller) UnregisterBroker(
	m *protocol.UnregisterBrokerRequest,
) ([]protocol.Record, *protocol.UnregisterBrokerResponse) {
	response := protocol.NewUnregisterBrokerResponse()
	response.ErrorMessage = protocol.NullString{}
	b, ok := c.image.Brokers.Get(m.BrokerId)
	if !ok {
		response.ErrorCode = protocol.ErrBrokerIdNotRegistered
		response.ErrorMessage = protocol.String(fmt.Sprintf("broker %d is not registered", m.BrokerId))
		return nil, response
	}
	records := c.retireBroker(b.ID, func(t *partitionChange) {
		t.withdrawReplica(b.ID, false)
		leaveISR(b.ID)(t)
	})
	return append(records, versioned(0, &protocol.UnregisterBrokerRecord{BrokerId: b.ID, BrokerEpoch: b.Epoch})), response
}
