package wire

import "barnabas/core/protocol"

// Observer sees each message at the moment when the node decides on it, so that the simulator can
// check it. It must not change its arguments.
type Observer interface {
	// OnRequestStarted precedes the handler, and OnRequestCompleted the encoding of the response.
	OnRequestStarted(*Request)
	OnRequestCompleted(*Request)

	OnRequestSent(*Peer, protocol.Message)
	OnResponseReceived(*Peer, protocol.Message)
	OnDisconnected(*Peer)
}
