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

// route is the way to the controller, wherever it is: in this process while this node leads the metadata, or at the node that does.
type route struct{ b *Broker }

const (
	// leaderPatience is how long a request waits for a controller that takes it: longer than an election takes.
	leaderPatience = 10 * time.Second
	leaderPause    = 50 * time.Millisecond
	// controllerPatience is how long the controller may take for an answer. After that nobody knows what came of the request.
	controllerPatience = 30 * time.Second
	// repeatPatience is the same for a request that may be sent again. Brokers are taken for dead that are silent for a few times as long.
	repeatPatience = 2 * time.Second
)

// Ask has the controller answer a request: here if this node leads, else with a request to the node that does. A request that has certainly
// had no effect is sent again, and so is one without an answer if it may have its effect twice. What can't be answered is refused: as
// NOT_CONTROLLER if no controller took it, and as timed out if nobody knows what came of it.
func (r route) Ask(m protocol.Message, done func(protocol.Message)) { r.Forward(nil, m, done) }

// Forward is Ask on behalf of the client of a request, whom the controller authorizes.
func (r route) Forward(from *wire.Request, m protocol.Message, done func(protocol.Message)) {
	if mutant.On(mutant.ForwardedAsBroker) {
		from = nil
	}
	b, row := r.b, r.b.rows.Of(m)
	q := &routed{
		broker: b, row: row, from: from, message: m,
		limit: b.env.Loop.Now().Add(leaderPatience), refusal: protocol.ErrNotController,
	}
	q.done = func(answer protocol.Message) {
		b.whenImage(func() bool { return row.IsKnown(&b.image, m, answer) }, func() { done(answer) })
	}
	q.try()
}

// routed is a request on its way to the controller.
type routed struct {
	broker  *Broker
	row     *api.Row
	from    *wire.Request // names the client; nil: this broker asks for itself
	message protocol.Message
	limit   task.Instant // then it is tried no more
	refusal protocol.Error
	done    func(protocol.Message)
}

func (q *routed) try() {
	b := q.broker
	address, known := b.quorum.AddressOf(b.quorum.Leader())
	isLocal := b.quorum.Leads()
	if mutant.On(mutant.BusyTakesNoChange) && isLocal && !b.quorum.IsAlone() && !q.row.MayRepeat() &&
		b.image.End < b.quorum.End() {
		q.done(q.row.Refuse(q.message, protocol.ErrNotController))
		return
	}
	if mutant.On(mutant.DecidesBeforeLeading) && b.quorum.IsAlone() {
		isLocal = true
	}
	switch {
	case isLocal:
		if q.from == nil {
			q.row.Decide(local{b}, q.message, q.done)
		} else {
			b.decideFor(q.from, q.row, q.message, q.done)
		}
	case !known:
		q.again()
	case q.from == nil:
		q.send(address, q.message, q.done)
	default:
		q.forward(address)
	}
}

// version returns the version in which another node is asked.
func (q *routed) version() int16 {
	described, _ := protocol.APIByKey(q.row.Key)
	return described.Max
}

// patience returns how long the controller may take to respond.
func (q *routed) patience() time.Duration {
	if mutant.On(mutant.ReplacedWaitedFor) {
		return controllerPatience
	}
	if q.row.MayRepeat() {
		return repeatPatience
	}
	return controllerPatience
}

// send sends m, which is the request, a part of it or its Envelope. If the request has to be tried
// again, done is not called.
func (q *routed) send(address string, m protocol.Message, done func(protocol.Message)) {
	described, _ := protocol.APIByKey(m.APIKey())
	q.broker.controllerAt(address, q.row).Ask(m, described.Max, q.patience()).Then(func(reply *wire.Reply, err error) {
		if err != nil {
			q.unanswered(address, err)
			return
		}
		response := reply.Message
		if envelope, ok := response.(*protocol.EnvelopeResponse); ok {
			if response, err = wire.UnwrapResponse(envelope, q.row.Key, q.version()); err != nil {
				response = q.row.Refuse(q.message, err)
			}
		}
		if q.row.IsNotController(response) {
			q.again()
		} else {
			done(response)
		}
		reply.Release()
	})
}

// unanswered decides what becomes of a request without an answer.
func (q *routed) unanswered(address string, err error) {
	if !errors.Is(err, wire.ErrUnsent) {
		q.refusal = protocol.ErrRequestTimedOut
		canRetry := q.row.MayRepeat()
		if mutant.On(mutant.UnansweredISRIsFinal) {
			canRetry = false
		}
		if !canRetry {
			q.done(q.row.Refuse(q.message, q.refusal))
			return
		}
	}
	if errors.Is(err, wire.ErrPeerSilent) {
		q.broker.retireWays(address)
	}
	q.again()
}

// again tries once more after a short while, if there is time.
func (q *routed) again() {
	loop := q.broker.env.Loop
	if loop.Now() >= q.limit || q.broker.failure != nil {
		q.done(q.row.Refuse(q.message, q.refusal))
		return
	}
	loop.At(loop.Now().Add(leaderPause), q.try)
}

// asks returns the same for one kind of request, for who looks into the answer.
func asks[Q, R protocol.Message](b *Broker) func(Q, func(R)) {
	return func(m Q, done func(R)) {
		route{b}.Ask(m, func(answer protocol.Message) { done(answer.(R)) })
	}
}

// The ways to a controller are connections of their own, so that an answer that takes long holds up no other kind of request.
const (
	wayOfClients    = iota
	wayOfNodes      // what may be sent again
	wayOfHeartbeats // an answer that takes long must not make a broker look dead
	ways
)

// controllerAt returns the connection to another node's controller for such requests.
func (b *Broker) controllerAt(address string, row *api.Row) *wire.Peer {
	peers := &b.controllers[wayOfClients]
	switch {
	case row.Key == protocol.KeyBrokerHeartbeat:
		peers = &b.controllers[wayOfHeartbeats]
	case row.MayRepeat():
		peers = &b.controllers[wayOfNodes]
	}
	if p, ok := peers.Get(address); ok {
		return p
	}
	p := wire.NewPeer(b.toNodes, address, wire.ClientBroker, b.options.Settings.Int("socket.request.max.bytes"))
	if row.Key == protocol.KeyBrokerHeartbeat {
		p.WhenLost(b.beatSoon.Raise)
	}
	peers.Set(address, p)
	return p
}

// retireWays has everything else that the node is asked go over new connections: one that was there is silent. What waits for an answer
// goes on doing so.
func (b *Broker) retireWays(address string) {
	for i := range b.controllers {
		if p, ok := b.controllers[i].Get(address); ok {
			b.controllers[i].Delete(address)
			p.Retire()
		}
	}
}

// leaveControllers gives up what other nodes than the leader were asked as controllers. They may stand still, or be cut off, and whoever
// waits for them, as the next heartbeat does, would do so for too long.
func (b *Broker) leaveControllers(leader int32) {
	led, _ := b.quorum.AddressOf(leader)
	for i := range b.controllers {
		for address, p := range b.controllers[i].All {
			if address != led {
				p.Close()
			}
		}
	}
}
