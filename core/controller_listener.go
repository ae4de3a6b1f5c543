package core

import (
	"errors"
	"fmt"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// listenForNodes opens the controller listeners. A failure is only recorded, because a single-node
// cluster can run without them. See checkControllerListener and checkSoleVoterListener.
func (b *Broker) listenForNodes(t *task.Task) error {
	b.controllerServer = wire.NewServer(b.env, wire.Limits{IdleMax: -1}, b.options.WireObserver, b.handleControllerRequest)
	b.controllerServer.OnRespond(nil, b.auditResponse)
	options := env.ConnOptions{
		FrameBytesMax: b.options.Settings.Int("socket.request.max.bytes"), FramesHeldMax: RequestsHeldMax,
		Inspect: wire.NewInspect(b.env.Work, 0, b.env.Knobs, &b.clusterSize), TryInspect: wire.NewTryInspect(b.env.Knobs, &b.clusterSize),
	}
	for i, m := range b.options.Settings.ControllerListeners() {
		mapping, err := b.principalMapping(m.Name)
		if err != nil {
			return err
		}
		if m.Protocol == config.TLS {
			b.controllerServer.SetPrincipalMapping(i, mapping)
		}
		options.Listener = m.Name
		unauthenticated, gate := b.saslConfig(m, options)
		b.controllerServer.SetSASL(i, gate)
		l, err := b.env.Network.Listen(m.Address, unauthenticated, b.controllerServer.Accept(i)).Wait(t)
		if err != nil {
			b.controllerListenErr = fmt.Errorf("cannot open the controller listener %s: %w", m.Address, err)
			return nil //nolint:nilerr // a single-node cluster needs none; otherwise the start fails later
		}
		b.controllerListeners = append(b.controllerListeners, l)
	}
	return nil
}

// errNoControllerListener is returned if a node is one of several voters and has no controller
// listener.
var errNoControllerListener = errors.New("no controller listener is configured: add one to listeners, such as " +
	"CONTROLLER://:9093, and name it in controller.listener.names")

// checkControllerListener returns an error if other voters need to reach this node and cannot.
func (b *Broker) checkControllerListener() error {
	switch {
	case b.quorum.IsSoleVoter() || b.quorum.IsObserver() || len(b.controllerListeners) > 0:
	case b.controllerListenErr != nil:
		return b.controllerListenErr
	default:
		return errNoControllerListener
	}
	return nil
}

// checkSoleVoterListener returns an error if the only voter could open no controller listener, and
// any broker but itself needs a controller. The metadata must have been replayed.
func (b *Broker) checkSoleVoterListener() error {
	if !b.quorum.IsSoleVoter() {
		return nil
	}
	err, dependent := b.controllerListenErr, ""
	for id := range b.image.Brokers.All {
		if id != b.self {
			dependent = fmt.Sprintf("broker %d is registered and has no other controller", id)
			break
		}
	}
	switch isReachable := len(b.controllerListeners) > 0; {
	case err == nil && !isReachable && dependent != "":
		// This config may be deliberate, in a cluster that has shrunk to one node.
		event.BrokerControllerListenerUnavailable.Logf(b.env.Log,
			"%v", fmt.Errorf("%s: %w", dependent, errNoControllerListener))
	case err == nil:
	case isReachable:
		event.BrokerControllerListenerUnavailable.Logf(b.env.Log,
			"%v; continuing with the controller listeners before it", err)
	case !b.options.Settings.IsBroker():
		return err
	case dependent != "":
		return fmt.Errorf("%s: %w", dependent, err)
	default:
		event.BrokerControllerListenerUnavailable.Logf(b.env.Log,
			"%v; continuing as a single-node cluster that other nodes cannot join", err)
	}
	return nil
}

// abortStart returns err, and first closes a data directory that had been closed cleanly. The next
// start would otherwise report a crash, and its partitions would wait for the other replicas.
func (b *Broker) abortStart(t *task.Task, err error) error {
	if !b.directory.ClosedCleanly() {
		return err // closing would give up the broker epoch, which proves that the crash lost nothing
	}
	_, closeErr := b.Stop().Wait(t)
	return errors.Join(err, closeErr)
}

// serveNodes starts serving the controller listeners. This precedes serving clients, because the
// nodes need each other's votes first.
func (b *Broker) serveNodes() {
	if !b.servesEarly {
		b.servesEarly = true
		b.controllerServer.Serve()
	}
	early := b.earlyRequests
	b.earlyRequests = nil
	for _, r := range early {
		b.handleControllerRequest(r)
	}
}

// errNotForControllers is the reason for closing a connection that sends a broker API to a
// controller listener.
var errNotForControllers = errors.New("the request is not supported on a controller listener")

// handleControllerRequest serves a request on a controller listener, from a voter, a broker or an
// admin client.
func (b *Broker) handleControllerRequest(r *wire.Request) {
	if !r.CheckRecipient(b.self) {
		return
	}
	if b.directory != nil && !b.admitCluster(r) { // an early request is checked when it is handled again
		return
	}
	switch m := r.Message.(type) {
	case *protocol.DescribeClusterRequest:
		b.reachedSelf = b.reachedSelf || r.Header.ClientId.Value == b.discoveryClientID()
		r.Respond(b.describeControllers(r, m), nil)
		return
	case *protocol.ApiVersionsRequest:
		b.controllerAPIVersions(r, m)
		return
	}
	if b.quorum == nil && b.repairsMetadata {
		b.handleDuringRepair(r)
		return
	}
	if b.quorum == nil {
		b.earlyRequests = append(b.earlyRequests, r)
		return
	}
	if api.ServeControllerLoggers(b.options.LogLevels, b.env.Log, b.self, b.guard, r) {
		return
	}
	predatesEpoch := r.Predates(int64(b.quorum.Epoch())) // unwrapping replaces the header
	if _, ok := r.Message.(*protocol.EnvelopeRequest); ok && !b.unwrapEnvelope(r) {
		return
	}
	switch r.Message.(type) {
	case *protocol.DescribeConfigsRequest, *protocol.DescribeAclsRequest, *protocol.ListPartitionReassignmentsRequest:
		if b.handlers != nil { // they only read the committed metadata, which every node has
			b.handlers.Handle(r)
			return
		}
	}
	row := b.specs.Of(r.Message)
	if !b.authorizeAtController(r, row) || b.quorum.Handle(r) {
		return
	}
	switch {
	case row == nil || row.DecidedBy != api.ByController:
		r.CloseConnection(errNotForControllers)
	case !b.quorum.IsLeader() || predatesEpoch:
		row.Respond(r, row.Reject(r.Message, protocol.ErrNotController))
	default:
		if m, ok := r.Message.(*protocol.BrokerHeartbeatRequest); ok {
			b.sessions.trackConnection(m.BrokerId, r.Connection())
		}
		b.decideAuthorized(r, row, r.Message, func(response protocol.Message) { row.Respond(r, response) })
	}
}
