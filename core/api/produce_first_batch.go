package api

import (
	"fmt"

	"barnabas/core/internal/firstbatch"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
)

// A partition accepts any sequence number from a producer that it does not know. So if such a
// producer's batch must be retried, its pipelined successors are rejected too (rule S67).

func firstBatchKey(topic *protocol.TopicProduceData, partition int32, facts *record.Facts) firstbatch.Key {
	return firstbatch.NewKey(topic.Name, topic.TopicId, partition, facts.ProducerID, facts.ProducerEpoch)
}

// checkPredecessor returns an error if the batch would overtake one that its connection has to retry.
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

// recordOutcome tells the connection whether the batch, whose result is in row, has to be retried.
func (p *produceOp) recordOutcome(topic *protocol.TopicProduceData, facts *record.Facts, row *protocol.PartitionProduceResponse) {
	switch rejected := &p.request.Connection().RejectedBatches; {
	case facts.ProducerID < 0:
	case row.ErrorCode != protocol.ErrNone && row.ErrorCode.Retriable():
		rejected.Add(firstBatchKey(topic, row.Index, facts), facts.BaseSequence, p.handlers.env.Loop.Now())
	case !rejected.IsEmpty():
		rejected.Settle(firstBatchKey(topic, row.Index, facts), facts.BaseSequence)
	}
}
