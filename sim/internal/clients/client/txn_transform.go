package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
)

// maxInputsPerTxn is the maximum number of input records that a chain transforms in one
// transaction.
const maxInputsPerTxn = 10

// transform reads committed input records, writes one output record for each, and adds the input
// offset to the transaction. It reports whether there was input and every request succeeded.
func (p *txnInstance) transform(t *task.Task) bool {
	from := ledger.Partition{Topic: PaymentsTopic, Index: p.plan.Reads % p.state.Partitions}
	if p.inputOffset < 0 && !p.fetchInputOffset(t, from) {
		return false
	}
	if p.input == nil || p.input.position != p.inputOffset {
		p.input = p.client.newCommittedReader(p.state, from, p.inputOffset)
	}
	inputs, ok := p.input.poll(t, 1<<10, 200*time.Millisecond)
	if len(inputs) > maxInputsPerTxn {
		inputs = inputs[:maxInputsPerTxn]
		p.input.position = inputs[maxInputsPerTxn-1].offset + 1
	}
	p.input.recordReads(&p.state.History.Reads, inputs)
	if p.idle = ok && len(inputs) == 0; len(inputs) == 0 {
		p.inputOffset = p.input.position
		return false
	}
	for len(inputs) > 0 {
		n := 1 + int(p.random(uint64(len(inputs))))
		var writes []linearizability.TransactionalWrite
		for _, one := range inputs[:n] {
			writes = append(writes, linearizability.TransactionalWrite{Input: one.value, HasInput: true})
		}
		if !p.produce(t, ledger.Partition{Topic: TotalsTopic, Index: int32(p.random(uint64(p.state.Partitions)))}, writes) {
			return false
		}
		inputs = inputs[n:]
	}
	return p.commitInputOffset(t, from, p.input.position)
}

// fetchInputOffset fetches the chain's committed input offset. The request is retried while a
// transaction has offsets pending.
func (p *txnInstance) fetchInputOffset(t *task.Task, from ledger.Partition) bool {
	request := protocoltest.OffsetFetch(p.id, from.Topic, from.Index)
	request.RequireStable = true
	code, _ := p.sendToCoordinator(t, GroupCoordinator, p.id, request, 7, func(m protocol.Message) protocol.Error {
		response := m.(*protocol.OffsetFetchResponse)
		if response.ErrorCode != protocol.ErrNone {
			return response.ErrorCode
		}
		row := &response.Topics[0].Partitions[0]
		p.inputOffset = max(row.CommittedOffset, 0)
		return row.ErrorCode
	})
	if code != protocol.ErrNone {
		p.checkFatalError("OffsetFetch", code)
		p.inputOffset = -1
	}
	return code == protocol.ErrNone
}

// commitInputOffset adds the chain's input offset to the open transaction.
func (p *txnInstance) commitInputOffset(t *task.Task, from ledger.Partition, offset int64) bool {
	version := int16(5)
	if !p.plan.UsesV2 {
		version = int16(p.random(5))
		request := &protocol.AddOffsetsToTxnRequest{TransactionalId: p.id, ProducerId: p.producerID, ProducerEpoch: p.epoch, GroupId: p.id}
		code, indeterminate := p.sendToCoordinator(t, TransactionCoordinator, p.id, request, int16(p.random(5)), func(m protocol.Message) protocol.Error {
			return m.(*protocol.AddOffsetsToTxnResponse).ErrorCode
		})
		if p.indeterminate = p.indeterminate || indeterminate; code != protocol.ErrNone {
			p.checkFatalError("AddOffsetsToTxn", code)
			return false
		}
	}
	request := protocol.NewTxnOffsetCommitRequest()
	request.TransactionalId, request.ProducerId, request.ProducerEpoch, request.GroupId = p.id, p.producerID, p.epoch, p.id
	row := protocol.NewTxnOffsetCommitRequestPartition()
	row.PartitionIndex, row.CommittedOffset = from.Index, offset
	request.Topics = []protocol.TxnOffsetCommitRequestTopic{{Name: from.Topic, Partitions: []protocol.TxnOffsetCommitRequestPartition{row}}}
	code, indeterminate := p.sendToCoordinator(t, GroupCoordinator, p.id, request, version, func(m protocol.Message) protocol.Error {
		return m.(*protocol.TxnOffsetCommitResponse).Topics[0].Partitions[0].ErrorCode
	})
	if p.indeterminate = p.indeterminate || indeterminate; code != protocol.ErrNone {
		p.checkFatalError("TxnOffsetCommit", code)
		return false
	}
	p.inputOffset = offset
	return true
}
