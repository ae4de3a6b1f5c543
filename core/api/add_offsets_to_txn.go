package api

import (
	"barnabas/core/protocol"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// addOffsetsToTxn adds the group's partition of __consumer_offsets to a producer's transaction.
//
// Key 25, versions 0–4 (flexible from 3).
//
//   - A request that may belong to an earlier transaction must be retried (rule S35).
func (h *Handlers) addOffsetsToTxn(r *wire.Request, m *protocol.AddOffsetsToTxnRequest) {
	done := func(err error) {
		r.Respond(&protocol.AddOffsetsToTxnResponse{ErrorCode: txnErrorCode(err, r.Header.RequestApiVersion, producerFencedSince)}, nil)
	}
	_, err := h.transactions.shardOf(r, OperationWrite, m.TransactionalId)
	if err == nil {
		err = h.check(r, OperationRead, ResourceGroup, m.GroupId)
	}
	if err != nil {
		done(err)
		return
	}
	h.groups.topic.ensure(func() {
		topic := h.image().Topics.At(offsetsTopic)
		if topic == nil {
			done(protocol.ErrCoordinatorNotAvailable)
			return
		}
		added := []protocol.AddPartitionsToTxnTopic{{Name: offsetsTopic, Partitions: []int32{PartitionOf(m.GroupId, topic.Partitions.Len())}}}
		h.transactions.decide(r, OperationWrite, m.TransactionalId, partitionRecordBytes+len(offsetsTopic), func(t *txn.Transactions) {
			if err := h.admitAtCoordinator(r, t, m.TransactionalId, m.ProducerId, m.ProducerEpoch); err != nil {
				done(err)
				return
			}
			t.AddPartitions(m.TransactionalId, m.ProducerId, m.ProducerEpoch, added, done)
		}, done)
	})
}

func addOffsetsToTxnResources(m *protocol.AddOffsetsToTxnRequest, name resourceVisitor) {
	name.transaction(m.TransactionalId)
	name.group(m.GroupId)
}
