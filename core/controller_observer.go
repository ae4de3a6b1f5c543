package core

import (
	"barnabas/core/api"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// ControllerObserver lets the simulator check the controller's decisions. It also sees the requests
// that cross no connection, and must not change its arguments.
type ControllerObserver interface {
	// OnControllerRequest is called once for each request that this node makes on its own behalf.
	OnControllerRequest(protocol.Message)
	// OnDecision is called before the active controller handles a request. It returns the functions
	// to call when the handler returns, and when it responds.
	OnDecision(image *metadata.Image, request protocol.Message) (returned, responded func())
	// OnMetadataAppend is called before a new batch is applied to the controller's image. It returns
	// the function to call afterward.
	OnMetadataAppend(image *metadata.Image, batch []byte) (applied func())
}

// decide handles a request on the local controller.
func (b *Broker) decide(row *api.Spec, client security.Principal, m protocol.Message, done func(protocol.Message)) {
	o := b.options.ControllerObserver
	if o == nil {
		row.Decide(localController{b}, client, m, done)
		return
	}
	returned, responded := o.OnDecision(b.controller.Image(), m)
	row.Decide(localController{b}, client, m, func(response protocol.Message) {
		responded()
		done(response)
	})
	returned()
}

// replayAppended applies a batch that this node has appended to the controller's image.
func (b *Broker) replayAppended(batch []byte) error {
	o := b.options.ControllerObserver
	if o == nil {
		return b.controller.Replay(batch)
	}
	applied := o.OnMetadataAppend(b.controller.Image(), batch)
	err := b.controller.Replay(batch)
	applied()
	return err
}
