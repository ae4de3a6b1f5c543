package core

import (
	"errors"
	"slices"
	"time"

	"barnabas/core/api"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// controllerClient implements api.Controller. It executes requests locally while this node is the
// active controller, and otherwise sends them to the node that is.
type controllerClient struct{ b *Broker }

const (
	// controllerDiscoveryTimeout is how long a request waits for an active controller. It is longer
	// than an election.
	controllerDiscoveryTimeout = 10 * time.Second
	controllerRetryBackoff     = 50 * time.Millisecond
	// controllerRequestTimeout is how long the controller may take to respond. After that the
	// outcome is unknown.
	controllerRequestTimeout = 30 * time.Second
	// idempotentRequestTimeout replaces controllerRequestTimeout for requests that can be retried.
	// It is a fraction of the broker session timeout, so that a lost heartbeat is retried in time.
	idempotentRequestTimeout = 2 * time.Second
)

// Send executes a request on the active controller. It retries if the request certainly had no
// effect, or if it is idempotent and the response was lost. When it gives up, the response is
// NOT_CONTROLLER if no controller accepted the request, and REQUEST_TIMED_OUT if the outcome is
// unknown.
func (r controllerClient) Send(m protocol.Message, done func(protocol.Message)) {
	r.Forward(nil, m, done)
}

// SendToController executes a request on the active controller as this broker, like Send. The
// broker must be ready, and the response is valid only during the call of done.
func (b *Broker) SendToController(m protocol.Message, done func(protocol.Message)) {
	controllerClient{b}.Send(m, done)
}

// Forward executes a request on the active controller on behalf of the client that sent from. The
// controller authorizes that client. Retries and errors are those of Send.
func (r controllerClient) Forward(from *wire.Request, m protocol.Message, done func(protocol.Message)) {
	if mutant.On(mutant.ForwardedAsBroker) {
		from = nil
	}
	b, row := r.b, r.b.specs.Of(m)
	q := &controllerCall{
		broker: b, spec: row, origin: from, message: m,
		deadline: b.env.Loop.Now().Add(controllerDiscoveryTimeout), lastErr: protocol.ErrNotController,
	}
	channel := b.controllerChannel(row, from != nil)
	q.channel = channel
	b.controllerCalls[channel]++
	q.done = func(response protocol.Message) {
		b.controllerCalls[channel]--
		b.whenImage(func() bool { return row.IsApplied(&b.image, m, response) }, func() { done(response) })
	}
	q.attempt()
}

// controllerCall is an in-progress request to the controller.
type controllerCall struct {
	broker   *Broker
	spec     *api.Spec
	origin   *wire.Request // the client's request, or nil for the broker's own
	message  protocol.Message
	channel  int
	deadline task.Instant // no retries after it
	leader   int32        // the active controller, as of the current attempt
	lastErr  protocol.Error
	done     func(protocol.Message)
}

func (q *controllerCall) attempt() {
	b := q.broker
	q.leader = b.quorum.Leader()
	address, known := b.quorum.AddressOf(q.leader)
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
	case q.origin != nil && q.origin.Closed(): // the client may have retried elsewhere (rule T11)
		q.done(q.spec.Reject(q.message, q.lastErr))
	case isLocal:
		if q.origin == nil {
			b.decide(q.spec, security.Principal{}, q.message, q.done)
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

// version returns the API version used for a remote controller.
func (q *controllerCall) version() int16 {
	described, _ := protocol.APIByKey(q.spec.Key)
	return described.Max
}

// timeout returns how long the controller may take to respond.
func (q *controllerCall) timeout() time.Duration {
	if mutant.On(mutant.ReplacedWaitedFor) {
		return controllerRequestTimeout
	}
	switch q.channel {
	case channelHeartbeat: // its retry waits for no commit
		return idempotentRequestTimeout
	case channelIdempotent:
		return q.broker.controllerTimeout.Duration()
	}
	return controllerRequestTimeout
}

// observe adapts the timeout of idempotent requests to an attempt that has ended (rule T12).
func (q *controllerCall) observe(sentAt task.Instant, err error) {
	switch now := q.broker.env.Loop.Now(); {
	case errors.Is(err, wire.ErrUnsent):
		q.broker.controllerTimeout.Reset()
	case q.channel == channelIdempotent:
		q.broker.controllerTimeout.Observe(now, now.Sub(sentAt))
	}
}

// send sends m, which is the request, a part of it or its Envelope. If the request has to be
// retried, done is not called.
func (q *controllerCall) send(address string, m protocol.Message, done func(protocol.Message)) {
	described, _ := protocol.APIByKey(m.APIKey())
	peer := q.broker.controllerPeer(address, q.channel)
	peer.ExpectNode(q.leader)
	sentAt := q.broker.env.Loop.Now()
	peer.Send(m, described.Max, q.timeout()).Then(func(reply *wire.Reply, err error) {
		q.observe(sentAt, err)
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

// onSendError retries or fails a request that got no response.
func (q *controllerCall) onSendError(address string, err error) {
	if errors.Is(err, wire.ErrPeerTimeout) {
		q.broker.RetireControllerPeers(address)
	}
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
	q.retry()
}

// retry makes another attempt after a backoff, or fails the request if the deadline has passed.
func (q *controllerCall) retry() {
	loop := q.broker.env.Loop
	if loop.Now() >= q.deadline || q.broker.failure != nil {
		q.done(q.spec.Reject(q.message, q.lastErr))
		return
	}
	loop.At(loop.Now().Add(controllerRetryBackoff), q.attempt)
}

// controllerSender returns a typed wrapper of controllerClient.Send.
func controllerSender[Q, R protocol.Message](b *Broker) func(Q, func(R)) {
	return func(m Q, done func(R)) {
		if o := b.options.ControllerObserver; o != nil {
			o.OnControllerRequest(m)
		}
		controllerClient{b}.Send(m, func(response protocol.Message) { done(response.(R)) })
	}
}

// Each class of requests has its own connection to a controller, so that a slow response does not
// block the other classes.
const (
	channelIdempotent = iota // requests that can be retried
	channelHeartbeat         // a slow response must not make the broker's session expire
	channelForwarding        // the first of maxForwardingChannels
	channelCount      = channelForwarding + maxForwardingChannels
)

// maxForwardingChannels bounds the connections for clients' requests. The controller handles one
// request of a connection at a time (rule T4), so only requests on different ones share a commit.
const maxForwardingChannels = 16

// controllerChannel returns the channel for a request. The broker's own requests of a class keep their
// order, and a client's connection has only one request in progress.
func (b *Broker) controllerChannel(row *api.Spec, isForwarded bool) int {
	switch {
	case row.Key == protocol.KeyBrokerHeartbeat:
		return channelHeartbeat
	case row.IsIdempotent():
		return channelIdempotent
	case isForwarded:
		calls := b.controllerCalls[channelForwarding:]
		return channelForwarding + slices.Index(calls, slices.Min(calls))
	}
	return channelForwarding
}

// controllerPeer returns a channel's connection to a remote controller.
func (b *Broker) controllerPeer(address string, channel int) *wire.Peer {
	peers := &b.controllerPeers[channel]
	if p, ok := peers.Get(address); ok {
		return p
	}
	p := wire.NewPeer(b.controllerEnv, address, wire.ClientBroker, b.options.Settings.Int("socket.request.max.bytes"), b.options.WireObserver)
	if channel == channelHeartbeat {
		p.OnLost(b.heartbeatNow.Raise)
	}
	peers.Set(address, p)
	return p
}

// retiredPeer is a connection to a controller that gets no new requests.
type retiredPeer struct {
	*wire.Peer
	address string
	channel int
	idleAt  task.Instant // all its requests have ended by then
}

// RetireControllerPeers makes future requests to the address use new connections, after one
// connection has timed out. Requests in flight keep waiting, unless another controller is elected.
func (b *Broker) RetireControllerPeers(address string) {
	now := b.env.Loop.Now()
	b.retiredPeers = slices.DeleteFunc(b.retiredPeers, func(p retiredPeer) bool { return p.idleAt < now })
	for i := range b.controllerPeers {
		if p, ok := b.controllerPeers[i].Get(address); ok {
			b.controllerPeers[i].Delete(address)
			b.retiredPeers = append(b.retiredPeers, retiredPeer{p, address, i, now.Add(controllerRequestTimeout)})
			p.Retire()
		}
	}
}

// CloseStaleControllerPeers fails the requests to all controllers except the new leader. A former
// leader may be stalled or partitioned, and waiting for it would delay the next heartbeat for too
// long. If it leads again, it gets new peers, because a dial of the old ones may still be hanging.
func (b *Broker) CloseStaleControllerPeers(leader int32) {
	led, _ := b.quorum.AddressOf(leader)
	for _, p := range slices.Clone(b.retiredPeers) {
		if p.address != led {
			p.Close()
		}
	}
	for i := range b.controllerPeers {
		peers := &b.controllerPeers[i]
		for _, address := range slices.Clone(peers.Keys()) {
			if p := peers.At(address); address != led {
				peers.Delete(address)
				p.Close()
			}
		}
	}
}
