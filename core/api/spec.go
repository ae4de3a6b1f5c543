package api

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Decider identifies the node that decides a request, regardless of where it arrives.
type Decider uint8

// The kinds of Decider.
const (
	ByBroker      Decider = iota // any broker, from its own state
	ByLeader                     // the leader of each listed partition
	ByCoordinator                // the coordinator of each listed key
	ByController
)

// Spec describes how one API is served, in all its versions. The functions that it refers to are in
// the file named after the request.
type Spec struct {
	Key              int16
	DecidedBy        Decider
	OnPartialFailure PartialFailure
	Notes            string // differences from Kafka, for docs/PROTOCOL.md

	// serve is the handler on a broker listener. It is nil for requests that only nodes send, to a
	// controller listener.
	serve func(t *task.Task, r *wire.Request)
	// clusterOperation is the permission on the cluster that the whole request requires. If it is
	// 0, the handler authorizes each resource.
	clusterOperation Operation
	// authorize replaces clusterOperation for a ByController request that has rules of its own.
	authorize func(g *Guard, r *wire.Request, m protocol.Message) error
	// items lists the resources of a request that the controller authorizes individually. A request
	// without clusterOperation, authorize or items requires ClusterAction on a controller listener.
	items *itemAccessor
	// resources visits the resources that the request names. It is nil if there are none that ACLs
	// or faults can target.
	resources func(m protocol.Message, name resourceVisitor)
	// reject builds the response for a request that had no effect, with the same error for every
	// resource.
	reject func(m protocol.Message, err error) protocol.Message
	// adapt clears the response fields that the version lacks. It is nil if there are none or the
	// handler clears them.
	adapt func(version int16, response protocol.Message)

	// decide executes a ByController request on the active controller, and calls done once the
	// result is committed.
	decide decideFunc
	// errorCode returns the top-level error of a ByController response, or that of its first
	// result.
	errorCode func(response protocol.Message) protocol.Error
	// idempotent is set if executing the request twice is harmless, so that it can be retried after
	// a lost response.
	idempotent bool
	// applied reports whether an image reflects the controller's response. The forwarding broker
	// waits for that, so that clients read their own writes. If it is nil, the broker does not
	// wait.
	applied func(image *metadata.Image, m, response protocol.Message) bool
}

// decideFunc is the type of Spec.decide. The requester is the zero value for a node's own request.
type decideFunc func(s ActiveController, requester security.Principal, m protocol.Message, done func(protocol.Message))

// Specs holds the Spec of each API key.
type Specs [apiKeyCount]*Spec

// apiKeyCount is greater than every API key that can be decoded.
const apiKeyCount = 128

// NewSpecs returns the Specs of all APIs, for rejecting and deciding requests. Only Handlers can
// serve clients.
func NewSpecs() *Specs { return newSpecs(nil) }

func newSpecs(h *Handlers) *Specs {
	all := &Specs{}
	for _, list := range [][]Spec{h.table(), controllerTable()} {
		for i := range list {
			all[list[i].Key] = &list[i]
		}
	}
	return all
}

// controllerListenerAPIs are the APIs that a controller listener serves in addition to the
// ByController ones: requests from other nodes, and a few for admin clients.
var controllerListenerAPIs = []int16{
	protocol.KeyFetch, protocol.KeyApiVersions, protocol.KeyDescribeConfigs, protocol.KeyVote, protocol.KeyBeginQuorumEpoch,
	protocol.KeyEndQuorumEpoch, protocol.KeyFetchSnapshot, protocol.KeyDescribeCluster, protocol.KeyUpdateRaftVoter,
	protocol.KeyEnvelope, protocol.KeyDescribeAcls, protocol.KeyListPartitionReassignments,
}

// ControllerKeys returns the keys of all requests that a controller's listener serves, in ascending
// order.
func (all *Specs) ControllerKeys() (keys []int16) {
	for key := range int16(apiKeyCount) {
		if row := all[key]; row != nil && row.DecidedBy == ByController || slices.Contains(controllerListenerAPIs, key) {
			keys = append(keys, key)
		}
	}
	return keys
}

// BrokerKeys returns the keys of all requests that brokers serve to clients, in ascending order.
func (all *Specs) BrokerKeys() (keys []int16) {
	for key, row := range all {
		if row != nil && row.serve != nil {
			keys = append(keys, int16(key))
		}
	}
	return keys
}

// Of returns the request's Spec, or nil if the API is not served.
func (all *Specs) Of(m protocol.Message) *Spec { return all[m.APIKey()] }

// Reject returns the error response for a request that was not executed because of err.
func (row *Spec) Reject(m protocol.Message, err error) protocol.Message { return row.reject(m, err) }

// Respond adapts the response to the request's version and sends it.
func (row *Spec) Respond(r *wire.Request, response protocol.Message) {
	if row.adapt != nil {
		row.adapt(r.Header.RequestApiVersion, response)
	}
	r.Respond(response, nil)
}

// Decide executes the request on the active controller, and calls done when the result is committed
// or the commit has failed.
func (row *Spec) Decide(s ActiveController, requester security.Principal, m protocol.Message, done func(protocol.Message)) {
	row.decide(s, requester, m, done)
}

// IsNotController reports whether the response is NOT_CONTROLLER, which means that the request had
// no effect.
func (row *Spec) IsNotController(response protocol.Message) bool {
	return row.errorCode(response) == protocol.ErrNotController
}

// IsIdempotent reports whether the request can safely be executed twice.
func (row *Spec) IsIdempotent() bool { return row.idempotent }

// IsApplied reports whether the image reflects the controller's response.
func (row *Spec) IsApplied(image *metadata.Image, m, response protocol.Message) bool {
	return row.applied == nil || row.applied(image, m, response)
}

// The adapters below wrap typed functions for the fields of Spec, so that handlers need no type
// assertions.

func serves[Q protocol.Message](f func(*wire.Request, Q)) func(*task.Task, *wire.Request) {
	return func(_ *task.Task, r *wire.Request) { f(r, r.Message.(Q)) }
}

// servesSliced adapts a handler that may cover very many partitions. See timeSlicer.
func servesSliced[Q protocol.Message](f func(*task.Task, *wire.Request, Q)) func(*task.Task, *wire.Request) {
	return func(t *task.Task, r *wire.Request) { f(t, r, r.Message.(Q)) }
}

func rejects[Q, R protocol.Message](f func(Q, error) R) func(protocol.Message, error) protocol.Message {
	return func(m protocol.Message, err error) protocol.Message { return f(m.(Q), err) }
}

// rejectsWithMessage builds Spec.reject for a response with a top-level error code and an optional
// message.
func rejectsWithMessage[R protocol.Message](at func(R) (*protocol.Error, *protocol.NullString)) func(protocol.Message, error) protocol.Message {
	return func(m protocol.Message, err error) protocol.Message {
		response := protocol.NewResponse(m.APIKey())
		code, text := at(response.(R))
		*code, _ = errorCode(err)
		if text != nil {
			_, *text = errorCode(err)
		}
		return response
	}
}

// rejectsWithCode builds Spec.reject for a response with a top-level error code and no error
// message.
func rejectsWithCode[R protocol.Message](at func(R) *protocol.Error) func(protocol.Message, error) protocol.Message {
	return rejectsWithMessage(func(response R) (*protocol.Error, *protocol.NullString) { return at(response), nil })
}

// mapSlice returns the result of calling row on each element.
func mapSlice[Asked, Row any](requested []Asked, row func(*Asked) Row) []Row {
	rows := make([]Row, len(requested))
	for i := range requested {
		rows[i] = row(&requested[i])
	}
	return rows
}

func adapts[R protocol.Message](f func(int16, R)) func(int16, protocol.Message) {
	return func(version int16, response protocol.Message) { f(version, response.(R)) }
}

func topLevelCode[R protocol.Message](f func(R) protocol.Error) func(protocol.Message) protocol.Error {
	return func(response protocol.Message) protocol.Error { return f(response.(R)) }
}

// firstResultCode builds Spec.errorCode for a response without a top-level error.
func firstResultCode[R protocol.Message, Row any](rows func(R) []Row, code func(*Row) protocol.Error) func(protocol.Message) protocol.Error {
	return func(response protocol.Message) protocol.Error {
		if all := rows(response.(R)); len(all) > 0 {
			return code(&all[0])
		}
		return protocol.ErrNone
	}
}

func decides[Q, R protocol.Message](f func(ActiveController, Q, func(R))) decideFunc {
	return decidesFor(func(s ActiveController, _ security.Principal, m Q, done func(R)) { f(s, m, done) })
}

// decidesFor adapts a decision that depends on the requester.
func decidesFor[Q, R protocol.Message](f func(ActiveController, security.Principal, Q, func(R))) decideFunc {
	return func(s ActiveController, requester security.Principal, m protocol.Message, done func(protocol.Message)) {
		f(s, requester, m.(Q), func(response R) { done(response) })
	}
}

func appliedWhen[Q, R protocol.Message](f func(*metadata.Image, Q, R) bool) func(*metadata.Image, protocol.Message, protocol.Message) bool {
	return func(image *metadata.Image, m, response protocol.Message) bool { return f(image, m.(Q), response.(R)) }
}
