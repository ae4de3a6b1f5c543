package wire

import "barnabas/core/protocol"

// observer is implemented by the simulator's env.Probe, which checks each message at the moment
// when the node decides on it. It must not change its arguments.
type observer interface {
	// OnRequestStarted precedes the handler, and OnRequestCompleted the encoding of the response.
	OnRequestStarted(*Request)
	OnRequestCompleted(*Request)

	OnRequestSent(*Peer, protocol.Message)
	OnResponseReceived(*Peer, protocol.Message)
	OnDisconnected(*Peer)
}
