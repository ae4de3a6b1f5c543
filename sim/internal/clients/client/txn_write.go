package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/generate/planinfo"
)

// beginAndWrite begins a transaction and writes its first records. It reports whether there were
// any and all were acknowledged.
func (p *txnInstance) beginAndWrite(t *task.Task) bool {
	p.inTxn, p.sentInTxn, p.txnStartedAt, p.txnID = true, false, p.now(), p.state.beginTransaction(p.historyID, p.now())
	p.addedPartitions = make(map[ledger.Partition]bool)
	if p.plan.Chain {
		return p.transform(t)
	}
	return p.writeBatches(t, 1+p.random(4))
}

// continueWriting may write another batch, like an instance that has overslept or does not yet know
// that it was fenced. It reports whether the transaction may be committed.
func (p *txnInstance) continueWriting(t *task.Task) bool {
	return !p.fenced && (p.plan.Chain || p.oneIn(2) || p.writeBatches(t, 1))
}

// writeBatches writes the given number of batches, each to a random partition.
func (p *txnInstance) writeBatches(t *task.Task, batches uint64) bool {
	for range batches {
		part := p.state.AllPartitions()[p.random(uint64(p.state.Partitions))] // a partition of the first topic
		writes := make([]linearizability.TransactionalWrite, 1+p.random(3))
		if !p.produce(t, part, writes) {
			return false
		}
		if p.oneIn(3) {
			t.Sleep(p.now().Add(time.Duration(p.random(uint64(100 * time.Millisecond)))))
		}
	}
	return true
}

// produce writes one batch and reports whether it was acknowledged. If it was not, the transaction
// must not be committed.
func (p *txnInstance) produce(t *task.Task, part ledger.Partition, writes []linearizability.TransactionalWrite) bool {
	if p.sentInTxn = true; !p.plan.UsesV2 && !p.addPartition(t, part) {
		return false
	}
	c, all := p.client, &p.state.History.Transactions[p.txnID].Writes
	b := record.NewBuilder(nil, record.TransactionalBatch, -1)
	b.SetProducer(p.producerID, p.epoch, p.sequences[part])
	first, builtAt := len(*all), p.now()
	for i := range writes {
		writes[i].Partition, writes[i].Offset = part.String(), -1
		b.Append(c.Hooks().WallClock(), nil, encodeTxnValue(linearizability.TransactionalValue{Transaction: p.txnID, Write: uint32(first + i)}))
	}
	*all = append(*all, writes...)
	request := protocoltest.Produce(part.Topic, part.Index, b.Finish(0), time.Second)
	request.TransactionalId = protocol.String(p.id)
	version := 3 + int16(p.random(9))
	if p.plan.UsesV2 {
		version = 12 + int16(p.random(2))
	}
	for indeterminate := false; ; c.BackOff(t) {
		address, id := c.Leader(t, part)
		if version >= 13 {
			request.TopicData[0].Name, request.TopicData[0].TopicId = "", id
		}
		was, sentAt := c.Leadership(part, address), p.now()
		reply, err := p.send(t, address, p.oneIn(2), request, version)
		c.Hooks().CountOperation()
		if err != nil {
			indeterminate, p.indeterminate = true, true
			c.ForgetLeader(part, address)
			if !p.plan.UsesV2 && p.oneIn(3) {
				p.abandonBatch(part, len(writes))
				return false
			}
			continue
		}
		row := reply.Message.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]
		reply.Release()
		c.checkNotLeader("transactional produce", part, row.ErrorCode, was, sentAt)
		p.checkConcurrentTransactions("Produce", row.ErrorCode)
		switch code := row.ErrorCode; code {
		case protocol.ErrNone:
			for i := range writes {
				p.state.History.Transactions[p.txnID].Writes[first+i].Offset = row.BaseOffset + int64(i)
				p.state.observeOffset(part, row.BaseOffset+int64(i))
			}
			p.sequences[part] += int32(len(writes))
			p.lastBatchAt[part], p.mayHaveGap[part] = builtAt, false
			c.Hooks().Acked()
			return true
		case protocol.ErrNotLeaderOrFollower, protocol.ErrRequestTimedOut, protocol.ErrUnknownTopicOrPartition, protocol.ErrUnknownTopicId,
			protocol.ErrNotEnoughReplicas, protocol.ErrNotEnoughReplicasAfterAppend, protocol.ErrKafkaStorageError, protocol.ErrConcurrentTransactions:
			p.lastError = "Produce: " + code.Error()
			indeterminate = indeterminate || code != protocol.ErrConcurrentTransactions
			p.indeterminate = p.indeterminate || indeterminate
			c.ForgetLeader(part, address)
		default:
			if code == protocol.ErrOutOfOrderSequenceNumber && (p.mayHaveGap[part] || p.sequenceMayHaveExpired(part)) {
				p.indeterminate, p.needsEpoch = true, true // bump the epoch, as Kafka's clients do
			} else {
				p.checkFatalError("Produce", code)
			}
			p.indeterminate = p.indeterminate || indeterminate
			return false
		}
	}
}

// abandonBatch gives up on a batch that may still arrive. The producer then aborts. Its next batch
// reuses the sequences, as in librdkafka, or follows them, as in Sarama.
func (p *txnInstance) abandonBatch(part ledger.Partition, records int) {
	p.mayHaveGap[part] = true
	if p.oneIn(2) {
		p.sequences[part] += int32(records)
	}
}

// sequenceMayHaveExpired reports whether the partition may have expired the state that the next
// batch continues. A marker that a new coordinator repeats then makes the producer known again, but
// without its sequence, so that only 0 is accepted, as in Kafka (C18).
func (p *txnInstance) sequenceMayHaveExpired(part ledger.Partition) bool {
	hooks := p.client.Hooks()
	if !hooks.ProducerIDsExpire || p.sequences[part] == 0 {
		return false
	}
	expiration := planinfo.ParseMillis(hooks.BrokerConfig("producer.id.expiration.ms"))
	return p.now().Sub(p.lastBatchAt[part])+hooks.ClockSkew() >= expiration
}

// addPartition adds a partition to the transaction explicitly, as clients before KIP-890 do.
func (p *txnInstance) addPartition(t *task.Task, part ledger.Partition) bool {
	if p.addedPartitions[part] {
		return true
	}
	request := protocoltest.AddPartitionToTxn(p.id, p.producerID, p.epoch, part.Topic, part.Index)
	code, indeterminate := p.sendToCoordinator(t, TransactionCoordinator, p.id, request, int16(p.random(4)), func(m protocol.Message) protocol.Error {
		return m.(*protocol.AddPartitionsToTxnResponse).ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode
	})
	if p.indeterminate = p.indeterminate || indeterminate; code != protocol.ErrNone {
		p.checkFatalError("AddPartitionsToTxn", code)
		return false
	}
	p.addedPartitions[part] = true
	return true
}

// endTransaction commits or aborts the transaction and records the outcome in the history.
func (p *txnInstance) endTransaction(t *task.Task, commits bool) {
	present := &p.state.History.Transactions[p.txnID]
	present.Commits, present.Ends = commits, int64(p.now())
	if !p.sentInTxn || !p.plan.UsesV2 && len(p.addedPartitions) == 0 { // the coordinator knows of no transaction
		p.inTxn, p.indeterminate, present.Outcome = false, p.indeterminate || p.sentInTxn, linearizability.Failed
		return
	}
	request := &protocol.EndTxnRequest{TransactionalId: p.id, ProducerId: p.producerID, ProducerEpoch: p.epoch, Committed: commits}
	version := int16(p.random(5))
	if p.plan.UsesV2 {
		version = 5
	}
	producer, epoch := p.producerID, p.epoch
	code, indeterminate := p.sendToCoordinator(t, TransactionCoordinator, p.id, request, version, func(m protocol.Message) protocol.Error {
		response := m.(*protocol.EndTxnResponse)
		if response.ErrorCode == protocol.ErrNone && version >= 5 {
			producer, epoch = response.ProducerId, response.ProducerEpoch
		}
		return response.ErrorCode
	})
	present = &p.state.History.Transactions[p.txnID]
	hooks := p.client.Hooks()
	p.timedOut = p.timedOut || p.now().Sub(p.txnStartedAt) >= p.guaranteedTimeout()
	switch {
	case code == protocol.ErrNone:
		present.Outcome = linearizability.OK
		switch {
		case commits && p.plan.Chain:
			hooks.Probe("chain-committed")
		case commits:
			hooks.Probe("transaction-committed")
		default:
			hooks.Probe("transaction-aborted")
		}
	default:
		if !indeterminate {
			present.Outcome = linearizability.Failed
		}
		p.checkFatalError("EndTxn", code)
		p.fenced = true
	}
	if p.inTxn = false; !commits || code != protocol.ErrNone {
		p.inputOffset = -1
	}
	if !p.plan.UsesV2 {
		p.indeterminate = p.indeterminate || indeterminate
		return
	}
	p.indeterminate = false // delayed requests have an old producer epoch
	if producer != p.producerID || epoch != p.epoch {
		p.producerID, p.epoch, p.sequences = producer, epoch, make(map[ledger.Partition]int32)
	}
}
