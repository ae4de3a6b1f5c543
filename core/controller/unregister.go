package controller

import (
	"fmt"

	"barnabas/core/metadata"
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

// unregisterControllerMetadataVersion is the first metadata.version that has
// UnregisterControllerRecord.
const unregisterControllerMetadataVersion = 33

// UnregisterController deletes the registration of a controller other than the active one.
func (c *Controller) UnregisterController(
	m *protocol.UnregisterControllerRequest, active int32,
) ([]protocol.Record, *protocol.UnregisterControllerResponse) {
	var err *apiError
	switch level := c.image.Features.At(metadata.FeatureMetadata); {
	case m.ControllerId == active:
		err = apiErrorf(protocol.ErrInvalidRequest, "controller %d is the active controller", active)
	case level < unregisterControllerMetadataVersion:
		err = apiErrorf(protocol.ErrUnsupportedVersion, "unregistering a controller requires metadata.version %d, but the cluster has %d",
			unregisterControllerMetadataVersion, level)
	case c.image.Auxiliary.Controllers.At(m.ControllerId) == nil:
		err = apiErrorf(protocol.ErrControllerIdNotRegistered, "controller %d is not registered", m.ControllerId)
	default:
		record := versioned(0, &protocol.UnregisterControllerRecord{ControllerId: m.ControllerId})
		return []protocol.Record{record}, &protocol.UnregisterControllerResponse{}
	}
	return nil, &protocol.UnregisterControllerResponse{ErrorCode: err.code, ErrorMessage: protocol.String(err.Error())}
}
