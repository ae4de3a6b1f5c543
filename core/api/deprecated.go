package api

import (
	"time"

	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/storage"
	"barnabas/core/wire"
)

// This file keeps former exported names compiling.

// Deprecated: Use RespondAPIVersions.
func AnswerVersions(r *wire.Request, m *protocol.ApiVersionsRequest, keys []int16, image *metadata.Image, kraft int16) {
	RespondAPIVersions(r, m, keys, image, kraft)
}

// Deprecated: Use CommitErrorCode.
func CodeOfCommit(err error) protocol.Error { return CommitErrorCode(err) }

// Deprecated: Use OnRespond.
func (h *Handlers) Answering(r *wire.Request) { h.OnRespond(r) }

// Deprecated: Use HangingTxnAge.
func (h *Handlers) LateTransaction(number storage.LogNumber) (late time.Duration) {
	return h.HangingTxnAge(number)
}

// Deprecated: Use SharePartitions.
func (h *Handlers) Queues(yield func(SharePartitionStats) bool) { h.SharePartitions(yield) }

// Deprecated: Use ProduceErrors.
func (h *Handlers) RefusedProduces() *ordered.Map[protocol.Error, int64] { return h.ProduceErrors() }

// Deprecated: Use RestSkipped.
const LeftOut = RestSkipped

// Deprecated: Use Authorizer.
type May = Authorizer

// Deprecated: Use NewSpecs.
func NewRows() *Specs { return NewSpecs() }

// Deprecated: Use RestNotAttempted.
const NotAttempted = RestNotAttempted

// Deprecated: Use SharePartitionStats.
type QueueLook = SharePartitionStats

// Deprecated: Use PartialFailure.
type Rest = PartialFailure

// Deprecated: Use Action.
type Right = Action

// Deprecated: Use Spec.
type Row = Spec

// Deprecated: Use Specs.
type Rows = Specs

// Deprecated: Use ActiveController.
type Seat = ActiveController

// Deprecated: Use RestServed.
const Served = RestServed

// Deprecated: Use Respond.
func (row *Spec) Answer(r *wire.Request, response protocol.Message) { row.Respond(r, response) }

// Deprecated: Use IsApplied.
func (row *Spec) IsKnown(image *metadata.Image, m, response protocol.Message) bool {
	return row.IsApplied(image, m, response)
}

// Deprecated: Use IsIdempotent.
func (row *Spec) MayRepeat() bool { return row.IsIdempotent() }

// Deprecated: Use Resources.
func (row *Spec) Names(m protocol.Message, f func(NamedResource)) { row.Resources(m, f) }

// Deprecated: Use Reject.
func (row *Spec) Refuse(m protocol.Message, err error) protocol.Message { return row.Reject(m, err) }

// Deprecated: Use BrokerKeys.
func (all *Specs) AtBroker() (keys []int16) { return all.BrokerKeys() }

// Deprecated: Use ControllerKeys.
func (all *Specs) AtController() (keys []int16) { return all.ControllerKeys() }

// Deprecated: Use NamedResource.
type Thing = NamedResource

// Deprecated: Use ThrottleStats.
type Throttled = ThrottleStats
