package api

import (
	"errors"
	"fmt"

	"barnabas/core/internal/firstbatch"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
)

// If a producer's batch must be retried, so must its pipelined successors (rule S67).

func firstBatchKey(topic *protocol.TopicProduceData, partition int32, facts *record.Facts) firstbatch.Key {
	return firstbatch.NewKey(topic.Name, topic.TopicId, partition, facts.ProducerID, facts.ProducerEpoch)
}

// checkPredecessor returns an error if the batch would overtake one that its connection has to retry.
// The partition checks that itself, unless it does not know the producer.
func (p *produceOp) checkPredecessor(part *replica.Partition, topic *protocol.TopicProduceData, facts *record.Facts) error {
	rejected := &p.request.Connection().RejectedBatches
	if rejected.IsEmpty() || part.Log.HasProducer(facts.ProducerID) {
		return nil
	}
	// After this time, another leader may have stored the retry, and the producer may have expired.
	maxAge := min(firstbatch.MaxAge, p.handlers.options.Settings().Duration("producer.id.expiration.ms"))
	want, isAwaited := rejected.Awaited(firstBatchKey(topic, part.ID, facts), p.handlers.env.Loop.Now().Add(-maxAge))
	if isAwaited && facts.BaseSequence > want {
		return fmt.Errorf("%w: sequence %d of producer %d, expected the retry of %d",
			protocol.ErrOutOfOrderSequenceNumber, facts.BaseSequence, facts.ProducerID, want)
	}
	return nil
}

// retryIfPipelined replaces the error for a sequence gap that the broker's own rejection has left.
// Clients retry NOT_ENOUGH_REPLICAS in order, in the same epoch, and know that nothing was stored.
func (p *produceOp) retryIfPipelined(err error, topic *protocol.TopicProduceData, partition int32, facts *record.Facts) error {
	if !errors.Is(err, protocol.ErrOutOfOrderSequenceNumber) {
		return err
	}
	if mutant.On(mutant.PipelinedBatchPassesAsRetry) {
		return err
	}
	if !p.request.Connection().RejectedBatches.IsPipelined(firstBatchKey(topic, partition, facts), facts.BaseSequence) {
		return err
	}
	return pipelinedError{facts.ProducerID, facts.BaseSequence}
}

// pipelinedError is a NOT_ENOUGH_REPLICAS whose message names the real cause.
type pipelinedError struct {
	producer int64
	sequence int32
}

func (e pipelinedError) Error() string {
	return fmt.Sprintf("sequence %d of producer %d follows a batch that must be retried", e.sequence, e.producer)
}

func (pipelinedError) Unwrap() error { return protocol.ErrNotEnoughReplicas }

// recordOutcome tells the connection whether the batch, whose result is in row, has to be retried.
func (p *produceOp) recordOutcome(topic *protocol.TopicProduceData, facts *record.Facts, row *protocol.PartitionProduceResponse) {
	switch rejected := &p.request.Connection().RejectedBatches; {
	case facts.ProducerID < 0:
	case row.ErrorCode != protocol.ErrNone && row.ErrorCode.Retriable():
		rejected.Add(firstBatchKey(topic, row.Index, facts), facts.BaseSequence, p.handlers.env.Loop.Now())
	case rejected.IsEmpty():
	case row.ErrorCode == protocol.ErrNone:
		rejected.Remove(firstBatchKey(topic, row.Index, facts))
	default:
		rejected.Settle(firstBatchKey(topic, row.Index, facts), facts.BaseSequence)
	}
}
