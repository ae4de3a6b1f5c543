package api

import (
	"cmp"
	"errors"

	"barnabas/core/protocol"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// partitionRecordBytes is an upper bound on the size of one partition in a transaction record,
// excluding the topic name.
const partitionRecordBytes = 16

// addPartitionsToTxn adds partitions to a producer's transaction. The first partition starts the
// transaction.
//
// Key 24, versions 0–5 (flexible from 3). Versions 4 and later are sent only by brokers. They batch
// several transactions, and may only verify that the partitions were already added (KIP-890).
//
//   - Clients cannot add internal topics. Group offsets join a transaction through AddOffsetsToTxn
//     and TxnOffsetCommit.
//   - If any partition is unknown or not writable, none is added, and the others get
//     OPERATION_NOT_ATTEMPTED.
//   - A client's request that may belong to an earlier transaction must be retried (rule S35).
func (h *Handlers) addPartitionsToTxn(r *wire.Request, m *protocol.AddPartitionsToTxnRequest) {
	version := r.Header.RequestApiVersion
	if version >= 4 {
		h.addPartitionsForBrokers(r, m)
		return
	}
	requested := protocol.AddPartitionsToTxnTransaction{
		TransactionalId: m.V3AndBelowTransactionalId, ProducerId: m.V3AndBelowProducerId, ProducerEpoch: m.V3AndBelowProducerEpoch,
		Topics: m.V3AndBelowTopics,
	}
	h.addPartitions(r, &requested, version, func(rows []protocol.AddPartitionsToTxnTopicResult) {
		r.Respond(&protocol.AddPartitionsToTxnResponse{ResultsByTopicV3AndBelow: rows}, nil)
	})
}

func (h *Handlers) addPartitionsForBrokers(r *wire.Request, m *protocol.AddPartitionsToTxnRequest) {
	if !h.AllowsCluster(r, OperationClusterAction) {
		h.reject(r, protocol.ErrClusterAuthorizationFailed)
		return
	}
	response := &protocol.AddPartitionsToTxnResponse{ResultsByTransaction: make([]protocol.AddPartitionsToTxnResult, len(m.Transactions))}
	partial := h.newPartialResponse(r, len(m.Transactions), func() {
		for i := range response.ResultsByTransaction {
			if row := &response.ResultsByTransaction[i]; row.TopicResults == nil {
				row.TopicResults = addPartitionsResults(m.Transactions[i].Topics, errUnfinished)
			}
		}
		r.Respond(response, nil)
	})
	for i := range m.Transactions {
		row := &response.ResultsByTransaction[i]
		row.TransactionalId = m.Transactions[i].TransactionalId
		h.addPartitions(nil, &m.Transactions[i], r.Header.RequestApiVersion, func(rows []protocol.AddPartitionsToTxnTopicResult) {
			partial.finish(func() { row.TopicResults = rows })
		})
	}
}

// addPartitions handles one transaction and passes a result per partition to done. r is nil for
// inter-broker requests, which are already authorized.
func (h *Handlers) addPartitions(
	r *wire.Request, m *protocol.AddPartitionsToTxnTransaction, version int16, done func([]protocol.AddPartitionsToTxnTopicResult),
) {
	rows := func(code func(topic string, partition int32) protocol.Error) (all []protocol.AddPartitionsToTxnTopicResult) {
		for _, topic := range m.Topics {
			row := protocol.AddPartitionsToTxnTopicResult{Name: topic.Name}
			for _, p := range topic.Partitions {
				row.ResultsByPartition = append(row.ResultsByPartition, protocol.AddPartitionsToTxnPartitionResult{
					PartitionIndex: p, PartitionErrorCode: code(topic.Name, p),
				})
			}
			all = append(all, row)
		}
		return all
	}
	fail := func(err error) {
		code := txnErrorCode(err, version, producerFencedSince)
		done(rows(func(string, int32) protocol.Error { return code }))
	}
	if err := h.check(r, OperationWrite, ResourceTransactionalID, m.TransactionalId); err != nil {
		fail(err)
		return
	}
	invalid, bytes := false, 0
	added := func(topic string, p int32) error {
		if err := h.checkPartition(r, OperationWrite, topic, p); err != nil {
			return err
		}
		if r != nil && protocol.IsInternal(topic) {
			return protocol.ErrTopicAuthorizationFailed
		}
		if !h.partitionExists(topic, p) {
			return protocol.ErrUnknownTopicOrPartition
		}
		return nil
	}
	for _, topic := range m.Topics {
		bytes += len(topic.Name) + partitionRecordBytes*(1+len(topic.Partitions))
		for _, p := range topic.Partitions {
			invalid = invalid || added(topic.Name, p) != nil
		}
	}
	if invalid && !m.VerifyOnly {
		done(rows(func(topic string, p int32) protocol.Error {
			if code, _ := errorCode(added(topic, p)); code != protocol.ErrNone {
				return code
			}
			return protocol.ErrOperationNotAttempted
		}))
		return
	}
	h.transactions.decide(r, OperationWrite, m.TransactionalId, bytes, func(t *txn.Transactions) {
		if r != nil {
			if err := h.admitAtCoordinator(r, t, m.TransactionalId, m.ProducerId, m.ProducerEpoch); err != nil {
				fail(err)
				return
			}
		}
		if !m.VerifyOnly {
			t.AddPartitions(m.TransactionalId, m.ProducerId, m.ProducerEpoch, m.Topics, fail)
			return
		}
		if t.RejectAhead(m.TransactionalId, m.ProducerId, m.ProducerEpoch, fail) {
			return
		}
		var first error
		results := rows(func(topic string, p int32) protocol.Error {
			err := t.VerifyPartition(m.TransactionalId, m.ProducerId, m.ProducerEpoch, topic, p)
			first = cmp.Or(first, err)
			return txnErrorCode(err, version, producerFencedSince)
		})
		reply := func(err error) {
			if !errors.Is(err, first) { // this coordinator may be deposed
				fail(err)
				return
			}
			done(results)
		}
		if !t.RejectIfFatal(m.TransactionalId, first, reply) {
			done(results)
		}
	}, fail)
}

func rejectAddPartitionsToTxn(m *protocol.AddPartitionsToTxnRequest, err error) *protocol.AddPartitionsToTxnResponse {
	code, _ := errorCode(err)
	return &protocol.AddPartitionsToTxnResponse{ErrorCode: code, ResultsByTopicV3AndBelow: addPartitionsResults(m.V3AndBelowTopics, code)}
}

// addPartitionsResults returns the same result for all partitions.
func addPartitionsResults(topics []protocol.AddPartitionsToTxnTopic, code protocol.Error) []protocol.AddPartitionsToTxnTopicResult {
	return mapSlice(topics, func(t *protocol.AddPartitionsToTxnTopic) protocol.AddPartitionsToTxnTopicResult {
		return protocol.AddPartitionsToTxnTopicResult{Name: t.Name, ResultsByPartition: mapSlice(t.Partitions,
			func(p *int32) protocol.AddPartitionsToTxnPartitionResult {
				return protocol.AddPartitionsToTxnPartitionResult{PartitionIndex: *p, PartitionErrorCode: code}
			})}
	})
}

func addPartitionsToTxnResources(m *protocol.AddPartitionsToTxnRequest, name resourceVisitor) {
	all := m.Transactions
	if all == nil {
		all = []protocol.AddPartitionsToTxnTransaction{{TransactionalId: m.V3AndBelowTransactionalId, Topics: m.V3AndBelowTopics}}
	}
	for i := range all {
		name.transaction(all[i].TransactionalId)
		for _, t := range all[i].Topics {
			name.partitions(t.Name, protocol.UUID{}, t.Partitions)
		}
	}
}
