package core

import (
	"errors"

	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/wire"
)

var errRepairingMetadata = errors.New("this node is waiting for the voters to repair its metadata")

// onMetadataRepair opens the controller listeners before the quorum, because other voters may need
// the intact parts of this node's metadata log.
func (b *Broker) onMetadataRepair() {
	b.repairsMetadata, b.startupBlocker = true, errRepairingMetadata.Error
	b.serveNodes()
}

// handleDuringRepair serves only the repairs of other nodes. Other requests are not queued, because
// the wait has no bound.
func (b *Broker) handleDuringRepair(r *wire.Request) {
	if _, isFetch := r.Message.(*protocol.FetchRequest); !isFetch {
		r.CloseConnection(errRepairingMetadata)
	} else if b.authorizeAtController(r, b.specs.Of(r.Message)) && !quorum.ServeRepair(b.env.Loop, b.directory, r) {
		r.Respond(&protocol.FetchResponse{ErrorCode: protocol.ErrNotController}, nil)
	}
}
