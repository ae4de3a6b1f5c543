package api

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Decider is who decides about a request, wherever it comes in.
type Decider uint8

// Who decides.
const (
	ByBroker      Decider = iota // any broker, from what it knows
	ByLeader                     // of each partition that is named
	ByCoordinator                // of each group that is named
	ByController
)

// Spec is one request that is served, in every version that is described. What its fields hold stands in the request's own file.
type Spec struct {
	Key              int16
	DecidedBy        Decider
	OnPartialFailure PartialFailure // what becomes of the rest when one thing that it names is refused
	Notes            string         // what differs from Kafka, or is not here yet; for docs/PROTOCOL.md

	// serve answers a client, of a broker that has Handlers. Nil: only nodes ask for it, at a controller's listener.
	serve func(t *task.Task, r *wire.Request)
	// clusterOperation is what a client must be allowed to do to the cluster, or nothing is attempted. 0: the handler asks for what the request names.
	clusterOperation Operation
	// items lists the resources of a request that the controller authorizes one by one. A request
	// with neither needs nor items takes ClusterAction at a controller's listener.
	items *itemAccessor
	// resources tells what the request names. Nil: nothing that rights or faults know.
	resources func(m protocol.Message, name resourceVisitor)
	// reject makes the answer to a request of which nothing was done, because of the same error for all that it names.
	reject func(m protocol.Message, err error) protocol.Message
	// adapt takes out of an answer what the version has no field for. Nil: handlers do that, or there is no such thing.
	adapt func(version int16, response protocol.Message)

	// decide is what the controller does, of requests that it decides. It answers when that is committed.
	decide func(s ActiveController, m protocol.Message, done func(protocol.Message))
	// errorCode returns the error of an answer, of requests that the controller decides: that of the whole, or of its first row.
	errorCode func(response protocol.Message) protocol.Error
	// idempotent says that the request may be carried out twice, so that one without an answer is sent again.
	idempotent bool
	// applied says whether an image has what the controller has answered. The broker that was asked waits for that, so that its client finds
	// what it has made. Nil: nobody waits.
	applied func(image *metadata.Image, m, response protocol.Message) bool
}

// Specs finds the row of a request by its key.
type Specs [apiKeyCount]*Spec

// apiKeyCount is above every API key that can be decoded.
const apiKeyCount = 128

// NewSpecs returns the rows of all requests that are served, for who refuses and decides. Clients are served by Handlers alone.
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

// controllerListenerAPIs are requests besides those that the controller decides about that its listener serves: those of other nodes, and
// some of admin clients.
var controllerListenerAPIs = []int16{
	protocol.KeyFetch, protocol.KeyApiVersions, protocol.KeyDescribeConfigs, protocol.KeyVote, protocol.KeyBeginQuorumEpoch,
	protocol.KeyEndQuorumEpoch, protocol.KeyFetchSnapshot, protocol.KeyDescribeCluster, protocol.KeyUpdateRaftVoter,
	protocol.KeyEnvelope,
}

// ControllerKeys returns the keys of all requests that a controller's listener serves, in ascending order.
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

// Of returns the row of the request, or nil if it is not served.
func (all *Specs) Of(m protocol.Message) *Spec { return all[m.APIKey()] }

// Reject returns the answer to a request that was not carried out because of err.
func (row *Spec) Reject(m protocol.Message, err error) protocol.Message { return row.reject(m, err) }

// Respond gives the answer in the version that was asked.
func (row *Spec) Respond(r *wire.Request, response protocol.Message) {
	if row.adapt != nil {
		row.adapt(r.Header.RequestApiVersion, response)
	}
	r.Respond(response, nil)
}

// Decide has the controller decide. It answers when that is committed, or can't be.
func (row *Spec) Decide(s ActiveController, m protocol.Message, done func(protocol.Message)) {
	row.decide(s, m, done)
}

// IsNotController says whether the answer comes from a node that is not the controller, and has done nothing.
func (row *Spec) IsNotController(response protocol.Message) bool {
	return row.errorCode(response) == protocol.ErrNotController
}

// IsIdempotent says whether the request may be carried out twice.
func (row *Spec) IsIdempotent() bool { return row.idempotent }

// IsApplied says whether the image has what the controller has answered.
func (row *Spec) IsApplied(image *metadata.Image, m, response protocol.Message) bool {
	return row.applied == nil || row.applied(image, m, response)
}

// The functions below let a request's file name its own types.

func serves[Q protocol.Message](f func(*wire.Request, Q)) func(*task.Task, *wire.Request) {
	return func(_ *task.Task, r *wire.Request) { f(r, r.Message.(Q)) }
}

// servesSliced is for a request that may be about very many partitions, see turns.
func servesSliced[Q protocol.Message](f func(*task.Task, *wire.Request, Q)) func(*task.Task, *wire.Request) {
	return func(t *task.Task, r *wire.Request) { f(t, r, r.Message.(Q)) }
}

func rejects[Q, R protocol.Message](f func(Q, error) R) func(protocol.Message, error) protocol.Message {
	return func(m protocol.Message, err error) protocol.Message { return f(m.(Q), err) }
}

// rejectsWithMessage is for answers that have one error, and maybe a text.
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

// rejectsWithCode is rejectsWithMessage without a text.
func rejectsWithCode[R protocol.Message](at func(R) *protocol.Error) func(protocol.Message, error) protocol.Message {
	return rejectsWithMessage(func(response R) (*protocol.Error, *protocol.NullString) { return at(response), nil })
}

// mapSlice returns a row for each that was asked for.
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

// firstResultCode is for answers that have no error of the whole.
func firstResultCode[R protocol.Message, Row any](rows func(R) []Row, code func(*Row) protocol.Error) func(protocol.Message) protocol.Error {
	return func(response protocol.Message) protocol.Error {
		if all := rows(response.(R)); len(all) > 0 {
			return code(&all[0])
		}
		return protocol.ErrNone
	}
}

func decides[Q, R protocol.Message](f func(ActiveController, Q, func(R))) func(ActiveController, protocol.Message, func(protocol.Message)) {
	return func(s ActiveController, m protocol.Message, done func(protocol.Message)) {
		f(s, m.(Q), func(response R) { done(response) })
	}
}

func appliedWhen[Q, R protocol.Message](f func(*metadata.Image, Q, R) bool) func(*metadata.Image, protocol.Message, protocol.Message) bool {
	return func(image *metadata.Image, m, response protocol.Message) bool { return f(image, m.(Q), response.(R)) }
}
