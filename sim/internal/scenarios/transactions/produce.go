package transactions

// This file sends batches and checks the Produce responses.

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

// The first versions of Produce that support TRANSACTION_ABORTABLE, and that add partitions to the
// transaction implicitly (KIP-890).
const (
	produceAbortableVersion   = 11
	produceImplicitAddVersion = 12
)

// partitionBatch is one partition's batch in a Produce request.
type partitionBatch struct {
	partition *partition
	batch     *scenario.Batch
}

// randomBatch returns a producer's next batch. An unknown producer may start just before its
// sequence wraps around.
func (w *harness) randomBatch(p *partition, producer identity, transactional bool) partitionBatch {
	b := &scenario.Batch{Transactional: transactional}
	for range w.Between(1, 3) {
		w.serial++
		one := scenario.Record{Time: w.Wall() - int64(w.Below(5)), Key: fmt.Appendf(nil, "k%d", w.Below(12)), Value: fmt.Appendf(nil, "v%d", w.serial)}
		b.Records, b.MaxTime = append(b.Records, one), max(b.MaxTime, one.Time)
	}
	if producer != noProducer {
		b.Producer = &scenario.Producer{ID: producer.id, Epoch: producer.epoch, Sequence: p.nextSequence(producer)}
		if p.producerStates[producer.id] == nil && w.OneIn(2) {
			b.Producer.Sequence = math.MaxInt32 - int32(w.Below(8))
		}
	}
	return partitionBatch{p, b}
}

// randomIrregularBatch returns a duplicate of one of the producer's last seven batches, sometimes
// with a different length, or a batch whose sequence is off by one.
func (w *harness) randomIrregularBatch(p *partition, producer identity, transactional bool) partitionBatch {
	one := w.randomBatch(p, producer, transactional)
	own := slices.DeleteFunc(slices.Clone(p.batches), func(b *scenario.Batch) bool { return b.Control || identityOf(b) != producer })
	if len(own) == 0 || w.OneIn(4) {
		one.batch.Producer.Sequence = sequenceAfter(one.batch.Producer.Sequence, scenario.Pick(w, -1, 1))
		return one
	}
	before := own[max(0, len(own)-scenario.Pick(w, 1, 2, 3, 4, windowBatches, windowBatches, windowBatches+1, 7))]
	one.batch.Producer.Sequence = before.Producer.Sequence
	if !w.OneIn(4) {
		one.batch.Records, one.batch.MaxTime = slices.Clone(before.Records), before.MaxTime
	}
	return one
}

// produceRequest returns a request with these batches. Requires: their partitions have the same
// leader.
func (w *harness) produceRequest(t *txnModel, writes ...partitionBatch) *protocol.ProduceRequest {
	var request *protocol.ProduceRequest
	for _, one := range writes {
		own := w.ProduceRequest(one.partition.topic, one.partition.index, one.batch.Bytes())
		if request == nil {
			request = own
		} else if last := &request.TopicData[len(request.TopicData)-1]; last.Name == one.partition.topic {
			last.PartitionData = append(last.PartitionData, own.TopicData[0].PartitionData...)
		} else {
			request.TopicData = append(request.TopicData, own.TopicData...)
		}
	}
	if t != nil {
		request.TransactionalId = protocol.String(t.name)
	}
	return request
}

// produce sends batches, retrying until the leader has reached the coordinator, and checks the
// response. t is nil for non-transactional batches.
func (w *harness) produce(t *txnModel, version int16, writes ...partitionBatch) {
	for _, one := range writes {
		w.Step("%+v writes %d records to %v in version %d", one.batch.Producer, len(one.batch.Records), one.partition, version)
	}
	w.stepStart = w.Wall()
	response := scenario.CallWithRetry[*protocol.ProduceResponse](w.toLeader(writes[0].partition.topicPartition), w.produceRequest(t, writes...), version,
		protocol.ErrNotEnoughReplicas, protocol.ErrConcurrentTransactions)
	if t != nil && t.isPrepared() { // the batch has waited for the transaction to complete
		w.awaitComplete(t)
	}
	w.checkProduceResponse(t, version, response, writes...)
}

func (w *harness) checkProduceResponse(t *txnModel, version int16, response *protocol.ProduceResponse, writes ...partitionBatch) {
	var rows []protocol.PartitionProduceResponse
	for _, topic := range response.Responses {
		rows = append(rows, topic.PartitionResponses...)
	}
	scenario.Same(w.Run, "number of partitions in the Produce response", len(rows), len(writes))
	for i, one := range writes {
		what := fmt.Sprintf("batch of %+v for %v", one.batch.Producer, one.partition)
		stored, code := one.partition.validateBatch(one.batch)
		if code != protocol.ErrInvalidProducerEpoch && one.batch.Transactional && !one.partition.hasOpenTransaction(identityOf(one.batch)) {
			code = cmp.Or(w.verificationError(t, version, one), code)
		}
		must, may := one.partition.overtakes(one.batch)
		if code == protocol.ErrNone && (must || may && rows[i].ErrorCode != protocol.ErrNone) {
			code = protocol.ErrOutOfOrderSequenceNumber
		}
		if w.expectError(what, rows[i].ErrorCode, code); code != protocol.ErrNone {
			continue
		}
		if stored == nil {
			if stored = one.batch; rows[i].LogAppendTimeMs >= 0 {
				stored.LogAppendTime, stored.MaxTime = true, rows[i].LogAppendTimeMs
			}
			one.partition.append(stored)
		}
		scenario.Same(w.Run, "base offset of the "+what, rows[i].BaseOffset, stored.First)
		if stored.LogAppendTime {
			scenario.Same(w.Run, "log append time of the "+what, rows[i].LogAppendTimeMs, stored.MaxTime)
		}
	}
}

// verificationError returns the expected code for a transaction's first batch in a partition, which
// the leader verifies with the coordinator.
func (w *harness) verificationError(t *txnModel, version int16, one partitionBatch) protocol.Error {
	if version < produceImplicitAddVersion && w.Setting("transaction.partition.verification.enable") == "false" {
		return protocol.ErrNone
	}
	if version >= produceImplicitAddVersion {
		one.partition.recordAttempt(identityOf(one.batch), 0)
	} else {
		one.partition.recordAttempt(identityOf(one.batch), one.batch.Producer.Sequence)
	}
	code := t.addOrVerify(identityOf(one.batch), one.partition.topicPartition, version >= produceImplicitAddVersion, w.stepStart)
	switch {
	case code == protocol.ErrProducerFenced:
		return protocol.ErrInvalidProducerEpoch
	case code == protocol.ErrTransactionAbortable && version < produceAbortableVersion:
		return protocol.ErrInvalidTxnState
	}
	return code
}

// randomOldProduceVersion returns a version of Produce whose clients add partitions explicitly.
func (w *harness) randomOldProduceVersion() int16 {
	return scenario.Pick(w, int16(w.Between(3, produceAbortableVersion)), produceAbortableVersion-1, produceAbortableVersion)
}

// randomNewProduceVersion returns a version of Produce that adds partitions implicitly.
func (w *harness) randomNewProduceVersion() int16 {
	return produceImplicitAddVersion + int16(w.Below(2))
}

// writeToIsolatedLeader isolates a partition's leader, and sends it requests that are never
// replicated. The broker truncates them when it is back. It then leads again, and must have no
// trace of them.
func (w *harness) writeToIsolatedLeader(p *partition, requests []protocol.Message) {
	if len(w.Partition(p.topic, p.index).ISR) < 3 {
		return
	}
	w.Calm()
	leader := w.leader(p.topicPartition)
	w.Step("isolate broker %d, and send it %d requests for %v", leader, len(requests), p)
	w.Cut(leader)
	var sent []*scenario.Sent
	for _, request := range requests {
		sent = append(sent, w.Connect(leader, scenario.Identity{}).Send(request, produceAbortableVersion))
		w.Sleep(appendTime)
	}
	w.checkFetch(p)
	w.healIsolatedBroker(leader, sent)
	w.ElectLeader(p.topic, p.index, leader)
	w.Calm()
	w.checkAfterRecovery()
}

// healIsolatedBroker waits until the isolated broker has been replaced as leader, and reconnects
// it, sometimes after a restart. None of the requests sent to it may have succeeded.
func (w *harness) healIsolatedBroker(broker int32, sent []*scenario.Sent) {
	w.Settle()
	crashes := w.OneIn(3)
	if crashes {
		w.Kill(broker)
	}
	if w.Mend(); crashes {
		w.Start(broker)
		// followers wait this long for responses from the old process, and would drop out of the
		// ISR
		w.Sleep(4 * time.Second)
	}
	w.Calm()
	for _, s := range sent {
		if response, err := s.Wait(); err == nil && scenario.Code(response) == protocol.ErrNone {
			w.Wrong("an isolated broker acknowledged a write that it could not replicate: %s", violation.Outline(response))
		}
	}
}
