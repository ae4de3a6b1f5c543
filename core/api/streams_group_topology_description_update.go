package api

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// streamsGroupTopologyDescriptionUpdate rejects a topology description, as Kafka does without a
// Java plugin that stores them (KIP-1331). Clients send one only if a heartbeat response asks for
// it, which none does.
//
// Key 93, version 0 (flexible).
func (h *Handlers) streamsGroupTopologyDescriptionUpdate(r *wire.Request, m *protocol.StreamsGroupTopologyDescriptionUpdateRequest) {
	err := h.check(r, OperationRead, ResourceGroup, m.GroupId)
	if err == nil {
		err = fmt.Errorf("%w: the broker does not store topology descriptions", protocol.ErrUnsupportedVersion)
	}
	h.reject(r, err)
}
