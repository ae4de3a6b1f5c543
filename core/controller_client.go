package core

import (
	"errors"
	"time"

	"barnabas/core/api"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// controllerClient is the way to the controller, wherever it is: in this process while this node leads the metadata, or at the node that does.
type controllerClient struct{ b *Broker }

const (
	// controllerDiscoveryTimeout is how long a request waits for a controller that takes it: longer than an election takes.
	controllerDiscoveryTimeout = 10 * time.Second
	controllerRetryBackoff     = 50 * time.Millisecond
	// controllerRequestTimeout is how long the controller may take for an answer. After that nobody knows what came of the request.
	controllerRequestTimeout = 30 * time.Second
	// idempotentRequestTimeout is the same for a request that may be sent again. Brokers are taken for dead that are silent for a few times as long.
	idempotentRequestTimeout = 2 * time.Second
)

// Send has the controller answer a request: here if this node leads, else with a request to the node that does. A request that has certainly
// had no effect is sent again, and so is one without an answer if it may have its effect twice. What can't be answered is refused: as
// NOT_CONTROLLER if no controller took it, and as timed out if nobody knows what came of it.
func (r controllerClient) Send(m protocol.Message, done func(protocol.Message)) {
	r.Forward(nil, m, done)
}

// Forward is Ask on behalf of the client of a request, whom the controller authorizes.
func (r controllerClient) Forward(from *wire.Request, m protocol.Message, done func(protocol.Message)) {
	if mutant.On(mutant.ForwardedAsBroker) {
		from = nil
	}
	b, row := r.b, r.b.specs.Of(m)
	q := &controllerCall{
		broker: b, spec: row, origin: from, message: m,
		deadline: b.env.Loop.Now().Add(controllerDiscoveryTimeout), lastErr: protocol.ErrNotController,
	}
	q.done = func(response protocol.Message) {
		b.whenImage(func() bool { return row.IsApplied(&b.image, m, response) }, func() { done(response) })
	}
	q.attempt()
}

// controllerCall is a request on its way to the controller.
type controllerCall struct {
	broker   *Broker
	spec     *api.Spec
	origin   *wire.Request // names the client; nil: this broker asks for itself
	message  protocol.Message
	deadline task.Instant // then it is tried no more
	lastErr  protocol.Error
	done     func(protocol.Message)
}

func (q *controllerCall) attempt() {
	b := q.broker
	address, known := b.quorum.AddressOf(b.quorum.Leader())
	isLocal := b.quorum.IsLeader()
	if mutant.On(mutant.BusyTakesNoChange) && isLocal && !b.quorum.IsSoleVoter() && !q.spec.IsIdempotent() &&
		b.image.End < b.quorum.End() {
		q.done(q.spec.Reject(q.message, protocol.ErrNotController))
		return
	}
	if mutant.On(mutant.DecidesBeforeLeading) && b.quorum.IsSoleVoter() {
		isLocal = true
	}
	switch {
	case isLocal:
		if q.origin == nil {
			q.spec.Decide(localController{b}, q.message, q.done)
		} else {
			b.decideAuthorized(q.origin, q.spec, q.message, q.done)
		}
	case !known:
		q.retry()
	case q.origin == nil:
		q.send(address, q.message, q.done)
	default:
		q.forward(address)
	}
}

// version returns the version in which another node is asked.
func (q *controllerCall) version() int16 {
	described, _ := protocol.APIByKey(q.spec.Key)
	return described.Max
}

// timeout returns how long the controller may take to respond.
func (q *controllerCall) timeout() time.Duration {
	if mutant.On(mutant.ReplacedWaitedFor) {
		return controllerRequestTimeout
	}
	if q.spec.IsIdempotent() {
		return idempotentRequestTimeout
	}
	return controllerRequestTimeout
}

// send sends m, which is the request, a part of it or its Envelope. If the request has to be tried
// again, done is not called.
func (q *controllerCall) send(address string, m protocol.Message, done func(protocol.Message)) {
	described, _ := protocol.APIByKey(m.APIKey())
	q.broker.controllerPeer(address, q.spec).Send(m, described.Max, q.timeout()).Then(func(reply *wire.Reply, err error) {
		if err != nil {
			q.onSendError(address, err)
			return
		}
		response := reply.Message
		if envelope, ok := response.(*protocol.EnvelopeResponse); ok {
			if response, err = wire.UnwrapResponse(envelope, q.spec.Key, q.version()); err != nil {
				response = q.spec.Reject(q.message, err)
			}
		}
		if q.spec.IsNotController(response) {
			q.retry()
		} else {
			done(response)
		}
		reply.Release()
	})
}

// onSendError decides what becomes of a request without an answer.
func (q *controllerCall) onSendError(address string, err error) {
	if !errors.Is(err, wire.ErrUnsent) {
		q.lastErr = protocol.ErrRequestTimedOut
		canRetry := q.spec.IsIdempotent()
		if mutant.On(mutant.UnansweredISRIsFinal) {
			canRetry = false
		}
		if !canRetry {
			q.done(q.spec.Reject(q.message, q.lastErr))
			return
		}
	}
	if errors.Is(err, wire.ErrPeerTimeout) {
		q.broker.retireControllerPeers(address)
	}
	q.retry()
}

// retry tries once more after a short while, if there is time.
func (q *controllerCall) retry() {
	loop := q.broker.env.Loop
	if loop.Now() >= q.deadline || q.broker.failure != nil {
		q.done(q.spec.Reject(q.message, q.lastErr))
		return
	}
	loop.At(loop.Now().Add(controllerRetryBackoff), q.attempt)
}

// controllerSender returns the same for one kind of request, for who looks into the answer.
func controllerSender[Q, R protocol.Message](b *Broker) func(Q, func(R)) {
	return func(m Q, done func(R)) {
		controllerClient{b}.Send(m, func(response protocol.Message) { done(response.(R)) })
	}
}

// The channelCount to a controller are connections of their own, so that an answer that takes long holds up no other kind of request.
const (
	channelForwarding = iota
	channelIdempotent // what may be sent again
	channelHeartbeat  // an answer that takes long must not make a broker look dead
	channelCount
)

// controllerPeer returns the connection to another node's controller for such requests.
func (b *Broker) controllerPeer(address string, row *api.Spec) *wire.Peer {
	peers := &b.controllerPeers[channelForwarding]
	switch {
	case row.Key == protocol.KeyBrokerHeartbeat:
		peers = &b.controllerPeers[channelHeartbeat]
	case row.IsIdempotent():
		peers = &b.controllerPeers[channelIdempotent]
	}
	if p, ok := peers.Get(address); ok {
		return p
	}
	p := wire.NewPeer(b.controllerEnv, address, wire.ClientBroker, b.options.Settings.Int("socket.request.max.bytes"))
	if row.Key == protocol.KeyBrokerHeartbeat {
		p.OnLost(b.heartbeatNow.Raise)
	}
	peers.Set(address, p)
	return p
}

// retireControllerPeers has everything else that the node is asked go over new connections: one that was there is silent. What waits for an answer
// goes on doing so.
func (b *Broker) retireControllerPeers(address string) {
	for i := range b.controllerPeers {
		if p, ok := b.controllerPeers[i].Get(address); ok {
			b.controllerPeers[i].Delete(address)
			p.Retire()
		}
	}
}

// closeStaleControllerPeers gives up what other nodes than the leader were asked as controllers. They may stand still, or be cut off, and whoever
// waits for them, as the next heartbeat does, would do so for too long.
func (b *Broker) closeStaleControllerPeers(leader int32) {
	led, _ := b.quorum.AddressOf(leader)
	for i := range b.controllerPeers {
		for address, p := range b.controllerPeers[i].All {
			if address != led {
				p.Close()
			}
		}
	}
}
