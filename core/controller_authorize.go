package core

import (
	"slices"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/internal/adminchange"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// This file authorizes the requests at a controller's listener, and those that are forwarded to the
// controller in this process.

// unwrapEnvelope replaces an Envelope by the request inside it, or responds with an error and
// returns false.
//
// Key 58, version 0 (flexible). Only a principal with ClusterAction may forward requests for
// others. A controller that has started on a wrong directory leads another cluster at the same
// address, and must not execute or acknowledge them.
func (b *Broker) unwrapEnvelope(r *wire.Request) bool {
	code, cluster := protocol.ErrNotController, r.Message.(*protocol.EnvelopeRequest).ClusterId
	switch {
	case !b.quorum.IsLeader(), cluster != "" && cluster != b.directory.Identity.ClusterID:
	case !b.guard.AllowsCluster(r, api.OperationClusterAction):
		code = protocol.ErrClusterAuthorizationFailed
	default:
		code = r.Unwrap(b.specs.IsForwardable)
	}
	if code != protocol.ErrNone {
		r.Respond(&protocol.EnvelopeResponse{ErrorCode: code}, nil)
	}
	return code == protocol.ErrNone
}

// authorizeAtController checks the cluster operation that a request requires. If that is denied, it
// responds and returns false. row may be nil.
func (b *Broker) authorizeAtController(r *wire.Request, row *api.Spec) bool {
	operation := row.ClusterOperation()
	isAllowed := operation == 0 || b.guardOf(row).AllowsCluster(r, operation)
	if key := r.Message.APIKey(); isAllowed && (key == protocol.KeyFetch || key == protocol.KeyFetchSnapshot) {
		isAllowed = b.mayBeNode(r) || b.guard.AllowsCredentials(r) // the metadata log has the credentials
	}
	if isAllowed {
		return true
	}
	const denied = protocol.ErrClusterAuthorizationFailed
	switch r.Message.(type) {
	case *protocol.VoteRequest:
		r.Respond(&protocol.VoteResponse{ErrorCode: denied}, nil)
	case *protocol.BeginQuorumEpochRequest:
		r.Respond(&protocol.BeginQuorumEpochResponse{ErrorCode: denied}, nil)
	case *protocol.EndQuorumEpochRequest:
		r.Respond(&protocol.EndQuorumEpochResponse{ErrorCode: denied}, nil)
	case *protocol.FetchSnapshotRequest:
		r.Respond(&protocol.FetchSnapshotResponse{ErrorCode: denied}, nil)
	case *protocol.UpdateRaftVoterRequest:
		response := protocol.NewUpdateRaftVoterResponse()
		response.ErrorCode = denied
		r.Respond(response, nil)
	default:
		switch {
		case row == nil || row.DecidedBy != api.ByController && row.Key != protocol.KeyFetch:
			r.CloseConnection(errNotForControllers)
		case row.DecidedBy == api.ByController && !b.quorum.IsLeader(): // this node's ACLs may be stale
			row.Respond(r, row.Reject(r.Message, protocol.ErrNotController))
		default:
			row.Respond(r, row.Reject(r.Message, denied))
		}
	}
	return false
}

// mayBeNode reports whether the config of a controller listener admits the client as a node. Without
// SASL that is every client, since each node may have a certificate of its own. With SASL it is the
// users that the config defines, but not those of the metadata, an identity provider or Kerberos.
func (b *Broker) mayBeNode(r *wire.Request) bool {
	settings, client := b.options.Settings, r.Client()
	listener := settings.ControllerListeners()[r.Connection().Listener()]
	if !listener.Protocol.HasSASL() {
		return true
	}
	isClient := func(u config.User) bool { return u.Name == client.Principal.Name }
	isDefined := slices.ContainsFunc(settings.Users(listener.Name), isClient)
	isOwnUser := client.Principal != security.Anonymous && settings.IsNodeIdentity(client.Principal.Name)
	return !client.HasToken && (isDefined || isOwnUser)
}

// decideAuthorized executes, on the local controller, the part of m that the client of r is
// authorized for.
func (b *Broker) decideAuthorized(r *wire.Request, row *api.Spec, m protocol.Message, done func(protocol.Message)) {
	decide := func(m protocol.Message, done func(protocol.Message)) {
		tokenID := adminchange.TokenID(m, b.latestImage(), b.options.Settings)
		b.decide(row, r.Client().Principal, m, func(response protocol.Message) {
			b.auditLog.changed(r, m, adminchange.AtController(m, response, tokenID)) // before done releases the request
			done(response)
		})
	}
	row.Authorized(b.guardOf(row), r, m, decide, done)
}

// guardOf returns the guard for a request to the controller. Requests between nodes are authorized
// against committed ACLs, because an uncommitted ACL must not lock out the voters that would commit
// it.
func (b *Broker) guardOf(row *api.Spec) *api.Guard {
	if row.ClusterOperation() == api.OperationClusterAction {
		return b.guard
	}
	return b.controllerGuard
}
