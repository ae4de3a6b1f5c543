package core

import (
	"errors"
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// forward sends a client's request to the controller of another node, in an Envelope. It first
// learns the controller's APIs, because one that lacks the request would close the connection.
func (q *controllerCall) forward(address string) {
	b := q.broker
	peer := b.controllerPeer(address, q.channel)
	if _, isConnected := peer.Serves(q.spec.Key); !isConnected && q.channel > channelForwarding {
		// A dial may hang or be refused while the first connection works, so only later requests use it.
		peer.LearnAPIs(q.timeout(), func(error) {})
		q.channel = channelForwarding
		peer = b.controllerPeer(address, q.channel)
	}
	switch servesRequest, known := peer.Serves(q.spec.Key); {
	case !known:
		peer.LearnAPIs(q.timeout(), func(err error) {
			if errors.Is(err, wire.ErrPeerTimeout) {
				b.RetireControllerPeers(address)
			}
			if err != nil || b.env.Loop.Now() >= q.deadline {
				q.retry() // the request itself was not sent
			} else {
				q.attempt()
			}
		})
	case !servesRequest:
		err := fmt.Errorf("%w: the controller runs a release that does not support this request", protocol.ErrUnsupportedVersion)
		q.done(q.spec.Reject(q.message, err))
	default:
		envelope, err := wire.WrapRequest(q.message, q.version(), q.origin.Header.ClientId, q.origin.Client())
		if err != nil {
			q.done(q.spec.Reject(q.message, err))
			return
		}
		envelope.ClusterId = b.directory.Identity.ClusterID
		q.send(address, envelope, q.done)
	}
}
