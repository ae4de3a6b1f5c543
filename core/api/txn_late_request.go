package api

import (
	"fmt"

	"barnabas/core/internal/txnfence"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// A request that may belong to an earlier transaction gets an error that its client retries (rule S35):
//
//	Produce                                        NOT_ENOUGH_REPLICAS
//	AddPartitionsToTxn, AddOffsetsToTxn, EndTxn    COORDINATOR_LOAD_IN_PROGRESS
//	TxnOffsetCommit                                the same; before version 2, UNKNOWN_TOPIC_OR_PARTITION
//
// KafkaJS retries neither AddOffsetsToTxn nor EndTxn, and chooses the partitions again when it retries a
// Produce. Nothing identifies it, except that it does not name its software (KIP-511). So only for
// TxnOffsetCommit do such clients count as able to retry.

// commitRetriesLoadingSince is the first TxnOffsetCommit version that KafkaJS does not send. It does not
// recognize COORDINATOR_LOAD_IN_PROGRESS there.
const commitRetriesLoadingSince = 2

// fenceRequest describes a producer's request for its fence.
func fenceRequest(r *wire.Request, epoch int16, sequence int32) txnfence.Request {
	c := r.Connection()
	return txnfence.Request{
		Epoch: epoch, Sequence: sequence, Received: r.Received(), Connection: c.ID(), Opened: c.Opened(),
		CanRetry: c.NamesSoftware() || r.Header.RequestApiKey == protocol.KeyTxnOffsetCommit,
	}
}

// lateRequestError is the error of a request that its fence has not admitted. Its message names the
// real cause.
type lateRequestError struct {
	code     protocol.Error
	producer int64
}

func (e lateRequestError) Error() string {
	return fmt.Sprintf("producer %d does not use KIP-890, and the request may be a late one of an earlier "+
		"transaction; a retry is accepted", e.producer)
}

func (e lateRequestError) Unwrap() error { return e.code }

// rejectAsLate logs and returns the error of a request that its fence has not admitted.
func (h *Handlers) rejectAsLate(r *wire.Request, producer int64) error {
	err := lateRequestError{protocol.ErrCoordinatorLoadInProgress, producer}
	switch key := r.Header.RequestApiKey; {
	case key == protocol.KeyProduce:
		err.code = protocol.ErrNotEnoughReplicas
	case key == protocol.KeyTxnOffsetCommit && r.Header.RequestApiVersion < commitRetriesLoadingSince:
		err.code = protocol.ErrUnknownTopicOrPartition
	}
	h.logRejection(r, err)
	return err
}

// admitAtCoordinator returns an error if a producer's request to its transaction coordinator must be
// retried. It runs in the request's decision.
func (h *Handlers) admitAtCoordinator(r *wire.Request, t *txn.Transactions, id string, producer int64, epoch int16) error {
	request, isEnd := fenceRequest(r, epoch, 0), r.Header.RequestApiKey == protocol.KeyEndTxn
	isAdmitted := t.Admit(id, producer, &request)
	if mutant.On(mutant.LateEndAccepted) && isEnd {
		return nil
	}
	if mutant.On(mutant.LateAddAccepted) && !isEnd {
		return nil
	}
	if !isAdmitted {
		return h.rejectAsLate(r, producer)
	}
	return nil
}
