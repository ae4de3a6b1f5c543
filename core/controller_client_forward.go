package core

import (
	"errors"
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/wire"
)

// forward sends a client's request to the controller of another node, in an Envelope if that node
// announces the API. A controller that does not would close the connection.
func (q *controllerCall) forward(address string) {
	b := q.broker
	peer := b.controllerPeer(address, q.channel)
	if _, isConnected := peer.Serves(q.spec.Key); !isConnected && q.channel > channelForwarding {
		// A dial may hang or be refused while the first connection works, so only later requests use it.
		peer.LearnAPIs(q.timeout(), func(error) {})
		q.channel = channelForwarding
		peer = b.controllerPeer(address, q.channel)
	}
	servesRequest, _ := peer.Serves(q.spec.Key)
	switch servesEnvelope, known := peer.Serves(protocol.KeyEnvelope); {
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
	case servesEnvelope:
		envelope, err := wire.WrapRequest(q.message, q.version(), q.origin.Header.ClientId, q.origin.Client())
		if err != nil {
			q.done(q.spec.Reject(q.message, err))
			return
		}
		envelope.ClusterId = b.directory.Identity.ClusterID
		q.send(address, envelope, q.done)
	case b.guard.Authorizer == nil:
		q.send(address, q.message, q.done)
	default:
		q.sendWithoutEnvelope(address)
	}
}

// sendWithoutEnvelope supports a controller of an earlier release, which executes the request with
// this broker's principal. So the broker first catches up with the controller's high watermark and
// authorizes the client again. If it cannot catch up, the request is not sent.
func (q *controllerCall) sendWithoutEnvelope(address string) {
	b := q.broker
	controllerClient{b}.Send(quorum.DescribeRequest(), func(response protocol.Message) {
		m := response.(*protocol.DescribeQuorumResponse)
		if len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 1 || m.Topics[0].Partitions[0].ErrorCode != protocol.ErrNone {
			q.retry()
			return
		}
		committed := m.Topics[0].Partitions[0].HighWatermark
		isCurrent := func() bool { return int64(b.image.End) >= committed }
		b.whenImage(isCurrent, func() {
			if leader, _ := b.quorum.AddressOf(b.quorum.Leader()); !isCurrent() || leader != address {
				q.retry()
				return
			}
			send := func(m protocol.Message, done func(protocol.Message)) { q.send(address, m, done) }
			q.spec.Authorized(b.guard, q.origin, q.message, send, q.done)
		})
	})
}
