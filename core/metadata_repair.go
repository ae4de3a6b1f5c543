package core

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/internal/damage"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/wire"
)

var errRepairingMetadata = errors.New("this node is waiting for the voters to repair its metadata")

// adviseAfterIOError adds a way out to an I/O error that has ended the start after the directory
// was opened, unless the error names one.
func adviseAfterIOError(err error) error {
	namesWayOut := errors.Is(err, damage.ErrRestore) || damage.KindOf(err) == damage.Metadata
	if !errors.Is(err, env.ErrIO) || namesWayOut {
		return err
	}
	return fmt.Errorf("%w. If the error persists, %w. If you replace the directory, keep the old one: it may have "+
		"the only copy of some records", err, damage.ErrRestore)
}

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
